/** Runs searches under `bun test` and `deno test`, which have their own handlers for errors and leaks. */
import assert from 'node:assert/strict'
import { assertFilesAreGuarded, checkPreparedStatements, probeCluster, probeMutex } from './probes.js'

const bunTest = 'Bun' in globalThis ? (await import('bun:test')).test : undefined
const test = bunTest === undefined ? Deno.test : (title, body) => bunTest(title, body, 120_000)

test('checkRaces finds a faulty mutex', () => assert.rejects(probeMutex(1)(false), { name: 'RaceError' }))

test('checkRaces passes a correct mutex exhaustively', async () => {
  const { exhausted, warnings } = await probeMutex(1)(true)
  assert.deepEqual({ exhausted, warnings }, { exhausted: true, warnings: [] })
})

test('checkCluster passes correct nodes', async () => assert.deepEqual((await probeCluster(() => {})(true)).warnings, []))

test('checkRaces has a gap if it cannot see what prepared statements write', () =>
  assert.rejects(checkPreparedStatements(bunTest === undefined ? 'node:sqlite' : 'bun:sqlite'), /the gap not-compared/))

test('checkCluster stops a change to a real file through a named import', assertFilesAreGuarded)

// `bun test` fails the test itself.
if (bunTest === undefined)
  test('checkCluster reports an unhandled rejection', () => assert.rejects(probeCluster(() => {})(false), { name: 'ClusterError' }))

/** Runs searches under `bun test` and `deno test`, which have their own handlers for errors and leaks. */
import assert from 'node:assert/strict'
import {
  assertFetchIsGuarded,
  assertFilesAreGuarded,
  checkPreparedStatements,
  checkSavedClock,
  checkSavedNodeClock,
  checkSharedSet,
  probeCluster,
  probeMutex,
} from './probes.js'

const { test: bunTest, setSystemTime } = 'Bun' in globalThis ? await import('bun:test') : {}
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

test('checkRaces refuses a POST to a public host', assertFetchIsGuarded)

test('checkCluster has a gap if the nodes share state', async () => {
  for (const isReset of [true, false]) await assert.rejects(checkSharedSet(isReset), /the gap shared-state/)
})

test('a lease on a saved clock does not pass', async () => {
  await assert.rejects(checkSavedClock(), bunTest === undefined ? /the gap real-clock/ : { name: 'RaceError' })
  await assert.rejects(checkSavedNodeClock(), bunTest === undefined ? /the gap real-clock/ : /fresh/)
  assert.ok(Math.abs(Date.now() - performance.timeOrigin - performance.now()) < 10_000)
})

if (bunTest !== undefined)
  test('a check keeps the date that the test has set', async () => {
    setSystemTime(86_400_000)
    try {
      await assert.rejects(checkSavedClock(), { name: 'RaceError' })
      await assert.rejects(checkSavedNodeClock(), /fresh/)
      assert.equal(Date.now(), 86_400_000)
    } finally {
      setSystemTime()
    }
  })

// `bun test` fails the test itself.
if (bunTest === undefined)
  test('checkCluster reports an unhandled rejection', () => assert.rejects(probeCluster(() => {})(false), { name: 'ClusterError' }))

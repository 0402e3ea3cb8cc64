/** Runs under Jest with ts-jest, which loads the CommonJS build. */
import { readFileSync } from 'node:fs'
import { check, isUserError } from 'counterpoint'
import { assertBreaks, assertHolds, assertLinearizable } from 'counterpoint/assert'
import { checkCluster } from 'counterpoint/cluster'
import { linearizable } from 'counterpoint/fast-check'
import { recorder } from 'counterpoint/histories'
import { twoPhaseCommit } from 'counterpoint/models'
import { register } from 'counterpoint/properties'
import { checkRaces, controlled, fallible, RaceError } from 'counterpoint/races'
import { loadTla } from 'counterpoint/tla'
import { readTrace, writeTrace } from 'counterpoint/traces'
import fc from 'fast-check'
import { RacingCache } from './cache'
import lock from './my-model'
// biome-ignore lint/correctness/useImportExtensions: a CommonJS project omits them
import { trafficLight } from './traffic-light'

test('a model holds, and its known bug breaks it', () => {
  assertHolds(lock)
  assertBreaks(lock, 'exclusive', { bugs: ['no-test'] })
  expect(() => assertHolds(lock, { bugs: ['no-test'] })).toThrow('exclusive')
})

test('a model that is instrumented for coverage has the same states', () => {
  expect(check(trafficLight)).toMatchObject({ verdict: 'holds', distinct: 6, warnings: [] })
})

test('a counterexample survives being written and read', () => {
  const trace = check(lock, { bugs: ['no-test'] }).properties['exclusive']?.trace
  expect(trace && readTrace(writeTrace(trace), 'trace.json').steps).toHaveLength(2)
})

test('a search with worker threads finds the published number of states', () => {
  expect(check(twoPhaseCommit, { constants: { resourceManagers: 7 }, workers: 2 }).distinct).toBe(296_448)
})

test('a TLA+ specification is checked', () => {
  expect(check(loadTla('Clock.tla')).distinct).toBe(12)
})

test('a missing file is a user error', async () => {
  expect(await (async () => loadTla('Missing.tla'))().catch(isUserError)).toBe(true)
})

test('a stale read is not linearizable', async () => {
  const record = recorder()
  const client = record.client()
  await client.call('write', 1, () => null)
  await client.call('read', null, () => 1)
  assertLinearizable(record, register)
  await client.call('read', null, () => null)
  expect(() => assertLinearizable(record, register)).toThrow('linearizable')
})

test('a lost update is found and saved as a page', async () => {
  const read = controlled(async (store: { count: number }) => store.count, 'read')
  const increment = async (store: { count: number }): Promise<void> => {
    store.count = (await read(store)) + 1
  }
  const search = checkRaces({
    setup: () => ({ count: 0 }),
    calls: { first: increment, second: increment },
    observe: (store) => store.count,
    html: 'race.html',
  })
  await expect(search).rejects.toThrow(RaceError)
  expect(readFileSync('race.html', 'utf8')).toContain('<script')
})

test("an operation's unhandled rejection is a finding", async () => {
  const save = fallible(async (key: string) => key, 'save')
  const search = checkRaces({
    setup: () => new Set<string>(),
    operations: { add: [fc.constantFrom('a', 'b'), (keys, key) => void save(key).then(() => keys.add(key))], size: (keys) => keys.size },
    schedules: 50,
  })
  await expect(search).rejects.toThrow('add, when save fails: nothing catches "injected failure of save"')
})

test("a node's unhandled rejection is a violation", async () => {
  const start = (): unknown => setTimeout(() => process.nextTick(() => Promise.reject(new Error('lost'))), 100)
  await expect(checkCluster({ start })).rejects.toThrow('noFailure is violated: node 0 throws Error: lost')
})

test('a program loses its file in a crash, unless it replaces the file atomically', async () => {
  const checkService = (env: Record<string, string>, runs: number) =>
    checkCluster({
      programs: { notes: { entry: './notes-service.ts', env }, client: {} },
      calls: { add: async (_, note) => (await fetch(`http://notes:3000/${note}`)).status },
      faults: ['crash'],
      runs,
    })
  await expect(checkService({}, 500)).rejects.toThrow('notes throws SyntaxError')
  expect(await checkService({ ATOMIC: '1' }, 20)).toMatchObject({ warnings: [] })
})

test('a method that a property calls runs as its node', async () => {
  const result = await checkCluster({
    programs: { notes: { entry: './notes-service.ts', count: 2 } },
    calls: { add: async (_, note) => (await fetch(`http://notes:3000/${note}`)).status },
    faults: [],
    eventually: { named: ({ notes }) => notes.map((node) => node.settings.readHost()).join() === 'notes-0,notes-1' },
    runs: 5,
  })
  expect(result.runs).toBe(5)
})

test('fast-check shrinks a race in a cache', async () => {
  const commands = { read: fc.constant(null), write: fc.integer({ min: 1, max: 9 }) }
  const property = linearizable(register, { initial: 0, commands, system: (schedule) => new RacingCache(schedule(new Map([['x', 0]]))) })
  await expect(fc.assert(property, { seed: 1 })).rejects.toThrow('client 0: read, read; client 1: write 1')
})

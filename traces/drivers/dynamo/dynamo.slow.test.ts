import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, type Trace } from '../../../checker/index.ts'
import { dynamo } from '../../../models/dynamo/dynamo.ts'
import { checkDriver } from '../check-driver.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { dynamoFamily } from './family.ts'
import { addWrite, type ClientWrite, describeObsolete, findMissing } from './writes.ts'

const script = fileURLToPath(new URL('testing/minimal-driver.mjs', import.meta.url))
const minimal = (...switches: string[]): string => [`'${process.execPath}'`, `'${script}'`, ...switches].join(' ')
const traceOf = (options: CheckOptions): Trace => check(dynamo, options).violations[0]?.trace as Trace
const small = { writes: 1, crashes: 0 }

describe('a store without optional features', () => {
  it.each([
    [[], { writes: 1, readers: 0 }],
    [['fifo'], small],
    [['no-key'], { ...small, nodes: 1, N: 1, R: 1 }],
  ])('satisfies the default properties with the switches %j', async (switches, constants) => {
    const { verdict, properties } = await checkDriver('dynamo', { driver: minimal(...switches), constants })
    expect(verdict).toBe('holds')
    expect(Object.keys(properties)).toEqual(['durability', 'noResurrection', 'convergence', 'freshReads', 'allAnswered', 'noFailure'])
  })

  it('is expected to converge after a lost message only if check asks for it', async () => {
    const constants = { ...small, readers: 0, drops: 1, W: 2 }
    const auto = await checkDriver('dynamo', { driver: minimal(), constants })
    const asked = await checkDriver('dynamo', { driver: minimal(), constants: { ...constants, check: 'convergence' } })
    expect([auto.verdict, 'convergence' in auto.properties]).toEqual(['holds', false])
    expect(asked.violations).toMatchObject([{ property: 'convergence' }])
  })

  it('violates freshReads if it reads fewer than R replicas', async () => {
    const { violations } = await checkDriver('dynamo', { driver: minimal('reads-one'), constants: small })
    expect(violations).toMatchObject([{ property: 'freshReads' }])
  })

  it('claims no session guarantee that its clients have too few operations to violate', async () => {
    const checkSessions = (changes: object): ReturnType<typeof checkDriver> =>
      checkDriver('dynamo', { driver: minimal(), constants: { check: 'sessions', R: 1, crashes: 0, ...changes } })
    const { verdict, properties } = await checkSessions({})
    expect(verdict).toBe('inconclusive')
    for (const name of ['monotonicReads', 'readYourWrites', 'monotonicWrites', 'writesFollowReads'])
      expect(properties[name]).toMatchObject({ verdict: 'inconclusive', message: expect.stringContaining('not tested: it needs') })
    expect((await checkSessions({ context: true })).violations).toMatchObject([{ property: 'readYourWrites' }])
    const single = await checkSessions({ nodes: 1, N: 1, context: true, reads: 2 })
    expect(Object.values(single.properties).filter((property) => property.verdict !== 'holds')).toEqual([])
  })

  it('does not pass by refusing every request', async () => {
    const { verdict, properties } = await checkDriver('dynamo', { driver: minimal('refuses'), constants: small })
    expect([verdict, properties['allAnswered']?.trace]).toEqual(['violated', null])
  })

  it.each([
    ['no-values', /invalid dynamo state: state\.values/],
    ['bare-answer', /answered read 11 with \[/],
    ['siblings', /declare the request "update"/],
  ])('is rejected with the fault %s', async (fault, message) => {
    await expect(checkDriver('dynamo', { driver: minimal(fault), constants: small })).rejects.toThrow(message)
  })

  it.each([
    [{ deletes: true }, /deletes=true needs the request "delete"/],
    [{ versions: 'vector' }, /versions=vector needs the request "update"/],
    [{ losses: 1 }, /losses=1 needs the request "wipe"/],
    [{ N: 3 }, /N must not exceed nodes/],
  ])('cannot be checked with %j', async (constants, message) => {
    await expect(checkDriver('dynamo', { driver: minimal(), constants })).rejects.toThrow(message)
  })
})

describe('a guide', () => {
  it.each(['lww', 'vector'])('reproduces a stale read with R + W = N from a trace with versions=%s', async (versions) => {
    const trace = traceOf({ constants: { R: 1, W: 2, check: 'freshness', versions } })
    expect(await replayOnDriver(trace, { driver: minimal() })).toMatchObject({ verdict: 'reproduced', property: 'freshReads' })
  })

  it('does not blame last-writer-wins for dropping the siblings of a trace', async () => {
    const trace = traceOf({ bugs: ['siblings-dropped'] })
    expect(await replayOnDriver(trace, { driver: minimal(), maxStates: 100_000 })).toMatchObject({ verdict: 'prevented', limit: null })
  })

  it.each([
    [{ bugs: ['no-tombstones'] }, /needs the request "delete"/],
    [{ constants: { W: 3, crashes: 1, check: 'availability' } }, /cannot check availability/],
  ])('cannot be made from %j', async (options, message) => {
    await expect(replayOnDriver(traceOf(options), { driver: minimal() })).rejects.toThrow(message)
  })
})

describe('compare', () => {
  it('projects the model and the real nodes to the values of the replicas', () => {
    const trace = traceOf({ bugs: ['hint-deleted-when-sent'] })
    const held = [[2, 1].map((write) => ({ write, isTombstone: write === 2 }))]
    expect(dynamoFamily.compare?.model({ 'server[0]': { held } }, trace)).toEqual([{ values: [1] }])
    expect(dynamoFamily.compare?.real([{ values: [1], other: 0 }, { values: [3] }], trace)).toEqual([{ values: [1] }])
  })
})

describe('the history of writes', () => {
  type Rules = Parameters<typeof addWrite>[3]
  const acknowledge = (writes: readonly ClientWrite[]): ClientWrite[] => writes.map((write) => ({ ...write, outcome: 'ok' }))
  const write = (value: number, time = value): Parameters<typeof addWrite>[1] => ({ value, time, isDelete: false })

  it('lets a write with vector clocks replace what its writer has seen, transitively, and nothing else', () => {
    const rules: Rules = { versions: 'vector', check: 'auto' }
    const chain = addWrite(addWrite(addWrite([], write(1), [], rules), write(2), [1], rules), write(3), [2], rules)
    const writes = acknowledge(addWrite(chain, write(4), [], rules))
    expect(findMissing(writes, [1, 2, 3, 4], [3, 4], rules)).toBeUndefined()
    expect(findMissing(writes, [1, 2, 3, 4], [3], rules)?.value).toBe(4)
    expect(describeObsolete(writes, [3], [1, 4])).toBe('value 1, which acknowledged write 3 had replaced')
    expect(describeObsolete(writes, [1, 4], [1, 4])).toBeUndefined()
  })

  it.each([
    ['auto', 1, undefined],
    ['auto', 3, 2],
    ['durability', 1, 2],
  ] as const)('with check=%s, and a second write at time %i after one at time 2, misses %s if the first wins', (check, time, missing) => {
    const rules: Rules = { versions: 'lww', check }
    const writes = acknowledge(addWrite(acknowledge(addWrite([], write(1, 2), [], rules)), write(2, time), [], rules))
    expect(findMissing(writes, [1, 2], [1], rules)?.value).toBe(missing)
  })
})

import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { counter, type HistoryEvent, keyValue, log, register, type Spec, set, type Value, verify } from '../index.ts'
import { parseLitmus } from '../testing/litmus-notation.ts'
import { simulateStore, type Workload } from '../testing/store-simulator.ts'
import { writeOrderLevels } from './names.ts'

type Call = readonly [f: string, value: Value, type?: 'info']

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i)

it.each<[string, unknown, string, Value, string]>([
  ['an element that its author removed', set, '0 add x, 0 remove x', ['x'], 'violated'],
  ['an element that was read and then removed', set, '0 add x, 1 contains x, 1 remove x', ['x'], 'violated'],
  ['an element that was added again', set, '0 add x, 0 remove x, 0 add x', [], 'violated'],
  ['an addition that the removal has not seen', set, '1 add x, 0 add x, 0 remove x', ['x'], 'holds'],
  ['the reordered appends of one client', keyValue, '0 append a, 0 append b', 'ba', 'violated'],
  ['the reordered appends of two clients', keyValue, '0 append a, 0 append b, 1 append c', 'acb', 'holds'],
])('eventual without real time judges %s', (_, spec, calls, result, verdict) => {
  const history = [...calls.split(', '), `2 ${spec === set ? 'read' : 'get'}`].flatMap((call) => {
    const [process = '', f = '', value = null] = call.split(' ')
    return [
      { process, f, type: 'invoke', value },
      { process, f, type: 'ok', value: value === null ? result : f === 'contains' || null },
    ] as const
  })
  expect(verify(history, spec as Spec, { level: 'eventual', versions: 'sequential' }).verdict).toBe(verdict)
})

describe.each(['real-time', 'sequential'] as const)('eventual with %s versions', (versions) => {
  function check<S extends Value>(spec: Spec<S>, updates: readonly Call[], result: Value): string {
    const calls: Call[] = [...updates, ['read', result]]
    const history = calls.flatMap(([f, value, type], process): HistoryEvent[] => [
      { index: 2 * process, process, f, type: 'invoke', value: f === 'read' ? null : value },
      { index: 2 * process + 1, process, f, type: type ?? 'ok', value },
    ])
    return verify(history, spec, { level: 'eventual', versions, timeMs: 5000 }).verdict
  }

  it('decides a set with removals and many timeouts', () => {
    const updates = [
      ...range(40, 70).map((i): Call => ['add', i, 'info']),
      ...range(0, 40).map((i): Call => ['add', i]),
      ...range(0, 20).map((i): Call => ['remove', i]),
    ]
    expect(check(set, updates, range(20, 55))).toBe('holds')
    expect(check(set, updates, range(21, 55))).toBe('violated')
    expect(check(set, updates, range(20, 71))).toBe('violated')
    expect(check(set, updates, range(19, 55))).toBe(versions === 'sequential' ? 'holds' : 'violated')
  })

  it('finds one lost addition among many', () => {
    const updates = range(1, 101).map((i): Call => ['add', i])
    expect([5050, 5049].map((total) => check(counter, updates, total))).toEqual(['holds', 'violated'])
  })
})

it.each<[string, unknown, string, string, string]>([
  ['a retried element that one replica lacks', set, 'A add 1 ?; B add 1; C r -> [] final; D r -> [1] final', 'violated', 'lost write'],
  ['the same without marks', set, 'A add 1 ?; B add 1; C r -> []; D r -> [1]', 'unknown', 'possible lost write'],
  ['an element that nobody added', set, 'A add 1; C r -> [1,9]', 'violated', 'nothing had added it'],
  [
    'a lookup that contradicts a read',
    set,
    'A add 1 @0-5; B remove 1 -> true @1-6; C r -> [1] final; D contains 1 -> false final',
    'violated',
    'divergent',
  ],
  ['lookups of a timed-out element', set, 'A add 1 ?; C contains 1 -> true final; D contains 1 -> false final', 'holds', ''],
  ['a stale register beside a timed-out write', register, 'A w 1; A w 2; T w 3 ?; B r -> 1; C r -> 3', 'unknown', 'an overwritten value'],
  ['a lost copy', log, 'A append 7; A append 7; C r -> [7]', 'violated', 'lists it only 1 time'],
  ['an append that was applied twice', log, 'A append 7; C r -> [7,7]', 'violated', 'found 2 copies of 7'],
  [
    'a retried entry in two positions',
    log,
    'A append 7 ?; B append 7; B append 8; C r -> [7,8] final; D r -> [8,7] final',
    'violated',
    'divergent',
  ],
  ['a total that lacks an addition', counter, 'A add 1; B add 2 ?; C r -> 2 final; D r -> 3 final', 'violated', "process C's read"],
  ['a total above all additions', counter, 'A add 5; B add 2 ?; C add -1 ?; D r -> 8', 'violated', 'between 4 and 7'],
  ['a wrong total without timeouts', counter, 'A add 5; B decrement 2; D r -> 5', 'violated', 'add up to 3'],
  ['a total in range that no additions reach', counter, 'A add 5; B add 2 ?; D r -> 6', 'violated', 'no order'],
  ['totals that differ by a timeout', counter, 'A add 1; B add 2 ?; C r -> 3 final; D r -> 1 final', 'holds', ''],
])('eventual judges %s', (_, spec, text, verdict, phrase) => {
  expect(verify(parseLitmus(text), spec as Spec, { level: 'eventual' })).toMatchObject({
    verdict,
    summary: expect.stringContaining(phrase),
  })
})

describe('eventual with unmarked reads', () => {
  const check = (text: string): ReturnType<typeof verify> => verify(parseLitmus(text), register, { level: 'eventual' })

  it.each([
    ['new, old and new', 'B r -> 3; B r -> 2; B r -> 3', 'unknown'],
    ['old, older and new', 'B r -> 2; B r -> 1; B r -> 3', 'unknown'],
    ['ever newer values', 'B r -> 1; B r -> 2; B r -> 2; B r -> 3', 'holds'],
    ['old and new, after another read new', 'C r -> 3; B r -> 2; B r -> 3', 'holds'],
    ['a timed-out write in between', 'T w 9 ?; B r -> 3; B r -> 9; B r -> 3', 'holds'],
    ['new, old and new, and marks the last', 'B r -> 3; B r -> 2; B r -> 3 final', 'holds'],
  ])('if a client reads %s', (_, reads, verdict) => {
    expect(check(`A w 1; A w 2; A w 3; ${reads}`).verdict).toBe(verdict)
  })

  it('shows the reads that went back', () => {
    expect(check('A w.x 1; A w.x 2; B r.x -> 2; B r.x -> 1; B r.x -> 2').summary).toContain(
      'the reads of x by process B went back: 2, then 1, then 2',
    )
  })

  it('says so only if it compared no two reads', () => {
    expect(check('A w 1; B r -> 1').untested).toEqual([expect.stringContaining('replicas were not compared')])
    expect(check('A w 1; B r -> 1; C r -> 1').untested).toEqual([])
  })
})

describe('a simulated store', () => {
  const workload: Workload = { clients: 3, staggerMs: 0, requests: Array(10).fill(['put', 'put', 'delete', 'get']) }
  const histories = Array.from({ length: effort(10) }, (_, seed) => simulateStore({ reads: 'primary' }, workload, seed).history)

  it('passes eventual unless a replica is stuck, if one client reads each in turn', () => {
    for (const history of histories) {
      const audit = (isStuck: boolean): HistoryEvent[] =>
        history
          .filter(({ process }) => typeof process === 'number')
          .concat(history.filter(({ process }) => typeof process === 'string').sort((a, b) => `${a.process}`.localeCompare(`${b.process}`)))
          .map(({ time: _, ...event }, index) => {
            if (typeof event.process === 'number') return { ...event, index }
            const seeded = history.find(({ key }) => key === event.key)?.value
            const isStale = isStuck && event.process === 'auditor 1' && event.type === 'ok'
            return { ...event, index, process: 'auditor', value: isStale ? seeded : event.value }
          })
      expect([false, true].map((isStuck) => verify(audit(isStuck), keyValue, { level: 'eventual' }).verdict)).toEqual(['holds', 'unknown'])
    }
  })

  it.each(writeOrderLevels)('passes %s without a warning if its deletes return a count', (level) => {
    for (const history of histories) {
      const stored = new Set<unknown>()
      const counted = history.map((event) => {
        if (event.type === 'ok' && event.f === 'put') stored.add(event.key)
        if (event.type === 'ok' && event.f === 'delete') return { ...event, value: Number(stored.delete(event.key)) }
        return typeof event.value === 'number' ? { ...event, value: `v${event.value}` } : event
      })
      expect(verify(counted, keyValue, { level })).toMatchObject({ verdict: 'holds', warnings: [] })
    }
  })
})

import { describe, expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import type { RaceFaultKind } from '../scheduler/faults.ts'
import { type ComparedExecution, type Comparison, type ComparisonRules, compareExecution, hasState, listOmittable } from './comparison.ts'
import { type RaceOutcome, thrownKey } from './outcome.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'

/** The results of the calls of a run, and its data. An error stands for a call that throws it. */
type Ending = readonly [results: Readonly<Record<string, Json | Error>>, data: Json]

/** A run of the calls `a` and `b`, and its circumstances. A fault strikes `a`. */
interface Case extends Partial<ComparisonRules>, Partial<Omit<ComparedExecution, 'run' | 'outcome'>> {
  readonly run: Ending
  /** The outcomes of the serial orders. By default, the calls increment a counter and return it. */
  readonly serial?: readonly Ending[]
  /** The serial runs in which a key expires. */
  readonly expiring?: readonly Ending[]
  readonly fault?: RaceFaultKind
  readonly hasExpiredKey?: boolean
  readonly serverErrors?: readonly string[]
}

const busy = new Error('busy')
const taken = new Error('taken')
const defect = new TypeError('undefined is not a function')
const checkFailure = { message: 'too few', cause: 'a cause' }
const counting: Ending[] = [
  [{ a: 1, b: 2 }, 2],
  [{ b: 1, a: 2 }, 2],
]
const withOmissions: Ending[] = [...counting, [{ a: 1 }, 1], [{ b: 1 }, 1], [{}, 0]]
/** The first call gets a seat, and the second is refused. */
const booking: Ending[] = [
  [{ a: 'ok', b: taken }, 1],
  [{ b: 'ok', a: taken }, 1],
]

function createOutcome([results, data]: Ending): RaceOutcome {
  const copies = Object.entries(results).map(([name, value]) => [name, value instanceof Error ? { [thrownKey]: value.message } : value])
  return { results: Object.fromEntries(copies), state: { observed: data }, clock: { firstMs: 0, lastMs: 0, virtualMs: 0 } }
}

function createInputs(given: Case): Parameters<typeof compareExecution> {
  const { run, serial = counting, expiring = [], fault, hasExpiredKey = false, serverErrors = [], ...rest } = given
  const { calls = ['a', 'b'], hasCheck = false, retries = true, ignoresResults = false, ...facts } = rest
  const execution: ComparedExecution = {
    run: {
      calls: Object.entries(run[0]).map(([name, value]) => ({ name, outcome: { isError: value instanceof Error, value } })),
      fault: fault && { kind: fault, call: { name: 'a' } },
      hasExpiredKey,
      serverErrors,
    },
    outcome: createOutcome(run),
    stuck: [],
    checkFailure: null,
    inspected: new Set(),
    conflicts: [],
    hasExhaustedRetries: false,
    ...facts,
  }
  const references = [...serial, ...expiring].map((ending) => {
    const outcome = createOutcome(ending)
    return { order: Object.keys(ending[0]), hasExpiry: expiring.includes(ending), patterns: [new RaceOutcomePattern(outcome, [outcome])] }
  })
  return [execution, references, { calls, hasCheck, retries, ignoresResults }]
}

const compare = (given: Case): Comparison => compareExecution(...createInputs(given))
const wrongData = { kind: 'outcome', isMinor: false } as const
const wrongResults = { kind: 'outcome', isMinor: true } as const
const threw = (call: string, cause: Error, isMinor = true) => ({ kind: 'threw', call, cause, isMinor }) as const

describe('compareExecution', () => {
  it.each<[string, Case]>([
    ['the outcome of the first order', { run: [{ a: 1, b: 2 }, 2] }],
    ['the outcome of the last order', { run: [{ a: 2, b: 1 }, 2] }],
    ['other results if they are ignored', { run: [{ a: 2, b: 2 }, 2], ignoresResults: true }],
    ['the refusal of a serial order', { run: [{ a: 'ok', b: taken }, 1], serial: booking }],
    ['a defect that a serial order has too', { run: [{ a: 1, b: defect }, 1], serial: [[{ a: 1, b: defect }, 1]] }],
    ['the outcome of an expiry if a key has expired', { run: [{ a: 1, b: 1 }, 1], expiring: [[{ a: 1, b: 1 }, 1]], hasExpiredKey: true }],
    ['a plain outcome although a key has expired', { run: [{ a: 1, b: 2 }, 2], hasExpiredKey: true }],
    ['a conflict that changes nothing', { run: [{ a: 1, b: busy }, 1], serial: withOmissions, conflicts: ['b'] }],
    ['a marked result where the serial order refuses', { run: [{ a: 'ok', b: 'busy' }, 1], serial: booking, conflicts: ['b'] }],
    ['any results after a crash', { run: [{ a: busy, b: 7 }, 2], fault: 'crash' }],
    ['any results after a lost reply', { run: [{ a: 7, b: 7 }, 2], fault: 'lostReply' }],
    ['any results after a duplicate', { run: [{ a: 7, b: 7 }, 2], fault: 'duplicate' }],
    ['a defect that is marked as a conflict after a fault', { run: [{ a: 1, b: defect }, 2], fault: 'crash', conflicts: ['b'] }],
    [
      'a successful recover after a fault',
      { run: [{ a: 7, b: 7, recover: 7 }, 2], serial: [[{ a: 1, b: 2, recover: null }, 2]], fault: 'crash' },
    ],
    ['an unretried call that has not happened', { run: [{ a: defect, b: 1 }, 1], serial: withOmissions, fault: 'crash', retries: false }],
    ['an unretried call that has happened', { run: [{ a: defect, b: 1 }, 2], fault: 'lostReply', retries: false }],
    ['any data and results if check passes', { run: [{ a: 7, b: 7 }, 7], hasCheck: true }],
    ['an error that check has read', { run: [{ a: 1, b: busy }, 1], hasCheck: true, inspected: new Set('b') }],
    ['a conflict if check passes', { run: [{ a: 1, b: busy }, 1], hasCheck: true, conflicts: ['b'] }],
    [
      'under check an error that another call throws serially',
      { run: [{ a: taken, b: 1 }, 1], serial: [...counting, [{ a: 1, b: taken }, 1]], hasCheck: true },
    ],
  ])('accepts %s', (_, given) => {
    expect(compare(given)).toEqual({ violation: null, reworded: [], assumed: [] })
  })

  it.each<[string, Case, Comparison['violation']]>([
    ['calls that never finish', { run: [{ a: 1, b: 2 }, 2], stuck: ['b'] }, { kind: 'stuck', calls: ['b'] }],
    ['other data', { run: [{ a: 1, b: 2 }, 1] }, wrongData],
    ['other data although results are ignored', { run: [{ a: 1, b: 2 }, 1], ignoresResults: true }, wrongData],
    ['other results as minor', { run: [{ a: 2, b: 2 }, 2] }, wrongResults],
    ['other results as major if there is no data', { run: [{ a: 2, b: 2 }, null], serial: [[{ a: 1, b: 2 }, null]] }, wrongData],
    [
      'the results of one order with the data of another',
      {
        run: [{ a: 1, b: 2 }, 3],
        serial: [
          [{ a: 1, b: 2 }, 2],
          [{ b: 1, a: 2 }, 3],
        ],
      },
      wrongResults,
    ],
    ['a new error', { run: [{ a: 1, b: busy }, 2] }, threw('b', busy)],
    ['the first of two new errors with other data', { run: [{ a: taken, b: busy }, 0] }, threw('a', taken, false)],
    ['a new error although results are ignored', { run: [{ a: 1, b: busy }, 2], ignoresResults: true }, threw('b', busy)],
    ['a new refusal although results are ignored', { run: [{ a: 1, b: { ok: false } }, 2], ignoresResults: true }, wrongResults],
    ['a 5xx status although results are ignored', { run: [{ a: 1, b: { status: 500 } }, 2], ignoresResults: true }, wrongResults],
    ['a success where the serial order refuses', { run: [{ a: 'ok', b: 'ok' }, 1], serial: booking }, wrongResults],
    ['two refusals where one call succeeds', { run: [{ a: busy, b: taken }, 1], serial: booking }, wrongResults],
    ['a defect where the serial order refuses', { run: [{ a: 'ok', b: defect }, 1], serial: booking }, threw('b', defect)],
    [
      "a server's error where the serial order refuses",
      { run: [{ a: 'ok', b: { error: 'duplicate key' } }, 1], serial: booking, serverErrors: ['duplicate key'] },
      wrongResults,
    ],
    ['the outcome of an expiry if no key has expired', { run: [{ a: 1, b: 1 }, 1], expiring: [[{ a: 1, b: 1 }, 1]] }, wrongData],
    ['the outcome of an order without a call that had no conflict', { run: [{ a: 1, b: 1 }, 1], serial: withOmissions }, wrongData],
    ['a conflict that changes data', { run: [{ a: 1, b: 409 }, 2], serial: withOmissions, conflicts: ['b'] }, wrongResults],
    ['a conflict that changes data and throws', { run: [{ a: 1, b: busy }, 2], conflicts: ['b'] }, threw('b', busy)],
    ['conflicts without a winner', { run: [{ a: 409, b: 409 }, 0], serial: withOmissions, conflicts: ['a', 'b'] }, wrongData],
    ['other data after a fault', { run: [{ a: 1, b: 2 }, 3], fault: 'duplicate' }, wrongData],
    ['other results with a lagging replica', { run: [{ a: 1, b: 1 }, 2], fault: 'replicaLag' }, wrongResults],
    ['a 5xx status after a fault', { run: [{ a: { status: 503 }, b: 2 }, 2], fault: 'crash' }, wrongResults],
    [
      'a defect of a duplicate, whatever retry says',
      { run: [{ a: defect, b: 2 }, 2], fault: 'duplicate', retries: false },
      threw('a', defect),
    ],
    ['a retried call that has not happened', { run: [{ a: busy, b: 1 }, 1], serial: withOmissions, fault: 'crash' }, wrongData],
    [
      'an error of recover after a fault',
      { run: [{ a: 1, b: 2, recover: busy }, 2], serial: [[{ a: 1, b: 2, recover: null }, 2]], fault: 'crash' },
      threw('recover', busy),
    ],
    [
      'a failed check although the outcome is serial',
      { run: [{ a: 1, b: 2 }, 2], hasCheck: true, checkFailure },
      { kind: 'check', ...checkFailure },
    ],
    ['an error that check has not read', { run: [{ a: taken, b: busy }, 0], hasCheck: true, inspected: new Set('a') }, threw('b', busy)],
    [
      'an error as the cause of a failed check',
      { run: [{ a: 1, b: busy }, 2], hasCheck: true, checkFailure, inspected: new Set('b') },
      threw('b', busy, false),
    ],
  ])('reports %s', (_, given, violation) => {
    expect(compare(given)).toEqual({ violation, reworded: [], assumed: [] })
  })

  const firstOrder = booking.slice(0, 1)
  it.each<[string, Case, string[]]>([
    ['another error', { run: [{ a: 'ok', b: busy }, 1] }, ['b']],
    ['an object in place of an error', { run: [{ a: { ok: false }, b: 'ok' }, 1] }, ['a']],
    ['a conflict where one order refuses', { run: [{ a: 'ok', b: busy }, 1], conflicts: ['b'] }, ['b']],
    ['another error under check', { run: [{ a: 'ok', b: busy }, 1], hasCheck: true }, ['b']],
    ['an error that check has read', { run: [{ a: 'ok', b: busy }, 1], hasCheck: true, inspected: new Set('b') }, []],
    ['the error of another order', { run: [{ a: 'ok', b: busy }, 1], serial: [...firstOrder, [{ b: busy, a: 'ok' }, 0]] }, []],
    ['another error after a fault', { run: [{ a: 'ok', b: busy }, 1], fault: 'crash' }, []],
  ])('lists the reworded refusals of a run with %s', (_, given, reworded) => {
    expect(compare({ serial: booking, ...given })).toEqual({ violation: null, reworded, assumed: [] })
  })

  it('lists a pattern whose match is only assumed', () => {
    const [execution, serial, rules] = createInputs({ run: [{ a: 1, b: 2 }, 2], serial: counting.slice(0, 1) })
    const patterns = serial.flatMap((reference) => reference.patterns)
    for (const pattern of patterns) pattern.matches = () => 'assumed'
    expect(compareExecution(execution, serial, rules)).toEqual({ violation: null, reworded: [], assumed: patterns })
  })
})

it.each<[string, Case, string[]]>([
  ['no call if none has a conflict', { run: [{ a: 1, b: taken }, 1] }, []],
  ['the loser of a conflict', { run: [{ a: 1, b: 409 }, 1], conflicts: ['b'] }, ['b']],
  ['all losers of a conflict', { run: [{ a: 409, b: 409, c: 1 }, 1], calls: ['a', 'b', 'c'], conflicts: ['a', 'b'] }, ['a', 'b']],
  ['the loser if the winner is refused too', { run: [{ a: taken, b: 409 }, 0], conflicts: ['b'] }, ['b']],
  ['no call if all have a conflict', { run: [{ a: 409, b: 409 }, 0], conflicts: ['a', 'b'] }, []],
  [
    'no call if two have a conflict and the third is refused',
    { run: [{ a: 409, b: 409, c: taken }, 0], calls: ['a', 'b', 'c'], conflicts: ['a', 'b'] },
    [],
  ],
  ['no call if the only one has a conflict', { run: [{ a: 409 }, 0], calls: ['a'], conflicts: ['a'] }, []],
  ['all calls if a crashed attempt may have won', { run: [{ a: 409, b: 409 }, 1], conflicts: ['a', 'b'], fault: 'crash' }, ['a', 'b']],
  [
    'only the other call if all retries are refused',
    { run: [{ a: 409, b: 409 }, 1], conflicts: ['a', 'b'], fault: 'lostReply', hasExhaustedRetries: true },
    ['b'],
  ],
  ['a crashed call that is not retried', { run: [{ a: busy, b: 1 }, 1], fault: 'crash', retries: false }, ['a']],
  ['no duplicated call, whatever retry says', { run: [{ a: 1, b: 1 }, 1], fault: 'duplicate', retries: false }, []],
])('lets the serial orders omit %s', (_, given, expected) => {
  const [execution, , rules] = createInputs(given)
  expect(listOmittable(execution, rules)).toEqual(expected)
})

it('counts a deleted key as data, but not an observe that returns nothing', () => {
  const states = [{}, { observed: null }, { observed: 0 }, { 'key lock': null }, { observed: null, 'effect mail': [] }]
  expect(states.map((state) => hasState({ ...createOutcome([{}, null]), state }))).toEqual([false, false, true, true, true])
})

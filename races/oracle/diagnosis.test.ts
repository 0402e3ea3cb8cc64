import { expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import type { RaceExecution } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import type { SerialViolation } from './comparison.ts'
import { diagnose } from './diagnosis.ts'
import type { RaceOutcome } from './outcome.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'

/** A failed run of the calls `a` and `b`. In the serial orders, each returns `'done'` or is refused with `taken`. */
interface Case {
  readonly results: Record<string, Json>
  /** The violation to diagnose. By default, only the results of the calls differ. */
  readonly violation?: SerialViolation
  readonly conflicts?: string[]
  readonly log?: object[]
  readonly hasCheck?: boolean
  readonly retries?: boolean
  /** Whether `a` has crashed. */
  readonly hasCrashed?: boolean
  /** The option with which the run would pass: `ignore`, or the calls to mark as conflicts, as in `a,b`. */
  readonly passesWith?: string
}

const taken = { error: 'taken' }
const busy = { error: 'busy' }
const read = { call: 'b', request: { reads: ['t'], writes: [] } }
const write = { call: 'b', request: { reads: [], writes: ['t'] } }
const major: SerialViolation = { kind: 'outcome', isMinor: false }
const threw: SerialViolation = { kind: 'threw', call: 'b', cause: busy, isMinor: true }
const [ignore, markA, markB] = ['ignore: true', 'result of a means', 'result of b means']
const [noWinner, changes] = ['one must win a conflict', 'b is refused as a conflict and so must change nothing']

const createOutcome = (results: Case['results']): RaceOutcome => ({ results, state: {}, clock: { firstMs: 0, lastMs: 0, virtualMs: 0 } })
const patterns = [
  { a: 'done', b: 'done' },
  { a: 'done', b: taken },
]
  .map(createOutcome)
  .map((outcome) => new RaceOutcomePattern(outcome, [outcome]))

it.each<[string, Case, boolean, string[]]>([
  ['a result that is read back', { results: { a: 'done', b: 2 }, log: [write, read], passesWith: 'ignore' }, true, [ignore]],
  ['a result that is read before the write', { results: { a: 'done', b: 2 }, log: [read, write], passesWith: 'ignore' }, true, []],
  [
    'a result that follows a refused request, which must not be ignored',
    { results: { a: 'done', b: 2 }, log: [{ call: 'b', text: 'POST /token', status: 400 }], passesWith: 'ignore' },
    false,
    ['b gets status 400 for POST /token'],
  ],
  [
    "SQLite's generic error, which is no conflict",
    { results: { a: 'done', b: { ...busy, code: 'SQLITE_ERROR' } }, passesWith: 'b' },
    true,
    [],
  ],
  ['wrong data, which no ignored result excuses', { results: { a: 'done', b: 2 }, violation: major, passesWith: 'ignore' }, false, []],
  [
    'an error under check, where results cannot be ignored',
    { results: { a: 'done', b: busy }, violation: threw, hasCheck: true, passesWith: 'ignore' },
    false,
    [],
  ],
  ['a refusal that may be a conflict', { results: { a: 'done', b: busy }, passesWith: 'b' }, true, [markB]],
  ['a new value that may be a conflict', { results: { a: 'done', b: 'wait' }, violation: major, passesWith: 'b' }, false, [markB]],
  [
    'a refusal under check, but not the value beside it',
    { results: { a: 7, b: busy }, violation: threw, hasCheck: true, passesWith: 'b' },
    false,
    [markB],
  ],
  ['two refusals by the new one', { results: { a: taken, b: busy }, passesWith: 'a,b' }, true, [markB]],
  ['a known refusal', { results: { a: taken, b: 'done' }, passesWith: 'a' }, true, [markA]],
  ['a refusal beside a conflict', { results: { a: 409, b: busy }, conflicts: ['a'], passesWith: 'a,b' }, true, [markB]],
  ['a refusal that has changed data', { results: { a: 'done', b: busy } }, false, []],
  ['a successful response, which is no conflict', { results: { a: 'done', b: { status: 202 } }, passesWith: 'b' }, true, []],
  ['a defect, which is no conflict', { results: { a: 'done', b: { ...busy, name: 'TypeError' } }, passesWith: 'b' }, true, []],
  ['a refusal of recover, which is no call', { results: { a: 'done', b: 'done', recover: busy }, passesWith: 'recover' }, true, []],
  ['conflicts without a winner', { results: { a: 409, b: 409 }, conflicts: ['a', 'b'] }, false, [noWinner]],
  ['a conflict that has changed data', { results: { a: 'done', b: 409 }, conflicts: ['b'] }, false, [changes]],
  ['an error beside a conflict', { results: { a: 'done', b: 409 }, conflicts: ['b'], violation: threw }, false, []],
  ['a conflict that a serial order has too', { results: { a: 'done', b: taken }, conflicts: ['b'] }, false, []],
  ['a conflict after a crash', { results: { a: 'done', b: 409 }, conflicts: ['b'], hasCrashed: true }, false, []],
  ['a new result of a retry', { results: { a: 'wait', b: 'done' }, violation: major, hasCrashed: true }, false, [markA]],
  ['a call that is not retried', { results: { a: 'wait', b: 'done' }, violation: major, hasCrashed: true, retries: false }, false, []],
  [
    'a failed check by its retry only',
    { results: { a: 'wait', b: busy }, violation: { kind: 'check', message: '', cause: null }, hasCrashed: true, passesWith: 'a,b' },
    false,
    [markA],
  ],
  [
    'a deadlock by nothing',
    { results: { a: 'wait', b: busy }, violation: { kind: 'stuck', calls: ['b'] }, hasCrashed: true, passesWith: 'a,b' },
    false,
    [],
  ],
])('diagnoses %s', async (_, given, hasSerialData, remedies) => {
  const { results, violation = { kind: 'outcome', isMinor: true }, conflicts = [], hasCheck = false, retries = true, passesWith } = given
  const calls = Object.entries(results).map(([name, value]) => ({ name, outcome: { value } }))
  const run = { calls, log: given.log ?? [], fault: given.hasCrashed ? { kind: 'crash', call: calls[0] } : undefined }
  const diagnosis = await diagnose({ run, conflicts, outcome: createOutcome(results) } as unknown as RaceExecution, violation, {
    options: {} as AnyRaceOptions,
    rules: { calls: ['a', 'b'], hasCheck, retries, ignoresResults: false },
    patterns,
    serialOutcomes: [],
    passesIgnoringResults: () => passesWith === 'ignore',
    passesWithConflicts: async (names) => String(names) === passesWith,
  })
  expect({ hasSerialData: false, ...diagnosis }).toEqual({ hasSerialData, remedies: remedies.map((part) => expect.stringContaining(part)) })
})

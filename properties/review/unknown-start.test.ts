import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { Value } from '../../core/value.ts'
import { groupByKey, keyName, type Problem } from '../levels/problem.ts'
import { operationsOf } from '../operation.ts'
import type { Operation, Spec } from '../spec.ts'
import { casRegister, register } from '../specs/index.ts'
import { formatOperations, problemOf, registerHistories, testRegister } from '../testing/levels-histories.ts'
import * as reference from '../testing/levels-reference.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { verifyOperations } from '../verify.ts'
import { reconsiderInitialValue } from './unknown-start.ts'

function verdictText(spec: unknown, ...histories: readonly string[]): string {
  const operations = histories
    .flatMap((text, key) =>
      parseHistoryLine(text).map((operation) => ({
        ...operation,
        process: `${key}-${operation.process}`,
        ...(histories.length > 1 && { key }),
      })),
    )
    .sort((a, b) => a.call - b.call)
    .map((operation, id) => ({ ...operation, id }))
  const { decision } = reconsiderInitialValue(verifyOperations(operations, spec as Spec), operations, spec as Spec, {})
  return decision.verdict === 'unknown' ? `${decision.limit}: ${decision.reached}` : decision.verdict
}

describe('a register without a specified initial value', () => {
  it.each([
    ['0 read, 0 ok 5', '--initial 5'],
    ['0 read, 0 ok 5, 0 write 1, 0 ok, 0 read, 0 ok 1', '--initial 5'],
    // This needs the initial value 2, because 2 is read both before and after the write of 1.
    ['0 write 2, 1 read, 1 ok 2, 2 write 1, 1 read, 1 ok 1, 1 read, 1 ok 2, 0 ok, 2 ok', '--initial 2'],
    ['0 cas [7,8], 0 ok, 0 read, 0 ok 8', '--initial 7'],
  ])('is unknown if some initial value explains the history: %s', (history, advice) => {
    expect(verdictText(casRegister, history)).toContain(
      `initial: the history is linearizable if the object started with ${advice.slice(11, -1)}`,
    )
    expect(verdictText(casRegister, history)).toContain(advice)
  })

  it.each([
    '0 read, 0 ok 5, 0 read, 0 ok 6',
    '0 write 1, 0 ok, 0 read, 0 ok 7',
    '0 read, 0 ok 5, 0 write 1, 0 ok, 0 read, 0 ok 5',
    '0 cas [7,8], 0 ok, 0 read, 0 ok 7',
  ])('is violated if no initial value does: %s', (history) => {
    expect(verdictText(casRegister, history)).toBe('violated')
  })

  it('is violated if the value that was read comes from a failed write', () => {
    const history = (['invoke', 'fail', 'invoke', 'ok'] as const).map((type, index) => ({
      ...{ index, type, process: 0, f: index < 2 ? 'write' : 'read' },
      value: index === 2 ? null : 3,
    }))
    const spec = register as unknown as Spec
    const operations = operationsOf(history, spec)
    expect(reconsiderInitialValue(verifyOperations(operations, spec), operations, spec, {}).verdict).toBe('unknown')
    expect(reconsiderInitialValue(verifyOperations(operations, spec), operations, spec, {}, history).verdict).toBe('violated')
  })

  it.each(['sequential', 'causal', 'pram', 'monotonic-reads', 'monotonic-writes'] as const)(
    'violates %s if a new value is read before an old one, although the new value could also be the initial one',
    (level) => {
      const operations = parseHistoryLine('0 write 1, 0 ok, 0 write 2, 0 ok, 1 read, 1 ok 2, 1 read, 1 ok 1')
      const spec = register as unknown as Spec
      expect(reconsiderInitialValue(verifyOperations(operations, spec, { level }), operations, spec, {}).verdict).toBe('violated')
    },
  )

  it('is checked key by key', () => {
    const [five, six, wrong] = ['0 read, 0 ok 5', '0 read, 0 ok 6', '0 write 1, 0 ok, 0 read, 0 ok 7']
    expect(verdictText(register, five, five, '0 write 1, 0 ok')).toContain('--initial 5')
    expect(verdictText(register, five, six)).toContain('begin the history with a write to each key')
    expect(verdictText(register, five, wrong)).toBe('violated')
  })
})

describe.each([
  ['linearizable', reference.isLinearizable],
  ['sequential', reference.isSequential],
  ['causal', reference.isCausalMemory],
  ['causal-convergence', reference.isCausallyConvergent],
  ['pram', reference.isPram],
  ['monotonic-reads', reference.hasMonotonicReads],
  ['read-your-writes', reference.hasReadYourWrites],
  ['monotonic-writes', reference.hasMonotonicWrites],
  ['writes-follow-reads', reference.hasWritesFollowReads],
  ['regular', (problem: Problem) => reference.isRegular(problem)],
  ['safe', (problem: Problem) => reference.isRegular(problem, true)],
  ['k-atomic', (problem: Problem) => reference.isKAtomic(problem, 2)],
] as const)('at level %s', (level, definition) => {
  const spec: Spec = { ...testRegister, initial: defaultValue }
  // At these levels only an early read can return the initial value, so the reference tries every value.
  const forbidsLateInitialReads = ['linearizable', 'regular', 'safe'].includes(level)

  it.each([
    ['distinct values', { operations: 6, processes: 3, keys: 2, crashes: false }],
    ['equal values', { operations: 5, processes: 2, keys: 1, values: 2, crashes: false }],
  ])('a violation is reported only if no initial value explains it: %s', { tags: 'slow' }, (_, shape) => {
    const seen = { holds: 0, violated: 0, unknown: 0, inapplicable: 0 }
    fc.assert(
      fc.property(registerHistories(shape), (operations) => {
        const { verdict, decision } = reconsiderInitialValue(verifyOperations(operations, spec, { level }), operations, spec, {})
        seen[verdict]++
        // Duplicate values can leave the reads-from relation, and so the verdict, undetermined.
        if (verdict === 'inapplicable' || (verdict === 'unknown' && 'values' in shape)) return
        // So can an initial value that is also written, at the two levels whose checks cannot refute an ambiguous read.
        const isUndetermined = decision.verdict === 'unknown' && decision.reached.includes('may be valid with another initial value')
        if (isUndetermined && (level === 'causal' || level === 'pram')) return
        const isRight = (some: readonly Operation[], starts: ReadonlyMap<string, Value>): boolean =>
          definition(problemOf(withDefaultStart(some, starts), spec))
        const starts = groupByKey(operations).map((object) => {
          const name = keyName(object[0] as Operation)
          const values = [0, 1, 2, 3, 4, 5, 6].filter((value) => forbidsLateInitialReads || isReadEarly(object, value))
          return isRight(object, new Map()) ? [[name, defaultValue] as const] : values.map((value) => [name, value] as const)
        })
        const choices = starts.reduce<(readonly (readonly [string, Value])[])[]>(
          (some, options) => some.flatMap((choice) => options.map((option) => [...choice, option])),
          [[]],
        )
        const expected = isRight(operations, new Map())
          ? 'holds'
          : choices.some((choice) => isRight(operations, new Map(choice)))
            ? 'unknown'
            : 'violated'
        expect(`${verdict}: ${formatOperations(operations)}`).toBe(`${expected}: ${formatOperations(operations)}`)
      }),
      { numRuns: effort(150) },
    )
    expect(seen.unknown).toBeGreaterThan(0)
  })
})

const defaultValue = -1

/** Swaps each key's start value with the default one, giving an equivalent history in which all keys start with the default. */
function withDefaultStart(operations: readonly Operation[], starts: ReadonlyMap<string, Value>): Operation[] {
  return operations.map((operation) => {
    const start = starts.get(keyName(operation)) ?? defaultValue
    const swapped = (value: Value | undefined): Value =>
      value === start ? defaultValue : value === defaultValue ? start : (value as Value)
    return operation.f === 'read' ? { ...operation, output: swapped(operation.output) } : { ...operation, input: swapped(operation.input) }
  })
}

/** Whether a read of the value precedes its writes, or the return of every write. Any other start would excuse "new, then old" by coincidence. */
function isReadEarly(operations: readonly Operation[], value: Value): boolean {
  const writes = operations.filter(({ f }) => f === 'write')
  const reads = operations.filter(({ f, output }) => f === 'read' && output === value)
  return reads.some(
    (read) => writes.every((write) => read.call < write.return) || writes.every(({ input, call }) => input !== value || read.return < call),
  )
}

import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../core/testing/effort.ts'
import { withExamples } from '../core/testing/examples.ts'
import type { HistoryEvent } from './history.ts'
import type { Problem } from './levels/problem.ts'
import { operationsOf } from './operation.ts'
import type { Operation } from './spec.ts'
import { formatOperations, parseColumns, problemOf, registerHistories, testRegister } from './testing/levels-histories.ts'
import * as reference from './testing/levels-reference.ts'
import { verifyOperations } from './verify.ts'

/** Converts operations to events. A crashed operation gets only an invocation. */
function eventsOf(operations: readonly Operation[]): HistoryEvent[] {
  const events = operations.flatMap(({ process, key, f, input, output, completion, call, return: end }): HistoryEvent[] => {
    const event = { process, f, ...(key === undefined ? {} : { key }) }
    const invocation: HistoryEvent = { ...event, index: call, type: 'invoke', value: input }
    return completion === 'info' ? [invocation] : [invocation, { ...event, index: end, type: completion, value: output }]
  })
  return events.sort((a, b) => a.index - b.index)
}

/** Adds an indeterminate write for each value that is read but never written. */
function withMissingWrites(operations: readonly Operation[]): Operation[] {
  const written = new Set(operations.flatMap(({ f, key, input }) => (f === 'read' ? [] : [`${key} ${[input].flat().at(-1)}`])))
  const missing = operations.flatMap((operation): Operation[] => {
    const { id, key, f, input, output } = operation
    const value = f === 'read' ? output : f === 'cas' ? (input as readonly number[])[0] : undefined
    if (value === undefined || value === 0 || written.has(`${key} ${value}`)) return []
    return [
      {
        id: -1 - id,
        process: `h${id}`,
        key,
        f: 'write',
        input: value,
        output: undefined,
        completion: 'info',
        call: -1 - id,
        return: Infinity,
      },
    ]
  })
  return [...missing, ...operations]
}

describe.each([
  ['linearizable', reference.isLinearizable],
  ['sequential', reference.isSequential],
  ['causal', reference.isCausalMemory],
  ['pram', reference.isPram],
  ['monotonic-reads', reference.hasMonotonicReads],
  ['regular', (problem: Problem) => reference.isRegular(problem)],
] as const)('a partial history with neverWritten: ignored, at level %s', (level, definition) => {
  it('is violated only if it is still violated with the missing writes added', () => {
    const seen = { holds: 0, violated: 0, unknown: 0, inapplicable: 0 }
    const shape = { operations: 8, processes: 3, keys: 2, cas: true }
    const staleRead = parseColumns('A: wx1 wx2 rx2 rx1')
    fc.assert(
      fc.property(registerHistories(shape), fc.array(fc.boolean(), { minLength: 8, maxLength: 8 }), (whole, isKept) => {
        const part = whole.filter(({ f }, i) => f === 'read' || isKept[i])
        const operations = operationsOf(eventsOf(part), testRegister, { neverWritten: 'ignored' })
        const { verdict } = verifyOperations(operations, testRegister, { level })
        seen[verdict]++
        if (verdict === 'violated') expect(`${definition(problemOf(withMissingWrites(part)))}: ${formatOperations(part)}`).toMatch(/^false/)
      }),
      withExamples(effort(300), [[staleRead, staleRead.map(() => true)]]),
    )
    expect(Math.min(seen.holds, seen.violated)).toBeGreaterThan(0)
  })
})

/** Differential tests of the searches against brute force. EFFORT scales the number of histories, and FUZZ_SEED selects them. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { effort } from '../../core/testing/effort.ts'
import { withExamples } from '../../core/testing/examples.ts'
import type { Value } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { type Clients, eventsOf, histories, prefixAtReturn, relax } from '../testing/histories.ts'
import { listViolations } from '../testing/planted.ts'
import { untimed } from '../testing/workloads.ts'
import { verifyOperations } from '../verify.ts'
import { DepthFirstLinearizer } from './depth-first.ts'
import { SpecMachine } from './machine.ts'
import { LinearizabilityStream } from './stream.ts'
import { witnessError } from './witness.ts'

const numRuns = effort(400)

const named = untimed.map((object) => [object.name, object] as const)

describe.each(named)('the linearizability searches on a %s', (_, object) => {
  const { spec, initial = spec.initial } = object
  const small = histories(object, { processes: 3, ticks: 22, changes: 2 })

  it('agree with brute force, and return valid witnesses and minimal cores', () => {
    const verdicts = { holds: 0, violated: 0, unknown: 0 }
    let undecidedCores = 0
    fc.assert(
      fc.property(small, (operations) => {
        const found = isLinearizable(operations, spec, initial) ? 'holds' : 'violated'
        const expected = operations.some(({ completion }) => completion !== 'info') ? found : 'unknown'
        verdicts[expected]++
        for (const algorithm of ['general', 'auto'] as const) {
          const { decision, verdict } = verifyOperations(operations, spec, { initial, algorithm })
          expect(verdict).toBe(expected)
          if (decision.verdict === 'holds') expect(witnessError(decision.witness ?? [], operations, spec, initial)).toBeNull()
          if (decision.verdict === 'violated') {
            const first = operations.find((operation) => operation.return + 1 === decision.prefix)
            expectFirst(operations, first as Operation, object, initial)
          }
          if (decision.verdict === 'violated' && algorithm === 'general') {
            const failing = decision.failing as Operation
            // A minimal core of one operation gains an update, and loses `isMinimal`.
            if (decision.isMinimal === false) undecidedCores++
            else expectMinimal(operations, decision.isMinimal ? decision.core : [failing], failing, object, initial)
          }
        }
        // A stream reads events, and so omits the misses of a cache, which reveal nothing.
        const isMiss = ({ f, output }: Operation): boolean => spec.allowsMisses === true && spec.observers.has(f) && output === null
        const isTested = operations.some((operation) => operation.completion !== 'info' && !isMiss(operation))
        expect(streamed(operations, object, initial)).toBe(isTested ? found : 'unknown')
        expect(byDepthFirst(operations, object, initial)).toBe(found)
      }),
      withExamples(
        numRuns,
        listViolations(object).map(({ operations }) => [[...operations]]),
      ),
    )
    expect(verdicts.holds).toBeGreaterThan(numRuns / 20)
    expect(verdicts.violated).toBeGreaterThan(0)
    expect(undecidedCores).toBeLessThanOrEqual(numRuns / 100)
  })
})

/** Asserts that `failing` is the first operation at whose return the history is not linearizable. */
function expectFirst(operations: readonly Operation[], failing: Operation, { spec }: Clients, initial: Value): void {
  expect(isLinearizable(prefixAtReturn(operations, failing), spec, initial)).toBe(false)
  const before = operations.filter((operation) => operation.return < failing.return)
  const last = before.sort((a, b) => b.return - a.return)[0]
  if (last) expect(isLinearizable(prefixAtReturn(operations, last), spec, initial)).toBe(true)
}

/** Asserts that the core is violated when all other operations are relaxed, and holds when any one of its own is relaxed too. */
function expectMinimal(all: readonly Operation[], core: readonly Operation[], failing: Operation, { spec }: Clients, initial: Value): void {
  const operations = prefixAtReturn(all, failing)
  const ids = new Set(core.map(({ id }) => id))
  const passesKnowing = (known: ReadonlySet<number>): boolean =>
    isLinearizable(
      operations.map((operation) => (known.has(operation.id) ? operation : relax(operation))),
      spec,
      initial,
    )
  expect(ids).toContain(failing.id)
  expect(passesKnowing(ids)).toBe(false)
  for (const id of ids) expect(passesKnowing(new Set([...ids].filter((other) => other !== id)))).toBe(true)
}

function streamed(operations: readonly Operation[], { spec }: Clients, initial: Value): string {
  const stream = new LinearizabilityStream(spec, { reading: { initial, fail: 'observed' } })
  for (const event of eventsOf(operations)) stream.push(event)
  return stream.end().verdict
}

function byDepthFirst(operations: readonly Operation[], { spec }: Clients, initial: Value): string {
  const machine = new SpecMachine(spec)
  const entries = operations.map((operation) => ({ classId: machine.classId(operation), call: operation.call, return: operation.return }))
  const search = new DepthFirstLinearizer(machine, entries, [machine.stateId(initial)], new Budget().bytes)
  const result = search.run(Number.MAX_SAFE_INTEGER)
  if (result === 'holds')
    expect(
      witnessError(
        search.witness().map((i) => operations[i] as Operation),
        operations,
        spec,
        initial,
      ),
    ).toBeNull()
  return result
}

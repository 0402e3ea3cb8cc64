/**
 * Checks verdicts and their evidence on histories that are linearizable or violated by construction.
 *
 * To test more histories of each workload:
 *   FUZZ_SEED=7 EFFORT=100 npx vitest run properties/planted.reference.test.ts --testTimeout=3600000
 */

import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../core/budget.ts'
import { resolveLimits } from '../core/history-options.ts'
import { effort } from '../core/testing/effort.ts'
import { withExamples } from '../core/testing/examples.ts'
import type { Value } from '../core/value.ts'
import type { Decision, Violated } from './decision.ts'
import { findMinimalCore } from './linearizability/minimize.ts'
import { LinearizabilityStream } from './linearizability/stream.ts'
import { witnessError } from './linearizability/witness.ts'
import type { Operation } from './spec.ts'
import { eventsOf } from './testing/histories.ts'
import { generateLongHistory, listViolations, type PlantedHistory, planted, type Workload } from './testing/planted.ts'
import { workloads } from './testing/workloads.ts'
import { type VerifyOperationsOptions, verifyOperations } from './verify.ts'

const numRuns = effort(70)

/** The number of histories of each kind whose evidence is checked. For the rest, only the verdict is. */
const thoroughRuns = Math.min(10, effort(6))
const limits = { timeMs: 20_000 }
/** Limits that usually suffice to minimize the core. */
const ample = { timeMs: 400 }
/** Limits that leave little time for minimization. */
const hasty = { timeMs: 10 }

describe.each(workloads.map((workload) => [workload.name, workload] as const))('generated histories of a %s', (_, workload) => {
  const { spec, initial = spec.initial } = workload
  const streams = isStreamed(workload)

  it('hold if no violation was planted', () => {
    const longest = check(workload, false, ({ operations }, isThorough) => {
      if (!isThorough) {
        expect(hastyVerdict(operations, workload, initial)).toBe('holds')
        return
      }
      for (const algorithm of algorithmsFor(operations, workload)) {
        const decision = decisionOn(operations, workload, initial, { algorithm, ...ample })
        expect(decision).toMatchObject({ verdict: 'holds' })
        if (decision.verdict === 'holds') expect(witnessError(decision.witness ?? [], operations, spec, initial)).toBeNull()
      }
      if (streams) expect(streamed(operations, workload, initial)).toBe('holds')
    })
    expect(longest).toBeGreaterThan((workload.operationsMax ?? 300) / 3)
  })

  it('are violated if a violation was planted', () => {
    const found = new Set<string>()
    check(workload, true, ({ operations, violation }, isThorough) => {
      found.add(violation ?? '')
      if (!isThorough) {
        expect(hastyVerdict(operations, workload, initial)).toBe('violated')
        return
      }
      for (const algorithm of algorithmsFor(operations, workload)) {
        const decision = decisionOn(operations, workload, initial, { algorithm, ...ample })
        expect(decision).toMatchObject({ verdict: 'violated' })
        if (decision.verdict === 'violated') expectProof(decision, operations, workload, initial)
      }
      if (streams) expect(streamed(operations, workload, initial)).toBe('violated')
    })
    expect([...found].sort()).toEqual(Object.keys(workload.scripts).sort())
  })
})

/** Checks the property on the examples and `numRuns` random histories, and returns the length of the longest. */
function check(workload: Workload, isViolated: boolean, property: (history: PlantedHistory, isThorough: boolean) => void): number {
  let longest = 0
  let runs = 0
  const examples = isViolated ? listViolations(workload) : [generateLongHistory(workload)]
  fc.assert(
    fc.property(planted(workload, isViolated), (history) => {
      fc.pre(!isViolated || history.violation !== null)
      longest = Math.max(longest, history.operations.length)
      property(history, ++runs <= examples.length + thoroughRuns)
    }),
    withExamples(
      numRuns,
      examples.map((history) => [history]),
    ),
  )
  return longest
}

/** Whether the stream can check the workload. `eventsOf` drops timestamps, and the stream has no procedures or pruning. */
function isStreamed({ spec, isHardToSearch = false }: Workload): boolean {
  return !spec.timed && !isHardToSearch
}

/** Returns the verdict quickly, using the stream for about half of the histories. */
function hastyVerdict(operations: readonly Operation[], workload: Workload, initial: Value): string {
  if (isStreamed(workload) && operations.length % 2 === 0) return streamed(operations, workload, initial)
  return decisionOn(operations, workload, initial, hasty).verdict
}

function decisionOn(operations: readonly Operation[], { spec }: Workload, initial: Value, options: VerifyOperationsOptions): Decision {
  const { decision } = verifyOperations(operations, spec, { ...options, initial })
  return decision.verdict === 'unknown' ? verifyOperations(operations, spec, { ...options, initial, ...limits }).decision : decision
}

function algorithmsFor({ length }: readonly Operation[], { isHardToSearch = false }: Workload): ('auto' | 'general')[] {
  return length <= 50 && !isHardToSearch ? ['auto', 'general'] : ['auto']
}

function streamed(operations: readonly Operation[], { spec }: Workload, initial: Value): string {
  const stream = new LinearizabilityStream(spec, { reading: { initial, fail: 'observed' }, ...limits })
  for (const event of eventsOf(operations)) stream.push(event)
  return stream.end().verdict
}

function expectProof(
  { core, failing, since, isMinimal }: Violated,
  operations: readonly Operation[],
  { spec }: Workload,
  initial: Value,
): void {
  expect(core).toContain(failing)
  expect(core.every((operation) => operations[operation.id] === operation)).toBe(true)
  // A core that could not be minimized in time is too large to check.
  if (since && !isMinimal) return
  if (since === undefined) {
    expectContradiction(core, spec, initial)
    return
  }
  const matter = findMinimalCore(spec, operations, failing as Operation, initial, new Budget(resolveLimits(ample)))
  if (!matter.isMinimal) return
  expect(matter.core).toContain(failing)
  const position = matter.since?.position ?? Number.NEGATIVE_INFINITY
  for (const state of matter.since?.states ?? [initial])
    for (const variant of coreVariants(matter.core, position)) expectContradiction(variant, spec, state)
}

/** Yields the core once for each subset of the operations called before `position`, with that subset indeterminate and the rest omitted. */
function* coreVariants(core: readonly Operation[], position: number): Generator<readonly Operation[]> {
  const early = core.filter(({ call }) => call < position)
  for (let chosen = 0; chosen < 2 ** early.length; chosen++) {
    const left = new Set(early.filter((_, i) => ((chosen >> i) & 1) === 0))
    yield core
      .filter((operation) => !left.has(operation))
      .map((operation) => (operation.call < position ? { ...operation, completion: 'info', output: undefined } : operation))
  }
}

function expectContradiction(operations: readonly Operation[], spec: Workload['spec'], initial: Value): void {
  const ordered = operations.map((operation, id) => ({ ...operation, id }))
  expect(verifyOperations(ordered, spec, { initial, algorithm: 'general', ...limits }).verdict).toBe('violated')
}

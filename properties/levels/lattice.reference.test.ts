import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { Decision } from '../decision.ts'
import type { Operation } from '../spec.ts'
import { formatOperations, problemOf, registerHistories } from '../testing/levels-histories.ts'
import * as reference from '../testing/levels-reference.ts'
import { checkCausalConvergence, checkCausalMemory, checkWeakCausal } from './causal.ts'
import { kAtomic } from './k-atomic.ts'
import { checkPram } from './pram.ts'
import type { Problem } from './problem.ts'
import { checkRegular, checkSafe } from './regular.ts'
import { checkSequential } from './sequential.ts'
import { checkMonotonicReads, checkMonotonicWrites, checkReadYourWrites, checkWritesFollowReads } from './session-guarantees.ts'
import { relaxOperation } from './shrink.ts'

type Decide = (problem: Problem) => Decision

const sessionGuarantees = [
  ['monotonic-reads', checkMonotonicReads, reference.hasMonotonicReads],
  ['monotonic-writes', checkMonotonicWrites, reference.hasMonotonicWrites],
  ['read-your-writes', checkReadYourWrites, reference.hasReadYourWrites],
  ['writes-follow-reads', checkWritesFollowReads, reference.hasWritesFollowReads],
] as const

/** Each level's checker, with its brute-force definition. */
const levelsWithDefinitions: readonly (readonly [string, Decide, (problem: Problem) => boolean])[] = [
  ['sequential', checkSequential, reference.isSequential],
  ['causal', checkCausalMemory, reference.isCausalMemory],
  ['causal-convergence', checkCausalConvergence, reference.isCausallyConvergent],
  ['weakly causal', checkWeakCausal, reference.isWeaklyCausal],
  ['pram', checkPram, reference.isPram],
  ...sessionGuarantees.flatMap(([name, check, definition]) =>
    (['real-time', 'sequential', 'per-key'] as const).map(
      (versions) =>
        [
          `${name} with ${versions} versions`,
          (problem: Problem) =>
            versions === 'per-key' ? check({ ...problem, isPerKey: true }, { versions: 'sequential' }) : check(problem, { versions }),
          (problem: Problem) => definition(problem, versions),
        ] as const,
    ),
  ),
  ['regular', checkRegular, (problem) => reference.isRegular(problem)],
  ['safe', checkSafe, (problem) => reference.isRegular(problem, true)],
  ['1-atomic', kAtomic(1), (problem) => reference.isKAtomic(problem, 1)],
  ['2-atomic', kAtomic(2), (problem) => reference.isKAtomic(problem, 2)],
  ['3-atomic', kAtomic(3), (problem) => reference.isKAtomic(problem, 3)],
]

const shapes = {
  'two processes, one key': { operations: 6, processes: 2, keys: 1 },
  'two processes, two keys': { operations: 6, processes: 2, keys: 2 },
  'three processes, two keys': { operations: 6, processes: 3, keys: 2 },
  'a writer and readers': { operations: 6, processes: 3, keys: 2, roles: true },
  'compare-and-set': { operations: 5, processes: 3, keys: 1, cas: true },
  'equal values': { operations: 5, processes: 2, keys: 1, values: 2 },
  'one client with overlapping calls': { operations: 7, processes: 3, clients: 1, keys: 1 },
  'two clients with overlapping calls': { operations: 7, processes: 4, clients: 2, keys: 2 },
  'overlapping compare-and-sets': { operations: 6, processes: 3, clients: 1, keys: 1, cas: true },
  'overlapping calls with equal values': { operations: 6, processes: 3, clients: 2, keys: 1, values: 2 },
}

const runs = 300

describe.each(levelsWithDefinitions)('%s', (name, decide, definition) => {
  const seen = { holds: 0, violated: 0, inapplicable: 0, unknown: 0 }

  it.each(Object.entries(shapes))('agrees with its definition: %s', (_, shape) => {
    fc.assert(
      fc.property(registerHistories(shape), (operations) => {
        const problem = problemOf(operations)
        const decision = decide(problem)
        const { verdict } = decision
        seen[verdict]++
        if (verdict === 'inapplicable' && 'values' in shape) return
        // The session guarantees judge each ambiguous read separately, and say so.
        if (decision.verdict === 'holds' && decision.note?.includes('matched several writes')) return
        expect(`${verdict}: ${formatOperations(operations)}`).toBe(
          `${definition(problem) ? 'holds' : 'violated'}: ${formatOperations(operations)}`,
        )
      }),
      { numRuns: runs },
    )
  })

  it('was tested on both holding and violated histories, and never returned unknown', () => {
    expect(Math.min(seen.holds, seen.violated)).toBeGreaterThan(runs / 100)
    expect(seen.unknown).toBe(0)
  })

  it('returns a minimal core that is violated by itself', () => {
    fc.assert(
      fc.property(registerHistories({ operations: 7, processes: 3, keys: 2 }), (operations) => {
        const decision = decide(problemOf(operations))
        if (decision.verdict !== 'violated') return
        expect(decision.sentence).toMatch(/process \d+/)
        expect(operations).toEqual(expect.arrayContaining([...decision.core]))
        const others = operations.filter((operation) => !decision.core.includes(operation))
        // The core of a safety violation cannot show the absence of concurrent writes, so leave the other operations out.
        const rest = name === 'safe' ? [] : others
        expect(`${decideKnowing(decision.core, rest)}: ${formatOperations(operations)}`).toBe(`violated: ${formatOperations(operations)}`)
        for (const left of decision.core) {
          const kept = decision.core.filter((operation) => operation !== left)
          expect(`${decideKnowing(kept, [...rest, left])} without ${formatOperations([left])}: ${formatOperations(operations)}`).toMatch(
            /^holds/,
          )
        }
      }),
      { numRuns: runs },
    )

    /** Returns the verdict for `known` plus the relaxed writes of `others`. */
    function decideKnowing(known: readonly Operation[], others: readonly Operation[]): string {
      const writes = others.filter(({ f }) => f !== 'read').map(relaxOperation)
      return decide(problemOf([...writes, ...known].sort((a, b) => a.call - b.call))).verdict
    }
  })
})

/** Checks atomicity, but skips histories with a crashed compare-and-set, whose `access` omits the comparison. */
function atomicReadsAndWrites(problem: Problem): Decision {
  const isCrashed = problem.operations.some(({ f, completion }) => f === 'cas' && completion === 'info')
  return isCrashed ? { verdict: 'inapplicable', algorithm: '', reason: '' } : kAtomic(1)(problem)
}

describe('the implications between levels', () => {
  const implications: readonly (readonly [string, Decide, string, Decide])[] = [
    ['atomic, without crashed compare-and-sets,', atomicReadsAndWrites, 'sequential', checkSequential],
    ['sequential', checkSequential, 'causal', checkCausalMemory],
    ['sequential', checkSequential, 'causal convergence', checkCausalConvergence],
    ['causal', checkCausalMemory, 'weakly causal', checkWeakCausal],
    ['causal convergence', checkCausalConvergence, 'weakly causal', checkWeakCausal],
    ['causal', checkCausalMemory, 'PRAM', checkPram],
    ...sessionGuarantees.flatMap(([name, check]) => {
      const checkCausally: Decide = (problem) => check(problem, { versions: 'sequential' })
      return [
        ['atomic', kAtomic(1), name, check],
        [name, check, `${name} in causal order`, checkCausally],
        ['causal', checkCausalMemory, `${name} in causal order`, checkCausally],
        ['causal convergence', checkCausalConvergence, `${name} in causal order`, checkCausally],
      ] as const
    }),
    ['atomic', kAtomic(1), 'regular', checkRegular],
    ['regular', checkRegular, 'safe', checkSafe],
    ['atomic', kAtomic(1), '2-atomic', kAtomic(2)],
    ['2-atomic', kAtomic(2), '3-atomic', kAtomic(3)],
  ]

  it.each(implications.map(([a, stronger, b, weaker]) => [`${a} implies ${b}`, stronger, weaker] as const))('%s', (_, stronger, weaker) => {
    let held = 0
    const histories = [4, 8, 16].flatMap((operations) => [
      registerHistories({ operations, processes: 3, keys: 2, lag: 1 }),
      registerHistories({ operations, processes: 3, keys: 1, cas: true }),
      registerHistories({ operations, processes: 2, keys: 1, lag: 2, roles: true }),
      registerHistories({ operations, processes: 6, clients: 2, keys: 2, lag: 1, cas: true }),
    ])
    fc.assert(
      fc.property(fc.oneof(...histories), (operations) => {
        const problem: Problem = { ...problemOf(operations), evidence: 'any' }
        if (stronger(problem).verdict !== 'holds') return
        held++
        expect(`${weaker(problem).verdict}: ${formatOperations(operations)}`).toBe(`holds: ${formatOperations(operations)}`)
      }),
      { numRuns: effort(2) * runs },
    )
    expect(held).toBeGreaterThan(runs / 10)
  })
})

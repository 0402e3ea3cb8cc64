/** Compares symmetry reduction with the reference explorer, which visits every state. */

import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../../core/errors.ts'
import { effort } from '../../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../../core/testing/examples.ts'
import { check } from '../../check.ts'
import { program } from '../../language/program.ts'
import type { CheckResult } from '../../search/result.ts'
import { withSettings } from '../../settings.ts'
import type { CheckOptions } from '../../strategies/check-options.ts'
import { orbitOf, permutationsOf, type RandomSymmetricModel, randomSymmetricModel } from '../../testing/random-symmetric-model.ts'
import { type ReferenceResult, referenceExplore } from '../../testing/reference.ts'
import { replay } from '../../testing/replay.ts'
import { inWebAssembly, smallMemory } from '../../testing/settings.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 1)
const statesMax = 200

describe.each([
  ['in JavaScript', {}],
  ['in the compiled loop', { ...inWebAssembly, ...smallMemory }],
])('symmetry reduction %s', (_, setting) => {
  // Merge the compared parts even in small models.
  const options = withSettings({ ...setting, mergePartsFrom: 3 }, { symmetry: true, maxViolations: Number.POSITIVE_INFINITY })

  it('finds the brute-force orbits and the verdicts of the reference explorer', () => {
    forRandomModels(false, [], (drawn, reference) => expectMatchesReference(drawn, reference, check(drawn.model, options)))
  })

  it('either rejects a model that singles out a process, or gives the correct result', () => {
    const seen = { refused: 0, right: 0 }
    const examples = [true, false].flatMap((isRefused) =>
      findExamples(
        fc.tuple(randomSymmetricModel(true)),
        1,
        ([drawn]) =>
          referenceExplore(program(drawn.model), statesMax).complete && (checkIfSymmetric(drawn, options) === null) === isRefused,
      ),
    )
    forRandomModels(true, examples, (drawn, reference) => {
      const result = checkIfSymmetric(drawn, options)
      if (result === null) seen.refused++
      else {
        expectMatchesReference(drawn, reference, result)
        seen.right++
      }
    })
    expect(Math.min(seen.refused, seen.right)).toBeGreaterThan(0)
  })
})

function forRandomModels(
  slips: boolean,
  examples: readonly [RandomSymmetricModel][],
  test: (drawn: RandomSymmetricModel, reference: ReferenceResult) => void,
): void {
  fc.assert(
    fc.property(randomSymmetricModel(slips), (drawn) => {
      const reference = referenceExplore(program(drawn.model), statesMax)
      fc.pre(reference.complete)
      test(drawn, reference)
    }),
    { seed, ...withExamples(effort(50), examples) },
  )
}

/** Returns `null` if the model is rejected as asymmetric. */
function checkIfSymmetric({ model }: RandomSymmetricModel, options: CheckOptions): CheckResult | null {
  try {
    return check(model, options)
  } catch (error) {
    if (isUserError(error) && error.message.startsWith('symmetry')) return null
    throw error
  }
}

function expectMatchesReference({ model, lists }: RandomSymmetricModel, reference: ReferenceResult, result: CheckResult): void {
  const p = program(model)
  const permutations = permutationsOf(lists)
  const orbits = new Set([...reference.states.values()].map((state) => orbitOf(p, state, permutations)))
  expect(result.symmetry).toEqual({ orbits: orbits.size, states: reference.distinct })
  expect(result.depth).toBe(reference.depth)
  for (const [name, { depth, trace, verdict, kind, message, part }] of Object.entries(result.properties)) {
    expect([name, depth]).toEqual([name, reference.found[name]?.depth ?? null])
    if (kind !== 'sometimes') expect(verdict).toBe(depth === null ? 'holds' : 'violated')
    if (trace === null) continue
    expect(trace.steps).toHaveLength((depth as number) - 1)
    expect(replay(p, trace).findings).toContainEqual({ property: name, kind, part, message })
  }
}

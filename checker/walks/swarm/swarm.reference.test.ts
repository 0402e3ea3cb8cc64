/**
 * Compares swarm walks of random models with the reference explorer.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=20 npx vitest run checker/walks/swarm/swarm.reference.test.ts
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../../core/errors.ts'
import { effort } from '../../../core/testing/effort.ts'
import { check, type Model, program } from '../../index.ts'
import { randomModel } from '../../testing/random-model.ts'
import { createNetworkModel } from '../../testing/random-network-model.ts'
import { type ReferenceResult, referenceExplore } from '../../testing/reference.ts'
import { replay } from '../../testing/replay.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)
/** Larger models are skipped, because the reference explorer is slow. */
const statesMax = 60

/** Returns `null` if the model is too large, or has an error. */
function tryExplore(model: Model): ReferenceResult | null {
  try {
    const reference = referenceExplore(program(model), statesMax)
    return reference.complete && reference.distinct > 0 ? reference : null
  } catch (error) {
    if (isUserError(error)) return null
    throw error
  }
}

describe.each([
  ['models', (number: number) => fc.sample(randomModel, { seed: number, numRuns: 1 })[0] as { model: Model; source: string }],
  ['protocols', createNetworkModel],
])('swarm walks of random %s', (_, createModel) => {
  it('find nothing that the reference explorer does not, and nearly all that it does', () => {
    let [expected, found] = [0, 0]
    for (let number = 0; expected < effort(30); number++) {
      const { model, source } = createModel(1000 * seed + number)
      const reference = tryExplore(model)
      if (reference === null) continue
      const instance = program(model)
      for (const [name, { kind }] of instance.properties) {
        const selection = kind === 'sometimes' ? { witness: name } : { properties: [name] }
        const { properties } = check(model, { ...selection, strategy: 'swarm', walks: 100, maxDepth: 12, checkPurity: false })
        const { verdict, trace } = properties[name] ?? {}
        if (name in reference.found) expected++
        if (verdict === 'inconclusive') continue
        found++
        expect([verdict, name in reference.found], `${name}: ${source}`).toEqual([kind === 'sometimes' ? 'holds' : 'violated', true])
        expect(trace && replay(instance, trace).findings, `${name}: ${source}`).toContainEqual(expect.objectContaining({ property: name }))
      }
    }
    expect(found / expected).toBeGreaterThan(0.85)
  })
})

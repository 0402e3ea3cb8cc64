/** Compares walks that run in batches on several threads with the same walks on one thread. */

import fc from 'fast-check'
import omit from 'lodash/omit.js'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../core/errors.ts'
import { finish } from '../../core/generators.ts'
import { effort } from '../../core/testing/effort.ts'
import { check } from '../check.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import { planSearch } from '../plan.ts'
import { withSettings } from '../settings.ts'
import type { CheckOptions } from '../strategies/check-options.ts'
import type { WalkBatch } from '../strategies/walk-results.ts'
import { randomModel } from '../testing/random-model.ts'
import { runWalkBatches } from '../thread-tasks.ts'

const walksPerBatch = 4

function outcomeOf(model: Model, options: CheckOptions): unknown {
  try {
    const result = check(model, options)
    return omit(result, 'seconds', 'statesPerSecond', 'bytesPerState', 'stateBytes', 'memoBytes', 'memoryBytes', 'modelRuns', 'workers')
  } catch (error) {
    if (isUserError(error)) return error.message
    throw error
  }
}

/** Deals all batches round-robin to simulated threads, even those after a finding. A thread that throws returns no batches. */
function runOnThreads(model: Model, options: CheckOptions, threads: number): readonly (readonly WalkBatch[])[] {
  const count = Math.ceil((options.walks ?? 0) / walksPerBatch)
  return Array.from({ length: threads }, (_, thread) => {
    const assigned = Array.from({ length: count }, (_, block) => block).filter((block) => block % threads === thread)
    try {
      return structuredClone(finish(runWalkBatches(model, options, { next: () => assigned.shift() ?? null, end: () => {} })))
    } catch (error) {
      if (isUserError(error)) return []
      throw error
    }
  })
}

describe.each(['random', 'pct', 'simulate'] as const)('%s', (strategy) => {
  it('returns the same result on 1, 2 and 3 threads as without batches', () => {
    fc.assert(
      fc.property(randomModel, fc.nat(), ({ model }, seed) => {
        const options = withSettings({ walksPerBatch }, { strategy, seed, walks: 22, maxDepth: 8 })
        try {
          fc.pre(planSearch(program(model), { ...options, workers: 2 }, { hasWalkThreads: true }).workers > 1)
        } catch (error) {
          fc.pre(!isUserError(error))
          throw error
        }
        const expected = outcomeOf(model, options)
        for (const threads of [1, 2, 3]) {
          const walked = { threads: runOnThreads(model, options, threads), ms: 0 }
          expect(outcomeOf(model, { ...options, walked }), `${threads} threads`).toEqual(expected)
        }
      }),
      { numRuns: effort(40) },
    )
  })
})

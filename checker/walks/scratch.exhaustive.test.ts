import fc from 'fast-check'
import omit from 'lodash/omit.js'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../../core/errors.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../core/testing/examples.ts'
import { check } from '../check.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import type { CheckResult } from '../search/result.ts'
import { type EngineSettings, withSettings } from '../settings.ts'
import { randomModel } from '../testing/random-model.ts'
import { replay } from '../testing/replay.ts'
import { machinePerWalk } from '../testing/settings.ts'

describe.each(['random', 'pct', 'simulate'] as const)('%s on scratch machines', (strategy) => {
  it('finds only violations that replay, never reports holds, and takes the same walks with a new machine for each', () => {
    let violations = 0
    const walk = (model: Model, seed: number, settings: Partial<EngineSettings> = {}): CheckResult | string => {
      try {
        return check(model, withSettings(settings, { strategy, seed, walks: 6, maxDepth: 10, maxViolations: 5 }))
      } catch (error) {
        if (isUserError(error)) return error.message
        throw error
      }
    }
    const violating = findExamples(fc.tuple(randomModel, fc.nat()), 1, ([{ model }, seed]) => {
      const result = walk(model, seed)
      return typeof result !== 'string' && result.violations.some(({ trace }) => trace.loop === undefined)
    })
    fc.assert(
      fc.property(randomModel, fc.nat(), ({ model }, seed) => {
        const result = walk(model, seed)
        const renewed = walk(model, seed, machinePerWalk)
        if (typeof result === 'string') return void expect(renewed).toBe(result)
        const measured = ['seconds', 'statesPerSecond', 'modelRuns', 'memoBytes', 'memoryBytes', 'stateBytes', 'bytesPerState', 'slots']
        expect(omit(renewed as CheckResult, measured)).toEqual(omit(result, measured))
        expect(result.verdict).not.toBe('holds')
        for (const { trace, message } of result.violations.filter(({ trace }) => trace.loop === undefined)) {
          expect(replay(program(model), trace).findings.map((finding) => finding.message)).toContain(message)
          violations++
        }
      }),
      withExamples(effort(15), violating),
    )
    expect(violations).toBeGreaterThan(0)
  })
})

/** Tests `simulate` and scratch machines. walks.test.ts and walk-batches.exhaustive.test.ts test what all walks share. */

import { describe, expect, it } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import { choose } from '../language/choices.ts'
import type { Model } from '../language/model.ts'
import { cell, ids } from '../language/slots.ts'
import { traceOfError } from '../search/error-trace.ts'
import type { CheckResult } from '../search/result.ts'
import { withSettings } from '../settings.ts'
import type { CheckOptions } from '../strategies/check-options.ts'
import { machinePerWalk } from '../testing/settings.ts'

const simulate = (model: Model, options: CheckOptions = {}): CheckResult => check(model, { strategy: 'simulate', walks: 20, ...options })

/** A counter with one action. `spec` adds to its definition. */
function counter(next: (n: number) => number, spec: object = {}): Model {
  return defineModel({
    name: 'counter',
    about: '',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({
      count: on.action({
        fair: 'weak',
        then: (s) => {
          s.n = next(s.n)
        },
      }),
    }),
    properties: (on) => ({ natural: on.always((s) => s.n >= 0) }),
    ...spec,
  })
}

describe.each(['random', 'pct', 'simulate'] as const)('%s on scratch machines', (strategy) => {
  it('gives an error in the model the trace of the walk', () => {
    const failing = counter((n) => {
      if (n === 4) throw new Error('overflow')
      return n + 1
    })
    let thrown: unknown
    try {
      simulate(failing, withSettings(machinePerWalk, { strategy }))
    } catch (error) {
      thrown = error
    }
    expect(traceOfError(thrown)).toMatchObject({ strategy, kind: 'path', endsInError: true, steps: { length: 4 } })
  })
})

describe('simulate', () => {
  it('runs one effect per step, however many actions are enabled', () => {
    const ran = new Set<number>()
    const wide = defineModel({
      name: 'wide',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({
        add: on.action({
          each: ids(50),
          then: (s, i) => {
            ran.add(i)
            s.n += i
          },
        }),
      }),
      properties: (on) => ({ small: on.always((s) => s.n < 1000) }),
    })
    expect(simulate(wide, { walks: 1, maxDepth: 3, checkPurity: false }).generated).toBe(4)
    expect(ran.size).toBeLessThanOrEqual(3)
  })

  it('gives each enabled action the same chance, whatever its number of choices', () => {
    const uneven = defineModel({
      name: 'uneven',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({
        one: on.action({
          then: (s) => {
            s.n = -1
          },
        }),
        none: on.action({
          then: (s) => {
            s.n = choose<number>([])
          },
        }),
        many: on.action({
          then: (s) => {
            s.n = choose(ids(20))
          },
        }),
      }),
      properties: (on) => ({ small: on.always((s) => s.n < 1000) }),
    })
    const { actions } = simulate(uneven, { walks: 1000, maxDepth: 1 })
    expect(actions['none']?.taken).toBe(0)
    expect(actions['one']?.taken).toBeGreaterThan(440)
    expect(actions['many']?.taken).toBeGreaterThan(440)
  })

  it('ends a walk without a deadlock if every step leaves the boundary', () => {
    const bounded = counter((n) => n + 1, { boundary: (s: { n: number }) => s.n < 3, done: () => false })
    expect(simulate(bounded)).toMatchObject({ verdict: 'inconclusive', distinct: 60, outside: 20, terminal: 0, depth: 3 })
  })

  it('finds a lasso when each walk is a separate sample', () => {
    const cycling = defineModel({
      name: 'cycling',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({
        turn: on.action({
          fair: 'weak',
          then: (s) => {
            s.n = (s.n + 1) % 3
          },
        }),
      }),
      properties: (on) => ({ ends: on.eventually('n reaches 3', (s) => s.n === 3) }),
    })
    expect(simulate(cycling, withSettings({ lassoSampleStates: 1 }, {})).violations).toMatchObject([
      { property: 'ends', trace: { strategy: 'simulate', loop: 0 } },
    ])
  })

  it('asks the model to release its values each time it replaces the machine', () => {
    let releases = 0
    simulate(
      counter((n) => n + 1, { releaseValues: () => releases++ }),
      withSettings(machinePerWalk, { walks: 3 }),
    )
    expect(releases).toBe(3)
  })
})

import { describe, expect, it } from 'vitest'
import { modelCallCost, poll } from '../core/halt.ts'
import { type CheckResult, cell, cells, defineModel, ids, type Model } from './index.ts'
import { withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { MemoryJournal } from './testing/memory-journal.ts'
import { createCheck, createSteppingClock, inWebAssembly } from './testing/settings.ts'

const check = createCheck({ pollIntervalMs: 0, checkpointIntervalMs: 0 })

/** Three counters from 0 to 3, and so 64 states. Every function calls `onCall`. */
function counters(onCall: () => void, sumMax = 9): Model {
  const observed = <T>(value: T): T => {
    onCall()
    return value
  }
  const sumOf = (s: { readonly n: Iterable<number> }): number => observed([...s.n].reduce((sum, n) => sum + n, 0))
  return defineModel({
    name: 'counters',
    about: 'Independent counters',
    state: () => ({ n: cells(3, 0) }),
    actions: (on) => ({
      raise: on.action({
        each: ids(3),
        fair: 'weak',
        when: (s, i) => observed((s.n[i] as number) < 3),
        then: (s, i) => {
          s.n[i] = observed((s.n[i] as number) + 1)
        },
      }),
    }),
    properties: (on) => ({
      bounded: on.always('the sum is bounded', (s) => sumOf(s) <= sumMax),
      full: on.eventually('every counter fills up', (s) => sumOf(s) === 9),
    }),
  })
}

/** Interrupts a check inside the model call with this number. The model swallows the error. Returns `null` if there are fewer calls. */
function interruptAt(call: number, options: CheckOptions, sumMax?: number): CheckResult | null {
  const controller = new AbortController()
  let calls = 0
  const model = counters(() => {
    if (++calls !== call) return
    controller.abort()
    try {
      poll(4 * modelCallCost)
    } catch {}
  }, sumMax)
  const result = check(model, { ...options, signal: controller.signal })
  return controller.signal.aborted ? result : null
}

function* interruptThroughout(options: CheckOptions, sumMax?: number): Generator<CheckResult> {
  for (let call = 1; ; call += 1 + (call >> 3)) {
    const result = interruptAt(call, options, sumMax)
    if (result === null) return
    yield result
  }
}

describe('an interruption inside a model function', () => {
  it.each<CheckOptions>([{ strategy: 'bfs' }, { strategy: 'dfs' }, { strategy: 'random', walks: 4 }, { strategy: 'pct', walks: 4 }])(
    'gives an inconclusive result with consistent counts under $strategy, even if the model catches the error',
    { tags: 'slow' },
    (options) => {
      const all = [...interruptThroughout(options)]
      const searchEnd = all.findLastIndex(({ limit }) => limit === 'interrupted') + 1
      const results = all.slice(0, searchEnd)
      expect(results.length).toBeGreaterThan(10)
      // The later calls belong to the audit, which leaves the result of the search as it is.
      const whole = check(
        counters(() => {}),
        options,
      )
      for (const audited of all.slice(searchEnd)) {
        expect(audited).toMatchObject({ verdict: whole.verdict, limit: whole.limit, generated: whole.generated })
        if (whole.verdict === 'holds') expect(audited.untested).toEqual([expect.stringContaining('stopped early (interrupted)')])
      }
      for (const { verdict, limit, distinct, generated, levels, properties } of results) {
        expect({ verdict, limit }).toEqual({ verdict: 'inconclusive', limit: 'interrupted' })
        expect(properties['full']?.verdict).not.toBe('holds')
        expect(distinct).toBeLessThanOrEqual(Math.min(64, generated))
        if (options.strategy === 'bfs') expect(levels.reduce((sum, states) => sum + states, 0)).toBe(distinct)
      }
    },
  )

  it('keeps the violations and traces that WebAssembly has found', { tags: 'slow' }, () => {
    const options = withSettings(inWebAssembly, { maxViolations: 20, properties: ['bounded'] })
    const whole = check(
      counters(() => {}, 4),
      options,
    ).violations
    const results = [...interruptThroughout(options, 4)]
    expect(results.some(({ limit, violations }) => limit === 'interrupted' && violations.length > 0)).toBe(true)
    for (const { verdict, violations } of results) {
      expect(verdict).not.toBe('holds')
      for (const violation of violations) expect(whole).toContainEqual(violation)
    }
  })

  it('leaves a checkpoint that resumes to the complete result', { tags: 'slow' }, () => {
    const { distinct, generated, levels, actions, verdict } = check(counters(() => {}))
    for (const call of [20, 60, 120]) {
      const journal = new MemoryJournal(false)
      expect(interruptAt(call, { journal })?.limit).toBe('interrupted')
      expect(
        check(
          counters(() => {}),
          { journal },
        ),
      ).toMatchObject({ distinct, generated, levels, actions, verdict })
    }
  })
})

it('stops within one expansion when the time limit is reached', () => {
  const wide = defineModel({
    name: 'wide',
    about: 'One state with many disabled actions',
    state: () => ({ x: cell(0) }),
    actions: (on) => ({ never: on.action({ over: () => ids(1000), when: (s) => s.x < 0, then: () => {} }) }),
    properties: (on) => ({ any: on.always('any state will do', () => true) }),
  })
  const { limit, modelRuns } = check(wide, withSettings({ clock: createSteppingClock(1) }, { timeMs: 1 }))
  expect(limit).toBe('time')
  expect(modelRuns).toBeLessThan(10)
})

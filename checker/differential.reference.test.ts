/**
 * Compares the engine with the reference explorer on random models that use the whole modelling language. A failure prints fast-check's
 * seed and the shrunk model, ready to paste into a file.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=50 npx vitest run checker/differential.reference.test.ts
 */

import fc from 'fast-check'
import difference from 'lodash/difference.js'
import omit from 'lodash/omit.js'
import { describe, expect, it } from 'vitest'
import { isUserError } from '../core/errors.ts'
import { canonicalKey } from '../core/json.ts'
import { effort } from '../core/testing/effort.ts'
import { defineModel } from './define-model.ts'
import { type Finding, type State, simulation, type Transition } from './interpreter/simulation.ts'
import type { Model } from './language/model.ts'
import { type Program, program } from './language/program.ts'
import { type PropertyRecord, propertyBuilder } from './language/properties.ts'
import { cell } from './language/slots.ts'
import { refinement } from './refinement.ts'
import type { CheckResult, PropertyResult } from './search/result.ts'
import { withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { checkWithResumes, comparableResult } from './testing/memory-journal.ts'
import { withStateObserver } from './testing/observed-states.ts'
import { pinnedModels } from './testing/pinned-models.ts'
import { randomModel } from './testing/random-model.ts'
import { isStored, type ReferenceResult, referenceExplore } from './testing/reference.ts'
import { replay } from './testing/replay.ts'
import { getSearchVerdict } from './testing/search-verdict.ts'
import { createCheck, eagerCaches } from './testing/settings.ts'
import { wideModel } from './testing/wide-model.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)
const numRuns = effort(100)

/** Larger random models are skipped, because the reference explorer is slow. */
const statesMax = 150
/** Options for a complete search. The state limit only stops a runaway engine. */
const wholeSpace: CheckOptions = { maxViolations: Number.POSITIVE_INFINITY, maxStates: 10 * statesMax }

const lowered = { ...eagerCaches, slotReviewMisses: 3, splitReviewMisses: 1 }
const check = createCheck(lowered)

describe('on random models', () => {
  it('bfs counts the same states, levels, successors, terminal states and enabled actions as the reference explorer', () => {
    forRandomModels(({ model, reference }) => {
      const { distinct, generated, depth, levels, terminal, outside, actions } = check(model, wholeSpace)
      expect({ distinct, generated, depth, levels, terminal, outside, actions }).toEqual(countsOf(reference))
    }, 2 * numRuns)
  })

  it('bfs and dfs find the same ineffective actions and numbers of values as the reference explorer', () => {
    forRandomModels(({ model, reference }) => {
      for (const strategy of ['bfs', 'dfs'] as const) {
        const { ineffective, slots } = check(model, { ...wholeSpace, strategy })
        expect({ ineffective, slots }).toEqual({ ineffective: reference.ineffective, slots: reference.slots })
      }
    })
  })

  it('bfs visits exactly the states that the reference explorer visits', () => {
    forRandomModels(({ model }) => {
      // Without the model's invariants, no state outside the boundary is stored.
      const reference = exploreInside(program(withStateObserver(model, new Set())))
      const seen = new Set<string>()
      check(withStateObserver(model, seen), wholeSpace)
      expect(seen).toEqual(new Set(reference.states.keys()))
    })
  })

  it('bfs gives each property the same verdict and depth as the reference explorer', () => {
    forRandomModels(({ model, program: p, reference }) => {
      const result = check(model, wholeSpace)
      const propertyResults = Object.entries(result.properties).map(([name, { verdict, depth }]) => [name, { verdict, depth }])
      expect(Object.fromEntries(propertyResults)).toEqual(verdictsOf(p, reference))
      const verdicts = Object.values(result.properties).map(({ verdict }) => verdict)
      const isOpen = verdicts.length === 0 || verdicts.includes('inconclusive')
      expect(getSearchVerdict(result)).toBe(verdicts.includes('violated') ? 'violated' : isOpen ? 'inconclusive' : 'holds')
    })
  })

  it('bfs reports every violating state and step of every property', () => {
    forRandomModels(({ model, program: p, reference }) => {
      const plain = simulation(p)
      const expected = [...reference.states.values()].flatMap((state) => [
        ...plain.checkState(state).filter(({ kind }) => kind !== 'sometimes'),
        ...plain.transitions(state).flatMap(({ after }) => plain.checkStep(state, after)),
      ])
      const summarize = (all: readonly Pick<Finding, 'property' | 'part' | 'message'>[]) =>
        all.map(({ property, part, message }) => `${property} ${part} ${message}`).sort()
      expect(summarize(check(model, wholeSpace).violations)).toEqual(summarize(expected))
    })
  })

  it('the counterexamples and witnesses of bfs replay and are shortest', () => {
    forRandomModels(({ model, program: p, reference }) => {
      const levels = levelsOf(reference)
      for (const states of expectReplays(p, check(model, wholeSpace))) {
        // Skip the last state: a step property can be violated by a step to a state on an earlier level.
        for (const [i, state] of states.slice(0, -1).entries()) expect(levels.get(canonicalKey(state))).toBe(i + 1)
      }
    })
  })

  it('dfs explores what bfs explores, and its counterexamples and witnesses replay', () => {
    forRandomModels(({ model, program: p, reference }) => {
      const result = check(model, { ...wholeSpace, strategy: 'dfs' })
      const { distinct, generated, terminal, outside, actions } = result
      const { depth: _depth, levels: _levels, ...counts } = countsOf(reference)
      expect({ distinct, generated, terminal, outside, actions }).toEqual(counts)
      expect(verdicts(result)).toEqual(mapValues(verdictsOf(p, reference), ({ verdict }) => verdict))
      expectReplays(p, result)
    })
  })

  it('a witness search finds a shortest witness, or explores the whole space if there is none', () => {
    forRandomModels(({ model, program: p }) => {
      // A witness search checks no invariant, so it stores no state outside the boundary, even one that violates an invariant.
      for (const [witness, { kind }] of p.properties) {
        if (kind !== 'sometimes') continue
        const alone = program(model, { properties: [witness] })
        const reference = exploreInside(alone)
        const result = check(model, { ...wholeSpace, witness })
        expect(result.properties[witness]).toMatchObject(verdictsOf(alone, reference)[witness] as object)
        expect(result.distinct <= reference.distinct && (witness in reference.found || result.distinct === reference.distinct)).toBe(true)
        expectReplays(p, result)
      }
    })
  })

  it('a model refines itself minus one action exactly when the other actions cover all its state-changing steps', () => {
    const counts = { holds: 0, violated: 0 }
    forRandomModels(({ model }) => {
      // Without the model's invariants, no state outside the boundary is stored.
      const p = program(withStateObserver(model, new Set()))
      const reference = exploreInside(p)
      const fewer = withoutAction(model, p.actions[0]?.name ?? '')
      const [all, left] = [simulation(p), simulation(program(fewer))]
      const keys = (steps: readonly Transition[]): string[] => steps.map(({ after }) => canonicalKey(after))
      const isLost = [...reference.states.values()].some((state) => {
        const inside = all.transitions(state).filter(({ after }) => isStored(all, after, state))
        return difference(keys(inside), [canonicalKey(state), ...keys(left.transitions(state))]).length > 0
      })
      const properties = (): PropertyRecord => ({
        refines: propertyBuilder.step(
          'refines',
          refinement(fewer, (s) => s),
        ),
      })
      const { verdict } = check({ ...model, spec: { ...model.spec, properties } }, wholeSpace).properties['refines'] as PropertyResult
      expect(verdict).toBe(isLost ? 'violated' : 'holds')
      counts[verdict as keyof typeof counts]++
    })
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(numRuns / 10)
  })

  it('turning off memoization or purity checks does not change the result', () => {
    forRandomModels(({ model }) => {
      const result = withoutCosts(check(model, wholeSpace))
      for (const options of [{ memoize: false }, { checkPurity: false }, { memoize: false, checkPurity: false }]) {
        expect(withoutCosts(check(model, { ...wholeSpace, ...options }))).toEqual(result)
      }
    }, numRuns / 2)
  })

  it('switching between the caches and direct evaluation during a search does not change the result', () => {
    forRandomModels(({ model }) => {
      for (const strategy of ['bfs', 'dfs'] as const) {
        const [cached, ...others] = (['cached', 'direct', 'alternate'] as const).map((tier) => {
          const settings = { tier, crossCheckInterval: { min: 1, max: 1 }, sampleInterval: { min: 20, max: 20 } }
          return withoutCosts(check(model, withSettings(settings, { ...wholeSpace, strategy, checkPurity: false })))
        })
        expect(others).toEqual([cached, cached])
      }
    }, numRuns / 2)
  })

  it('a resumed search returns the same result as an uninterrupted one', () => {
    forRandomModels(({ model, reference }) => {
      const ends = [1, Math.ceil(reference.distinct / 3), Math.ceil(reference.distinct / 2)]
      const { maxStates: _, ...options } = wholeSpace
      expect(comparableResult(checkWithResumes(model, withSettings(lowered, options), ends))).toEqual(
        comparableResult(check(model, options)),
      )
    }, numRuns / 5)
  })

  it('repeating a check gives the same result', () => {
    const options = fc.record({
      strategy: fc.constantFrom('bfs', 'dfs', 'random', 'pct'),
      seed: fc.integer(),
      walks: fc.constant(20),
      maxDepth: fc.constant(15),
    })
    forRandomModels(({ model }) => {
      for (const each of fc.sample(options, { numRuns: effort(2), seed }))
        expect(withoutTimes(check(model, each))).toEqual(withoutTimes(check(model, each)))
    })
  })

  it('with a depth limit, bfs and dfs visit exactly the levels up to it', () => {
    forRandomModels(({ model, reference }) => {
      for (const maxDepth of [0, 1, 3]) {
        const bfs = check(model, { ...wholeSpace, maxDepth })
        const dfs = check(model, { ...wholeSpace, strategy: 'dfs', maxDepth })
        expect(bfs.levels).toEqual(reference.levels.slice(0, maxDepth + 1))
        expect(dfs.distinct).toBe(bfs.distinct)
        if (reference.levels.length > maxDepth + 1) expect([bfs.limit, dfs.limit]).toEqual(['depth', 'depth'])
      }
    })
  })

  it('a state limit is reported, and no safety property holds', () => {
    forRandomModels(({ model, reference }) => {
      fc.pre(reference.distinct > 2)
      for (const strategy of ['bfs', 'dfs'] as const) {
        const result = check(model, { ...wholeSpace, strategy, maxStates: Math.floor(reference.distinct / 2) })
        expect(result.limit).toBe('states')
        expect(result.verdict).toBe(result.violations.length > 0 ? 'violated' : 'inconclusive')
        for (const { kind, verdict } of Object.values(result.properties)) expect(verdict === 'holds' && kind !== 'sometimes').toBe(false)
      }
    })
  })

  it.each(['random', 'pct'] as const)(
    '%s walks visit only reachable states, give traces that replay, and never prove a safety property',
    (strategy) => {
      forRandomModels(({ model, program: p, reference }) => {
        fc.pre(reference.distinct > 0)
        const options = { ...wholeSpace, strategy, walks: 25, maxDepth: 20 } as const
        for (const walkSeed of [1, 2]) {
          const result = check(model, { ...options, seed: walkSeed })
          expect(result.verdict).not.toBe('holds')
          expect(result.distinct).toBeLessThanOrEqual(reference.distinct)
          for (const [name, { kind, verdict }] of Object.entries(result.properties)) {
            expect(['violated', 'holds'].includes(verdict) ? name in reference.found : true).toBe(true)
            if (kind === 'always' || kind === 'step') expect(verdict).not.toBe('holds')
          }
          expectReplays(p, result)
        }
      })
    },
  )
})

describe('on regression models', () => {
  it.each(Object.entries(pinnedModels))('the engine agrees with the reference explorer when the model %s', (_does, model) => {
    const p = program(model)
    const reference = referenceExplore(p)
    const seen = new Set<string>()
    check(withStateObserver(model, seen), wholeSpace)
    expect(seen).toEqual(new Set(referenceExplore(program(withStateObserver(model, new Set()))).states.keys()))
    const { depth: _depth, levels: _levels, ...counts } = countsOf(reference)
    for (const strategy of ['bfs', 'dfs'] as const) {
      const result = check(model, { ...wholeSpace, strategy })
      const { distinct, generated, terminal, outside, actions } = result
      expect({ distinct, generated, terminal, outside, actions }).toEqual(counts)
      expect(verdicts(result)).toEqual(mapValues(verdictsOf(p, reference), ({ verdict }) => verdict))
      expectReplays(p, result)
    }
  })
})

describe('equal values', () => {
  it('have a canonical key order, so verdicts do not depend on the order in which keys are written', () => {
    expect(check(keyOrder(['x', 'y'])).verdict).toBe(check(keyOrder(['y', 'x'])).verdict)
  })
})

/** A model that fills a record with two keys in either order, trying `first` first, and asserts that `y` is never the first key. */
function keyOrder(first: readonly string[]): Model {
  return defineModel({
    name: 'key-order',
    about: '',
    valueSemantics: true,
    state: () => ({ record: cell<Record<string, number>>({}) }),
    actions: (on) => ({
      fill: on.action({
        over: () => [first, [...first].reverse()],
        when: (s) => Object.keys(s.record).length === 0,
        then: (s, keys) => {
          s.record = Object.fromEntries(keys.map((key) => [key, 0]))
        },
      }),
    }),
    properties: (on) => ({ xFirst: on.always('x comes first', (s) => Object.keys(s.record)[0] !== 'y') }),
  })
}

describe('on a model whose read sets are too large for memoization', () => {
  const p = program(wideModel)
  const reference = referenceExplore(p)
  const wide = { ...wholeSpace, maxStates: Number.POSITIVE_INFINITY }

  it.each(['bfs', 'dfs'] as const)('%s gives the same counts as the reference explorer', (strategy) => {
    const { distinct, generated, terminal, outside, actions } = check(wideModel, { ...wide, strategy, properties: ['full', 'falls'] })
    const { depth: _depth, levels: _levels, ...counts } = countsOf(reference)
    expect({ distinct, generated, terminal, outside, actions }).toEqual(counts)
  })

  it('bfs visits the same states', () => {
    const seen = new Set<string>()
    check(withStateObserver(wideModel, seen), wide)
    expect(seen).toEqual(new Set(reference.states.keys()))
  })

  it('bfs gives the same verdicts as the reference explorer, and its counterexamples replay', () => {
    for (const [name, { depth, message }] of Object.entries(reference.found)) {
      const result = check(wideModel, { properties: [name] })
      expect(result.properties[name]).toMatchObject({ depth, message })
      expectReplays(p, result)
    }
  })
})

function withoutAction(model: Model, action: string): Model {
  const { actions } = model.spec
  const left: typeof actions = (on, c, bug) => omit(actions(on, c, bug), action)
  return { ...model, spec: { ...model.spec, actions: left, properties: () => ({}) } }
}

interface ReferenceCase {
  readonly model: Model
  readonly program: Program
  readonly reference: ReferenceResult
}

/** Runs a test on random models. If the reference explorer throws a user error, the engine must throw one with the same code. */
function forRandomModels(test: (explored: ReferenceCase) => void, runs: number = numRuns): void {
  const property = fc.property(randomModel, ({ source, model }) => {
    const p = program(model)
    const reference = cachedReference(source, p)
    if (typeof reference === 'string') {
      expect(attempt(() => check(model, wholeSpace))).toBe(reference)
      return
    }
    fc.pre(reference.complete)
    test({ model, program: p, reference })
  })
  fc.assert(property, { seed, numRuns: runs })
}

/** Caches reference results by source, since all tests draw the same models. */
const referenceCache = new Map<string, ReferenceResult | string>()

function cachedReference(source: string, p: Program): ReferenceResult | string {
  const found = referenceCache.get(source) ?? attempt(() => referenceExplore(p, statesMax))
  referenceCache.set(source, found)
  return found
}

/** Explores a program without invariants, and skips the case if its boundary then leaves no initial state. */
function exploreInside(p: Program): ReferenceResult {
  const found = attempt(() => referenceExplore(p))
  fc.pre(found !== 'bad-model')
  return found as ReferenceResult
}

/** Returns the result of `run`, or the code of the user error that it throws. */
function attempt<T>(run: () => T): T | string {
  try {
    return run()
  } catch (error) {
    if (isUserError(error)) return error.code
    throw error
  }
}

function countsOf(
  reference: ReferenceResult,
): Pick<ReferenceResult, 'distinct' | 'generated' | 'depth' | 'levels' | 'terminal' | 'outside' | 'actions'> {
  const { distinct, generated, depth, levels, terminal, outside, actions } = reference
  return { distinct, generated, depth, levels, terminal, outside, actions }
}

function verdictsOf(p: Program, { found, outside }: ReferenceResult): Record<string, Pick<PropertyResult, 'verdict' | 'depth'>> {
  const kinds = [...p.properties].map(([name, { kind }]) => [name, kind] as const)
  return Object.fromEntries(
    [...kinds, ...(p.done ? [['noDeadlock', 'deadlock'] as const] : [])].map(([name, kind]) => {
      const depth = found[name]?.depth ?? null
      if (kind !== 'sometimes') return [name, { verdict: depth === null ? 'holds' : 'violated', depth }]
      return [name, { verdict: depth !== null ? 'holds' : outside > 0 ? 'inconclusive' : 'violated', depth }]
    }),
  )
}

function verdicts({ properties }: CheckResult): Record<string, string> {
  return mapValues(properties, ({ verdict }) => verdict)
}

/** Asserts that every trace replays, has the reported length and ends in the reported finding. Returns each trace's states. */
function expectReplays(p: Program, result: CheckResult): readonly (readonly State[])[] {
  const propertyResults = Object.values(result.properties).flatMap(({ trace, depth, message, part }) =>
    trace ? [{ trace, depth, message, part }] : [],
  )
  return [...propertyResults, ...result.violations].map(({ trace, depth, message, part }) => {
    expect(trace.steps.length + 1).toBe(depth)
    expect(trace.message).toBe(part === null ? message : `${part}: ${message}`)
    const { states, findings } = replay(p, trace)
    expect(findings).toContainEqual({ property: trace.property, kind: trace.kind, part, message })
    return states
  })
}

/** Maps each state's key to its BFS level in the reference exploration. */
function levelsOf({ states, levels }: ReferenceResult): ReadonlyMap<string, number> {
  const level = levels.flatMap((size, i) => Array.from({ length: size }, () => i + 1))
  return new Map([...states.keys()].map((key, i) => [key, level[i] as number]))
}

/** Omits the time and memory statistics from a result. */
function withoutCosts(result: CheckResult): object {
  const {
    seconds: _s,
    statesPerSecond: _r,
    bytesPerState: _b,
    stateBytes: _t,
    memoBytes: _m,
    memoryBytes: _p,
    modelRuns: _u,
    ...rest
  } = result
  return rest
}

function withoutTimes({ seconds: _s, statesPerSecond: _r, memoryBytes: _p, ...rest }: CheckResult): object {
  return rest
}

function mapValues<T, U>(record: Readonly<Record<string, T>>, f: (value: T) => U): Record<string, U> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, f(value)]))
}

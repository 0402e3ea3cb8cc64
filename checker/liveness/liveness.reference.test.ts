/**
 * Compares liveness checking with a brute-force search, on random graphs and random models.
 *
 * For a longer run: FUZZ_SEED=7 EFFORT=50 npx vitest run checker/liveness
 */
import fc from 'fast-check'
import sum from 'lodash/sum.js'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { withExamples } from '../../core/testing/examples.ts'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import { checkLasso } from '../interpreter/check-lasso.ts'
import { type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import type { Fairness } from '../language/actions.ts'
import type { FairCondition } from '../language/fairness.ts'
import type { Model } from '../language/model.ts'
import { program } from '../language/program.ts'
import type { LivenessProperty, PropertyBuilder } from '../language/properties.ts'
import { anyOf, cell } from '../language/slots.ts'
import type { Trace } from '../language/trace.ts'
import { buildPlainSpace, findViolation, hasFairExecution, type PlainSpace } from '../testing/liveness-by-definition.ts'
import { randomLivenessModel } from '../testing/random-model.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)
const numRuns = effort(120)

const statesMax = 9

/** A generated graph. Each action has a fairness and, for each `each` argument and state, a list of successors. */
interface RandomGraph {
  readonly initial: readonly number[]
  readonly beyond: number
  /** If set, overrides the fairness of every fair action. Process fairness is only exercised when several actions have it. */
  readonly alike: Fairness | null
  readonly actions: readonly {
    readonly fair: '' | Fairness
    readonly each: boolean
    readonly leads: readonly (readonly number[])[][]
  }[]
  /** Fairness conditions on steps, as matrices over the states before and after, with an optional `enabled` predicate. */
  readonly fairSteps: readonly {
    readonly strength: FairCondition['strength']
    readonly steps: readonly (readonly boolean[])[]
    readonly enabled: readonly boolean[] | null
  }[]
  /** Truth tables for the properties' state predicates. */
  readonly sets: readonly (readonly boolean[])[]
}

const size = 6
const state = fc.nat(size - 1)
const states = fc.array(fc.boolean(), { minLength: size, maxLength: size })
const randomGraph: fc.Arbitrary<RandomGraph> = fc.record({
  fairSteps: fc.array(
    fc.record({
      strength: fc.constantFrom<FairCondition['strength']>('weak', 'strong', 'last'),
      steps: fc.array(states, { minLength: size, maxLength: size }),
      enabled: fc.option(states),
    }),
    { maxLength: 2 },
  ),
  initial: fc.uniqueArray(state, { minLength: 1, maxLength: 2 }),
  beyond: fc.oneof(fc.constant(-1), state),
  alike: fc.option(fc.constantFrom<Fairness>('process', 'process', 'each'), { freq: 1 }),
  actions: fc.array(
    fc.record({
      fair: fc.constantFrom<'' | Fairness>('', 'weak', 'weak', 'strong', 'strong', 'each', 'process'),
      each: fc.boolean(),
      leads: fc.array(fc.array(fc.array(state, { maxLength: 2, size: 'max' }), { minLength: size, maxLength: size }), {
        minLength: 2,
        maxLength: 2,
      }),
    }),
    { minLength: 1, maxLength: 4, size: 'max' },
  ),
  sets: fc.array(fc.array(fc.boolean(), { minLength: size, maxLength: size }), { minLength: 6, maxLength: 6 }),
})

/**
 * How to treat the state outside the boundary: prune it, explore it normally, or make it the worst case, a terminal state that satisfies
 * every trigger and no goal.
 */
type Outside = 'left out' | 'explored' | 'worst'

function graphModel({ initial, beyond, alike, actions, fairSteps, sets }: RandomGraph, outside: Outside = 'left out'): Model {
  const isOutside = (at: number): boolean => at === beyond && initial.some((other) => other !== beyond)
  const isWorst = (at: number): boolean => outside === 'worst' && isOutside(at)
  return defineModel({
    name: 'graph',
    about: '',
    state: () => ({ at: cell(anyOf(initial)) }),
    boundary: (s) => outside !== 'left out' || !isOutside(s.at),
    fair: () =>
      Object.fromEntries(
        fairSteps.map(({ strength, steps, enabled }, i) => [
          `f${i}`,
          {
            [strength]: (before: { at: number }, after: { at: number }) => steps[before.at]?.[after.at] === true,
            ...(enabled !== null && strength !== 'last' && { enabled: (s: { at: number }) => !isWorst(s.at) && enabled[s.at] === true }),
          },
        ]),
      ),
    actions: (on) =>
      Object.fromEntries(
        actions.map(({ fair, each, leads }, i) => {
          const declared = fair === '' ? {} : { fair: alike ?? fair }
          const action = each
            ? on.action({
                ...declared,
                each: [0, 1],
                over: (s, e) => (isWorst(s.at) ? [] : (leads[e]?.[s.at] ?? [])),
                then: (s, _e, x) => {
                  s.at = x
                },
              })
            : on.action({
                ...declared,
                over: (s) => (isWorst(s.at) ? [] : (leads[0]?.[s.at] ?? [])),
                then: (s, x) => {
                  s.at = x
                },
              })
          return [`a${i}`, action]
        }),
      ),
    properties: (on) => livenessOf(on, (i) => (s) => (isWorst(s.at) ? i === triggerIndex : sets[i]?.[s.at] === true)),
  })
}

/** Index in `sets` of the trigger predicate. */
const triggerIndex = 1

function livenessOf<L extends { at: ReturnType<typeof cell<number>> }>(
  on: PropertyBuilder<L>,
  test: (i: number) => (s: { readonly at: number }) => boolean,
): ReturnType<Model['spec']['properties']> {
  const of = test as (i: number) => Parameters<PropertyBuilder<L>['eventually']>[1]
  return {
    once: on.eventually('once', of(0)),
    answered: on.leadsTo('answered', of(triggerIndex), of(2)),
    again: on.alwaysEventually('again', of(3)),
    stays: on.stabilizes('stays', of(4)),
    remains: on.remains('remains', of(triggerIndex), of(5)),
    reaches: { ...(on.eventually('reaches', of(3)) as LivenessProperty), from: of(triggerIndex) as LivenessProperty['from'] },
  }
}

describe('on random graphs', () => {
  it('bfs and dfs give the brute-force verdict, with and without fairness', () => {
    const counts = { violated: 0, holds: 0, inconclusive: 0 }
    forRandomGraphs((model, graph) => {
      for (const fairness of [true, false]) {
        const [space, explored, worst] = [model, graphModel(graph, 'explored'), graphModel(graph, 'worst')].map((each) =>
          spaceOf(each, fairness),
        ) as [PlainSpace, PlainSpace, PlainSpace]
        const results = (['bfs', 'dfs'] as const).map((strategy) => check(model, { fairness, strategy }))
        for (const name of program(model).properties.keys()) {
          const broken = findViolation(space, name)
          const isOpen = findViolation(worst, name) !== null || !hasFairExecution(worst)
          const expected = broken !== null ? 'violated' : isOpen ? 'inconclusive' : 'holds'
          for (const { properties } of results) {
            expect(`${name} ${properties[name]?.verdict}`).toBe(`${name} ${expected}`)
            expect(properties[name]?.trace?.loop ?? null).toBe(broken?.stem ?? null)
          }
          // A definite verdict must still be correct when the boundary is removed.
          if (expected !== 'inconclusive')
            expect(`${name} ${findViolation(explored, name) === null}`).toBe(`${name} ${expected === 'holds'}`)
          counts[expected]++
        }
      }
    }, sampleFixedGraphs())
    // Each verdict must be common, or the test would prove little.
    expect(Math.min(...Object.values(counts)) / sum(Object.values(counts))).toBeGreaterThan(0.1)
  })

  it('random walks find exactly the violated properties, and PCT walks report no false violation', () => {
    forRandomGraphs((model) => {
      const space = spaceOf(model, true)
      for (const strategy of ['random', 'pct'] as const) {
        const { properties } = check(model, { strategy, walks: 64, maxDepth: 30, maxViolations: Number.POSITIVE_INFINITY })
        for (const [name, { verdict, trace }] of Object.entries(properties)) {
          const broken = findViolation(space, name)
          // PCT walks can miss states, however many there are.
          if (broken === null || strategy === 'random') expect(`${name} ${verdict}`).toBe(`${name} ${broken ? 'violated' : 'inconclusive'}`)
          if (trace !== null) expectLasso(program(model), trace)
        }
      }
    })
  })

  it('swarm walks report no false violation, and find nearly all of the others', () => {
    const tally = { expected: 0, found: 0, loops: 0 }
    forRandomGraphs((model) => compareSwarmWalks(model, spaceOf(model, true), tally), sampleFixedGraphs())
    expect(tally.found / tally.expected).toBeGreaterThan(0.9)
    expect(tally.loops).toBeGreaterThan(tally.found / 10)
  })

  it('every counterexample is a fair lasso that violates its property', () => {
    forRandomGraphs((model) => {
      const { properties } = check(model)
      for (const { trace } of Object.values(properties)) if (trace !== null) expectLasso(program(model), trace)
    })
  })

  it('a property that a random lasso violates is reported as violated', () => {
    let broken = 0
    fc.assert(
      fc.property(randomGraph, fc.infiniteStream(fc.nat(99)), (graph, choices) => {
        const model = graphModel(graph)
        const { properties } = check(model)
        const sim = simulation(program(model))
        for (let i = 0; i < 5; i++) {
          const run = randomLasso(sim, choices)
          for (const [name, { verdict }] of Object.entries(properties)) {
            if ('refused' in checkLasso(sim, name, run)) continue
            broken++
            expect(`${name} ${verdict}`).toBe(`${name} violated`)
          }
        }
      }),
      { seed, numRuns },
    )
    expect(broken).toBeGreaterThan(numRuns / 4)
  })
})

describe('on random models that use the whole modelling language', () => {
  it('verdicts match brute force, and every counterexample is a valid lasso', () => {
    let decided = 0
    fc.assert(
      fc.property(randomLivenessModel, ({ model }) => {
        const p = program(model)
        const space = tryOrNull(() => buildPlainSpace(p, statesMax))
        fc.pre(space !== null)
        const { properties, outside } = check(model, { maxViolations: Number.POSITIVE_INFINITY })
        for (const [name, { kind, verdict, trace }] of Object.entries(properties)) {
          const broken = findViolation(space, name)
          const unbroken = outside === 0 ? ['holds'] : kind === 'eventually' ? ['holds', 'inconclusive'] : ['inconclusive']
          expect(broken === null ? unbroken : ['violated'], name).toContain(verdict)
          if (trace !== null) expectLasso(p, trace)
          decided++
        }
      }),
      { seed, numRuns },
    )
    expect(decided).toBeGreaterThan(numRuns / 3)
  })

  it('swarm walks report no false violation, and find nearly all of the others', () => {
    const tally = { expected: 0, found: 0, loops: 0 }
    fc.assert(
      fc.property(randomLivenessModel, ({ model }) => {
        const space = tryOrNull(() => buildPlainSpace(program(model), statesMax))
        fc.pre(space !== null)
        compareSwarmWalks(model, space, tally)
      }),
      { seed, numRuns },
    )
    expect(tally.found / tally.expected).toBeGreaterThan(0.9)
  })
})

/** Walks once for each property, so that none is found through another, and adds the violations to a tally. */
function compareSwarmWalks(model: Model, space: PlainSpace, tally: Record<'expected' | 'found' | 'loops', number>): void {
  for (const name of space.program.properties.keys()) {
    const isViolated = findViolation(space, name) !== null
    // In a dense graph, a fair loop that avoids the goal can need several particular choices in order, which few schedules make.
    const walks = isViolated ? 1000 : 30
    const { properties } = check(model, { properties: [name], strategy: 'swarm', walks, maxDepth: 30, checkPurity: false })
    const { verdict, trace } = properties[name] ?? {}
    expect(isViolated ? ['violated', 'inconclusive'] : ['inconclusive'], name).toContain(verdict)
    if (isViolated) tally.expected++
    if (!trace) continue
    expectLasso(space.program, trace)
    tally.found++
    if (trace.loop !== trace.steps.length) tally.loops++
  }
}

/**
 * Returns graphs that are the same with every seed. The properties of one graph tend to have the same outcome, so the share of an outcome
 * varies widely in a small random sample. These graphs are not selected by their outcomes, so they steady a share without inflating it.
 */
function sampleFixedGraphs(): [RandomGraph][] {
  return fc.sample(fc.tuple(randomGraph), { seed: 1, numRuns: 60 })
}

function forRandomGraphs(test: (model: Model, graph: RandomGraph) => void, examples: readonly [RandomGraph][] = []): void {
  fc.assert(
    fc.property(randomGraph, (graph) => test(graphModel(graph), graph)),
    { seed, ...withExamples(numRuns, examples) },
  )
}

function spaceOf(model: Model, fairness: boolean): PlainSpace {
  const space = buildPlainSpace(program(model, { fairness }), size)
  if (space === null) throw new Error('a graph has no more states than it was made of')
  return space
}

/** Returns `null` if `run` throws, to skip models whose own code fails. */
function tryOrNull<T>(run: () => T): T | null {
  try {
    return run()
  } catch {
    return null
  }
}

function expectLasso(p: ReturnType<typeof program>, trace: Trace): void {
  const sim = simulation(p)
  const states = sim
    .initialStates()
    .filter((at) => JSON.stringify(sim.record(at)) === JSON.stringify(trace.initial))
    .slice(0, 1)
  for (const step of trace.steps) {
    const taken = sim.take(states.at(-1) as State, step)
    if ('refused' in taken) throw new Error(taken.refused)
    expect(sim.inside(taken.after)).toBe(true)
    states.push(taken.after)
  }
  const result = checkLasso(sim, trace.property, { states, steps: trace.steps, loop: trace.loop ?? -1 })
  expect(result).toEqual({ property: trace.property, kind: trace.kind, part: null, message: trace.message })
}

/** Returns a random walk of up to 12 steps, which ends in a loop or by stuttering. */
function randomLasso(sim: Simulation, choices: Iterator<number>): Parameters<typeof checkLasso>[2] {
  const choose = <T>(all: readonly T[]): T => all[(choices.next().value as number) % all.length] as T
  const states: State[] = [choose(sim.initialStates().filter((at) => sim.inside(at)))]
  const steps: { action: string; args: readonly never[] }[] = []
  const indexOfState = (at: State): number => states.findIndex((visited) => JSON.stringify(visited) === JSON.stringify(at))
  for (let i = 0; i < 12; i++) {
    const out = sim.transitions(states.at(-1) as State).filter(({ after }) => sim.inside(after))
    if (out.length === 0) break
    const { action, args, after } = choose(out)
    const before = indexOfState(after)
    steps.push({ action, args: args as readonly never[] })
    states.push(after)
    if (before >= 0 && i > 4) return { states, steps, loop: before }
  }
  return { states, steps, loop: steps.length }
}

/** Judges minimized lassos of random models with the brute-force liveness oracle, which shares no code with `checkLasso`. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { cell, defineModel, ids, type Model, program, type State, simulation, type Transition } from '../../checker/index.ts'
import { buildPlainSpace, findViolation, type PlainSpace } from '../../checker/testing/liveness-by-definition.ts'
import { sameJson } from '../../core/json.ts'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import type { TraceDocument } from './format.ts'
import { minimize } from './minimize.ts'
import { pathDocument } from './path-document.ts'
import { replay } from './replay.ts'

type Random = (bound: number) => number

const size = 7

/** Creates a random graph with fairness and a boundary. Each edge belongs to one action, so the states of a trace determine its steps. */
function createModel(random: Random): Model {
  const owners = ids(size).map(() => ids(size).map(() => random(10)))
  const fairness = ids(4).map(() => ([undefined, 'weak', 'weak', 'strong', 'each'] as const)[random(5)])
  const createPredicate = (): ((s: { readonly at: number }) => boolean) => {
    const values = ids(size).map(() => random(3) === 0)
    return ({ at }) => values[at] === true
  }
  const [isTrigger, isGoal] = [createPredicate(), createPredicate()]
  return defineModel({
    name: 'graph',
    about: '',
    state: () => ({ at: cell(0) }),
    boundary: (s) => s.at < size - 1,
    actions: (on) =>
      Object.fromEntries(
        fairness.map((fair, i) => [
          `move${i}`,
          on.action({
            ...(fair && { fair }),
            over: (s) => ids(size).filter((to) => owners[s.at]?.[to] === i),
            then: (s, to) => {
              s.at = to
            },
          }),
        ]),
      ),
    properties: (on) => ({
      once: on.eventually('once', isGoal),
      answered: on.leadsTo('answered', isTrigger, isGoal),
      again: on.alwaysEventually('again', isGoal),
      stays: on.stabilizes('stays', (s) => !isGoal(s)),
      remains: on.remains('remains', isTrigger, (s) => !isGoal(s)),
    }),
  })
}

/** Takes a random walk, and returns it as a lasso for each property. */
function createLassos({ program: instance }: PlainSpace, random: Random): TraceDocument[] {
  const sim = simulation(instance)
  const states = sim.initialStates()
  const steps: Transition[] = []
  while (steps.length < 12) {
    const enabled = sim.transitions(states.at(-1) as State).filter(({ after }) => sim.inside(after))
    if (enabled.length === 0) break
    const step = enabled[random(enabled.length)] as Transition
    steps.push(step)
    states.push(step.after)
  }
  const loop = states.findIndex((state, i) => i >= Math.min(4, steps.length) && sameJson(state, states.at(-1)))
  return [...instance.properties].map(([property, { kind }]) => ({
    ...pathDocument(instance, { strategy: 'random', seed: 1, property, kind, message: '' }, { at: 0 }, steps),
    loop,
  }))
}

/** Returns the graph whose only infinite execution is the lasso, with the edges and enabled actions of the reference explorer. */
function restrictToLasso(space: PlainSpace, { steps, loop = 0 }: TraceDocument): PlainSpace {
  const visits = [0, ...steps.map(({ args }) => args[0])].map((at) => space.states.findIndex(([value]) => value === at))
  expect(visits.at(-1)).toBe(visits[loop])
  const nodes = visits.slice(0, Math.max(loop + 1, steps.length))
  const edges = nodes.map((from, i) => {
    const taken = (space.edges[from] ?? []).filter(({ to }) => to === visits[i + 1])
    expect(taken).toHaveLength(i < steps.length ? 1 : 0)
    return taken.map((edge) => ({ ...edge, to: i + 1 < nodes.length ? i + 1 : loop, units: [...edge.units, 'weak progress'] }))
  })
  return {
    ...space,
    initial: [0],
    edges,
    states: nodes.map((at) => space.states[at] as State),
    // The extra fairness condition forbids stopping wherever the lasso goes on.
    enabled: nodes.map((at, i) => new Set([...(space.enabled[at] ?? []), ...(i < steps.length ? ['weak progress'] : [])])),
  }
}

it('a minimized lasso is a fair loop or dead end that violates the same property', () => {
  const numRuns = effort(600)
  const shortened = { loops: 0, deadEnds: 0 }
  fc.assert(
    fc.property(fc.noBias(fc.integer({ min: 1, max: 1e9 })), (seed) => {
      const random = seeded(seed)
      const model = createModel(random)
      const space = buildPlainSpace(program(model), size) as PlainSpace
      for (const lasso of createLassos(space, random).filter((trace) => replay(model, trace).finding !== null)) {
        const minimal = minimize(model, lasso)
        expect(findViolation(restrictToLasso(space, minimal), lasso.property)).not.toBeNull()
        expect(minimal.steps.length).toBeLessThanOrEqual(lasso.steps.length)
        if (minimal.steps.length < lasso.steps.length) shortened[minimal.loop === minimal.steps.length ? 'deadEnds' : 'loops']++
      }
    }),
    { numRuns },
  )
  expect(Math.min(shortened.loops, shortened.deadEnds)).toBeGreaterThan(numRuns / 30)
})

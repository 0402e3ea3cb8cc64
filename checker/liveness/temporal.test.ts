import fc from 'fast-check'
import range from 'lodash/range.js'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { anyOf, cell, check, defineModel, type Model, type Property } from '../index.ts'
import { checkLasso } from '../interpreter/check-lasso.ts'
import { simulation } from '../interpreter/simulation.ts'
import { program } from '../language/program.ts'
import { type LivenessProperty, propertyBuilder } from '../language/properties.ts'
import type { StateObject } from '../language/state.ts'
import { ltl, type TemporalFormula } from '../language/temporal.ts'
import { formulaOf } from './decide.ts'

interface Edge {
  readonly from: number
  readonly to: number
  readonly fair: 'weak' | 'strong' | undefined
}

interface Graph {
  readonly initial: readonly number[]
  readonly edges: readonly Edge[]
  /** The number of fairness units that are never enabled. They push the others into the second word of a bitset. */
  readonly idleUnits?: number
}

const size = 3
const nodeOf = (s: unknown): number => (s as { n: number }).n
const isIn = (mask: number) => (s: StateObject) => ((mask >> nodeOf(s)) & 1) === 1
const isAmong = (mask: number) => (before: StateObject, after: StateObject) => ((mask >> (size * nodeOf(before) + nodeOf(after))) & 1) === 1
const at = (n: number): TemporalFormula => ltl.state((s) => nodeOf(s) === n)
const often = (body: TemporalFormula): TemporalFormula => ltl.always(ltl.eventually(body))
const forever = (body: TemporalFormula): TemporalFormula => ltl.eventually(ltl.always(body))
const temporal = (formula: TemporalFormula): Property => ({ kind: 'temporal', sentence: 'formula', formula })

function modelOf({ initial, edges, idleUnits = 0 }: Graph, property: Property, extra: object = {}): Model {
  return defineModel({
    name: 'graph',
    about: '',
    state: () => ({ n: cell(anyOf(initial)) }),
    actions: (on) => ({
      ...(idleUnits > 0 && { idle: on.action({ fair: 'weak', each: range(idleUnits), when: () => false, then: () => {} }) }),
      ...Object.fromEntries(
        edges.map(({ from, to, fair }, i) => [
          `edge${i}`,
          on.action({
            ...(fair !== undefined && { fair }),
            when: (s) => s.n === from,
            then: (s) => {
              s.n = to
            },
          }),
        ]),
      ),
    }),
    properties: () => ({ property }),
    ...extra,
  })
}

/** An execution that repeats `path` from index `loop` on forever. */
interface PlainLasso {
  readonly path: readonly number[]
  readonly loop: number
}

/** Evaluates a formula at a position by walking the execution. */
function evaluate(formula: TemporalFormula, lasso: PlainLasso, position = 0): boolean {
  const { path, loop } = lasso
  const next = (i: number): number => (i + 1 < path.length ? i + 1 : loop)
  const state = (i: number): StateObject => ({ n: path[i] }) as StateObject
  const future = new Set([position])
  for (const i of future) future.add(next(i))
  switch (formula.kind) {
    case 'state':
      return formula.test(state(position)) === true
    case 'occurs':
      return [...future].some((i) => path[i] !== path[next(i)] && formula.test(state(i), state(next(i))))
    case 'not':
      return !evaluate(formula.body, lasso, position)
    case 'and':
      return formula.parts.every((part) => evaluate(part, lasso, position))
    case 'or':
      return formula.parts.some((part) => evaluate(part, lasso, position))
    case 'always':
      return [...future].every((i) => evaluate(formula.body, lasso, i))
    case 'eventually':
      return [...future].some((i) => evaluate(formula.body, lasso, i))
  }
}

function isFair({ edges }: Graph, { path, loop }: PlainLasso): boolean {
  const cycle = path.slice(loop)
  return edges.every(({ from, to, fair }) => {
    const isOwed = fair === 'weak' ? cycle.every((n) => n === from) : fair === 'strong' && cycle.includes(from)
    return !isOwed || cycle.some((n, i) => n === from && cycle[(i + 1) % cycle.length] === to)
  })
}

/** Lists the fair lassos with at most 7 states. */
function listFairLassos(graph: Graph): PlainLasso[] {
  const paths = graph.initial.map((n) => [n])
  const lassos: PlainLasso[] = []
  for (const path of paths) {
    const successors = graph.edges.filter(({ from }) => from === path.at(-1)).map(({ to }) => to)
    for (const [loop, n] of path.entries()) if (loop === path.length - 1 || successors.includes(n)) lassos.push({ path, loop })
    if (path.length < 7) for (const n of successors) paths.push([...path, n])
  }
  return lassos.filter((lasso) => isFair(graph, lasso))
}

const node = fc.nat(size - 1)
const graphs: fc.Arbitrary<Graph> = fc.record({
  initial: fc.uniqueArray(node, { minLength: 1, maxLength: 2 }),
  edges: fc
    .uniqueArray(fc.record({ from: node, to: node, fair: fc.constantFrom('weak', 'weak', 'strong', undefined) }), {
      minLength: 4,
      selector: ({ from, to }) => size * from + to,
    })
    .map((edges) => edges.filter(({ from, to }) => from !== to)),
  idleUnits: fc.constantFrom(0, 0, 28, 31),
})
const stateTests = fc.integer({ min: 1, max: 2 ** size - 2 }).map(isIn)
const stepTests = fc.noBias(fc.nat(2 ** (size * size) - 1)).map(isAmong)

function formulas(depth: number): fc.Arbitrary<TemporalFormula> {
  const atoms = fc.oneof(stateTests.map(ltl.state), stateTests.map(ltl.state), stepTests.map(ltl.occurs))
  if (depth === 0) return atoms
  const inner = formulas(depth - 1)
  const unary = fc.constantFrom(ltl.not, ltl.always, ltl.eventually, often, forever, (body: TemporalFormula) => body)
  const binary = fc.tuple(fc.constantFrom(ltl.and, ltl.or), inner, inner).map(([join, ...parts]) => join(parts))
  return fc.tuple(unary, fc.oneof(inner, binary)).map(([apply, body]) => apply(body))
}

describe('on random graphs', () => {
  it('finds a counterexample if and only if a fair lasso falsifies the formula', { tags: 'slow' }, () => {
    const verdicts = new Set<string>()
    fc.assert(
      fc.property(graphs, formulas(3), fc.option(formulas(2), { freq: 2 }), (graph, formula, premise) => {
        const model = modelOf(graph, temporal(formula), premise === null ? {} : { premises: () => ({ premise }) })
        const { verdict, violations } = check(model)
        verdicts.add(verdict)
        const isAdmitted = (lasso: PlainLasso): boolean => isFair(graph, lasso) && (premise === null || evaluate(premise, lasso))
        const trace = violations[0]?.trace
        if (trace === undefined) {
          const admitted = listFairLassos(graph).filter(isAdmitted)
          expect(admitted.filter((lasso) => !evaluate(formula, lasso))).toEqual([])
          if (admitted.length > 0) expect(verdict).toBe('holds')
          return
        }
        const visited = [nodeOf(trace.initial), ...trace.steps.map(({ action }) => (graph.edges[Number(action.slice(4))] as Edge).to)]
        const lasso = { path: trace.loop === trace.steps.length ? visited : visited.slice(0, -1), loop: trace.loop as number }
        expect([isAdmitted(lasso), evaluate(formula, lasso)]).toEqual([true, false])
      }),
      { numRuns: effort(300) },
    )
    expect([...verdicts].sort()).toEqual(['holds', 'inconclusive', 'violated'])
  })

  it('finds a planted violation that needs three states in order', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(graphs, fc.nat(), formulas(1), (graph, pick, extra) => {
        const lassos = listFairLassos(graph)
        const lasso = lassos[pick % lassos.length] as PlainLasso
        const inOrder = lasso.path.slice(-3).reduceRight((rest, n) => ltl.eventually(ltl.and([at(n), rest])), ltl.and([]))
        const planted = ltl.and([inOrder, evaluate(extra, lasso) ? extra : ltl.not(extra)])
        expect(check(modelOf(graph, temporal(ltl.not(planted)))).verdict).toBe('violated')
      }),
      { numRuns: effort(100) },
    )
  })

  it('gives the verdicts of the fast paths, with and without a boundary', { tags: 'slow' }, () => {
    const on = propertyBuilder
    const properties = fc
      .tuple(stateTests, stateTests, fc.option(stepTests, { nil: undefined, freq: 2 }))
      .chain(([p, q, step]) =>
        fc.constantFrom(
          on.eventually('', p as never),
          on.leadsTo('', p as never, q as never),
          on.alwaysEventually('', p as never, step as never),
          on.stabilizes('', p as never, step as never),
          on.remains('', p as never, q as never),
        ),
      )
    const boundary = (s: unknown): boolean => nodeOf(s) < 2
    const extras = fc.constantFrom<object>(
      {},
      { boundary },
      { boundary, ignoreOutside: 'test' },
      { fair: () => ({ last: { last: isAmong(0b011_101_010) } }) },
    )
    fc.assert(
      fc.property(graphs, properties, extras, (given, property, extra) => {
        const graph = { ...given, initial: [...new Set([0, ...given.initial])] }
        // Only the fast path has a gap for a `leadsTo` whose first condition is never true.
        const fast = check(modelOf(graph, property, extra), { accept: ['vacuous-property:property'] })
        expect(check(modelOf(graph, temporal(formulaOf(property as LivenessProperty)), extra)).verdict).toBe(fast.verdict)
      }),
      { numRuns: effort(200) },
    )
  })
})

const ring = (length: number): Graph => ({
  initial: [0],
  edges: Array.from({ length }, (_, from) => ({ from, to: (from + 1) % length, fair: undefined })),
})

describe('large formulas', () => {
  const positions = Array.from({ length: 40 }, (_, n) => n)

  it('handles 40 strong fairness conditions as premises of an implication', { tags: 'slow' }, () => {
    const fairness = positions.map((n) => ltl.implies(often(at(n)), ltl.always(ltl.occurs((before) => nodeOf(before) === n))))
    const verdictWith = (premises: readonly TemporalFormula[]): string =>
      check(modelOf(ring(40), temporal(ltl.implies(ltl.and(premises), often(at(0)))))).verdict
    expect([verdictWith(fairness), verdictWith(fairness.slice(0, -1))]).toEqual(['holds', 'violated'])
  })

  it('rejects a formula with too many cases', () => {
    const formula = ltl.or(positions.map((n) => ltl.and([often(at(n)), often(at(n + 1))])))
    expect(() => check(modelOf(ring(2), temporal(formula)))).toThrow(
      'property property is too large to check: its tableau has more than 4096 cases',
    )
  })

  it('rejects a formula with too many branches', () => {
    const formula = ltl.or(positions.map((n) => ltl.and([ltl.always(ltl.not(at(n + 1))), ltl.always(ltl.not(at(-n - 1)))])))
    expect(() => check(modelOf(ring(2), temporal(formula)))).toThrow('more than 1024 branches at one step')
  })
})

it('random walks find a counterexample to a temporal formula, but never prove one', () => {
  const verdictOf = (formula: TemporalFormula): string =>
    check(modelOf(ring(3), temporal(formula)), { strategy: 'random', seed: 1, walks: 4, maxDepth: 10 }).verdict
  expect(verdictOf(ltl.implies(often(at(1)), forever(at(1))))).toBe('violated')
  expect(verdictOf(ltl.implies(often(ltl.not(at(0))), ltl.eventually(at(1))))).toBe('inconclusive')
})

it('the interpreter refuses a lasso that satisfies the formula or violates a premise', () => {
  const stutters = { states: [[0]], steps: [], loop: 0 }
  const verify = (formula: TemporalFormula, extra = {}): unknown =>
    checkLasso(simulation(program(modelOf(ring(2), temporal(formula), extra))), 'property', stutters)
  expect(verify(often(at(1)))).toMatchObject({ kind: 'temporal' })
  expect(verify(often(at(0)))).toEqual({ refused: 'it satisfies the property' })
  expect(verify(often(at(1)), { premises: () => ({ moves: ltl.eventually(at(1)) }) })).toEqual({
    refused: 'it is unfair: it does not satisfy moves',
  })
})

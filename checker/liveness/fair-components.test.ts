import range from 'lodash/range.js'
import { expect, it } from 'vitest'
import { type Random, seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { cell, check, defineModel } from '../index.ts'
import { fairComponents } from './fair-components.ts'
import { type StateGraph, unitsWithStrength } from './graph.ts'

interface Edge {
  readonly from: number
  readonly to: number
  /** The fairness unit, or -1. */
  readonly unit: number
}

const states = range(6)
const units = range(64).map((unit) => ({ strength: unit % 3 === 0 ? 'weak' : 'strong' }) as const)
/** Both strengths occur in both words of a bitset, at the same bits. */
const usedUnits = [0, 1, 31, 32, 33, 63]

function generateEdges(random: Random): Edge[] {
  return states.flatMap((from) =>
    range(random(4)).map(() => ({ from, to: (from + 1 + random(states.length - 1)) % states.length, unit: usedUnits[random(9)] ?? -1 })),
  )
}

/** Links the states up to `last` in both directions. A strongly fair edge leaves from `last`, so only the states before it are fair. */
function createChain(last: number): Edge[] {
  const links = range(last).flatMap((from) => [
    { from, to: from + 1, unit: -1 },
    { from: from + 1, to: from, unit: -1 },
  ])
  return [...links, { from: last, to: last + 1, unit: 1 }]
}

function createGraph(edges: readonly Edge[]): StateGraph {
  const packEnabled = (state: number, word: number): number =>
    edges.reduce((bits, { from, unit }) => (from === state && unit >> 5 === word ? bits | (1 << unit) : bits), 0)
  return {
    size: states.length,
    outside: -1,
    hasExits: false,
    initial: [],
    starts: Int32Array.from(range(states.length + 1), (state) => edges.filter(({ from }) => from < state).length),
    targets: Int32Array.from(edges, ({ to }) => to),
    instances: Int32Array.from(edges.keys()),
    unitOf: Int32Array.from(edges, ({ unit }) => unit),
    units,
    taking: [],
    words: 2,
    enabled: Int32Array.from(states.flatMap((state) => [packEnabled(state, 0), packEnabled(state, 1)])),
    weak: unitsWithStrength(units, 2, 'weak'),
    strong: unitsWithStrength(units, 2, 'strong'),
    satisfied: [],
    satisfying: [],
  }
}

function isStronglyConnected(set: readonly number[], edges: readonly Edge[]): boolean {
  return set.every((start) => {
    const reached = new Set([start])
    for (const state of reached) for (const { from, to } of edges) if (from === state && set.includes(to)) reached.add(to)
    return reached.size === set.length
  })
}

/** Whether a loop through all edges within `set` satisfies every unit. */
function isFair(set: readonly number[], edges: readonly Edge[]): boolean {
  return usedUnits.every((unit) => {
    const enabled = edges.filter((edge) => edge.unit === unit && set.includes(edge.from))
    const enablingCount = new Set(enabled.map(({ from }) => from)).size
    return enabled.some(({ to }) => set.includes(to)) || enablingCount < (units[unit]?.strength === 'weak' ? set.length : 1)
  })
}

it('finds the largest fair set around each state, as a search of all subsets does', { tags: 'slow' }, () => {
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 2026))
  /** The sizes of the fair sets that lie inside a larger, unfair component. */
  const remainderSizes = new Set<number>()
  const examples = [1, 2].map((last) => ({
    edges: createChain(last),
    region: Uint8Array.from(states, () => 1),
    isWanted: states.map(() => true),
  }))
  const generated = range(effort(800)).map(() => ({
    edges: generateEdges(random),
    region: Uint8Array.from(states, () => Number(random(6) > 0)),
    isWanted: states.map(() => random(4) > 0),
  }))
  for (const { edges, region, isWanted } of [...examples, ...generated]) {
    const wanted = (state: number): boolean => isWanted[state] === true
    const search = fairComponents(createGraph(edges), { region, wanted, reserve: () => {} })
    let step = search.next()
    while (!step.done) step = search.next()
    const ids = step.value

    // A set precedes its subsets.
    const connected = range(2 ** states.length - 1, 0)
      .map((bits) => states.filter((state) => (bits >> state) & 1))
      .filter((set) => set.every((state) => region[state] === 1) && isStronglyConnected(set, edges))
    const expected = states.map((state) => {
      const candidates = connected.filter((set) => set.includes(state))
      const fair = candidates.find((set) => set.some(wanted) && isFair(set, edges))
      if (fair !== undefined && fair !== candidates[0]) remainderSizes.add(fair.length)
      return fair ?? []
    })
    const found = [...ids].map((id) => states.filter((state) => id < 0 && ids[state] === id))
    expect(found, JSON.stringify({ edges, region, isWanted })).toEqual(expected)
  }
  expect([...remainderSizes]).toEqual(expect.arrayContaining([1, 2]))
})

it('finds stuttering in the only state of a cycle that disables a strongly fair action', () => {
  const model = defineModel({
    name: 'flip',
    about: 'An execution may stay at x = 1 forever, since no fair action is enabled there',
    state: () => ({ x: cell(0) }),
    actions: (on) => ({
      flip: on.action({
        when: (s) => s.x < 2,
        then: (s) => {
          s.x = 1 - s.x
        },
      }),
      leave: on.action({
        fair: 'strong',
        when: (s) => s.x === 0,
        then: (s) => {
          s.x = 2
        },
      }),
    }),
    properties: (on) => ({ leaves: on.eventually('x reaches 2', (s) => s.x === 2) }),
  })
  expect(check(model).verdict).toBe('violated')
})

/** The checker ignores the return value of `then`, so a return value that was meant to have an effect is rejected. */
import { describe, expect, it } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import { simulation } from '../interpreter/simulation.ts'
import type { Model } from './model.ts'
import { network } from './network/network.ts'
import { program } from './program.ts'
import { bag, cell, cells } from './slots.ts'

const layout = () => ({
  stock: cell(2),
  order: cell<{ stock: number } | null>(null),
  shelf: cells(2, { stock: 1 }),
  log: cell<number[]>([]),
  jobs: bag<number>([1]),
})
/** Stands for a model that is not type-checked. */
type Untyped = ReturnType<typeof JSON.parse>
type Effect = (s: Untyped) => unknown

function model(then: Effect): Model {
  return defineModel({
    name: 'shop',
    about: '',
    state: layout,
    actions: (on) => ({ sell: on.action({ when: (s) => s.log.length < 2, then: then as () => void }) }),
    properties: (on) => ({ p: on.always(() => true) }),
  })
}

const outcomes = (made: Model): string[] =>
  [
    () => String(check(made).properties.p?.verdict),
    () => {
      const run = simulation(program(made))
      run.transitions(run.initialStates()[0] ?? [])
      return 'holds'
    },
  ].map((run) => {
    try {
      return run()
    } catch (error) {
      return (error as Error).message
    }
  })

describe('an effect is rejected if it returns', () => {
  it.each<[string, Effect, RegExp]>([
    ['the whole state, changed', (s) => ({ ...s, stock: s.stock - 1 }), /returned a new state.*s\.stock = /],
    ['a part of a state', (s) => ({ stock: s.stock - 1 }), /returned a new state/],
    [
      'the whole state after a change of the draft',
      (s) => {
        s.log.push(1)
        return { ...s, stock: 0 }
      },
      /returned a new state/,
    ],
    ['a promise', async (s) => s.log.push(1), /returned a promise/],
    ['a method that is not called', (s) => s.jobs.remove, /returned a function, which is never called/],
    [
      'what a generator would do',
      function* (s) {
        yield s.log.push(1)
      },
      /returned an iterator/,
    ],
  ])('%s', (_, then, message) => {
    for (const outcome of outcomes(model(then))) {
      expect(outcome).toMatch(message)
      expect(outcome).toContain('action sell')
    }
  })

  it('a new state from a network handler, although delivery has changed the state', () => {
    const made = defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: cell(0), net: network<number>({ nodes: 2 }) }),
      actions: (on) => ({
        send: on.action({ when: (s) => s.n === 0 && s.net.size === 0, then: (s) => s.net.send(0, 1, 1) }),
        receive: on.receive('net', { then: ((s: { n: number }) => ({ ...s, n: 1 })) as never }),
      }),
      properties: (on) => ({ p: on.always(() => true) }),
    })
    expect(() => check(made)).toThrow(/action receive.*returned a new state/)
  })
})

describe('an effect is accepted if it is an expression whose value is', () => {
  it.each<[string, Effect]>([
    ['a length', (s) => s.log.push(1)],
    ['what is assigned', (s) => (s.order = { stock: 1 })],
    ['what was there before', (s) => (s.shelf[0] = { stock: 1 })],
    ['a part of the state', (s) => Object.assign(s.shelf[0], {})],
    ['the state itself', (s) => s],
    ['a list', (s) => [0, 1].map((i) => s.shelf[i].stock > 5 && s.log.push(i))],
    ['nothing that was true', (s) => s.stock > 5 && s.log.push(1)],
    ['a snapshot that is kept', (s) => (s.order = { ...s, stock: 1, order: null, jobs: 0, shelf: 0 })],
  ])('%s', (_, then) => {
    expect(outcomes(model(then))).toEqual(['holds', 'holds'])
  })
})

import { describe, expect, it } from 'vitest'
import { defineModel } from '../define-model.ts'
import { type CheckOptions, check, program, type State, simulation } from '../index.ts'
import { referenceExplore } from '../testing/reference.ts'
import { choose } from './choices.ts'
import type { Model } from './model.ts'
import { bag, cell, cells, ids, set } from './slots.ts'

/** Two players each choose a side, and then a number up to the count of distinct sides chosen so far. */
const guessing = defineModel({
  name: 'guessing',
  about: '',
  state: () => ({ guess: cells<string>(2, ''), told: set<string>() }),
  actions: (on) => ({
    guess: on.action({
      each: ids(2),
      when: (s, i) => s.guess[i] === '',
      then: (s, i) => {
        const side = choose(['heads', 'tails', 'heads'])
        s.told.add(side)
        s.guess[i] = `${side} ${choose(ids(s.told.size, 1))}`
      },
    }),
  }),
  properties: (on) => ({
    twice: on.always('nobody says tails twice after heads', (s) => s.guess[1] !== 'tails 2'),
  }),
})

describe('an effect that chooses', () => {
  it('has one outcome per sequence of choices, in the order of the candidates', () => {
    const sim = simulation(program(guessing))
    const [start] = sim.initialStates() as [State]
    const steps = sim.transitions(start).map(({ args }) => args)
    expect(steps).toEqual([
      [0, 'heads', 1],
      [0, 'tails', 1],
      [1, 'heads', 1],
      [1, 'tails', 1],
    ])
    const { distinct, generated, properties } = check(guessing, { maxViolations: 99 })
    expect({ distinct, generated }).toEqual({ distinct: 13, generated: 17 })
    expect(referenceExplore(program(guessing))).toMatchObject({ distinct, generated })
    expect(properties['twice']?.trace?.steps.map(({ args }) => args)).toEqual([
      [0, 'heads', 1],
      [1, 'tails', 2],
    ])
  })

  it('is equivalent to an action that lists all choices in over', { tags: 'slow' }, () => {
    const model = (isChosen: boolean): Model =>
      defineModel({
        name: 'drawing',
        about: '',
        state: () => ({ left: bag([1, 2, 2, 3]), drawn: cell<readonly number[]>([]) }),
        actions: (on) => ({
          draw: isChosen
            ? on.action({
                then: (s) => {
                  const one = choose(s.left)
                  s.left.remove(one)
                  const other = choose(s.left)
                  s.drawn = [...s.drawn, 10 * one + other]
                },
              })
            : on.action({
                over: (s) =>
                  [...s.left].flatMap((one) =>
                    [...s.left].filter((other) => one !== other || s.left.count(one) > 1).map((other) => [one, other]),
                  ),
                then: (s, [one = 0, other = 0]) => {
                  s.left.remove(one)
                  s.drawn = [...s.drawn, 10 * one + other]
                },
              }),
        }),
        properties: (on) => ({ all: on.sometimes('three are drawn', (s) => s.drawn.length === 3) }),
        done: (s) => s.left.size <= 1,
      })
    const counts = (options: CheckOptions, isChosen: boolean): unknown => {
      const { distinct, generated, depth, terminal, actions, verdict } = check(model(isChosen), options)
      return { distinct, generated, depth, terminal, actions, verdict }
    }
    for (const memoize of [true, false]) expect(counts({ memoize }, true)).toEqual(counts({ memoize }, false))
  })

  it('produces no step when there are no candidates', () => {
    const none = defineModel({
      name: 'none',
      about: '',
      state: () => ({ n: cell(0), from: cell<readonly number[]>([]) }),
      actions: (on) => ({
        pick: on.action({
          then: (s) => {
            s.n = choose(s.from)
          },
        }),
      }),
      properties: (on) => ({ zero: on.always((s) => s.n === 0) }),
    })
    expect(check(none, { accept: ['dead-action:pick'] })).toMatchObject({
      verdict: 'holds',
      distinct: 1,
      terminal: 1,
      actions: { pick: { taken: 0, enabled: 0 } },
    })
  })
})

describe('choose', () => {
  const choosing = (guard: () => boolean, effect: () => void): Model =>
    defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({ a: on.action({ when: guard, then: effect }) }),
      properties: (on) => ({ zero: on.always((s) => s.n === 0) }),
    })

  it('is rejected outside an effect', () => {
    expect(() =>
      check(
        choosing(
          () => choose([true, false]),
          () => {},
        ),
      ),
    ).toThrow('when of action a of model m: choose(...) selects the outcome of a step and can be called only in `then`')
    expect(() => choose([1])).toThrow('can be called only in `then`')
  })

  it('rejects an endless loop of choices and candidates that are not plain data', () => {
    const forEver = choosing(
      () => true,
      () => {
        while (choose([true]));
      },
    )
    expect(() => check(forEver)).toThrow(
      'action a of model m: a step calls choose(...) more than 100 times; bound the loop, or split it into several steps',
    )
    const functions = choosing(
      () => true,
      () => void choose([() => 0]),
    )
    for (const run of [check, (model: Model) => referenceExplore(program(model))])
      expect(() => run(functions)).toThrow(
        'action a of model m: choose(...)[0] is a function; slots, their messages and arguments hold only JSON; use a plain field for other values',
      )
  })
})

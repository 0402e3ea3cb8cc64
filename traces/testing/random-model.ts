/** Generators of small random models, in which guarded rules increment, reset and copy counters. */
import fc from 'fast-check'
import { anyOf, cell, cells, defineModel, type Id, ids, type Model } from '../../checker/index.ts'

interface Rule {
  readonly guard: { readonly slot: number; readonly least: number }
  readonly effect: 'raise' | 'reset' | 'copy'
  readonly from: number
  readonly to: number
}

const slots = 4
const top = 3
const slot = fc.nat(slots - 1)
const rule: fc.Arbitrary<Rule> = fc.record({
  guard: fc.record({ slot, least: fc.nat(top - 1) }),
  effect: fc.constantFrom('raise', 'raise', 'reset', 'copy'),
  from: slot,
  to: slot,
})

/** Generates a model whose invariant `avoided` bounds the sum of two counters. It may or may not hold. */
export const randomModel: fc.Arbitrary<Model> = fc
  .record({
    rules: fc.array(rule, { minLength: 2, maxLength: 7 }),
    avoided: fc.record({ a: slot, b: slot, sum: fc.integer({ min: 2, max: 5 }) }),
  })
  .map(({ rules, avoided }) =>
    defineModel({
      name: 'random',
      about: 'Counters under random rules',
      state: () => ({ n: cells(slots, 0) }),
      actions: (on) => ({
        apply: on.action({
          each: ids(rules.length),
          when: (s, i) => {
            const { guard, effect, to } = rules[i] as Rule
            return s.n[guard.slot as Id] >= guard.least && (effect !== 'raise' || s.n[to as Id] < top)
          },
          then: (s, i) => {
            const { effect, from, to } = rules[i] as Rule
            s.n[to as Id] = effect === 'raise' ? s.n[to as Id] + 1 : effect === 'reset' ? 0 : s.n[from as Id]
          },
        }),
      }),
      properties: (on) => ({
        avoided: on.always('the counters stay low', (s) => s.n[avoided.a as Id] + s.n[avoided.b as Id] < avoided.sum),
      }),
    }),
  )

/** The names of the actions of `randomActions`. */
export const actionNames = ['a', 'b', 'c'] as const

/**
 * Generates a model with two initial states and its rules distributed round-robin over three actions. A rule that would copy a counter to
 * itself copies `start` instead.
 */
export const randomActions: fc.Arbitrary<Model> = fc.array(rule, { minLength: 3, maxLength: 7 }).map((rules) =>
  defineModel({
    name: 'random-actions',
    about: 'Counters under random rules of three kinds',
    state: () => ({ n: cells(slots, 0), start: cell(anyOf([0, 2])) }),
    actions: (on) =>
      Object.fromEntries(
        actionNames.map((name, kind) => [
          name,
          on.action({
            each: ids(rules.length).filter((i) => i % actionNames.length === kind),
            when: (s, i) => {
              const { guard, effect, to } = rules[i] as Rule
              return s.n[guard.slot as Id] >= guard.least && (effect !== 'raise' || s.n[to as Id] < top)
            },
            then: (s, i) => {
              const { effect, from, to } = rules[i] as Rule
              const copied = from === to ? s.start : s.n[from as Id]
              s.n[to as Id] = effect === 'raise' ? s.n[to as Id] + 1 : effect === 'reset' ? 0 : copied
            },
          }),
        ]),
      ),
    properties: (on) => ({ low: on.always('counters stay in range', (s) => s.n.every((n) => n <= top)) }),
  }),
)

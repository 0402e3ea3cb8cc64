import { describe, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { type CheckOptions, cells, check, defineModel, type Id, ids, type NetworkOptions, network, perId, program } from '../index.ts'
import { checkWithResumes } from '../testing/memory-journal.ts'
import { referenceExplore } from '../testing/reference.ts'
import { replay } from '../testing/replay.ts'

type Obsolete = (s: { term: readonly number[] }, to: Id, term: number) => boolean
const isOld: Obsolete = (s, to, term) => term <= (s.term[to] as number)

/** Three nodes announce terms, and adopt the highest that they hear. */
function defineTerms(obsolete: Obsolete | null, options: Partial<NetworkOptions<number>> = {}) {
  return defineModel({
    name: 'terms',
    about: '',
    constants: { resets: false, echoes: false, inspects: false, forbidden: 9 },
    state: () => ({ term: cells(3, 0), net: network<number>({ nodes: 3, ...options, ...(obsolete && { obsolete }) }) }),
    symmetry: () => ({ ids: ids(3), in: { term: perId(), net: {} } }),
    actions: (on, c) => ({
      announce: on.action({ each: ids(3), when: (s, i) => s.term[i] < 2, then: (s, i) => s.net.broadcast(i, ++s.term[i]) }),
      receive: on.receive('net', {
        then: (s, to, term, from) => {
          if (c.echoes && term < s.term[to]) s.net.send(to, from, s.term[to])
          s.term[to] = Math.max(s.term[to], term)
        },
      }),
      reset: on.action({
        when: (s) => c.resets && s.term.every((term) => term === 2),
        then: (s) => {
          s.term[0] = 0
        },
      }),
    }),
    properties: (on, c) => ({
      allowed: on.always('some node has an allowed term', (s) => s.term.some((term) => term !== c.forbidden)),
      small: on.always('few messages are in flight', (s) => !c.inspects || s.net.size < 99),
    }),
    boundary: (s) => s.net.size < 99,
  })
}

describe('a network with obsolete messages', () => {
  it.each([{}, { duplicates: 1 }, { duplicates: Infinity }])('agrees with the interpreter: %o', { tags: 'slow' }, (options) => {
    const model = defineTerms(isOld, options)
    const { distinct } = referenceExplore(program(model))
    for (const more of [{}, { strategy: 'dfs' }, { memoize: false }] satisfies CheckOptions[])
      expect(check(model, more)).toMatchObject({ verdict: 'holds', distinct, warnings: [] })
    expect(check(model, { symmetry: true }).symmetry?.states).toBe(distinct)
    expect(check(defineTerms(null, options), { maxStates: 2 * distinct }).limit).toBe('states')
  })

  it.each(['bfs', 'dfs', 'random', 'pct', 'simulate'] as const)(
    'gives a counterexample that the interpreter replays with %s',
    (strategy) => {
      const model = defineTerms(isOld)
      const [violation] = check(model, { strategy, constants: { forbidden: 2 } }).violations
      expect(violation && replay(program(model, { constants: { forbidden: 2 } }), violation.trace).findings).toMatchObject([
        { property: 'allowed' },
      ])
    },
  )

  it.each<[string, Obsolete, CheckOptions, RegExp]>([
    ['has an effect', () => true, {}, /delivering it by the action receive changes term\[\d\]/],
    ['has an effect on a counterexample', () => true, { strategy: 'simulate', constants: { forbidden: 2 } }, /changes term/],
    ['can matter again', isOld, { constants: { resets: true } }, /no longer after the action reset/],
    ['causes a reply that matters', isOld, { constants: { echoes: true } }, /sends 2 from \d to \d, which is not/],
    ['matters to another node', (s, to, term) => to === 0 && isOld(s, to, term), { symmetry: true }, /permuted/],
  ])('rejects the predicate if a discarded message %s', (_, obsolete, options, message) => {
    expect(() => check(defineTerms(obsolete), options)).toThrow(message)
  })

  it('rejects a predicate that is true in only one state of an orbit', () => {
    const obsolete: Obsolete = ({ term }) => term[0] === 1 && term[1] === 2
    const model = defineModel({
      name: 'orbit',
      about: '',
      state: () => ({ term: cells(2, 0), net: network<number>({ nodes: 2, obsolete }) }),
      symmetry: () => ({ ids: ids(2), in: { term: perId(), net: {} } }),
      actions: (on) => ({
        start: on.action({
          each: ids(2),
          over: () => [2, 0],
          when: (s) => s.term.every((term) => term === 0),
          then: (s, i, term) => {
            const low = term === 0 ? i : 1 - i
            for (const node of ids(2)) s.term[node] = node === low ? 1 : term
          },
        }),
        overtake: on.action({
          each: ids(2),
          when: (s, i) => s.term[i] === 0 && s.term[1 - i] === 1,
          then: (s, i) => {
            s.term[i] = 2
            s.net.send(i, i, 2)
          },
        }),
        receive: on.receive('net', { then: () => {} }),
      }),
      properties: (on) => ({ small: on.always((s) => s.term.every((term) => term < 3)) }),
    })
    expect(() => check(model, { symmetry: true })).toThrow(/permuted/)
  })

  it('rejects the predicate if the omitted delivery would violate a step property', () => {
    const model = defineModel({
      name: 'progress',
      about: '',
      state: () => ({ sent: 0, net: network<number>({ nodes: 1, obsolete: () => true }) }),
      actions: (on) => ({
        send: on.action({ when: (s) => s.sent === 0, then: (s) => s.net.send(0, 0, ++s.sent) }),
        receive: on.receive('net', { then: () => {} }),
      }),
      properties: (on) => ({ grows: on.step('every step sends', (before, after) => after.sent > before.sent) }),
    })
    expect(() => check(model)).toThrow(/action receive violates grows/)
  })

  it('verifies the messages that were discarded before a checkpoint', () => {
    expect(() =>
      checkWithResumes(
        defineTerms((_, __, term) => term === 1),
        {},
        [20],
      ),
    ).toThrow(/changes term/)
  })

  it('has a gap if a property inspects the messages in flight', () => {
    expect(check(defineTerms(isOld), { constants: { inspects: true } }).gaps).toMatchObject([{ name: 'obsolete-messages:net' }])
  })

  it('passes real objects to the predicate of a model with plain fields', () => {
    const obsolete = (s: { seen: Set<number> }, _: Id, items: Set<number>) => [...items].every((item) => s.seen.has(item))
    const initial = [[1], [1, 2], [2]].map((items) => ({ from: 0, to: 0, message: new Set(items) }))
    const model = defineModel({
      name: 'union',
      about: '',
      state: () => ({ seen: new Set<number>(), net: network({ nodes: 1, initial, obsolete }) }),
      actions: (on) => ({
        receive: on.receive('net', {
          then: (s, _, items) => {
            for (const item of items) s.seen.add(item)
          },
        }),
      }),
      properties: (on) => ({ small: on.always('the set is small', (s) => s.seen.size < 3) }),
    })
    // The empty set, {1}, {2}, and both orders of {1, 2}.
    expect(check(model)).toMatchObject({ verdict: 'holds', distinct: 5, warnings: [] })
  })

  it('rejects a fifo network', () => {
    expect(() => check(defineTerms(isOld, { order: 'fifo' }))).toThrow(/fifo network cannot discard/)
  })

  it('either rejects a random predicate or reaches the same states of a random automaton as a search of every order', {
    tags: 'slow',
  }, () => {
    const random = seeded(1)
    const outcomes = { rejected: 0, reduced: 0 }
    for (let run = 0; run < 150; run++) {
      const table = ids(5).map((at) => ids(3).map(() => (random(2) === 0 ? at : Math.min(4, at + random(4)))))
      const next = (at: number, message: number) => table[at]?.[message] as number
      const thresholds = ids(3).map(() => 1 + random(4))
      const isLocal = random(3) === 0
      const obsolete = ({ at }: { at: number }, _: Id, message: number) =>
        isLocal ? next(at, message) === at : at >= (thresholds[message] as number)
      const reach = (at: number, left: number[]): number[] => [
        at,
        ...left.flatMap((message, i) => reach(next(at, message), left.toSpliced(i, 1))),
      ]
      const initial = ids(3).map((message) => ({ from: 0, to: 0, message }))
      const model = defineModel({
        name: 'automaton',
        about: '',
        state: () => ({ at: 0, net: network<number>({ nodes: 1, initial, obsolete }) }),
        actions: (on) => ({
          receive: on.receive('net', {
            then: (s, _, message) => {
              s.at = next(s.at, message)
            },
          }),
        }),
        properties: (on) => Object.fromEntries(ids(5).map((at) => [at, on.sometimes((s) => s.at === at)])),
      })
      try {
        const { properties } = check(model)
        expect(new Set(ids(5).filter((at) => properties[at]?.verdict === 'holds'))).toEqual(new Set(reach(0, [0, 1, 2])))
        outcomes.reduced++
      } catch (error) {
        if (!String(error).includes('is obsolete in a reachable state')) throw error
        outcomes.rejected++
      }
    }
    expect(Math.min(outcomes.rejected, outcomes.reduced)).toBeGreaterThan(20)
  })
})

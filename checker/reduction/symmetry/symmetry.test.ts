/** Tests the reduction from a declared symmetry, and the rejection of asymmetric models. */

import { describe, expect, it } from 'vitest'
import { isUserError } from '../../../core/errors.ts'
import { check } from '../../check.ts'
import { defineModel } from '../../define-model.ts'
import type { Model } from '../../language/model.ts'
import { monitor } from '../../language/monitors.ts'
import { program } from '../../language/program.ts'
import { anyOf, cell, cells, type Id, ids, set } from '../../language/slots.ts'
import { type Names, perId } from '../../language/symmetry.ts'
import { withSettings } from '../../settings.ts'
import type { CheckOptions } from '../../strategies/check-options.ts'
import { replay } from '../../testing/replay.ts'

interface Changes {
  readonly ids?: unknown
  readonly names?: Readonly<Record<string, Names>>
  /** Whether a client may take the lock. */
  readonly mayTake?: (id: Id) => boolean
  readonly starts?: (id: Id) => number
  readonly first?: (holder: Id | null, waits: readonly number[]) => boolean
  readonly inside?: (waits: readonly number[]) => boolean
  readonly done?: (waits: readonly number[]) => boolean
}

/** A lock with four clients, each of which requests it once. The model records the order in which they were served. */
function lock(changes: Changes = {}): Model {
  const { ids: given = ids(4), names = {}, mayTake = () => true, starts = () => 0 } = changes
  const { first = () => true, inside = () => true, done = () => true } = changes
  return defineModel({
    name: 'lock',
    about: '',
    state: () => ({
      waits: cells(4, starts),
      holder: cell<Id | null>(null),
      served: cell<Id[]>([]),
      asked: set<{ by: Id }>(),
      watch: monitor({ name: 'watch', initial: 0, events: { see: (_: number, id: number) => id }, queries: {} }),
    }),
    symmetry: () => ({ ids: given as Id[], in: { waits: perId(), holder: 'id', served: 'id', asked: { by: 'id' }, ...names } }),
    boundary: (s) => inside([...s.waits]),
    done: (s) => done([...s.waits]),
    actions: (on) => ({
      ask: on.action({
        each: ids(4),
        when: (s, i) => s.waits[i] === 0,
        then: (s, i) => {
          s.waits[i] = 1
          s.asked.add({ by: i })
        },
      }),
      take: on.action({
        over: (s) => s.asked,
        when: (s, { by }) => s.holder === null && !s.served.includes(by) && mayTake(by),
        then: (s, { by }) => {
          s.holder = by
          s.served.push(by)
        },
      }),
      free: on.action({
        when: (s) => s.holder !== null,
        then: (s) => {
          s.holder = null
        },
      }),
    }),
    properties: (on) => ({
      first: on.always((s) => first(s.holder, [...s.waits])),
      allServed: on.sometimes((s) => s.served.length === 4),
    }),
  })
}

const symmetric = (model: Model, options: CheckOptions = {}) => check(model, { symmetry: true, ...options })

function errorMessageOf(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    if (isUserError(error)) return error.message
    throw error
  }
  return 'accepted'
}

describe('symmetry', () => {
  it('is not rejected when a limit excludes some initial states', () => {
    const coins = defineModel({
      name: 'coins',
      about: '',
      state: () => ({ side: cells(3, anyOf([0, 1])) }),
      symmetry: () => ({ ids: ids(3), in: { side: perId() } }),
      actions: (on) => ({ look: on.action({ then: () => {} }) }),
      properties: (on) => ({ flat: on.always('no coin is on its edge', (s) => s.side.every((side) => side < 2)) }),
    })
    expect(symmetric(coins, { maxStates: 1 })).toMatchObject({ verdict: 'inconclusive', limit: 'states' })
  })

  it('explores one state per orbit, and reports the orbit and state counts', { tags: 'slow' }, () => {
    const [whole, reduced] = [check(lock()), symmetric(lock())]
    expect(whole.symmetry).toBeNull()
    expect(reduced.symmetry).toEqual({ orbits: reduced.distinct, states: whole.distinct })
    // With k requests there are 2k + 1 orbits: nobody is served, or 1 to k are and the last one holds or has released the lock.
    expect(reduced.distinct).toBe(1 + 3 + 5 + 7 + 9)
    expect([reduced.verdict, reduced.depth]).toEqual([whole.verdict, whole.depth])
  })

  it('finds shortest counterexamples that replay in the unreduced model', () => {
    const model = lock({ first: (holder, waits) => holder === null || waits.filter((one) => one === 1).length < 3 })
    const [whole, reduced] = [check(model), symmetric(model)]
    expect(reduced.properties['first']).toMatchObject({ verdict: 'violated', depth: whole.properties['first']?.depth })
    const trace = reduced.violations[0]?.trace
    expect(trace && replay(program(model), trace).findings).toHaveLength(1)
  })

  it('permutes processes only within their own list of IDs', () => {
    const model = lock({ ids: [ids(2), ids(2, 2)], mayTake: (id) => id > 1 })
    expect(symmetric(model).symmetry?.states).toBe(check(model).distinct)
  })

  it.each<[string, string, Changes]>([
    ['a property', 'property first behaves differently when 0 and 1', { first: (holder) => holder !== 1 }],
    ['a boundary', 'boundary behaves differently when 1 and 2', { inside: ([, , third]) => third === 0 }],
    ['`done`', 'done behaves differently when 2 and 3', { done: (waits) => waits[3] === 0 }],
    ['an action', 'action take behaves differently when 0 and 1', { mayTake: (id) => id !== 0 }],
    ['the start', 'the initial values of waits[0] change when 0 and 1', { starts: (id) => (id === 0 ? 1 : 0) }],
    ['a slot that holds numbers which are not declared', 'action take behaves differently', { names: { holder: {} } }],
    ['a list that is in another order than declared', 'action take behaves differently', { names: { served: 'ids' } }],
    ['a family that has no member for a process', 'waits does not have a member for every process', { names: { waits: perId({}, 1) } }],
    ['a monitor', 'slot watch is a watch, which does not support permuting process ids', { names: { watch: 'id' } }],
    ['an unknown slot', 'unknown slot "hodler"; did you mean "holder"', { names: { hodler: 'id' } }],
    ['an invalid annotation', `holder is "idd"; expected 'id', 'ids', perId(...) or { field: ... }`, { names: { holder: 'idd' as 'id' } }],
    ['a duplicate process', 'ids contains 1; ids must be distinct', { ids: [0, 1, 1] }],
    ['ids that are not a list', 'ids is a number; it must be a list', { ids: 4 }],
  ])('is rejected because of %s', (_, message, changes) => {
    const errorText = errorMessageOf(() => symmetric(lock(changes)))
    expect(errorText).toContain(message)
    expect(errorText).toMatch(/^symmetry[^\n]*$/)
  })

  it.each([
    ['an action that only some processes have', 'action go', 2],
    ['a property that looks further in some states', 'property good', 0],
    ['a boundary that cuts one of them off', 'boundary', 3],
  ])('is rejected for %s, even though the explored representatives do not show it', (_, named, going) => {
    const model = defineModel({
      name: 'hidden',
      about: '',
      state: () => ({ at: cells(3, 0), isLate: cell(false as boolean) }),
      symmetry: () => ({ ids: ids(3), in: { at: perId() } }),
      actions: (on) => ({
        // The last process moves first, so its state becomes the orbit's representative.
        begin: on.action({
          each: ids(3).reverse(),
          when: (s) => s.at.every((at) => at === 0),
          then: (s, i) => {
            s.at[i] = 1
          },
        }),
        go: on.action({
          each: ids(going),
          when: (s, i) => s.at[i] === 1,
          then: (s, i) => {
            s.at[i] = 2
          },
        }),
        wait: on.action({
          then: (s) => {
            s.isLate = true
          },
        }),
      }),
      boundary: (s) => going < 3 || s.at[2] !== 2,
      properties: (on) => ({
        good: on.always((s) => (going > 0 ? !s.at.includes(2) || (going === 3 && !s.isLate) : s.at[0] !== 1 || !s.isLate)),
      }),
    })
    expect(check(model).verdict).toBe('violated')
    expect(errorMessageOf(() => symmetric(model))).toContain(`${named} behaves differently when`)
  })

  it('is rejected when applying a transposition twice changes a value', () => {
    const model = defineModel({
      name: 'order',
      about: '',
      state: () => ({ order: cell([2, 0, 1]) }),
      symmetry: () => ({ ids: ids(3), in: { order: 'ids' } }),
      actions: () => ({}),
      properties: () => ({}),
    })
    expect(errorMessageOf(() => symmetric(model))).toContain('order can be [2,0,1], which is not restored by swapping 0 and 1 twice')
  })

  it('is rejected when an orbit is too large to verify', () => {
    expect(errorMessageOf(() => symmetric(lock(), withSettings({ orbitSizeMax: 10 }, {})))).toMatch(
      /^symmetry: a state has more than 10 distinct permutations[^\n]*$/,
    )
  })

  it('is rejected with liveness properties, with strategies other than bfs, and when undeclared', () => {
    const live = defineModel({
      name: 'live',
      about: '',
      state: () => ({ went: set<Id>() }),
      symmetry: () => ({ ids: ids(2), in: { went: 'id' } }),
      actions: (on) => ({ go: on.action({ each: ids(2), fair: 'weak', then: (s, i) => s.went.add(i) }) }),
      properties: (on) => ({
        ends: on.eventually('all arrive', (s) => s.went.size === 2),
        some: on.sometimes((s) => s.went.size === 1),
      }),
    })
    expect(errorMessageOf(() => symmetric(live))).toMatch(/^symmetry cannot decide ends of model live: [^\n]*$/)
    expect(symmetric(live, { properties: ['some'] }).verdict).toBe('holds')
    for (const strategy of ['dfs', 'random', 'pct'] as const)
      expect(errorMessageOf(() => symmetric(lock(), { strategy }))).toBe(`symmetry needs the strategy bfs, not ${strategy}`)
    const plain = defineModel({ name: 'plain', about: '', state: () => ({ n: cell(0) }), actions: () => ({}), properties: () => ({}) })
    expect(errorMessageOf(() => symmetric(plain))).toContain('model plain declares no `symmetry`')
  })
})

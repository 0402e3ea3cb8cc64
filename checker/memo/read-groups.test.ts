import { describe, expect, it } from 'vitest'
import { check } from '../check.ts'
import { defineModel } from '../define-model.ts'
import { Machine } from '../engine/machine.ts'
import { Space } from '../engine/space.ts'
import { program } from '../language/program.ts'
import { cells, ids } from '../language/slots.ts'
import { defaultSettings } from '../settings.ts'
import { createSplitPolicy, groupByEqualReads, groupByReads } from './read-groups.ts'

describe('grouping by read set', () => {
  const slots = [[0], [0, 1], [2], [1], [0, 1, 2]].map((all) => new Set(all))
  const slotsOf = (item: number): ReadonlySet<number> => slots[item] as ReadonlySet<number>

  it('groups items only if one read set contains the other', () => {
    expect(groupByReads([0, 1, 2, 3], slotsOf, false)).toEqual([[0, 1, 3], [2]])
    expect(groupByReads([0, 1, 2, 3, 4], slotsOf, false)).toEqual([[0, 1, 3, 4], [2]])
  })

  it('compares an item with the largest read set of a group', () => {
    const group = (...all: number[][]): number[][][] => groupByReads(all, (item) => new Set(item), false)
    expect(group([0, 1], [0], [1], [0, 2])).toEqual([[[0, 1], [0], [1]], [[0, 2]]])
  })

  it('treats read sets of one size as equal only if they have the same slots, in any order', () => {
    expect(groupByEqualReads(['01', '02', '20'], (item) => new Set(Array.from(item, Number)))).toEqual([['01'], ['02', '20']])
  })

  it('groups only adjacent items if order must be preserved', () => {
    expect(groupByReads([0, 1, 2, 3], slotsOf, true)).toEqual([[0, 1], [2], [3]])
  })

  it('groups adjacent items with equal read sets at the finest level', () => {
    expect(groupByEqualReads([0, 0, 1, 1, 0, 3], slotsOf)).toEqual([[0, 0], [1, 1], [0], [3]])
  })

  it.each([
    [20, false],
    [40, true],
  ])('splits a group if 10 misses in %i lookups are more than about a third', (lookups, isKept) => {
    const policy = createSplitPolicy({ ...defaultSettings, splitReviewMisses: 10 })
    for (const _ of ids(10)) policy.miss(lookups)
    expect(policy.on).toBe(isKept)
  })

  it("keeps caching a process's other actions when one of them reads the whole state", { tags: 'slow' }, () => {
    const model = defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: cells(4, 0) }),
      roles: () => ({ n: 4 }),
      actions: (on) => ({
        reset: on.action({
          each: ids(4),
          when: (s) => s.n.reduce((sum, n) => sum + n, 0) === 32,
          then: (s, i) => {
            s.n[i] = 0
          },
        }),
        count: on.action({
          each: ids(4),
          when: (s, i) => s.n[i] < 8,
          then: (s, i) => {
            s.n[i] += 1
          },
        }),
      }),
      properties: () => ({}),
    })
    const machine = new Machine(program(model), { checkPurity: false, memoize: true })
    const space = new Space(machine, () => {})
    space.add(ids(machine.slots).map((slot) => machine.values.intern(slot, 0)))
    for (let state = 0; state < space.table.size; state++) {
      space.load(state)
      space.expand()
    }
    expect(space.table.size).toBe(9 ** 4)
    const groups = machine.successors.groups(space.values)
    expect(groups.map(({ boundActions }) => boundActions.length)).toEqual(ids(8).map(() => 1))
    expect(groups.filter((_, i) => i % 2 === 1).map(({ tier }) => tier.isDirect)).toEqual(ids(4).map(() => false))
  })

  it('reports violations in declaration order after properties are split into groups', { tags: 'slow' }, () => {
    const model = defineModel({
      name: 'm',
      about: '',
      state: () => ({ n: cells(4, 0) }),
      actions: (on) => ({
        meet: on.action({
          each: ids(4).flatMap((i) => ids(4).map((j) => [i, j] as const)),
          when: (s, [i, j]) => s.n[i] < 7 && s.n[j] >= s.n[i],
          then: (s, [i]) => {
            s.n[i] += 1
          },
        }),
      }),
      properties: (on) => ({
        second: on.always('', (s) => s.n[2] + s.n[3] < 14),
        first: on.always('', (s) => s.n[0] + s.n[1] < 14),
      }),
    })
    const { distinct, violations } = check(model, { maxViolations: Number.POSITIVE_INFINITY })
    expect(distinct).toBe(8 ** 4)
    expect(violations.slice(-2).map(({ property }) => property)).toEqual(['second', 'first'])
  })
})

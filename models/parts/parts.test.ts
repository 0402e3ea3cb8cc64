import { describe, expect, it } from 'vitest'
import { cell, cells, check, defineModel, type FamilyView } from '../../checker/index.ts'
import { instancesOf, violating } from './bugs.ts'
import { type ModelClocks, runAhead, safeLeaseTicks, tick } from './clocks.ts'
import { type CrashableNode, crash, restart } from './failures.ts'
import { links, pairs } from './links.ts'
import { noneTwice } from './repeats.ts'
import { rowsOf } from './tables.ts'

describe('clocks', () => {
  interface View {
    readonly steady: FamilyView<number>
    readonly left: FamilyView<number>
  }
  interface State {
    readonly steady: { [index: number]: number; readonly length: number }
    readonly left: { [index: number]: number }
  }
  /** Timers that start together, each driven by its own clock. */
  const clocks = (count: number, driftEvery: number, isStill = false): ModelClocks<View, State> => ({
    clocks: count,
    driftEvery,
    mayPass: () => !isStill,
    isUsed: ({ left }, i) => (left[i] as number) > 0,
    advance: (s, i) => {
      s.left[i] = Math.max(0, (s.left[i] as number) - 1)
    },
  })
  const timers = (ticks: number, isStill = false) =>
    defineModel({
      name: 'timers',
      about: 'Three timers and nothing else',
      constants: { driftEvery: 2 },
      state: () => ({ steady: cells(3, 0), left: cells(3, ticks) }),
      actions: (on, c) => ({
        tick: on.action(tick(clocks(3, c.driftEvery, isStill))),
        runAhead: on.action(runAhead(clocks(3, c.driftEvery, isStill))),
      }),
      properties: (on) => ({ over: on.eventually('all run out', (s) => s.left.every((left) => left === 0)) }),
    })

  it('eventually expire all timers under fairness', () => {
    for (const driftEvery of [0, 1, 2]) expect(check(timers(4), { constants: { driftEvery } })).toMatchObject({ verdict: 'holds' })
    expect(check(timers(4), { fairness: false }).verdict).toBe('violated')
  })

  it('add no states when no timer runs or time may not pass', () => {
    expect(check(timers(0), { properties: [] })).toMatchObject({ distinct: 1 })
    expect(check(timers(1, true), { properties: [] })).toMatchObject({ distinct: 1 })
  })

  /** Counts the ticks of a slow clock, up to `ticks`, and of a second clock that may run ahead. */
  const readings = (ticks: number) =>
    defineModel({
      name: 'readings',
      about: 'A slow clock, and one that may run ahead of it',
      constants: { driftEvery: 2, most: 0 },
      state: () => ({ steady: cells(2, 0), left: cells(2, 4 * ticks), slow: cell(0), other: cell(0) }),
      actions: (on, c) => ({
        tick: on.action({
          when: (s) => s.slow < ticks,
          then: (s) => {
            tick(clocks(2, c.driftEvery)).then(s)
            s.slow += 1
            s.other += 1
          },
        }),
        runAhead: on.action({
          each: runAhead(clocks(2, c.driftEvery)).each.slice(1),
          when: runAhead(clocks(2, c.driftEvery)).when,
          then: (s, i) => {
            runAhead(clocks(2, c.driftEvery)).then(s, i)
            s.other += 1
          },
        }),
      }),
      properties: (on, c) => ({
        least: on.always('the other clock advances by at least as much', (s) => s.other >= s.slow),
        most: on.always('and by no more than so much', (s) => s.other <= c.most),
        reached: on.sometimes('but by that much', (s) => s.other === c.most),
      }),
    })

  it.each([1, 2, 3, 4])('drift apart by at most one tick in %i, plus one for rounding', (driftEvery) => {
    for (const ticks of [1, 2, 3, 4, 7]) {
      const most = ticks + Math.floor(ticks / driftEvery) + 1
      expect(check(readings(ticks), { constants: { driftEvery, most } }).verdict, `${ticks} ticks`).toBe('holds')
    }
  })

  it('agree when there is no drift', () => {
    expect(check(readings(5), { constants: { driftEvery: 0, most: 5 } }).verdict).toBe('holds')
  })

  /** A lease of `granted` ticks on the grantor's clock, which the holder relies on for `relied` ticks of its own. */
  const lease = defineModel({
    name: 'lease',
    about: 'A lease as its two sides measure it',
    constants: { granted: 4, relied: 3, driftEvery: 3 },
    state: (c) => ({ steady: cells(2, 0), left: cells(2, (i) => (i === 0 ? c.granted : c.relied)) }),
    actions: (on, c) => ({ tick: on.action(tick(clocks(2, c.driftEvery))), runAhead: on.action(runAhead(clocks(2, c.driftEvery))) }),
    properties: (on) => ({ isSafe: on.always('nobody relies on what is over', (s) => s.left[1] === 0 || s.left[0] > 0) }),
  })

  it('make a lease of safeLeaseTicks safe, and one tick more unsafe', { tags: 'slow' }, () => {
    for (const driftEvery of [0, 1, 2, 3, 4, 5]) {
      for (const granted of [2, 3, 4, 5, 6, 7, 8]) {
        const relied = safeLeaseTicks(granted, driftEvery)
        const verdictOf = (constants: Readonly<Record<string, number>>) =>
          check(lease, { constants: { granted, driftEvery, ...constants } }).verdict
        expect(verdictOf({ relied }), `${relied} of ${granted} ticks`).toBe('holds')
        expect(verdictOf({ relied: relied + 1 }), `${relied + 1} of ${granted} ticks`).toBe('violated')
      }
    }
  })
})

describe('failures', () => {
  it('a crashed node loses only its volatile state and eventually restarts', () => {
    interface Node extends CrashableNode {
      disk: number
      memory: number
    }
    const model = defineModel({
      name: 'failures',
      about: 'Two nodes',
      state: () => ({ server: cells<Node>(2, { isUp: true, disk: 1, memory: 1 }), crashes: cell(1) }),
      actions: (on) => ({
        crash: on.action(
          crash({ server: 2 }, (node: Node) => {
            node.memory = 0
          }),
        ),
        restart: on.action(restart({ server: 2 })),
      }),
      properties: (on) => ({
        disk: on.always('nothing on disk is lost', (s) => s.server.every(({ disk }) => disk === 1)),
        memory: on.sometimes('memory is lost', (s) => s.server.some(({ memory, isUp }) => isUp && memory === 0)),
        isBack: on.stabilizes('both are up in the end', (s) => s.server.every(({ isUp }) => isUp)),
      }),
    })
    expect(check(model)).toMatchObject({ verdict: 'holds', distinct: 5 })
  })
})

describe('known bugs', () => {
  it('get one instance with the bug, and one without it if its size is given', () => {
    const bugs = violating('safe', { early: { about: 'Too early', constants: { nodes: 2 } }, late: { about: 'Too late' } })
    const sizes = { early: { found: 3, distinct: 7, generated: 9, depth: 4 }, late: { found: 5 } }
    expect(instancesOf({ distinct: 20, generated: 30, depth: 6 }, bugs, sizes)).toEqual([
      { expect: 'holds', distinct: 20, generated: 30, depth: 6 },
      { bugs: ['early'], expect: 'safe', depth: 3 },
      { constants: { nodes: 2 }, expect: 'holds', distinct: 7, generated: 9, depth: 4 },
      { bugs: ['late'], expect: 'safe', depth: 5 },
    ])
  })
})

describe('links', () => {
  it('are ordered pairs, whereas pairs are unordered', () => {
    expect(links(3)).toEqual([[0, 1], [0, 2], [1, 0], [1, 2], [2, 0], [2, 1]]) // biome-ignore format: pairs
    expect(pairs(3)).toEqual([[0, 1], [0, 2], [1, 2]]) // biome-ignore format: pairs
  })
})

describe('list helpers', () => {
  it('noneTwice accepts distinct values and names a duplicate', () => {
    expect([noneTwice([]), noneTwice([3, 1, 2])]).toEqual([true, true])
    expect(noneTwice([1, 2, 3, 2, 1])).toBe('2 appears twice in 1, 2, 3, 2, 1')
  })

  it('rowsOf splits rows into constants and expected words', () => {
    expect(rowsOf({ a: [{}, 'yes', null], b: [{ n: 1 }, 'no', 'no'] })).toEqual({
      rows: { a: { constants: {} }, b: { constants: { n: 1 } } },
      expect: { a: ['yes', null], b: ['no', 'no'] },
    })
  })
})

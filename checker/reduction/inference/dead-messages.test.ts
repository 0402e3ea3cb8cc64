import range from 'lodash/range.js'
import { expect, it, vi } from 'vitest'
import { seeded } from '../../../core/random.ts'
import { createInboxMachine, inboxSlots } from '../../testing/inboxes.ts'
import { DeadMessages } from './dead-messages.ts'
import type { Handlers } from './handlers.ts'
import { Scope } from './scope.ts'

type FindReads = (inbox: number, message: number, at: number) => number[] | null

/** Creates the verdicts for a scope that has only the cell. `findReads` stands for the handlers. */
function createVerdicts(findReads: FindReads) {
  const { values } = createInboxMachine()
  const scope = new Scope([0])
  const handlers: Pick<Handlers, 'findReadsIfIgnored'> = {
    findReadsIfIgnored: (inbox, message, state) => findReads(inbox, values.argumentValue(message) as number, state[0] as number),
  }
  const verdicts = new DeadMessages(scope, inboxSlots, handlers as Handlers, values)
  const valueOf = (at: number): number => scope.valueIn(Int32Array.of(at, 0, 0, 0))
  return {
    values,
    verdicts,
    valueOf,
    addEdge: (from: number, to: number): void => {
      if (from !== to && scope.addEdge(valueOf(from), valueOf(to))) verdicts.verifyEdge(valueOf(from), valueOf(to))
    },
    /** Returns the messages that each inbox keeps, if all hold `messages`. */
    keep: (at: number, messages: readonly number[]): unknown[] => {
      const state = Int32Array.of(at, ...inboxSlots.map((slot) => values.intern(slot, messages)))
      const before = state.join()
      expect(verdicts.discard(state, valueOf(at))).toBe(state.join() !== before)
      return inboxSlots.map((slot) => values.valueOf(slot, state[slot] as number))
    },
  }
}

it('discards a message exactly if all reachable values ignore it, and reports each value where that is later refuted', {
  tags: 'slow',
}, () => {
  const messages = [0, 1, 1, 2]
  let refutations = 0
  for (const seed of range(25)) {
    const random = seeded(seed)
    const accepting = new Set(range(8).map(() => `${inboxSlots[random(3)]} ${random(3)} ${random(12)}`))
    const { verdicts, valueOf, addEdge, keep } = createVerdicts((...call) => (accepting.has(call.join(' ')) ? null : [0]))
    const edges: [number, number][] = []
    const listLive = (at: number): number[][] => {
      const reached = new Set([at])
      for (const value of reached) for (const [from, to] of edges) if (from === value) reached.add(to)
      return inboxSlots.map((inbox) => messages.filter((m) => [...reached].some((value) => accepting.has(`${inbox} ${m} ${value}`))))
    }
    const kept = new Map<number, string>()
    for (const step of range(30)) {
      const draw = (): number => random(Math.min(12, 2 + step))
      const [at, from, to] = [draw(), draw(), draw()]
      expect(keep(at, messages)).toEqual(listLive(at))
      kept.set(at, listLive(at).join(' '))
      edges.push([from, to])
      addEdge(from, to)
      const refuted = [...kept.keys()].filter((value) => kept.get(value) !== listLive(value).join(' '))
      expect(verdicts.refuted).toEqual(new Set(refuted.map(valueOf)))
      refutations += refuted.length
      verdicts.refuted.clear()
      // The search repeats the steps to a refuted value.
      for (const value of refuted) kept.set(value, keep(value, messages).join(' '))
    }
  }
  expect(refutations).toBeGreaterThan(100)
})

it('keeps a message whose handlers read any slot outside the scope', () => {
  const reads = [[], [0], [0, 4], [4]]
  expect(createVerdicts((_, message) => reads[message] ?? null).keep(0, range(5))[0]).toEqual([2, 3, 4])
})

it('runs the handlers once for each message and value, and counts that as work', () => {
  const findReads = vi.fn<FindReads>((_, message, at) => (message === 1 && at === 2 ? null : [0]))
  const { verdicts, addEdge, keep } = createVerdicts(findReads)
  for (const at of range(3)) addEdge(at, at + 1)
  addEdge(4, 1)
  expect([0, 1, 2, 3, 4].map((at) => keep(at, [0, 1])[0])).toEqual([[1], [1], [1], [], [1]])
  expect([findReads.mock.calls.length, verdicts.work]).toEqual([3 * 2 * 5, 3 * 2 * 5])
  addEdge(0, 3)
  expect(verdicts.work).toBe(30 + 6 / 16)
})

it('reuses the verdict at a value that an earlier search has only passed through', () => {
  const findReads = vi.fn<FindReads>(() => [0])
  const { addEdge, keep } = createVerdicts(findReads)
  for (const from of [0, 2]) addEdge(from, 1)
  expect([0, 2].flatMap((at) => keep(at, [0]).flat())).toEqual([])
  expect(findReads).toHaveBeenCalledTimes(inboxSlots.length * 3)
})

it('filters the contents of an inbox once for each value, and remembers those that have lost a message', () => {
  const { values, verdicts, keep } = createVerdicts((inbox, message) => (inbox === 2 && message === 0 ? [] : null))
  const membersOf = vi.spyOn(values, 'membersOf')
  values.fresh = false
  keep(0, [1])
  expect(values.fresh).toBe(false)
  for (const _ of range(2)) keep(0, [0, 2])
  expect([membersOf.mock.calls.length, values.fresh]).toEqual([6, true])
  expect(verdicts.filtered.map((ids) => [...ids])).toEqual([[], [values.intern(2, [0, 2])], []])
})

import range from 'lodash/range.js'
import { expect, it, vi } from 'vitest'
import { seeded } from '../../../core/random.ts'
import { createInboxMachine, inboxSlots } from '../../testing/inboxes.ts'
import { CoverIndex } from './cover-index.ts'

interface State {
  readonly at: number
  readonly inboxes: readonly (readonly number[])[]
}

function covers(large: State, small: State): boolean {
  const count = (state: State, inbox: number, message: number): number => state.inboxes[inbox]?.filter((m) => m === message).length ?? 0
  return large.at === small.at && small.inboxes.every((messages, i) => messages.every((m) => count(large, i, m) >= count(small, i, m)))
}

function createIndex() {
  const { values } = createInboxMachine()
  const reserve = vi.fn()
  const encode = ({ at, inboxes }: State): Int32Array => Int32Array.from([at, ...inboxes], (value, slot) => values.intern(slot, value))
  encode({ at: 0, inboxes: [[], [], []] })
  return { index: new CoverIndex(inboxSlots, values, reserve), encode, reserve }
}

it.each([
  ['several copies of few messages', 3, 2, 4],
  ['more messages than a signature has bits', 2, 80, 2],
  ['many values of the cell', 100, 2, 2],
])('lists exactly the states that no other covers, with %s', (_, cells, messages, lengths) => {
  const { index, encode } = createIndex()
  const random = seeded(1)
  const stored: State[] = []
  for (const _ of range(400)) {
    const state = {
      at: random(cells),
      inboxes: inboxSlots.map(() =>
        range(random(lengths))
          .map(() => random(messages))
          .sort(),
      ),
    }
    const other = stored.findLast(({ at }) => at === state.at) ?? stored[0] ?? state
    expect(index.covers(encode(other), encode(state))).toBe(covers(other, state))
    const id = index.add(encode(state), stored.length)
    expect(id < stored.length).toBe(stored.some((known) => covers(known, state)))
    if (id === stored.length) stored.push(state)
    else expect(covers(stored[id] as State, state) && !index.isCovered(id)).toBe(true)
  }
  expect(stored.map((_, id) => index.isCovered(id))).toEqual(
    stored.map((state, id) => stored.slice(id + 1).some((later) => covers(later, state))),
  )
})

it.each([0, 1, 2])('tells more messages apart than a signature has bits, in the inbox %i', (inbox) => {
  const { index, encode } = createIndex()
  const stateOf = (messages: number[]): Int32Array => encode({ at: 0, inboxes: range(3).map((i) => (i === inbox ? messages : [])) })
  expect(range(40).map((message) => index.add(stateOf([message]), message))).toEqual(range(40))
  expect(index.comparisons).toBe((39 * 40) / 2)
  // The bag lists the messages in another order than that of their IDs.
  expect(index.add(stateOf(range(40).sort()), 40)).toBe(40)
  expect(range(41).filter((id) => !index.isCovered(id))).toEqual([40])
})

it('reserves memory before it grows, and counts it', () => {
  const { index, encode, reserve } = createIndex()
  const { bytes } = index
  // An entry has five integers, and there is room for 64 at first.
  for (const id of range(13)) index.add(encode({ at: 0, inboxes: [[id], [], []] }), id)
  expect([reserve.mock.calls.at(-1), index.bytes - bytes]).toEqual([[4 * 130], 4 * (130 - 64)])
  expect(bytes).toBeGreaterThan(2 * 4 * 64)
})

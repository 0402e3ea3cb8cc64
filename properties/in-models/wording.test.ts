import { expect, it } from 'vitest'
import { transactions } from './transactions.ts'
import { rewordViolation } from './wording.ts'

/** Returns the verdict on transactions that each read the initial x and write it, one after the other. */
function loseUpdate(level: Parameters<typeof transactions>[0], processes: number[]): string {
  const { initial, events, queries } = transactions(level)
  const value = processes.reduce(
    (before, p, i) => events.commit(events.write(events.read(events.begin(before, p), p, 'x', null), p, 'x', i), p),
    initial,
  )
  return rewordViolation(String(queries.isolated(value)))
}

it('names the transactions of an anomaly after their clients', () => {
  expect(loseUpdate('strict-serializable', [4, 7])).toMatchInlineSnapshot(
    `"lost-update (P4): client 4 read the initial x, and wrote 0. Client 7 also read the initial x, and wrote 1. Both updated the same version, so one update was lost."`,
  )
})

it.each([
  ['share a client', 'strict-serializable', [4, 4]],
  ['have no client', 'serializable', [4, 7]],
] as const)('keeps the legend, without event numbers, if the transactions %s', (_, level, processes) => {
  const text = loseUpdate(level, [...processes])
  expect(text).toMatch(/Let T1 = .*; T2 = /)
  expect(text).not.toContain('event')
})

it.each(['"process invoice 1"', '[process invoice]', '{step: "a: in state b"}', 'process', 'pre-process'])(
  'keeps the value %s',
  (value) => {
    const claim = `no order of the earlier operations explains read → ${value} by`
    expect(rewordViolation(`${claim} process 1: in state "process a", it would have returned "process a"`)).toBe(
      `${claim} client 1: it should have returned "process a"`,
    )
  },
)

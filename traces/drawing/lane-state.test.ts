import { describe, expect, it } from 'vitest'
import { fieldValue, laneTables, laneWords } from './lane-state.ts'

const servers = [0, 1].map((i) => ({ slots: [`server[${i}]`, `steady[${i}]`, `log[${i}]`] }))
const state = (roles: readonly string[], more = {}) => ({
  ...Object.fromEntries(
    roles.flatMap((role, i) => [
      [`server[${i}]`, { term: i, role: { is: role } }],
      [`steady[${i}]`, 0],
    ]),
  ),
  'log[0]': { length: 1 },
  'log[1]': { length: 2 },
  ...more,
})

describe('lane state', () => {
  it('has one table row per field, with one-word fields first and secondary slots prefixed by name', () => {
    const initial = state(['follower', 'follower'])
    const [table, ...others] = laneTables(servers, [initial])
    expect(others).toEqual([])
    expect(table?.fields.map(({ name }) => name)).toEqual(['role', 'term', 'steady', 'log.length'])
    expect(table?.fields.map((field) => [0, 1].map((column) => fieldValue(initial, field, column)))).toEqual([
      [{ is: 'follower' }, { is: 'follower' }],
      [0, 1],
      [0, 0],
      [1, 2],
    ])
  })

  it('has one table per kind of lane, and none for lanes without slots', () => {
    const lanes = [...servers, { slots: ['client[0]'] }, { slots: [] }]
    expect(laneTables(lanes, [state(['a', 'a'], { 'client[0]': 1 })]).map((table) => table.lanes)).toEqual([[0, 1], [2]])
  })

  it('uses a changing one-word field as the status, ranked by first appearance', () => {
    const roles = [
      ['follower', 'follower'],
      ['candidate', 'follower'],
      ['leader', 'follower'],
      ['leader', 'candidate'],
      ['follower', 'candidate'],
    ]
    const statuses = laneWords(
      servers,
      roles.map((of) => state(of)),
    ).map((runs) => runs.map(({ word, from, to, rank }) => `${word} ${from}-${to} ${rank}`))
    expect(statuses).toEqual([
      ['follower 0-0 0', 'candidate 1-1 1', 'leader 2-3 2', 'follower 4-4 0'],
      ['follower 0-2 0', 'candidate 3-4 1'],
    ])
    expect(laneWords(servers, [state(['follower', 'follower']), state(['follower', 'follower'])])).toEqual([[], []])
  })
})

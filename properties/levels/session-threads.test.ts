import { describe, expect, it } from 'vitest'
import type { Operation } from '../spec.ts'
import { parseColumns } from '../testing/levels-histories.ts'
import { buildSessionThreads } from './session-threads.ts'

const keep = (operation: Operation): Operation => operation

describe('buildSessionThreads', () => {
  it('gives each process a thread in program order, and numbers the keys', () => {
    const { tasks, threads, keys } = buildSessionThreads(parseColumns('A: wx1 ry0\nB: wy1 rx1 rz0'), keep)
    expect(threads).toEqual([
      [0, 2],
      [1, 3, 4],
    ])
    expect(tasks.map(({ key }) => key)).toEqual([0, 1, 1, 0, 2])
    expect(keys).toBe(3)
    for (const task of tasks) expect(task).toMatchObject({ optional: false, source: -2 })
  })

  it('lets an indeterminate operation follow the earlier ones of its process, and precede none', () => {
    const { tasks, threads, forced } = buildSessionThreads(parseColumns('A: wy1\nB: wx1 wx2? rx1'), keep, () => -1)
    expect(threads).toEqual([[0], [1, 3], [2]])
    expect(forced).toEqual([
      [1, 2],
      [1, 3],
    ])
    expect(tasks.map(({ optional }) => optional)).toEqual([false, false, true, false])
    expect(tasks.map(({ source }) => source)).toEqual([-1, -1, -2, -1])
  })

  it('checks the projection of each operation, and refers to sources by task number unless they are omitted', () => {
    const operations = parseColumns('A: wy1 wz1 wx1 rx1 ry1')
    const { tasks, keys } = buildSessionThreads(
      operations,
      (operation) => (operation.id === 0 ? null : { ...operation, output: undefined }),
      ({ f, key }) => (f === 'read' ? (operations.find((write) => write.key === key) as Operation) : -1),
    )
    expect(tasks.map(({ recorded }) => recorded)).toEqual(operations.slice(1))
    expect(tasks.map(({ operation }) => operation.output)).toEqual([undefined, undefined, undefined, undefined])
    expect(tasks.map(({ source }) => source)).toEqual([-1, -1, 1, -2])
    expect(keys).toBe(3)
  })
})

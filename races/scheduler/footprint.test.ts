import { expect, it } from 'vitest'
import { conflicts, everything, type Footprint, sharedMemory } from './footprint.ts'

const read = (...reads: string[]): Footprint => ({ reads, writes: [] })
const write = (...writes: string[]): Footprint => ({ reads: [], writes })

it.each([
  [everything, sharedMemory, true],
  [sharedMemory, sharedMemory, true],
  [sharedMemory, write('pg/'), false],
  [write('pg/'), read('pg/users/'), true],
  [read('pg/'), write('pg/users/'), true],
  [write('a/', 'b/'), write('b/', 'c/'), true],
  [read('pg/'), read('pg/'), false],
  [write('pg/users/'), write('users/'), false],
  [everything, read(), false],
])('whether %j conflicts with %j is %s in either order', (a, b, expected) => {
  expect([conflicts(a, b), conflicts(b, a)]).toEqual([expected, expected])
})

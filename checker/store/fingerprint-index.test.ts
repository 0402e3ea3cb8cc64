import { expect, it, onTestFinished } from 'vitest'
import { seeded } from '../../core/random.ts'
import { FingerprintIndex } from './fingerprint-index.ts'

/** Inserts random states into an index and a Map. Returns the index and the number of disagreements. */
function fillIndex(words: number, values: number, count: number, pages = 4): { index: FingerprintIndex; wrong: number } {
  const paging = { states: 8, words: 2048, pages }
  const random = seeded(words)
  const all: number[] = []
  const numbers = new Map<string, number>()
  let stored = 0
  // Returns short reads, as a real log does at the end of a block.
  const read = (from: number, to: Int32Array): number => {
    const readCount = Math.min(to.length / words, 1 + random(500), stored - from)
    if (readCount <= 0) throw new Error(`state ${from} is not stored`)
    to.set(all.slice(from * words, (from + readCount) * words))
    return readCount
  }
  let index = new FingerprintIndex(words, 0, read, paging, () => {}, null)
  let wrong = 0
  const got = new Int32Array(words)
  for (let i = 0; i < count; i++) {
    const state = Int32Array.from({ length: words }, () => random(values) - 1)
    const key = state.join()
    if (index.find(state, 0) !== (numbers.get(key) ?? -1)) wrong++
    if (!numbers.has(key)) {
      numbers.set(key, numbers.size)
      all.push(...state)
    }
    if (index.put(state, 0) !== numbers.get(key)) wrong++
    const any = random(numbers.size)
    index.states.get(any, got)
    if (numbers.get(got.join()) !== any) wrong++
    if (random(300) > 0) continue
    stored = numbers.size
    if (random(20) > 0) index.states.dropRecent()
    else index = new FingerprintIndex(words, stored, read, paging, () => {}, index)
  }
  return { index, wrong }
}

it.each([
  [2, 300, 4],
  [7, 5, 2 ** 16],
])('assigns the same IDs as a Map to states of %i words while it grows', { tags: 'slow' }, (words, values, pages) => {
  const { index, wrong } = fillIndex(words, values, 70_000, pages)
  expect(wrong).toBe(0)
  expect(index.size).toBeGreaterThan(40_000)
})

it('distinguishes states whose hashes collide', () => {
  // Every hash ends in a multiplication. This one leaves four hashes, all at the end of the table, so that probing wraps around too.
  const { imul } = Math
  Math.imul = (factor) => (-1 << 16) | (factor & 3)
  onTestFinished(() => {
    Math.imul = imul
  })
  const { index, wrong } = fillIndex(3, 8, 2000)
  expect(wrong).toBe(0)
  expect(index.size).toBeGreaterThan(400)
})

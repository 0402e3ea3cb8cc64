/** Uses more keys than each table has entries, so that some must collide. */
import range from 'lodash/range.js'
import { expect, it } from 'vitest'
import { memoizePairs, ResultCache } from './caches.ts'

it.each(['first', 'second'])('distinguishes colliding pairs that share their %s argument', (position) => {
  const add = memoizePairs((a: { id: number }, b: { id: number }) => a.id + b.id)
  const shared = { id: 0 }
  expect(range(9000).filter((id) => (position === 'first' ? add(shared, { id }) : add({ id }, shared)) !== id)).toEqual([])
})

it('computes the result of a repeated pair once', () => {
  const pair = memoizePairs((a: { id: number }, b: { id: number }) => [a, b])
  const [a, b] = [{ id: 1 }, { id: 2 }]
  expect(pair(a, b)).toBe(pair(a, b))
})

it.each(['arguments', 'functions'])('distinguishes the colliding results of different %s', (varied) => {
  const shared = new ResultCache()
  const wrong = range(70_000).filter((n) => {
    const [cache, argument] = varied === 'arguments' ? [shared, n] : [new ResultCache(), 0]
    const before = cache.get([argument])
    cache.set([argument], n)
    return before !== undefined || cache.get([argument]) !== n
  })
  expect(wrong.length).toBe(0)
})

/** The tests of collisions use more keys than each table has entries. */
import range from 'lodash/range.js'
import { describe, expect, it } from 'vitest'
import { cacheUsage } from '../../core/cache-usage.ts'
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

it('keeps the results of most of 900 pairs, and confuses none with an argument', () => {
  const values = range(30).map((id) => ({ id }))
  let calls = 0
  const add = memoizePairs((a: { id: number }, b: { id: number }) => {
    calls++
    return values[(a.id + 2 * b.id) % 30]
  })
  for (let round = 0; round < 2; round++)
    expect(values.flatMap((a) => values.filter((b) => add(a, b)?.id !== (a.id + 2 * b.id) % 30))).toEqual([])
  expect(calls).toBeLessThan(1300)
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

describe('a result cache', () => {
  it('keeps most results beside those of other caches for the same arguments', () => {
    const caches = range(10).map(() => new ResultCache())
    for (const cache of caches) for (const n of range(100)) cache.set([n], n)
    expect(caches.flatMap((cache) => range(100).filter((n) => cache.get([n]) === n)).length).toBeGreaterThan(900)
  })

  it('drops the results of all caches once after an eviction', () => {
    const [one, other] = [new ResultCache(), new ResultCache()]
    one.set([0], 'old')
    cacheUsage.generation++
    other.set([1], 'first')
    other.set([2], 'second')
    expect([one.get([0]), other.get([1]), other.get([2])]).toEqual([undefined, 'first', 'second'])
  })

  /** Makes the 8,192 lookups up to the next review, and returns whether the last one is served. */
  function isServedAfter(cache: ResultCache, hits: number): boolean {
    cache.set([0], 'known')
    for (let i = 0; i < 8191; i++) cache.get([i < hits ? 0 : 1])
    return cache.get([0]) === 'known'
  }

  it('pauses after a period with fewer than 1,024 hits, whatever the earlier periods had', () => {
    const cache = new ResultCache()
    expect([isServedAfter(cache, 1024), isServedAfter(cache, 8000), isServedAfter(cache, 1000)]).toEqual([true, true, false])
  })

  it('stores nothing during a pause, and resumes after it', () => {
    const cache = new ResultCache()
    expect(isServedAfter(cache, 1023)).toBe(false)
    cache.set([0], 'ignored')
    let lookups = 1
    while (lookups <= 2 ** 17 && cache.get([0]) !== 'known') lookups++
    expect(lookups).toBe(2 ** 17)
  })
})

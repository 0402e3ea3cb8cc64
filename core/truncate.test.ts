import { describe, expect, it } from 'vitest'
import { truncateDistinctly, truncateMiddle } from './truncate.ts'

describe('shortening long strings', () => {
  it('replaces the middle with an ellipsis', () => {
    expect(truncateMiddle('/queues/eu-west/billing', 13)).toBe('/queue…illing')
    expect(truncateMiddle('/queues/a', 13)).toBe('/queues/a')
  })

  it.each<[string, readonly string[], readonly string[]]>([
    ['at their ends', ['/users/profiles/anna', '/users/profiles/bert'], ['/user…/anna', '/user…/bert']],
    ['in their middle', ['/users/profiles/anna/address', '/users/profiles/bert/address'], ['…les/a…ress', '…les/b…ress']],
    ['in their length', ['a'.repeat(30), 'a'.repeat(31)], ['…aaaa', '…aaaaa']],
  ])('keeps strings distinct when they differ %s', (_, texts, expected) => {
    expect(truncateDistinctly(texts, 11)).toEqual(expected)
  })

  it('numbers the strings that are still equal after shortening', () => {
    const places = ['north', 'south', 'east']
    const texts = places.flatMap((a) => places.map((b) => `/a/long/beginning/${a}/a/long/middle/part/${b}/and/a/long/end/of/all`))
    const short = truncateDistinctly(texts, 20)
    expect(new Set(short).size).toBe(texts.length)
    expect(short.slice(0, 3)).toEqual(['…ing/north…nd/of/all #1', '…ing/north…nd/of/all #2', '…ing/north…nd/of/all #3'])
  })
})

import { expect, it } from 'vitest'
import { cells, check, defineModel, ids } from '../index.ts'
import { checkInParts, foundIn, KeptSearch } from '../testing/kept-search.ts'

/** No part of its states comes again in others, and they get wider as the search goes on. */
const mirrored = (copies: number, most: number) =>
  defineModel({
    name: 'mirrored',
    about: 'Four counters, each with copies',
    state: () => ({ counters: cells(4 * (1 + copies), 0) }),
    actions: (on) => ({
      count: on.action({
        each: ids(4),
        then: (s, i) => {
          const next = (s.counters[i] + 1) % most
          for (const copy of ids(1 + copies)) s.counters[4 * copy + i] = next
        },
      }),
    }),
    properties: (is) => ({ full: is.sometimes((s) => s.counters[0] === most - 1 && s.counters[1] === most - 1) }),
  })

it.each([
  ['narrow', 0],
  ['wide', 3],
  ['too wide for the compiled loop', 7],
])('states on a disk that are %s take at most 8 bytes each', (_, copies) => {
  const { verdict, distinct, generated, bytesPerState } = check(mirrored(copies, 38), { journal: new KeptSearch(true) })
  expect([verdict, distinct, generated]).toEqual(['holds', 38 ** 4, 4 * 38 ** 4 + 1])
  expect(bytesPerState).toBeLessThanOrEqual(8)
})

it('a search of such states goes on to the same counts and the same trace', () => {
  const model = mirrored(7, 24)
  expect(foundIn(checkInParts(model, {}, [30_000, 200_000], true))).toEqual(foundIn(check(model)))
})

import { expect, it } from 'vitest'
import { diff } from './diff.ts'
import { diffTlaValues } from './tla-diff.ts'

const letter = (serial: number): string => `[kind |-> "request", note |-> "a, b >> \\"}", serial |-> ${serial}]`
const letters = (...serials: number[]): string => serials.map(letter).join(', ')

it.each([
  ['a short value whole', '{1}', '{1, 2}', [{ path: 'v', before: '{1}', after: '{1, 2}' }]],
  [
    'the removed and added elements of a set',
    `{${letters(1, 2, 3)}}`,
    `{${letters(2, 3, 4)}}`,
    [
      { path: 'v', before: letter(1) },
      { path: 'v', after: letter(4) },
    ],
  ],
  ['the removed head of a sequence', `<<${letters(1, 2, 3)}>>`, `<<${letters(2, 3)}>>`, [{ path: 'v[1]', before: letter(1) }]],
  ['the changed field of an element', `<<${letters(1, 2)}>>`, `<<${letters(1, 7)}>>`, [{ path: 'v[2].serial', before: 2, after: 7 }]],
  [
    'the new argument of a function',
    `(${letter(1)} :> 1)`,
    `(${letter(1)} :> 1 @@ ${letter(2)} :> 1)`,
    [{ path: `v[${letter(2)}]`, after: 1 }],
  ],
  [
    'the removed argument if a sequence becomes another function',
    `<<${letters(1, 2)}>>`,
    `(2 :> ${letter(2)})`,
    [{ path: 'v[1]', before: letter(1) }],
  ],
  ['a value of another kind whole', `{${letters(1, 2)}}`, 'Nil', [{ path: 'v', before: `{${letters(1, 2)}}`, after: 'Nil' }]],
])('the diff of TLA+ values shows %s', (_, before, after, changes) => {
  expect(diffTlaValues(before, after, 'v')).toEqual(changes)
})

it('the diff of a long JSON array shows only the element removed from its front', () => {
  const queue = Array.from({ length: 20 }, (_, serial) => ({ serial }))
  expect(diff(queue, queue.slice(1), 'v')).toEqual([{ path: 'v[0]', before: { serial: 0 } }])
})

/** Compares canonical forms on terms with brute force over the texts of all images. */
import { afterEach, expect, it, vi } from 'vitest'
import { ImageTerms } from '../../checker/reduction/symmetry/image-terms.ts'
import { ValueCanonicalizer } from '../../checker/reduction/symmetry/value-canonicalizer.ts'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { functionOf, type ModelValue, modelValue, sequence, type TlaValue, textOf } from '../values/value.ts'
import { type SlotContent, UnsplitValue, uncheckedSetOf } from './slot-codecs.ts'
import { createTermEncoder } from './value-terms.ts'

const members = ['a', 'b', 'c'].map(modelValue)
const group = ['012', '021', '102', '120', '201', '210'].map((images) => (id: number) => Number(images[id]))

afterEach(() => {
  vi.restoreAllMocks()
})

/** Returns a generator of one random value, in which `to` chooses the model values. */
function randomValue(random: (below: number) => number, depth: number): (to: (id: number) => number) => TlaValue {
  const [kind, id] = [random(depth === 0 ? 3 : 7), random(3)]
  if (kind === 0) return () => [0, 'a', modelValue('none')][id] as TlaValue
  if (kind < 3) return (to) => members[to(id)] as ModelValue
  const parts = Array.from({ length: random(4) }, () => randomValue(random, depth - 1))
  if (kind === 3) return (to) => sequence(parts.map((part) => part(to)))
  if (kind === 4) return (to) => functionOf(parts.map((part, i) => [members[to((id + i) % 3)] as ModelValue, part(to)]))
  if (kind === 5) return (to) => functionOf(parts.map((part, i) => [`field${i}`, part(to)]))
  return (to) => uncheckedSetOf([...new Set(parts.map((part) => part(to)))])
}

it.each([
  ['hashes are intact', -1],
  ['half of the hashes collide', 1],
  ['all hashes collide', 0],
])('gives equal forms to exactly the states of one orbit, and counts them, if %s', (_, mask) => {
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
  const terms = new ImageTerms(group)
  const hashOfImage = terms.hashOfImage.bind(terms)
  vi.spyOn(terms, 'hashOfImage').mockImplementation((term, permutation) => hashOfImage(term, permutation) & mask)
  const encode = createTermEncoder(terms, new Map(members.map((member, id) => [member, id])))
  let current: readonly SlotContent[] = []
  const canonicalizer = new ValueCanonicalizer(terms, {
    order: group.length,
    familyOf: [0, 1],
    sources: [null, null],
    read: (_state, into) => into.set(current.map(encode)),
  })
  const orbitByForm = new Map<string, string>()
  const orbits = new Set<string>()
  for (let i = 0; i < effort(300); i++) {
    const [first, second, depth] = [randomValue(random, random(4)), randomValue(random, random(2)), random(3)]
    const texts = new Set(group.map((to) => `${textOf(first(to))} ${textOf(second(to))} ${depth}`))
    const orbit = [...texts].sort().join('\n')
    orbits.add(orbit)
    for (const to of group) {
      current = [first(to), depth === 0 ? second(to) : UnsplitValue.of(second(to), depth)]
      const form = canonicalizer.canonicalize(new Int32Array(0)).join()
      expect([orbitByForm.get(form) ?? orbit, canonicalizer.size]).toEqual([orbit, texts.size])
      orbitByForm.set(form, orbit)
    }
  }
  expect(orbitByForm.size).toBe(orbits.size)
})

import range from 'lodash/range.js'
import { describe, expect, it, vi } from 'vitest'
import type { Json } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import { createProjections } from '../testing/projections.ts'
import { AccessPath, noSlot } from './access-path.ts'
import { ReadSet } from './read-set.ts'
import type { StepPaths } from './step-identity.ts'

/** Starts a run on a state whose slots hold `values`. */
function beginRun(values: readonly Json[], afterOffset: number | null = null) {
  const projections = createProjections(values, { slots: values.length })
  const reads = new ReadSet(projections, afterOffset)
  const begin = (): void => reads.begin(Int32Array.from(values.keys()), new Set())
  begin()
  const listReads = (): object[] => reads.projections.map((id) => projections.partOf(id)).map(({ slot, part }) => ({ slot, ...part }))
  return { projections, reads, begin, listReads }
}

describe('a read set', () => {
  const query = { kind: 'query', name: 'size', argument: 0 } as const

  it('lists each read once, in order, and no part of a slot that it has read whole', () => {
    const { reads, begin, listReads } = beginRun([{}, {}])
    const inner = reads.rootPathOf(1).member('a').member('b')
    for (const _ of range(2)) {
      begin()
      for (const kind of ['peek', 'keys', 'peek', 'whole'] as const) reads.addPath(kind, inner)
      reads.addPath('peek', new AccessPath(noSlot))
      for (const slot of [0, 0]) reads.addQuery(slot, query)
      for (const slot of [0, 0]) reads.addSlot(slot)
      reads.addPath('peek', reads.rootPathOf(0))
      reads.addQuery(0, { ...query, argument: 1 })
      const paths = ['peek', 'keys', 'whole'].map((kind) => ({ slot: 1, kind, path: ['a', 'b'] }))
      expect(listReads()).toEqual([...paths, { slot: 0, ...query }, { slot: 0 }])
      expect([-1, 0, 1, inner.keys].map((projection) => reads.has(projection))).toEqual([false, true, false, true])
    }
  })

  it('asks to track a slot as a whole once one run has read more than 48 of its parts', () => {
    const { reads, begin } = beginRun([[], []])
    const isCoarseAfter = (parts: number): boolean[] => {
      begin()
      for (const i of range(parts)) reads.addPath('peek', reads.rootPathOf(1).member(String(i)))
      return [0, 1].map((slot) => reads.coarse.has(slot))
    }
    expect([48, 48, 49].flatMap(isCoarseAfter)).toEqual([false, false, false, false, false, true])
  })

  it('records whether a value is a tree', () => {
    const { reads, listReads } = beginRun([{ a: 1 }, { [tags.anchor]: 0 }])
    expect([reads.isTree(0), reads.isTree(1), reads.step]).toEqual([true, false, null])
    expect(listReads()).toEqual([0, 1].map((slot) => ({ slot, kind: 'tree' })))
  })

  it('records both directions of a comparison across a step', () => {
    const { reads, listReads } = beginRun([0, { a: 1, b: 1 }, 0, { a: 1, b: 2 }], 2)
    const { twinOf, areEqual } = reads.step as StepPaths
    const [a, b] = ['a', 'b'].map((name) => reads.rootPathOf(1).member(name)) as [AccessPath, AccessPath]
    expect(twinOf(a)).toBe(reads.rootPathOf(3).member('a'))
    expect(twinOf(twinOf(a))).toBe(a)
    expect(areEqual(b, twinOf(a))).toBe(true)
    expect(listReads()).toEqual([
      { slot: 3, kind: 'equals', path: ['a'], otherSlot: 1, otherPath: ['b'] },
      { slot: 1, kind: 'equals', path: ['b'], otherSlot: 3, otherPath: ['a'] },
    ])
    expect(areEqual(b, twinOf(b))).toBe(false)
  })

  it('looks up the projection of a path only on its first read', () => {
    const { projections, reads, begin } = beginRun([{}, {}], 1)
    const of = vi.spyOn(projections, 'of')
    for (const _ of range(2)) {
      begin()
      reads.addPath('peek', reads.rootPathOf(0).member('a'))
      reads.isTree(0)
      reads.step?.areEqual(reads.rootPathOf(0), reads.rootPathOf(1))
    }
    expect(of).toHaveBeenCalledTimes(4)
  })
})

it('gives each access path of a slot its own ID and its dotted name', () => {
  const root = new AccessPath(0)
  const paths = [root, root.member('a'), root.member('a').member('b'), root.member('b')]
  expect(paths.map(({ id, dotted }) => `${id} ${dotted}`)).toEqual(['0 ', '1 a', '2 a.b', '3 b'])
})

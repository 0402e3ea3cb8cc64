import { expect, it } from 'vitest'
import { DisabledGroups } from './disabled-groups.ts'

it('skips the groups that a slot value disables, across bitset word boundaries', () => {
  const disabled = new DisabledGroups(96)
  const remaining = (...state: number[]): number[] => {
    disabled.selectState(Int32Array.from(state))
    const parts: number[] = []
    for (let part = disabled.nextCandidate(0); part < 96; part = disabled.nextCandidate(part + 1)) parts.push(part)
    return parts
  }
  for (let part = 0; part < 96; part++) if (![0, 31, 64, 95].includes(part)) disabled.add(part, 0, 7)
  disabled.add(95, 1, 300)
  expect(remaining(7, 0)).toEqual([0, 31, 64, 95])
  expect(remaining(7, 300)).toEqual([0, 31, 64])
  expect(remaining(8, 1000)).toHaveLength(96)
})

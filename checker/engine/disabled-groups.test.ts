import { expect, it } from 'vitest'
import { IdleParts } from './disabled-groups.ts'

it('skips the groups that a slot value disables, across bitset word boundaries', () => {
  const idle = new IdleParts(96)
  const busy = (...state: number[]): number[] => {
    idle.lookAt(Int32Array.from(state))
    const parts: number[] = []
    for (let part = idle.nextBusy(0); part < 96; part = idle.nextBusy(part + 1)) parts.push(part)
    return parts
  }
  for (let part = 0; part < 96; part++) if (![0, 31, 64, 95].includes(part)) idle.add(part, 0, 7)
  idle.add(95, 1, 300)
  expect(busy(7, 0)).toEqual([0, 31, 64, 95])
  expect(busy(7, 300)).toEqual([0, 31, 64])
  expect(busy(8, 1000)).toHaveLength(96)
})

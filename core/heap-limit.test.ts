import { resourceLimits } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { findHeapCapacity } from './heap-limit.ts'

it.each([
  [304, '--max-old-space-size=256', 256],
  [448, '--max-old-space-size=256', 256],
  [448, '--max-old-space-size=100 --max_old_space_size=256', 256],
  [432, '--max-old-space-size-percentage=1.5 --max-old-space-size=100', 240],
  [432, '--max-old-space-size-percentage 1.5', 240],
  [4480, '--max-semi-space-size=100', 4096],
  [4288, '--max-old-space-size=8192 --max-semi-space-size=64', 4096],
  [4288, '', 4288 - (resourceLimits.maxYoungGenerationSizeMb ?? 192)],
])('a heap of %i MB with the flags "%s" holds %i MB of live data', (heap, flags, capacity) => {
  expect(findHeapCapacity(heap * 2 ** 20, flags, 16_000 * 2 ** 20)).toBe(capacity * 2 ** 20)
})

import { expect, it } from 'vitest'
import { algorithmLabel } from './algorithm-label.ts'

it('labels each algorithm of a list, and leaves other names unchanged', () => {
  expect(algorithmLabel('ids compared in pairs; sums between reads')).toBe('duplicate detection; sums between reads')
})

import type { Obstacle } from './api.ts'

/** Completes a sentence whose subject is the step that cannot be taken. */
export const obstacleTexts: Readonly<Record<Obstacle, string>> = {
  disabled: 'is not enabled',
  outside: 'leaves the boundary',
  unknown: 'belongs to no action of the model',
  error: 'cannot be computed, because the model throws an error',
  'too long': 'exceeds the length that the explorer allows',
}

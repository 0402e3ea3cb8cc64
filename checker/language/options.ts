/** Option names, used to reject misspelt options at run time. `check-options.ts` checks the list against the type. */
export const programOptionNames = ['constants', 'preset', 'bugs', 'properties', 'fairness', 'boundary'] as const

export const checkOptionNames = [
  'constants',
  'preset',
  'bugs',
  'properties',
  'fairness',
  'boundary',
  'strategy',
  'seed',
  'walks',
  'bugDepth',
  'maxStates',
  'maxDepth',
  'timeMs',
  'memoryBytes',
  'maxViolations',
  'witness',
  'symmetry',
  'probeBounds',
  'workers',
  'checkPurity',
  'memoize',
  'journal',
  'walked',
  'signal',
] as const

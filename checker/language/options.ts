/** Option names, used to reject misspelt options at run time. `check-options.ts` checks the list against the type. */
export const programOptionNames = ['constants', 'bugs', 'properties', 'fairness'] as const

export const checkOptionNames = [
  'constants',
  'bugs',
  'properties',
  'fairness',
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
  'workers',
  'checkPurity',
  'memoize',
  'journal',
  'walked',
  'signal',
] as const

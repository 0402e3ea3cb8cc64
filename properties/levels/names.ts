/** The consistency levels, from strongest to weakest as far as they are comparable. */
export const levelNames = [
  'linearizable',
  'sequential',
  'causal',
  'causal-convergence',
  'pram',
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
  'regular',
  'safe',
  'bounded-staleness',
  'k-atomic',
  'eventual',
  'no-lost-writes',
  'at-least-once',
  'at-most-once',
  'exactly-once',
] as const

/** The name of a consistency level, such as `linearizable` or `causal`. */
export type LevelName = (typeof levelNames)[number]

export type SessionLevel = Extract<LevelName, 'read-your-writes' | 'monotonic-reads' | 'monotonic-writes' | 'writes-follow-reads'>

export const sessionLevels: readonly LevelName[] = ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads']

export const finalStateLevels: readonly LevelName[] = ['eventual', 'no-lost-writes']

/** The levels to which the option `versions` applies. */
export const writeOrderLevels: readonly LevelName[] = [...sessionLevels, ...finalStateLevels]

/** The definition of linearizability, for reports. Each other level has its definition in `about`. */
export const linearizability: string = 'each operation appears to take effect at one instant between its call and its return'

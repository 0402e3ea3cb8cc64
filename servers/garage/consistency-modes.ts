/** The values of Garage's setting `consistency_mode`, which determines its quorums. */

/** The consistency modes, from the strongest to the weakest. */
export const consistencyModes = ['consistent', 'degraded', 'dangerous'] as const

export type ConsistencyMode = (typeof consistencyModes)[number]

export interface Quorums {
  readonly N: number
  readonly R: number
  readonly W: number
}

export function quorumsOf(mode: ConsistencyMode, N: number): Quorums {
  return { N, R: mode === 'consistent' ? Math.ceil(N / 2) : 1, W: mode === 'dangerous' ? 1 : Math.floor(N / 2) + 1 }
}

import type { RaceAdapter } from './adapter.ts'

export const raceAdapters: readonly RaceAdapter[] = []

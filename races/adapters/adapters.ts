import type { RaceAdapter } from './adapter.ts'
import { httpAdapter } from './http/http-adapter.ts'

export const raceAdapters: readonly RaceAdapter[] = [httpAdapter]

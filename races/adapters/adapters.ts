import type { RaceAdapter } from './adapter.ts'
import { httpAdapter } from './http/http-adapter.ts'
import { ioredisAdapter } from './redis/ioredis.ts'

export const raceAdapters: readonly RaceAdapter[] = [ioredisAdapter, httpAdapter]

import type { RaceAdapter } from './adapter.ts'
import { httpAdapter } from './http/http-adapter.ts'
import { ioredisAdapter } from './redis/ioredis.ts'
import { adaptMysql2 } from './sql/mysql2.ts'
import { adaptPg } from './sql/pg.ts'

export const raceAdapters: readonly RaceAdapter[] = [ioredisAdapter, httpAdapter, adaptPg, adaptMysql2]

import type { RaceAdapter } from './adapter.ts'
import { httpAdapter } from './http/http-adapter.ts'
import { ioredisAdapter } from './redis/ioredis.ts'
import { adaptMysql2 } from './sql/mysql2.ts'
import { adaptPg } from './sql/pg.ts'
import type { WireAdapter } from './wire/protocol.ts'
import { adaptProtocols } from './wire/socket-layer.ts'

const wireAdapters: readonly WireAdapter[] = []

/** The socket layer must precede the HTTP adapter, whose patch of `connect` then hides HTTP connections from it. */
export const raceAdapters: readonly RaceAdapter[] = [...adaptProtocols(wireAdapters), ioredisAdapter, httpAdapter, adaptPg, adaptMysql2]

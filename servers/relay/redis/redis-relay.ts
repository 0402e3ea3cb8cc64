/** Relays the connections of a simulated node to a real Redis server. */
import { badOption } from '../../../core/errors.ts'
import type { Relay, RelayOptions } from '../relay.ts'

export async function openRedisRelay({ context }: RelayOptions<never, never>): Promise<Relay> {
  throw badOption(`${context}.server: redis is not supported; give 'postgres'`)
}

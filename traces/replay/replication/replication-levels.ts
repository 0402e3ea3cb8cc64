/** Derives replication settings from a trace and a target's level. */
import { acksNeeded } from '../../../models/replication/shipping.ts'
import type { ReplicationConstants } from '../../../models/replication/state.ts'
import type { TraceDocument } from '../../document/format.ts'
import type { ReplicationSettings } from './replicated-server.ts'

export const asInTheTrace = 'as in the trace'

/** The settings that a level overrides. `acks: 'all'` requires every replica. */
export type ReplicationLevel = Partial<Omit<ReplicationSettings, 'servers' | 'acks'>> & { readonly acks?: number | 'all' }

export function settingsOf(trace: TraceDocument, level: ReplicationLevel): ReplicationSettings {
  const constants = trace.constants as unknown as ReplicationConstants
  const { servers, mode, reads } = constants
  const isAnsweredAtOnce = mode === 'async' || trace.bugs.includes('acknowledged-before-replicated')
  const { acks = isAnsweredAtOnce ? 0 : acksNeeded(constants), ...changed } = level
  return {
    servers,
    acks: acks === 'all' ? servers - 1 : acks,
    acksAre: mode === 'sync' ? 'of execution' : 'of receipt',
    ignoresTooFew: trace.bugs.includes('semi-sync-timeout'),
    isRelayed: reads !== 'primary',
    readsWait: false,
    readsAtPrimary: false,
    fencesOldPrimary: false,
    isNondeterministic: trace.bugs.includes('non-deterministic-statement'),
    ...changed,
  }
}

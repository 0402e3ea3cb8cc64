/** Describes a design of replication in plain words, for the report of a pass. */

import { plural } from '../../core/text/quantities.ts'
import { splitClients } from './clients.ts'
import { acksNeeded } from './shipping.ts'
import type { ReplicationConstants } from './state.ts'

export interface DesignSettings extends Pick<ReplicationConstants, 'mode' | 'acks' | 'reads' | 'servers' | 'shipping' | 'clients'> {
  readonly failover: 'none' | 'unfenced' | 'elected' | 'fenced'
  readonly failoverQuorum: number
  readonly promotedWaits: boolean
}

const readers: Readonly<Record<DesignSettings['reads'], string>> = {
  primary: 'the primary',
  replica: 'any replica',
  'any-replica': 'any server',
  sticky: 'one server per session',
  'session-token': 'a server that has caught up with their session',
}

const oldPrimaries: Readonly<Record<Exclude<DesignSettings['failover'], 'none'>, string>> = {
  fenced: 'first stops the old primary (fencing)',
  unfenced: 'leaves the old primary running (no fencing)',
  elected: 'makes its voters stop following the old primary',
}

export function describeDesign(c: DesignSettings): string {
  const shipping = c.shipping === 'statement' ? ['replicas execute the statements again'] : []
  const waiting = mayWaitForever(c) ? [endlessWait] : []
  const promoted = c.promotedWaits ? [] : ['a promoted replica waits for no other']
  const reads = `clients read from ${readers[c.reads]}`
  return [describeWrites(c), ...shipping, reads, describeFailover(c), ...promoted, ...waiting, 'no disk is lost'].join('; ')
}

export const endlessWait = 'a client waits forever if a failover loses a write that its session has seen'

/** Returns whether a client can come to hold the token of a lost write. Its guarantees then hold because no server answers it. */
export function mayWaitForever(c: Omit<DesignSettings, 'promotedWaits'>): boolean {
  if (c.reads !== 'session-token' || c.failover === 'none') return false
  const replicas = c.servers - 1
  // Without fencing or votes, only the promoted replica is sure to stop confirming the old primary's writes.
  const reached = c.failover === 'unfenced' ? 1 : c.failoverQuorum
  const losesAcknowledged = acksNeeded(c) + reached <= replicas
  const losesVisible = c.mode === 'async' || c.mode === 'wait' || reached < replicas
  return splitClients(c.clients).some((client) => (losesAcknowledged && /w./.test(client)) || (losesVisible && /r./.test(client)))
}

function describeWrites({ mode, acks }: DesignSettings): string {
  if (mode === 'async') return 'a write is acknowledged before any replica has it'
  if (mode === 'sync') return 'a write is acknowledged once every replica has executed it'
  return `a write is acknowledged once it has reached ${plural(acks, 'replica')}, and is visible ${mode === 'wait' ? 'before that' : 'only then'}`
}

function describeFailover({ failover, failoverQuorum, servers }: DesignSettings): string {
  if (failover === 'none') return 'the primary never fails'
  const reached = failoverQuorum >= servers - 1 ? 'every replica' : `${failoverQuorum} of ${plural(servers - 1, 'replica')}`
  return `a failover ${oldPrimaries[failover]}, reaches ${reached} and promotes the most advanced one`
}

/** Translates a counterexample of the bundled or editable `replication` model into phases for clients of a database that has replicas. */
import type { TraceDocument } from '../document/format.ts'
import { envelopeOf, processOf } from '../replay/editable/vocabulary.ts'

/** The counterpart of a step. Servers and writes have the model's numbers, and `step` is the number of the step, from 1. */
export type ReplicaPhase = { readonly step: number } & (
  | { readonly kind: 'read'; readonly client: number }
  /** A `write` only begins a call, and an `answer` ends it. */
  | { readonly kind: 'write' | 'answer'; readonly client: number; readonly write: number }
  | { readonly kind: 'apply'; readonly replica: number; readonly write: number }
  | { readonly kind: 'failover'; readonly replica: number }
)

export interface ReplicaScript {
  readonly phases: readonly ReplicaPhase[]
  /** The servers that answer a read as replicas, or are promoted. The others need no counterpart. */
  readonly replicas: readonly number[]
  /** The behaviour of the trace's servers that a database in a cluster never has, as a noun phrase. */
  readonly anomaly: string | undefined
}

/** The known bugs that lie within the database. */
const anomaliesOfBugs: Readonly<Record<string, string>> = {
  'rejoin-without-truncating': 'an old primary that keeps its lost writes',
  'positions-are-counts': 'an old primary that keeps its lost writes',
  'non-deterministic-statement': 'a replica that computes other values',
  'applied-out-of-order': 'a replica that reorders commits',
}

export function planReplicas({ steps, constants, bugs }: TraceDocument): ReplicaScript {
  const phases: ReplicaPhase[] = []
  const replicas = new Set<number>()
  /** The writes that each server has received. */
  const logs = Array.from({ length: Number(constants['servers']) }, (): number[] => [])
  /** The former primaries that do not follow the current one yet. */
  const deposed = new Set<number>()
  const unanswered: { client: number; write: number }[] = []
  const isAnsweredAtOnce = constants['mode'] === 'async' || bugs.includes('acknowledged-before-replicated')
  let anomaly = bugs.flatMap((bug) => anomaliesOfBugs[bug] ?? [])[0]
  let [primary, writes] = [0, 0]
  for (const [index, taken] of steps.entries()) {
    const { action, args } = taken
    const [step, server] = [index + 1, processOf(taken)]
    const [log, source] = [logs[server] as number[], logs[primary] as number[]]
    // The editable model names neither clients nor writes. It has one reader, and a client for each write.
    const [, client] = [args[0]].flat() as number[]
    const { id } = (args[1] ?? {}) as { readonly id?: number }
    if (deposed.has(server) && ['write', 'answer', 'commit', 'read'].includes(action))
      anomaly ??= 'an old primary that serves clients after a failover'
    if (action === 'write') {
      const call = { client: client ?? writes + 1, write: id ?? writes + 1 }
      writes++
      log.push(call.write)
      phases.push({ step, kind: 'write', ...call })
      if (isAnsweredAtOnce && client !== undefined) phases.push({ step, kind: 'answer', ...call })
      else unanswered.push(call)
    } else if (action === 'answer' || action === 'commit') {
      const at = unanswered.findIndex((call) => (client ?? call.client) === call.client && log.includes(call.write))
      for (const call of at < 0 ? [] : unanswered.splice(at, 1)) phases.push({ step, kind: 'answer', ...call })
    } else if (action === 'read') {
      phases.push({ step, kind: 'read', client: client ?? 0 })
      if (server !== primary) replicas.add(server)
    } else if (action === 'ship') log.push(...source.filter((write) => !log.includes(write)).slice(0, 1))
    else if (action === 'execute') phases.push({ step, kind: 'apply', replica: server, write: id as number })
    else if (action === 'receive') {
      const { from, message } = envelopeOf<{ readonly kind: string; readonly value: number }>(taken)
      if (message.kind !== 'entry' || from !== primary) continue
      log.push(message.value)
      phases.push({ step, kind: 'apply', replica: server, write: message.value })
    } else if (action === 'promote') {
      for (const write of log.slice(-1)) phases.push({ step, kind: 'apply', replica: server, write })
      phases.push({ step, kind: 'failover', replica: server })
      replicas.add(server)
      deposed.add(primary)
      primary = server
    } else if (action === 'follow') {
      logs[server] = log.filter((write) => source.includes(write))
      deposed.delete(server)
    }
  }
  return { phases, replicas: [...replicas], anomaly }
}

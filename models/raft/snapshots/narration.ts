/** The sentences and the view of a server in traces of raft-snapshots. */
import type { DisplayFields, Id } from '../../../checker/index.ts'
import type { CoreMessage } from '../messages.ts'
import * as core from '../narration.ts'
import { type CompactedServer, type InstallSnapshot, needsSnapshot, type Snapshot, uncompacted } from './compaction.ts'

type CompactedState = core.NarratedState<CompactedServer>

/** Shows the discarded entries too, so that the logs of all servers line up. */
export function displayServer(server: CompactedServer): DisplayFields {
  return { ...core.displayServer(uncompacted(server)), snapshot: server.snapshot.lastIndex > 0 ? describeExtent(server.snapshot) : null }
}

export function nameMessage(message: CoreMessage | InstallSnapshot): string {
  return message.kind === 'installSnapshot' ? `InstallSnapshot ${describeExtent(message.snapshot)}` : core.nameMessage(message)
}

export function narrateCompact(_: CompactedState, after: CompactedState, i: Id): string {
  const { state, lastTerm } = after.server[i].snapshot
  return `server ${i} compacts ${core.describeEntries(state)} into a snapshot with last included term ${lastTerm}`
}

export function narrateReplicate(before: CompactedState, after: CompactedState, [i, j]: readonly [Id, Id]): string {
  if (!needsSnapshot(before.server[i], j)) return core.narrateReplicate(before, after, [i, j])
  return `server ${i} sends its snapshot ${describeExtent(before.server[i].snapshot)} to ${j}`
}

export function narrateReceive(
  before: CompactedState,
  after: CompactedState,
  i: Id,
  message: CoreMessage | InstallSnapshot,
  from: Id,
): string {
  if (message.kind !== 'installSnapshot') return core.narrateReceive(before, after, i, message, from)
  const [was, now] = [before.server[i], after.server[i]]
  if (message.term < was.currentTerm) return `server ${i} rejects InstallSnapshot of term ${message.term}: it is in term ${was.currentTerm}`
  const discarded = uncompacted(was).log.slice(now.log.length)
  const isInstalled = discarded.length > 0 || now.snapshot.lastIndex !== was.snapshot.lastIndex
  return core.narrateServer(
    before,
    after,
    i,
    `${isInstalled ? 'installs' : 'does not need'} the snapshot ${describeExtent(message.snapshot)}`,
    discarded.length > 0 && `discards ${core.describeEntries(discarded)} after it`,
  )
}

function describeExtent({ lastIndex, lastTerm }: Snapshot): string {
  return `up to entry ${lastIndex} (term ${lastTerm})`
}

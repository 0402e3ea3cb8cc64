/**
 * The test of progress: a connected majority must commit a write once faults stop. Earlier messages are lost, new ones arrive in order,
 * and timers fire as in a healthy cluster: one election at a time while there is no leader, and heartbeats while there is one.
 */
import { plural } from '../../../core/text/quantities.ts'
import { omitFields } from '../../drawing/internal-state.ts'
import { literal } from '../../drawing/literal.ts'
import { bookkeeping } from '../cluster.ts'
import type { NodeInput, NodeReply } from '../protocol.ts'
import { isLeading, logOf, type RaftCell, standardTimers } from './node-state.ts'

export interface RecoveringNodes {
  readonly connected: readonly number[]
  readonly acceptsWrites: boolean
  readonly cellOf: (node: number) => RaftCell
  /** Passes an input to a node, and returns the messages that it sends. */
  readonly give: (node: number, input: NodeInput) => NodeReply['sent']
}

/** The most rounds that a recovery may take. They suffice for a library that backs up by one entry per heartbeat. */
const maxRounds = 60
const maxInputsPerRound = 100
/** The number of rounds between retries. In a retry, a leader that makes no progress gets its other timers, and a refused write again. */
const retryRounds = 8
/** The ID and value of the first write, above those of the clients. */
const firstWrite = 1001

/** Returns `true` if the nodes recover, or if one fails, which another property reports. Otherwise explains where they are stuck. */
export function recoverCluster({ connected, acceptsWrites, cellOf, give }: RecoveringNodes): true | string {
  const queue: (readonly [node: number, input: NodeInput])[] = []
  let exchanged: (readonly [node: number, input: NodeInput])[] = []
  const timersOf = (node: number): readonly string[] => cellOf(node)[bookkeeping].timers
  const apply = (node: number, input: NodeInput): void => {
    if (cellOf(node).failed !== undefined || (input.do === 'timer' && !timersOf(node).includes(input.name))) return
    exchanged.push([node, input])
    for (const { to, message } of give(node, input)) if (connected.includes(to)) queue.push([to, { do: 'receive', from: node, message }])
    if (timersOf(node).includes('disk')) queue.push([node, { do: 'timer', name: 'disk' }])
  }
  const fireOwnTimers = (): void => {
    for (const node of connected) for (const name of timersOf(node)) if (!standardTimers.includes(name)) apply(node, { do: 'timer', name })
  }
  /** The last write: its leader's term, and the length of the log before it. */
  let written = { term: -1, length: Number.POSITIVE_INFINITY }
  let leader: number | undefined
  let elections = 0
  let hasCompacted = false

  for (let round = 1; round <= maxRounds; round++) {
    exchanged = []
    leader = connected.filter((node) => isLeading(cellOf(node))).sort((a, b) => cellOf(b).term - cellOf(a).term)[0]
    const term = leader === undefined ? -1 : cellOf(leader).term
    // A node in a later term may ignore the leader, and then its election timer expires.
    const ahead = connected.filter((node) => cellOf(node).term > term)
    if (leader === undefined || (ahead.length > 0 && round % 3 === 0)) {
      fireOwnTimers()
      apply(ahead[elections++ % ahead.length] as number, { do: 'timer', name: 'election' })
    } else if (!acceptsWrites || timersOf(leader).every((name) => name === 'election' || name === 'compact')) {
      // A driver without writes, or without a timer on which to retransmit, can only show an election.
      return true
    } else {
      const { length } = logOf(cellOf(leader))
      const isRetry = round % retryRounds === 0
      if (written.term !== term || (isRetry && length === written.length)) {
        written = { term, length }
        apply(leader, { do: 'request', id: firstWrite + round, f: 'write', value: firstWrite + round })
      }
      if (isRetry || !timersOf(leader).includes('heartbeat')) fireOwnTimers()
      apply(leader, { do: 'timer', name: 'heartbeat' })
    }
    for (let i = 0; i < maxInputsPerRound && queue.length > 0; i++) apply(...(queue.shift() as (typeof queue)[number]))
    const cells = connected.map(cellOf)
    if (cells.some(({ failed }) => failed !== undefined)) return true
    if (cells.some(({ committed }) => committed <= written.length)) continue
    if (hasCompacted || round > maxRounds / 2 || leader === undefined || !timersOf(leader).includes('compact')) return true
    // Progress must continue once the unreachable nodes have fallen behind a snapshot.
    apply(leader, { do: 'timer', name: 'compact' })
    hasCompacted = true
    written = { term: -1, length: Number.POSITIVE_INFINITY }
  }

  const behind = connected.find((node) => cellOf(node).committed <= written.length)
  const outcome =
    leader === undefined
      ? `elect no leader in ${plural(elections, 'election')}`
      : `node ${behind} does not commit a write of leader ${leader} in ${maxRounds} rounds`
  const messages = exchanged.flatMap(([to, input]) =>
    input.do === 'receive' ? [`${input.from}→${to} ${literal(omitFields(input.message, ['wire']), 100)}`] : [],
  )
  return `nodes ${connected.join(', ')} are connected, but ${outcome}; the last round has ${messages.slice(0, 4).join(', ') || 'no message'}`
}

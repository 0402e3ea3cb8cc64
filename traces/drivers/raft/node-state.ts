/** The state that a Raft driver reports, and the facts about a node's past that the properties need. */
import { z } from 'zod'
import type { Json } from '../../../checker/index.ts'
import { sameJson } from '../../../core/json.ts'
import { bookkeeping, type NodeCell } from '../cluster.ts'
import type { NodeInput } from '../protocol.ts'

export type ReportedEntry = readonly [term: number, value: Json]

/** A log from index 1. `null` stands for an entry that a snapshot has replaced, and agrees with every entry. */
export type ReportedLog = readonly (ReportedEntry | null)[]

export interface RaftNodeState {
  readonly role: string
  readonly term: number
  readonly vote?: Json | undefined
  readonly log: readonly ReportedEntry[] | null
  /** The number of entries that precede `log`, because a snapshot has replaced them. */
  readonly compacted?: number | null | undefined
  readonly committed: number
  readonly match?: readonly (number | null)[] | null | undefined
  readonly next?: readonly (number | null)[] | null | undefined
}

export interface RaftMemory {
  /** The term after `start`. Libraries begin with 0 or 1. */
  readonly firstTerm: number
  /** The terms in which the node has led. */
  readonly led: readonly number[]
  /** The entries that the node has ever reported as committed. */
  readonly committed: ReportedLog
  /** The node's term when it first reported each entry of `committed`. The entry was committed in that term or an earlier one. */
  readonly committedIn: readonly number[]
  /**
   * The number of restarts in which the node lost entries, its commit index, its term or its vote, or remained the leader. It exempts
   * those steps from the step properties. Other restarts are not counted, so that equal nodes have equal cells.
   */
  readonly restarts: number
  /** The sender of the last input, if that was a `preVote` that raised the node's term. */
  readonly raisedBy: number | null
  /** Whether a `timeoutNow` has made the node campaign. */
  readonly wasTold: boolean
}

export type RaftCell = NodeCell<RaftNodeState, RaftMemory>

/** The timers that the protocol defines. Any other is the driver's own. */
export const standardTimers: readonly string[] = ['election', 'heartbeat', 'compact']

const roles = ['follower', 'precandidate', 'candidate', 'leader', 'learner']
const count = z.int().nonnegative()
const progress = z.array(z.int().nullable()).nullish()

export const raftStateSchema: z.ZodType<RaftNodeState> = z.looseObject({
  role: z.string().refine((role) => roles.includes(roleOf({ role })), `expected one of ${roles.join(', ')}`),
  term: count,
  // Go encodes an empty slice as `null`.
  log: z.array(z.tuple([count, z.custom<Json>()], 'expected an entry of the form [term, value]')).nullable(),
  compacted: count.nullish(),
  committed: count,
  match: progress,
  next: progress,
})

/** Returns a role in its standard spelling: `LEADER` and `StateLeader` become `leader`, and `pre-candidate` becomes `precandidate`. */
export function roleOf({ role }: Pick<RaftNodeState, 'role'>): string {
  return roles.includes(role) ? role : role.toLowerCase().replace(/^state|[-_ ]/g, '')
}

export function isLeading(node: RaftNodeState): boolean {
  return roleOf(node) === 'leader'
}

export function logOf({ compacted, log }: RaftNodeState): ReportedLog {
  return compacted ? [...new Array<null>(compacted).fill(null), ...(log ?? [])] : (log ?? [])
}

export function memoryOf(node: RaftCell): RaftMemory {
  return node[bookkeeping].memory
}

/** Returns the 1-based index of the first of `entries` that `log` lacks, or 0 if they are a prefix of it. */
export function findMissing(entries: ReportedLog, log: ReportedLog): number {
  const isMissing = (entry: ReportedEntry | null, other: ReportedEntry | null | undefined): boolean =>
    other === undefined || (entry !== null && other !== null && (entry[0] !== other[0] || !sameJson(entry[1], other[1])))
  return entries.findIndex((entry, i) => isMissing(entry, log[i])) + 1
}

/** Returns a node's memory after an input. `before` is `null` for `start`. */
export function updateMemory(before: RaftCell | null, after: RaftNodeState, input: NodeInput): RaftMemory {
  const { term } = after
  const past =
    before === null
      ? { firstTerm: term, led: [] as number[], committed: [], committedIn: [], restarts: 0, wasTold: false }
      : memoryOf(before)
  const added = logOf(after).slice(past.committed.length, after.committed)
  const [kind, from] = input.do === 'receive' ? [input.message.kind, input.from] : [null, null]
  const hasNewTerm = before !== null && term > before.term
  const hasCampaigned = hasNewTerm || (roleOf(after) === 'precandidate' && before?.role !== after.role)
  return {
    firstTerm: past.firstTerm,
    led: isLeading(after) && !past.led.includes(term) ? [...past.led, term] : past.led,
    committed: [...past.committed, ...added],
    committedIn: [...past.committedIn, ...added.map(() => term)],
    restarts: past.restarts + (input.do === 'restart' && before !== null && needsExemption(before, after) ? 1 : 0),
    raisedBy: kind === 'preVote' && hasNewTerm ? from : null,
    wasTold: past.wasTold || (kind === 'timeoutNow' && hasCampaigned),
  }
}

/** Whether a node withdraws or replaces its vote within a term. Some libraries report -1 for no vote. */
export function changesVote(before: RaftNodeState, after: RaftNodeState): boolean {
  return before.term === after.term && (before.vote ?? -1) !== -1 && !sameJson(before.vote, after.vote ?? null)
}

function needsExemption(before: RaftNodeState, after: RaftNodeState): boolean {
  return (
    after.term < before.term ||
    changesVote(before, after) ||
    after.committed < before.committed ||
    findMissing(logOf(before), logOf(after)) > 0 ||
    isLeading(after)
  )
}

/**
 * The guarantees of replicated data, for histories that end with a read at each replica after replication has finished. They reduce to the
 * consistency levels, and to the predicates that models use: siblings become a set that only grows, and a replica becomes a session.
 */
import { groupsOf } from '../core/groups.ts'
import { isList, type Value } from '../core/value.ts'
import type { Violated } from './decision.ts'
import { converged, durable } from './in-models/convergence.ts'
import type { LevelName } from './levels/names.ts'
import { precedesInSession } from './levels/session-order.ts'
import type { Operation, Spec } from './spec.ts'
import { growOnlySet, log, register } from './specs/index.ts'
import { verifyOperations } from './verify.ts'

export type ReplicaRule = LevelName | 'convergence' | 'no-resurrection' | 'one-primary' | 'no-invented-count'

/** A successful `read`, or an update with any outcome. `isFinal` marks the reads that show what a replica stores. */
export interface ReplicaAccess extends Operation {
  /** The replica that got the request, if the client chose one. */
  readonly node?: number | string
  readonly isAtPrimary?: boolean
  /** Whether the access belongs to a round of reads at every replica, made during the run after replication had finished. */
  readonly isSettled?: boolean
  /** The position of the response, which an indeterminate update may have too. */
  readonly respondedAt?: number
  /** The name of the access in messages. */
  readonly text?: string
}

/** The facts about a replicated system that decide how its history is read. */
export interface ReplicaDesign {
  /** The type of the data. Of a `log`, a final read returns every entry, and any other read the last. */
  readonly data: 'register' | 'siblings' | 'log' | 'counter'
  /** The order of a key's writes, as in `LevelOptions`. */
  readonly versions: 'real-time' | 'sequential'
  /** Whether each replica must keep every write. Otherwise the primary must or, if it was not read, any replica. */
  readonly keepsWritesEverywhere?: boolean
  /** Whether the IDs of the processes are names, such as `client 0`, which explanations use as they are. */
  readonly namesActors?: boolean
}

type Accesses = readonly ReplicaAccess[]

/** The value that a deletion writes. A read of nothing that is attributed to the deletion returns it. */
export const tombstone = 'deleted'

/** Describes a violation of a guarantee, or returns undefined. The accesses must be in invocation order. */
export function findReplicaViolation(accesses: Accesses, guarantee: ReplicaRule, design: ReplicaDesign): string | undefined {
  const findInKeys = (find: (ofKey: Accesses, design: ReplicaDesign) => string | undefined): string | undefined =>
    findFirst(groupsOf(accesses, ({ key }) => key).values(), (ofKey) => find(ofKey, design))
  if (guarantee === 'eventual') return findInKeys(findDivergence) ?? findInKeys(findLostWrite)
  if (guarantee === 'convergence') return findInKeys(findDivergence)
  if (guarantee === 'no-lost-writes') return findInKeys(findLostWrite)
  if (guarantee === 'no-resurrection') return findInKeys(design.data === 'log' ? findRestoredEntry : findResurrection)
  if (guarantee === 'one-primary') return findInKeys(findSplitBrain)
  if (guarantee === 'no-invented-count') return findInKeys(findInventedCount)
  if (guarantee === 'regular' && design.data === 'siblings') return findInKeys(findMissedSibling)
  if (guarantee === 'linearizable') return checkLevel(accesses, guarantee, { ...design, data: 'register' })?.sentence
  const parts = splitIntoViews(accesses, guarantee, design)
  const included = design.data === 'register' ? undefined : traceVersions(accesses, design)
  return findFirst(parts, (part) => checkLevel(part, guarantee, design, included)?.sentence)
}

/** Checks a level on registers or, given the result of `traceVersions`, on the collections of writes that reads include. */
function checkLevel(accesses: Accesses, level: LevelName, design: ReplicaDesign, included?: Versions): Violated | undefined {
  const { data, versions, namesActors } = design
  const [spec, update] = data === 'register' ? [register, 'write'] : data === 'log' ? [log, 'append'] : [growOnlySet, 'add']
  const operations = accesses.map((access, id): Operation => {
    const operation = { ...access, id, ...(namesActors && { actor: String(access.process) }) }
    return isRead(access) ? { ...operation, output: included?.get(access.call) ?? access.output } : { ...operation, f: update }
  })
  const { decision } = verifyOperations(operations, spec as Spec, { level, versions })
  return decision.verdict === 'violated' ? decision : undefined
}

/**
 * Returns the histories in which to check a level. The two guarantees about writes constrain each replica, and a client that moves to a
 * lagging one violates only monotonic reads. If replicas are known, a view is therefore two reads at one of them with no event in between.
 */
function splitIntoViews(accesses: Accesses, level: LevelName, { data }: ReplicaDesign): readonly Accesses[] {
  if (level !== 'monotonic-writes' && level !== 'writes-follow-reads') {
    // A store need not order a write that it has not acknowledged after the earlier accesses of its client.
    return [accesses.map((one) => (one.completion === 'ok' ? one : { ...one, process: `${one.process} (write ${one.input})` }))]
  }
  if (data === 'log' && level === 'monotonic-writes') return [accesses.filter((one) => !isRead(one) || one.isFinal)]
  if (accesses.every(({ node }) => node === undefined)) return [accesses]
  const [reads, writes] = [accesses.filter(isRead), accesses.filter((one) => !isRead(one))]
  return reads.flatMap((seen) => {
    const next = reads.find(({ process, node, call }) => process === seen.process && node === seen.node && call === seen.return + 1)
    if (next === undefined || next.key === seen.key || listValues(seen).length === 0) return []
    if (listValues(next).length === 0 && findDeletion(writes, next) !== undefined) return []
    const view = [seen, next].map((read) => ({ ...read, process: `${read.process} (reading node ${read.node})` }))
    if (level === 'monotonic-writes') return [sortByCall([...writes, ...view])]
    // Each history has only one read of the writer, so that its own moves between replicas are not judged.
    const effects = writes.filter(({ key, input }) => key === seen.key && listValues(seen).includes(input))
    return effects.flatMap((effect) => {
      const causes = reads.filter((read) => read.key === next.key && listValues(read).length > 0 && precedesInSession(read, effect))
      return causes.map((cause) => sortByCall([...writes.map((write) => (write === effect ? write : pinToNode(write))), cause, ...view]))
    })
  })
}

/** Maps the `call` of each write to the values that it supersedes, and that of each read to those that it returns or that they supersede. */
type Versions = ReadonlyMap<number, readonly Value[]>

/** Traces the ancestry of values. A sibling replaces what its client read last, and a log entry follows all that its client has read. */
function traceVersions(accesses: Accesses, { data }: ReplicaDesign): Versions {
  const versions = new Map<number, readonly Value[]>()
  const getPast = ({ call }: ReplicaAccess): readonly Value[] => versions.get(call) ?? []
  const getTime = (access: ReplicaAccess): number => (isRead(access) ? access.return : access.call)
  for (const access of accesses.toSorted((a, b) => getTime(a) - getTime(b))) {
    const ofKey = accesses.filter(({ key }) => key === access.key)
    if (!isRead(access)) {
      const reads = ofKey.filter((read) => isRead(read) && precedesInSession(read, access))
      versions.set(access.call, (data === 'log' ? reads : reads.slice(-1)).flatMap(getPast))
      continue
    }
    const values = access.output === tombstone ? [tombstone] : listValues(access)
    // A tombstone is invisible beside a sibling, and shows only in the absence of what it replaced.
    const deletion = values.length > 0 ? findDeletion(ofKey, access) : undefined
    if (deletion !== undefined && !getPast(deletion).some((value) => values.includes(value))) values.push(tombstone)
    const past = data === 'log' && access.isFinal ? [] : ofKey.filter(({ input }) => values.includes(input)).flatMap(getPast)
    versions.set(access.call, [...new Set([...past, ...values])])
  }
  return versions
}

function findDivergence(ofKey: Accesses): string | undefined {
  const reads = listFinalReads(ofKey)
  const [first] = reads
  if (first === undefined || converged(reads.map(listValues)) === true) return undefined
  // A write that returns during the final reads may take effect between two of them.
  if (ofKey.some((one) => !isRead(one) && (one.respondedAt ?? 0) > first.call)) return undefined
  return `in the end, ${reads.map(describeResult).join(', ')}${first.key === undefined ? '' : ` for ${first.key}`}`
}

/** Looks for a write that was acknowledged before the final reads, and that the replicas which must keep it do not reflect. */
function findLostWrite(ofKey: Accesses, design: ReplicaDesign): string | undefined {
  const finalReads = listFinalReads(ofKey)
  const atPrimary = finalReads.filter(({ isAtPrimary }) => isAtPrimary)
  const reads = atPrimary.length > 0 ? atPrimary : finalReads
  const [first] = reads
  if (first === undefined) return undefined
  const acknowledged = listAcknowledged(ofKey, first.call)
  const isKept = (reflects: (read: ReplicaAccess) => boolean): boolean =>
    design.keepsWritesEverywhere ? reads.every(reflects) : reads.some(reflects)
  if (design.data === 'counter') {
    if (isKept(({ output }) => Number(output) >= acknowledged.length)) return undefined
    return `at the end, the replicas count ${reads.flatMap(listValues).join(' and ')} of ${acknowledged.length} increments`
  }
  if (design.data === 'register') {
    const losses = reads.map((read) => findOverwrittenValue(ofKey, read, design))
    return isKept((read) => losses[reads.indexOf(read)] === undefined) ? undefined : losses.find(Boolean)
  }
  const versions = traceVersions(ofKey, design)
  const replaced = design.data === 'log' ? [] : ofKey.flatMap((one) => (isRead(one) ? [] : (versions.get(one.call) ?? [])))
  const current = acknowledged.map(({ input }) => input).filter((value) => !replaced.includes(value))
  const answer = durable(current, (value) => isKept(({ call }) => versions.get(call)?.includes(value) === true))
  return answer === true ? undefined : String(answer)
}

/** Checks the level `no-lost-writes` on one final read of a register. */
function findOverwrittenValue(ofKey: Accesses, final: ReplicaAccess, design: ReplicaDesign): string | undefined {
  const settled = ofKey.filter(({ isSettled }) => isSettled)
  const winner = converged(settled.map(listValues)) === true ? settled[0] : undefined
  const evidence = ofKey.flatMap((access): Accesses => {
    if (access === final) return [access]
    if (!isRead(access)) return [access.return < final.call ? access : { ...access, completion: 'info', return: Number.POSITIVE_INFINITY }]
    // A read of nothing at a lagging replica does not show that a deletion has taken effect.
    if (listValues(access).length === 0) return []
    // The value on which the replicas have settled has won every conflict, so a read of it also stands for the losers.
    const seesWinner = winner !== undefined && access.call > winner.call && access.output === winner.output
    const losers = seesWinner ? listAcknowledged(ofKey, winner.call).map(({ input }) => input) : []
    return [...new Set([access.output, ...losers])].map((output) => ({ ...access, output, isFinal: false }))
  })
  const core = checkLevel(evidence.map(pinToNode), 'no-lost-writes', design)?.core ?? []
  const lost = listAcknowledged(core).at(-1)
  return lost && `"${lost.text ?? `write ${lost.input}`}" was acknowledged, but in the end ${describeResult(final)}`
}

/** Looks for a value that every replica returns, although an acknowledged write replaced it. */
function findResurrection(ofKey: Accesses, design: ReplicaDesign): string | undefined {
  const results = listFinalReads(ofKey).map(listValues)
  const common = results[0]?.filter((value) => results.every((values) => values.includes(value))) ?? []
  if (design.data === 'register') return common.length > 0 ? findLostWrite(ofKey, design) : undefined
  const versions = traceVersions(ofKey, design)
  const kept = common.find((value) => listAcknowledged(ofKey).some(({ call }) => versions.get(call)?.includes(value)))
  return kept === undefined ? undefined : `every replica returns ${kept}, although an acknowledged write replaced it`
}

/** Looks for a write that one primary lacked and a later primary has. Each log must have been read at the newest primary. */
function findRestoredEntry(accesses: Accesses): string | undefined {
  const writes = accesses.filter((one) => !isRead(one))
  return findFirst(writes, ({ input, call }) => {
    const logs = listFinalReads(accesses).filter((read) => read.call > call)
    const lost = logs.find((read) => !listValues(read).includes(input))
    const back = lost && logs.find((read) => read.call > lost.call && read.process !== lost.process && listValues(read).includes(input))
    return back && `write ${input} was lost when ${lost.process} became the primary, but the later primary ${back.process} has it`
  })
}

/** Looks for two primaries that each hold an acknowledged write that the other lacks. */
function findSplitBrain(accesses: Accesses): string | undefined {
  const logs = listFinalReads(accesses)
  const findOnlyIn = (one: ReplicaAccess, other: ReplicaAccess): ReplicaAccess | undefined =>
    listAcknowledged(accesses).find(({ input }) => listValues(one).includes(input) && !listValues(other).includes(input))
  for (const [a, b] of logs.flatMap((one) => logs.map((other) => [one, other] as const))) {
    const [ofA, ofB] = [findOnlyIn(a, b), findOnlyIn(b, a)]
    if (ofA !== undefined && ofB !== undefined)
      return `split brain: ${a.process} acknowledged write ${ofA.input} and ${b.process} write ${ofB.input}, but neither has the other's write`
  }
  return undefined
}

function findInventedCount(accesses: Accesses): string | undefined {
  const counts = accesses.filter(isRead).map(({ output }) => Number(output))
  const [count, increments] = [Math.max(...counts), accesses.length - counts.length]
  return count > increments ? `a replica counted ${count} of ${increments} increments` : undefined
}

/** Looks for a read of siblings that does not include a write which was acknowledged before it began. */
function findMissedSibling(ofKey: Accesses, design: ReplicaDesign): string | undefined {
  const versions = traceVersions(ofKey, design)
  return findFirst(ofKey.filter(isRead), (read) => {
    const missed = listAcknowledged(ofKey, read.call).find(({ input }) => !versions.get(read.call)?.includes(input))
    return missed && `${read.process} read ${formatSiblings(listValues(read))}, which misses write ${missed.input}`
  })
}

/** Returns a deletion that a read may have seen. */
export function findDeletion(accesses: Accesses, read: ReplicaAccess): ReplicaAccess | undefined {
  return accesses.find(({ input, key, call }) => input === tombstone && key === read.key && call < read.return)
}

/** Gives a client one session at each replica, because logical clocks need not order its requests to different replicas. */
function pinToNode(access: ReplicaAccess): ReplicaAccess {
  return access.node === undefined ? access : { ...access, process: `${access.process} (at node ${access.node})` }
}

/** Returns the values that the client of a read got. */
function listValues({ output = null }: ReplicaAccess): Value[] {
  return (isList(output) ? output : [output]).filter((value) => value !== null && value !== tombstone)
}

function listAcknowledged(accesses: Accesses, before: number = Number.POSITIVE_INFINITY): Accesses {
  return accesses.filter((one) => !isRead(one) && one.return < before)
}

function describeResult(read: ReplicaAccess): string {
  return `${read.node === undefined ? read.process : `node ${read.node}`} returns ${formatSiblings(listValues(read))}`
}

export function formatSiblings(values: unknown): string {
  return (values as readonly Value[]).join(' and ') || 'nothing'
}

function findFirst<T>(items: Iterable<T>, find: (item: T) => string | undefined): string | undefined {
  return Array.from(items, find).find((violation) => violation !== undefined)
}

const isRead = ({ f }: ReplicaAccess): boolean => f === 'read'
const listFinalReads = (accesses: Accesses): Accesses => accesses.filter(({ isFinal }) => isFinal)
const sortByCall = (accesses: Accesses): Accesses => accesses.toSorted((a, b) => a.call - b.call)

/** The sentences and the compact state that traces of `chubby-cell` show. */
import { type Display, type FamilyView, type Id, ids } from '../../../checker/index.ts'
import { plural } from '../../../core/text/quantities.ts'
import type { RegisterOperation } from '../../parts/clients.ts'
import { formatContent, formatNumbered, joinClauses } from '../../parts/wording.ts'
import { isMaster, type Message, type Replica } from '../cell-state.ts'

interface CellState {
  readonly server: FamilyView<Replica>
}

export function displayCell(s: CellState): Display {
  return {
    replica: s.server.map((replica) => ({
      status: isMaster(replica) ? `master for ${formatLease(replica)}` : replica.isUp ? 'up' : 'down',
      promise: replica.promise && formatPromise(replica.promise),
      value: replica.content,
    })),
  }
}

export function nameMessage({ kind }: Message): string {
  return kind === 'ask' ? 'a vote request' : 'a vote'
}

/** Narrates a tick of one clock, or of all clocks if `clock` is absent, with the leases and promises that run out. */
export function narrateTick(before: CellState, after: CellState, clock?: Id): string {
  const replicas = ids(before.server.length)
  const deposed = replicas.filter((i) => isMaster(before.server[i]) && !isMaster(after.server[i]))
  const freed = replicas.filter((i) => before.server[i].promise !== null && after.server[i].promise === null)
  return joinClauses(
    clock === undefined ? 'a tick passes' : `replica ${clock} gains a tick on the other clocks`,
    deposed.length > 0 && `the master lease of ${formatNumbered('replica', deposed)} runs out`,
    freed.length > 0 && `${formatNumbered('replica', freed)} may vote again`,
  )
}

export function narrateCampaign(before: CellState, after: CellState, i: Id): string {
  const asked = ids(before.server.length).filter((j) => before.server[i].asked[j] !== after.server[i].asked[j])
  return joinClauses(
    `replica ${i} votes for itself${asked.length > 0 ? ` and asks ${formatNumbered('replica', asked)} to vote` : ''}`,
    describeMaster(after.server[i]),
  )
}

export function narrateReceive(before: CellState, after: CellState, i: Id, { kind, restarts }: Message, from: Id): string {
  const replica = after.server[i]
  if (kind === 'ask') return `replica ${i} promises replica ${from} its vote for ${plural(replica.promise?.left ?? 0, 'tick')}`
  const vote = `replica ${from}'s vote`
  if (restarts !== replica.restarts) return `replica ${i} ignores ${vote}, requested before its crash`
  const [age, left] = [before.server[i].asked[from] ?? 0, replica.promised[from] ?? 0]
  if (left === 0) return `replica ${i} gets ${vote} too late to count it`
  // The age saturates at the length of a lease.
  const delay = age > 0 ? ` from now, at least ${plural(age, 'tick')} after asking` : ''
  return joinClauses(`replica ${i} counts ${vote} for ${plural(left, 'tick')}${delay}`, describeMaster(replica))
}

export function narrateRequest(after: CellState, [i, client]: readonly [Id, Id], { f }: RegisterOperation): string {
  const replica = after.server[i]
  const value = formatContent(replica.content)
  const serves = f === 'write' ? `writes ${value} for client ${client}` : `answers a read of client ${client} with ${value}`
  return `replica ${i}, ${isMaster(replica) ? 'the master' : 'whose master lease has run out'}, ${serves}`
}

export function narrateCrash(before: CellState, _: CellState, i: Id): string {
  const { promise } = before.server[i]
  return `replica ${i} crashes${promise ? ` and forgets its promise ${formatPromise(promise)}` : ''}`
}

export function narrateRestart(_: CellState, after: CellState, i: Id): string {
  const { promise } = after.server[i]
  return `replica ${i} restarts, and ${promise ? `abstains for ${plural(promise.left, 'tick')}` : 'may vote at once'}`
}

function describeMaster(replica: Replica): string | false {
  return isMaster(replica) && 'it is master'
}

/** Formats the time for which a master can still rely on the votes of a majority. */
function formatLease({ promised }: Replica): string {
  return plural([...promised].sort((a, b) => b - a)[Math.floor(promised.length / 2)] ?? 0, 'tick')
}

function formatPromise({ to, left }: NonNullable<Replica['promise']>): string {
  return `to ${to === null ? 'abstain' : `replica ${to}`} for ${plural(left, 'tick')}`
}

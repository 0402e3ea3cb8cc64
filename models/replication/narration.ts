/** The sentences, the arrows and the compact state that traces of `replication` show. Write n writes the value n. */
import { type Call, type Display, type Id, ids, type StepTaken } from '../../checker/index.ts'
import { plural } from '../../core/text/quantities.ts'
import { requests } from '../parts/clients.ts'
import { formatContent, formatNumbered, joinClauses } from '../parts/wording.ts'
import { type SessionOperation, type SessionToken, toRegisterClient } from './clients.ts'
import { currentPrimary, hasEntry, type ReplicationEntry, storedEntries, visibleValue } from './server.ts'
import type { ReplicationState as State } from './state.ts'

type Connection = readonly [server: Id, client: Id]

export function displayReplication(s: State): Display {
  const primary = currentPrimary(s.server)
  return {
    server: s.server.map((server) => {
      const lag = subtract(storedEntries(primary), server.log).length
      return {
        role: server.isUp ? server.role : 'stopped',
        epoch: primary.epoch > 0 ? server.epoch : null,
        value: visibleValue(server) ?? 'none',
        executed: server.log.map(({ id }) => id),
        pending: server.queue.map(({ id }) => id),
        lag: server.role === 'replica' && lag > 0 ? plural(lag, 'write') : null,
      }
    }),
    client: s.client.map(({ home, token }) => ({
      'pinned to': home === null ? null : `server ${home}`,
      token: token && formatToken(token),
    })),
  }
}

/** Lists the arrows of a step. Clients that give up on a fenced or demoted primary get no reply. */
export function listCalls(before: State, after: State, { action, process }: StepTaken): Call[] {
  const j = process as Id
  if (action === 'fence' || action === 'follow') return []
  if (action === 'ship')
    return [
      { from: ['server', findPrimaryOf(after, j)], to: ['server', j], message: formatWrites(storedEntries(after.server[j]).slice(-1)) },
    ]
  const reply = action === 'read' ? formatContent(visibleValue(before.server[j])) : 'ok'
  return requests(before.client.map(toRegisterClient), after.client.map(toRegisterClient), () => ['server', j], reply)
}

export function narrateWrite(before: State, after: State, [j, i]: Connection, { id }: SessionOperation): string {
  const accepts = `${formatServer(before, j)} accepts write ${id} from client ${i}`
  const outcome =
    after.client[i].waitsAt === null
      ? 'acknowledges it before any replica has it'
      : `${hasEntry(after.server[j].log, id) ? 'makes it visible, but ' : ''}waits for replicas`
  return joinClauses(`${accepts} and ${outcome}`, describeToken(before, [j, i]))
}

export function narrateAnswer(s: State, [j, i]: Connection, { id }: SessionOperation): string {
  const holders = ids(s.server.length).filter((k) => k !== j && hasEntry(storedEntries(s.server[k]), id))
  const acknowledges = `acknowledges write ${id} to client ${i}`
  return holders.length === 0
    ? `${formatServer(s, j)} stops waiting and ${acknowledges}, although no replica has it`
    : `${formatServer(s, j)} ${acknowledges}, copied to ${formatNumbered('server', holders)}`
}

export function narrateRead(s: State, _: State, [j, i]: Connection): string {
  const { home } = s.client[i]
  const missing = subtract(currentPrimary(s.server).log, s.server[j].log)
  return joinClauses(
    `${formatServer(s, j)} answers a read of client ${i} with ${formatContent(visibleValue(s.server[j]))}`,
    missing.length > 0 && `it has not executed ${formatWrites(missing)}`,
    home !== null && home !== j && `the client was pinned to server ${home}`,
    describeToken(s, [j, i]),
  )
}

export function narrateShip(before: State, after: State, j: Id): string {
  const server = after.server[j]
  const entry = storedEntries(server).at(-1) as ReplicationEntry
  const outcome = server.queue.length > 0 ? 'into its relay log' : `and executes it${describeResult(entry)}`
  return `server ${j} receives write ${entry.id} from server ${findPrimaryOf(before, j)} ${outcome}`
}

export function narrateExecute(before: State, j: Id, entry: ReplicationEntry): string {
  const { queue } = before.server[j]
  const position = queue.findIndex(({ id }) => id === entry.id)
  const order = position > 0 ? ` ahead of ${formatWrites(queue.slice(0, position))}, received earlier` : ''
  return `server ${j} executes write ${entry.id}${order}${describeResult(entry)}`
}

export function narrateFence(before: State, after: State, j: Id): string {
  return joinClauses(`server ${j} seems to have failed, so the monitor stops it`, describeDisconnected(before, after))
}

export function narratePromote(before: State, after: State, j: Id): string {
  const entries = storedEntries(after.server[j])
  const others = ids(after.server.length).filter((k) => k !== j)
  const findMissing = (k: Id): ReplicationEntry[] => subtract(storedEntries(before.server[k]), entries)
  const ahead = others.filter((k) => findMissing(k).length > 0)
  const voters = others.filter((k) => after.server[k].epoch !== before.server[k].epoch)
  const rivals = others.filter((k) => after.server[k].role === 'primary' && after.server[k].isUp)
  return joinClauses(
    `server ${j} is promoted to primary of epoch ${after.server[j].epoch}${entries.length > 0 ? `, with ${formatWrites(entries)}` : ''}`,
    ahead.length > 0 && `it lacks ${formatWrites(ahead.flatMap(findMissing))}, stored on ${formatNumbered('server', ahead)}`,
    voters.length > 0 && `it is followed by ${formatNumbered('server', voters)}`,
    ...rivals.map((k) => `server ${k} has not been stopped`),
  )
}

export function narrateFollow(before: State, after: State, j: Id): string {
  const server = after.server[j]
  const primary = findPrimaryOf(after, j)
  const discarded = subtract(storedEntries(before.server[j]), storedEntries(server))
  const errant = subtract(storedEntries(server), storedEntries(after.server[primary]))
  return joinClauses(
    `server ${j} ${before.server[j].role === 'primary' ? 'rejoins as a replica of' : 'now replicates from'} server ${primary}`,
    discarded.length > 0 && `it discards ${formatWrites(discarded)}, which the primary lacks`,
    errant.length > 0 && `it keeps ${formatWrites(errant)}, which the primary lacks`,
    describeDisconnected(before, after),
  )
}

function findPrimaryOf(s: State, replica: Id): Id {
  return s.server.findIndex(({ role, epoch }) => role === 'primary' && epoch === s.server[replica].epoch) as Id
}

/** Names a server that serves a client, and points out a primary that has been replaced. */
function formatServer(s: State, j: Id): string {
  const { role, epoch } = s.server[j]
  return role === 'primary' && epoch < currentPrimary(s.server).epoch ? `server ${j}, the old primary,` : `server ${j}`
}

/** Compares the client's session token with the server's log, if the server lacks the token's write. */
function describeToken(s: State, [j, i]: Connection): string | null {
  const { token } = s.client[i]
  const { log, epoch } = s.server[j]
  if (token === null || hasEntry(log, token.id)) return null
  const entry = log[token.count - 1]
  return entry === undefined
    ? `in epoch ${epoch}, it ignores the session token, ${formatToken(token)}`
    : `the session token is ${formatToken(token)}, but that position of the server's log has write ${entry.id} of epoch ${entry.epoch}`
}

function describeResult({ id, value }: ReplicationEntry): string {
  return value === id ? '' : `; here the statement yields value ${value}, not ${id}`
}

function describeDisconnected(before: State, after: State): string | false {
  const clients = ids(before.client.length).filter((i) => before.client[i].waitsAt !== after.client[i].waitsAt)
  return clients.length > 0 && `${formatNumbered('client', clients)} will get no reply`
}

function formatToken({ count, epoch }: SessionToken): string {
  return `position ${count} of epoch ${epoch}`
}

function formatWrites(entries: readonly ReplicationEntry[]): string {
  return formatNumbered('write', [...new Set(entries.map(({ id }) => id))])
}

function subtract(entries: readonly ReplicationEntry[], others: readonly ReplicationEntry[]): ReplicationEntry[] {
  return entries.filter(({ id }) => !hasEntry(others, id))
}

/**
 * The sentences and the view of a node in traces of Dynamo. Vector clocks name nodes with letters, so the dot `A2` is the second version
 * that node A created. Outcomes are read from the states around a step, so a sentence stays true when a bug changes a rule.
 */

import type { Call, DisplayFields, FamilyView, Id, Party, StepTaken } from '../../checker/index.ts'
import { joinWithAnd, plural } from '../../core/text/quantities.ts'
import { requests } from '../parts/clients.ts'
import { formatNumbered, joinClauses } from '../parts/wording.ts'
import { type KeyOperation, programOf } from './clients.ts'
import type { CoordinatedOperation } from './coordinator.ts'
import { differingKeys, type Hint, type Node, type Put, read } from './node.ts'
import { type CollectingPhase, type DynamoRequest, type StoringPhase, withAnswer } from './request.ts'
import { type ReplicaSlot, replicaSlotsOf, votesOf } from './ring.ts'
import type { DynamoSetting, DynamoState } from './state.ts'
import { areSame, includes, type KeyVersion, type KeyVersions, timeOf, valuesOf } from './versions.ts'

interface TimedState extends DynamoState {
  readonly time: number
  readonly ahead: FamilyView<number>
}

/** A version that no node stored leaves no vector clock to show. */
type ShownVersion = Omit<KeyVersion, 'clock'> & Partial<KeyVersion>
type ShownPut = Omit<Put, 'versions'> & { readonly versions: readonly ShownVersion[] }

type Narrate<Args extends unknown[]> = (before: TimedState, after: TimedState, ...args: Args) => string

/** The sentence for each action. */
interface Narration {
  readonly ask: Narrate<[client: Id, request: CoordinatedOperation]>
  readonly answer: Narrate<[client: Id, from: Id]>
  readonly receive: Narrate<[to: Id, put: Put]>
  readonly sendLater: Narrate<[client: Id, replica: ReplicaSlot]>
  readonly handoff: Narrate<[node: Id, hint: Hint]>
  readonly synchronize: Narrate<[link: readonly [Id, Id]]>
  readonly collect: Narrate<[tombstone: readonly [node: Id, key: number]]>
  readonly crash: Narrate<[node: Id]>
  readonly loseDisk: Narrate<[node: Id]>
}

export function displayNode(s: TimedState, i: Id, c: DynamoSetting): DisplayFields {
  const { isUp, held, hints } = s.server[i]
  return {
    ...Object.fromEntries(
      held.map((versions, key) => [c.keys > 1 ? `key ${key}` : 'value', formatVersions(versions) || (i < c.N ? 'none' : null)]),
    ),
    hints: hints.map((hint) => `${formatVersions(hint.versions)} for node ${hint.for}`).join(', '),
    clock: s.ahead[i] > 0 ? `${s.ahead[i]} ahead` : null,
    suspects: s.suspects[i].map((j) => `node ${j}`).join(', '),
    status: isUp ? null : 'down',
  }
}

export function namePut(put: Put): string {
  return `the put of ${joinWithAnd(put.versions.map(formatValue))}${describeHint(put.for)}`
}

/** Returns the exchanges that bypass the network in this step, for diagrams. A client whose coordinator fails gets no reply. */
export function directCalls(before: TimedState, after: TimedState, { action, args }: StepTaken, c: DynamoSetting): Call[] {
  if (action === 'crash' || action === 'loseDisk') return []
  const coordinatorOf = (i: number): Party => [
    'node',
    before.client[i]?.request?.coordinator ?? (args[1] as unknown as CoordinatedOperation).coordinator,
  ]
  const calls = requests(before.client, after.client, coordinatorOf)
  const [client, from] = args as readonly [Id, Id]
  if (action !== 'answer' || from === requestOf(before, client).coordinator) return calls
  const message = formatVersions(read(before.server[from], operationOf(before, client, c).key)) || 'no value'
  return [{ from: ['node', from], to: coordinatorOf(client), message }, ...calls]
}

/** Describes why the replicas have not converged: two of them differ, or else a hint holds a version that they all lack. */
export function describeDivergence(s: DynamoState, owners: readonly Id[]): string {
  const values = owners.map((i) =>
    s.server[i].held.map((versions, key, { length }) => `${formatResult(versions)}${length > 1 ? ` for key ${key}` : ''}`).join(', '),
  )
  const other = values.findIndex((value) => value !== values[0])
  if (other < 0) return `the replicas hold ${values[0]}, but a hint with another version was never handed off`
  return `node ${owners[0]} holds ${values[0]}, but node ${owners[other]} holds ${values[other]}`
}

/** @param list the preference list */
export function createNarration(c: DynamoSetting, list: readonly Id[]): Narration {
  const describeKey = (key: number): string => (c.keys > 1 ? ` (key ${key})` : '')
  const describePut = (before: TimedState, after: TimedState, i: Id, put: ShownPut): string => {
    const versionsIn = ({ held, hints }: Node): KeyVersions =>
      (put.for === null ? held[put.key] : hints.find((hint) => hint.for === put.for && hint.key === put.key)?.versions) ?? []
    return `${describeMerge(versionsIn(before.server[i]), versionsIn(after.server[i]), put.versions)}${describeKey(put.key)}${describeHint(put.for)}`
  }

  /** Describes what a coordinator does with the version that it creates for client `i`. `time` is its timestamp under last-writer-wins. */
  const describeNewVersion = (before: TimedState, after: TimedState, i: Id, coordinator: Id, time: number): string => {
    const { key, write, isDelete } = operationOf(before, i, c)
    const slot = replicaSlotsOf(before, c, coordinator, list).find(({ node }) => node === coordinator)
    const version: ShownVersion = { write, isTombstone: isDelete, ...(c.versions === 'lww' && { clock: { time } }) }
    if (!slot) return `node ${coordinator} sends out ${formatVersions([version])}`
    const copies = votesOf([coordinator], c, list)
    return joinClauses(
      `node ${coordinator} ${describePut(before, after, coordinator, { key, versions: [version], for: slot.for })}`,
      copies > 1 && `its ring positions count as ${copies} of the ${c.N} replicas`,
    )
  }

  /** Describes the requests that a step completes by storing versions. */
  const describeReturns = (before: TimedState, after: TimedState): string[] =>
    listEnded(before, after).map((i) => {
      const { f, isDelete } = operationOf(before, i, c)
      if (f === 'write') return `client ${i}'s ${isDelete ? 'deletion' : 'write'} returns (W=${c.W})`
      return `client ${i}'s read returns ${formatResult((requestOf(before, i).phase as StoringPhase).versions)}`
    })

  const narrateFailure =
    (event: string): Narrate<[Id]> =>
    (before, after, i) => {
      const [was, now] = [before.server[i], after.server[i]]
      const lost = was.held.flatMap((_, key) => subtract(read(was, key), read(now, key)))
      return joinClauses(
        `node ${i} ${event}${lost.length > 0 ? ` and loses ${formatVersions(lost)}` : ''}`,
        c.versions === 'vector' &&
          (lost.length > 0 || now.name !== was.name) &&
          `its counter restarts under ${now.name === was.name ? 'the same' : 'the new'} name ${formatName(now.name)}`,
        ...listEnded(before, after).map((client) => `client ${client} gets no reply`),
      )
    }

  return {
    ask: (before, after, i, { operation: { f, key, write, isDelete }, coordinator }) => {
      if (f === 'read') return `client ${i} starts a read at node ${coordinator}${describeKey(key)}`
      const context = c.versions === 'vector' ? `, having read ${formatResult(before.client[i].context)}` : ''
      const phase = after.client[i].request?.phase
      return joinClauses(
        `client ${i} ${isDelete ? 'deletes the key' : `writes ${write}`}${context}`,
        phase?.is === 'collecting'
          ? `node ${coordinator} first asks for the newest timestamp`
          : describeNewVersion(before, after, i, coordinator, after.time + after.ahead[coordinator]),
        phase?.is === 'storing' && `the write has reached ${phase.stored.length} of W=${c.W} nodes so far`,
        ...describeReturns(before, after),
      )
    },
    answer: (before, after, i, from) => {
      const { f, key } = operationOf(before, i, c)
      const { coordinator, phase } = requestOf(before, i)
      const versions = read(before.server[from], key)
      const { result } = withAnswer(phase as CollectingPhase, from, versions)
      const isAmbiguous = before.client.some(({ request }, j) => j !== i && request?.phase.is === 'collecting')
      const owner = replicaSlotsOf(before, c, coordinator, list).find(({ node }) => node === from)?.for ?? null
      const replica = `node ${from}${owner === null ? '' : `, standing in for node ${owner},`}`
      const reply = `${replica} replies ${formatVersions(versions) || 'that it has no value'}${isAmbiguous ? ` for client ${i}` : ''}`
      const { request } = after.client[i]
      if (request?.phase.is === 'collecting') return reply
      if (f === 'write')
        return joinClauses(reply, describeNewVersion(before, after, i, coordinator, timeOf(result) + 1), ...describeReturns(before, after))
      const repaired = [...new Set(list)].filter(
        (j) =>
          after.net.pending(j).length > before.net.pending(j).length || !areSame(read(before.server[j], key), read(after.server[j], key)),
      )
      return joinClauses(
        reply,
        request === null ? `the read returns ${formatResult(result)}` : 'the read waits',
        repaired.length > 0 && `read repair sends ${joinWithAnd(result.map(formatValue))} to ${formatNumbered('node', repaired)}`,
      )
    },
    receive: (before, after, to, put) =>
      joinClauses(`node ${to} ${describePut(before, after, to, put)}`, ...describeReturns(before, after)),
    sendLater: (before, after, i, replica) => {
      const { coordinator, phase } = requestOf(before, i)
      const put = { key: operationOf(before, i, c).key, versions: (phase as StoringPhase).versions, for: replica.for }
      const event =
        replica.node === coordinator ? describePut(before, after, coordinator, put) : `now sends node ${replica.node} ${namePut(put)}`
      return joinClauses(`node ${coordinator} ${event}`, ...describeReturns(before, after))
    },
    handoff: (before, after, i, hint) =>
      after.net.size > before.net.size
        ? `node ${i} sends ${formatVersions(hint.versions)} to node ${hint.for}, and deletes its hint while the put is in flight`
        : `node ${i} hands its hint off to node ${hint.for}, which ${describePut(before, after, hint.for, { ...hint, for: null })}`,
    synchronize: (before, after, [i, j]) => {
      const puts = differingKeys(before.server[i], before.server[j]).map((key) => ({
        key,
        versions: before.server[i].held[key] ?? [],
        for: null,
      }))
      const outcomes = puts.map((put) => describePut(before, after, j, put))
      return `node ${i} runs anti-entropy with node ${j}, which ${joinWithAnd(outcomes)}`
    },
    collect: (before, _, [i, key]) => {
      const holders = before.server.flatMap((node, j) => (valuesOf(read(node, key)).length > 0 ? [j] : []))
      return joinClauses(
        `node ${i} garbage-collects its tombstone${describeKey(key)}`,
        holders.length > 0 && `a value remains on ${formatNumbered('node', holders)}`,
        before.net.size > 0 && `${plural(before.net.size, 'put is', 'puts are')} still in flight`,
      )
    },
    crash: narrateFailure('crashes'),
    loseDisk: narrateFailure('has a disk failure'),
  }
}

function operationOf(s: TimedState, client: number, c: DynamoSetting): KeyOperation {
  return programOf(client, c)[s.client[client]?.answers ?? 0] as KeyOperation
}

function requestOf(s: TimedState, client: number): DynamoRequest {
  return s.client[client]?.request as DynamoRequest
}

/** Returns the clients whose request ended in a step. */
function listEnded(before: TimedState, after: TimedState): number[] {
  return before.client.flatMap(({ answers }, i) => (after.client[i]?.answers === answers ? [] : [i]))
}

/** Describes what a node did with `incoming`, given its versions before and after. */
function describeMerge(was: KeyVersions, now: KeyVersions, incoming: readonly ShownVersion[]): string {
  const [added, removed, discarded] = [subtract(now, was), subtract(was, now), subtract(incoming, now)].map(formatVersions)
  const kept = formatVersions(was.filter(({ write }) => includes(now, write)))
  if (added) return `stores ${added}${removed && ` in place of ${removed}`}${kept && ` as a sibling of ${kept}`}`
  if (removed) return `erases ${removed}${discarded && ` without storing ${discarded}`}`
  return discarded ? `discards ${discarded}${kept && ` and keeps ${kept}`}` : `already has ${kept}`
}

function subtract(versions: readonly ShownVersion[], others: KeyVersions): ShownVersion[] {
  return versions.filter(({ write }) => !includes(others, write))
}

function describeHint(owner: Id | null): string {
  return owner === null ? '' : ` as a hint for node ${owner}`
}

/** Formats versions with their clocks. The result is empty if there are none. */
function formatVersions(versions: readonly ShownVersion[]): string {
  return versions.map((version) => `${formatValue(version)}${version.clock ? ` (${formatClock(version.clock)})` : ''}`).join(' and ')
}

function formatValue({ write, isTombstone }: ShownVersion): string {
  return isTombstone ? 'a tombstone' : `${write}`
}

function formatClock(clock: KeyVersion['clock']): string {
  if ('time' in clock) return `timestamp ${clock.time}`
  const seen = Object.entries(clock.seen).map(([name, count]) => `${formatName(Number(name))}${count}`)
  return `dot ${formatName(clock.dot.name)}${clock.dot.count}, ${seen.length > 0 ? `context ${seen.join(' ')}` : 'no context'}`
}

function formatName(name: number): string {
  return 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'[name] ?? `#${name}:`
}

function formatResult(versions: KeyVersions): string {
  return valuesOf(versions).join(' and ') || 'nothing'
}

/**
 * The services that Maelstrom offers to nodes, as pure state machines. If a service can respond in several ways, the schedule selects one
 * with a number, the pick. Pick 0 always gives the up-to-date response.
 */
import { equal, keyOf, type Value } from '../properties/index.ts'
import type { Body } from './message.ts'

export interface Service<S> {
  readonly initial: S
  /** Returns the number of picks available for this client's next request. */
  picks(state: S, client: string): number
  /**
   * Returns the pick to use during recovery, after `before` such requests by the client. It is stale at first and reaches 0 after a few.
   */
  recoveryPick(state: S, client: string, before: number): number
  apply(state: S, client: string, request: Body, pick: number): { readonly state: S; readonly reply: Body }
}

/** A service together with its mutable state. */
export interface RunningService {
  picks(client: string): number
  /** Returns the pick for this client's next request during recovery, and counts that request. */
  recoveryPick(client: string): number
  apply(client: string, request: Body, pick: number): Body
}

/** Returns all services in their initial states, by name. */
export function startServices(): ReadonlyMap<string, RunningService> {
  return new Map([
    ['lin-kv', startService(linearizableService(emptyStore, changeStore))],
    ['seq-kv', startService(sequentialService(emptyStore, changeStore))],
    ['lww-kv', startService(lastWriterWins)],
    ['lin-tso', startService(linearizableService(0, nextTimestamp))],
  ])
}

type ServiceTransition<S> = (state: S, request: Body) => { readonly state: S; readonly reply: Body }
type Store = ReadonlyMap<string, Value>

const emptyStore: Store = new Map()

/** Applies `read`, `write` or `cas`, as in the lin-kv workload. Returns the same state object if nothing changed. */
export const changeStore: ServiceTransition<Store> = (state, request) => {
  const { key = null, value = null, from = null, to = null, create_if_not_exists: creates } = request
  const at = keyOf(key)
  const found = state.get(at)
  const stored = (written: Value): Store => (found !== undefined && equal(found, written) ? state : new Map(state).set(at, written))
  switch (request.type) {
    case 'read':
      return { state, reply: found === undefined ? notFound : { type: 'read_ok', value: found } }
    case 'write':
      return { state: stored(value), reply: { type: 'write_ok' } }
    case 'cas':
      if (found === undefined && creates !== true) return { state, reply: notFound }
      if (found !== undefined && !equal(found, from)) return { state, reply: mismatch }
      return { state: stored(to), reply: { type: 'cas_ok' } }
    default:
      return { state, reply: notSupported }
  }
}

const nextTimestamp: ServiceTransition<number> = (state, { type }) =>
  type === 'ts' ? { state: state + 1, reply: { type: 'ts_ok', ts: state } } : { state, reply: notSupported }

const notFound: Body = { type: 'error', code: 20, text: 'key does not exist' }
const mismatch: Body = { type: 'error', code: 22, text: 'the current value does not match' }
const notSupported: Body = { type: 'error', code: 10, text: 'not supported' }

export function linearizableService<S>(initial: S, change: ServiceTransition<S>): Service<S> {
  return { initial, picks: () => 1, recoveryPick: () => 0, apply: (state, _, request) => change(state, request) }
}

/** All states of a service, oldest first, and the index of the latest one that each client has observed. */
export interface Timeline<S> {
  readonly states: readonly S[]
  readonly seen: ReadonlyMap<string, number>
}

const maxStaleStates = 32

/**
 * Makes a service sequentially consistent. A request that changes nothing may run on an earlier state, but not on one older than the client
 * has observed. All other requests run on the latest state. The pick is the number of states to go back.
 */
export function sequentialService<S>(initial: S, change: ServiceTransition<S>): Service<Timeline<S>> {
  const oldest = ({ states, seen }: Timeline<S>, client: string): number => Math.max(seen.get(client) ?? 0, states.length - maxStaleStates)
  const picks = (timeline: Timeline<S>, client: string): number => timeline.states.length - oldest(timeline, client)
  return {
    initial: { states: [initial], seen: new Map() },
    picks,
    recoveryPick: (timeline, client, before) => Math.floor((picks(timeline, client) - 1) / 2 ** before),
    apply: (timeline, client, request, pick) => {
      const { states, seen } = timeline
      const last = states.length - 1
      const at = Math.max(last - pick, oldest(timeline, client))
      const before = states[at] as S
      const earlier = change(before, request)
      if (earlier.state === before) return { state: { states, seen: new Map(seen).set(client, at) }, reply: earlier.reply }
      const { state, reply } = change(states[last] as S, request)
      if (state === states[last]) return { state: { states, seen: new Map(seen).set(client, last) }, reply }
      return { state: { states: [...states, state], seen: new Map(seen).set(client, last + 1) }, reply }
    },
  }
}

interface Replica {
  /** A Lamport clock. */
  readonly clock: number
  readonly store: ReadonlyMap<string, { readonly at: number; readonly value: Value }>
}

const replicas = 5

/**
 * A last-writer-wins store with five replicas, each of which accepts writes. Pick 0 merges all replicas and uses the first. Any other pick
 * encodes three replicas: the first is merged into the second, and the third handles the request.
 */
export const lastWriterWins: Service<readonly Replica[]> = {
  initial: Array.from({ length: replicas }, () => ({ clock: 0, store: new Map() })),
  picks: () => 1 + replicas ** 3,
  // Use each replica once without merging, and then merge them all.
  recoveryPick: (_state, _client, before) => (before < replicas ? 1 + before * (1 + replicas + replicas ** 2) : 0),
  apply: (state, _, request, pick) => {
    const meeting = pick === 0 ? state.map(() => state.reduce(mergeReplicas)) : state
    const [source, target, at] = pick === 0 ? [0, 0, 0] : decodePick(pick - 1)
    const learned = meeting.with(target, mergeReplicas(meeting[source] as Replica, meeting[target] as Replica))
    const { clock, store } = learned[at] as Replica
    const plain: Store = new Map([...store].map(([key, { value }]) => [key, value]))
    const { reply } = changeStore(plain, request)
    if (reply.type !== 'write_ok' && reply.type !== 'cas_ok') return { state: learned, reply }
    const written = (request.type === 'cas' ? request['to'] : request['value']) ?? null
    const after = { clock: clock + 1, store: new Map(store).set(keyOf(request['key'] ?? null), { at: clock, value: written }) }
    return { state: learned.with(at, after), reply }
  },
}

function decodePick(number: number): [number, number, number] {
  return [number % replicas, Math.floor(number / replicas) % replicas, Math.floor(number / replicas ** 2) % replicas]
}

/** Merges two replicas. If timestamps are equal, the value with the greater key string wins. */
function mergeReplicas(a: Replica, b: Replica): Replica {
  const store = new Map(a.store)
  for (const [key, theirs] of b.store) {
    const ours = store.get(key)
    const wins = ours === undefined || theirs.at > ours.at || (theirs.at === ours.at && keyOf(theirs.value) > keyOf(ours.value))
    if (wins) store.set(key, theirs)
  }
  return { clock: Math.max(a.clock, b.clock), store }
}

function startService<S>(service: Service<S>): RunningService {
  let state = service.initial
  const settled = new Map<string, number>()
  return {
    picks: (client) => service.picks(state, client),
    recoveryPick: (client) => {
      const before = settled.get(client) ?? 0
      settled.set(client, before + 1)
      return service.recoveryPick(state, client, before)
    },
    apply: (client, request, pick) => {
      const done = service.apply(state, client, request, pick)
      state = done.state
      return done.reply
    },
  }
}

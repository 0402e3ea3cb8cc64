/**
 * A network as one composite slot. It holds the messages in flight, unordered or in FIFO order per channel, and contributes the fault
 * actions `drop`, `duplicate`, `partition`, `cut` and `heal`. A partition blocks delivery between two sides, and a cut blocks one
 * direction; blocked messages wait. Message corruption is not modelled.
 */
import { badModel, UserError } from '../../../core/errors.ts'
import type { Json } from '../../../core/json.ts'
import { validateOptions } from '../../../core/options.ts'
import {
  type Action,
  eraseAction,
  markGenerated,
  type NetworkActions,
  type NetworkInfo,
  type NetworkTag,
  type NetworkUsage,
  type ReceiveSpec,
  requireFairness,
  requireFunction,
} from '../actions.ts'
import { fail } from '../calls/call.ts'
import { strictPrototype } from '../calls/strict-members.ts'
import { membersOf, operateBlindly } from '../collection-views.ts'
import {
  type BagDraft,
  bags,
  type CompositeSlot,
  cell,
  composite,
  type FifoDraft,
  fifos,
  type Id,
  ids,
  inboxes,
  type SetDraft,
  type Slot,
} from '../slots.ts'
import type { Layout, StateObject } from '../state.ts'
import { type NamedParts, type Names, perId, type Renaming } from '../symmetry.ts'

/**
 * The options of `network`. `M` is the message type. Positive fault budgets add the actions `drop`, `duplicate`, `partition`, `cut` and
 * `heal`.
 */
export interface NetworkOptions<M = never> {
  /** The number of senders and recipients, which are numbered from 0. */
  readonly nodes: number
  /** The messages that are in flight when the model starts, such as `[{ from: 0, to: 1, message }]`. */
  readonly initial?: Iterable<Sent<M>>
  /**
   * The delivery order. `unordered` (the default) delivers the messages in flight in any order. `fifo` preserves the order between each
   * sender and recipient.
   */
  readonly order?: 'unordered' | 'fifo'
  /** The number of messages that may be lost. Defaults to 0; may be `Infinity`. */
  readonly drops?: number
  /**
   * The number of messages that may be duplicated. Defaults to 0. An unordered network allows `Infinity`: messages then stay in flight
   * after delivery, and equal messages count once.
   */
  readonly duplicates?: number
  /** The number of times the network may split in two. Defaults to 0; may be `Infinity`. */
  readonly partitions?: number
  /**
   * The number of one-way partitions, in which some nodes cannot reach the others but still receive from them. Defaults to 0; may be
   * `Infinity`.
   */
  readonly cuts?: number
  /** Whether every partition and cut eventually ends, which makes `heal` weakly fair. Defaults to false. */
  readonly heals?: boolean
  /**
   * Returns whether a message can never have an effect again. Such messages are discarded after every step, which can shrink the state space
   * a hundredfold. The checker verifies that delivering one would change nothing, and that it stays obsolete. Requires an unordered network.
   *
   * @example
   * obsolete: (s: { term: readonly number[] }, to, message) => message.term < s.term[to]
   */
  // biome-ignore lint/suspicious/noExplicitAny: the type of the state is inferred from the expression that contains this function
  obsolete?(s: any, to: Id, message: M, from: Id): boolean
  /**
   * Returns a noun phrase that names a message in traces, in place of its contents. No search calls it.
   *
   * @example
   * narrate: (message) => `the vote for term ${message.term}`
   */
  narrate?(message: M): string | undefined
}

/** A message with its sender and recipient. */
export interface Sent<M> {
  readonly from: number
  readonly to: number
  readonly message: M
}

/** A message in flight, with its sender. */
export interface Envelope<M> {
  readonly from: Id
  readonly message: M
}

/** A network as guards and properties see it. */
export interface NetworkView<M> {
  /** The number of messages in flight, including duplicates. */
  readonly size: number
  /** Returns the messages in flight to a node. An unordered network lists equal messages once. */
  pending(to: number): Envelope<M>[]
  /** Whether messages from `from` can currently be delivered to `to`. */
  connected(from: number, to: number): boolean
}

/** A network as an effect sees it, which can also send. */
export interface NetworkDraft<M> extends NetworkView<M> {
  send(from: number, to: number, message: M): void
  /** Sends to every node but the sender. */
  broadcast(from: number, message: M): void
}

export type NetworkSlot<M> = CompositeSlot<NetworkView<M>, NetworkDraft<M>> & NetworkTag<M>

/**
 * Creates a slot that holds the messages in flight between numbered nodes, and adds an action for each kind of fault that has a budget.
 * Handle deliveries with `on.receive`.
 *
 * @example
 * state: () => ({ net: network<'ping' | 'pong'>({ nodes: 2, drops: 1 }) }),
 * actions: (on) => ({
 *   reply: on.receive('net', {
 *     when: (s, to, message) => message === 'ping',
 *     then: (s, to, message, from) => s.net.send(to, from, 'pong'),
 *   }),
 * })
 */
export function network<M>(options: NetworkOptions<M>): NetworkSlot<M> {
  const { nodes, drops = 0, duplicates = 0, partitions = 0, cuts = 0 } = options
  const initial = [...(options.initial ?? [])]
  validate({ ...options, initial })
  const transport = transportOf({ ...options, initial })
  const parts: Record<string, Slot<unknown, unknown>> = { [transport.part]: transport.slot }
  for (const [name, budget] of Object.entries({ drops, duplicates, partitions, cuts }))
    if (budget > 0 && Number.isFinite(budget)) parts[name] = cell(budget)
  if (partitions > 0) parts['side'] = cell<readonly Id[] | null>(null)
  if (cuts > 0) parts['unheard'] = cell<readonly Id[] | null>(null)
  const handle = (s: StateObject, name: string): NetworkHandle => (s as Record<string, NetworkHandle>)[name] as NetworkHandle

  const receive = (name: string, spec: ReceiveSpec<Layout, unknown>): Action => {
    const { when, narrate } = spec
    const canPartition = partitions > 0 || cuts > 0
    const guarded = canPartition || when !== undefined
    return {
      each: transport.lanes,
      over: markGenerated((s, lane) => transport.deliverable(handle(s, name).storage, lane), {
        own: null,
        also: 'a deliverable message',
      }),
      when: guarded
        ? markGenerated(
            (s, lane, envelope) => {
              const [to, { from, message }] = [transport.to(lane), envelope as Envelope<unknown>]
              return handle(s, name).connected(from, to) && (when?.(s, to, message, from) ?? true)
            },
            { own: when ?? null, also: canPartition ? 'no partition between sender and receiver' : '' },
          )
        : null,
      then: (s, lane, envelope) => {
        transport.take(handle(s, name).storage, lane, envelope)
        const { from, message } = envelope as Envelope<unknown>
        return spec.then(s, transport.to(lane), message, from)
      },
      process: transport.to,
      fair: requireFairness(spec.fair),
      by: null,
      narrate:
        narrate &&
        ((before, after, lane, envelope, ...chosen) => {
          const { from, message } = envelope as Envelope<unknown>
          return narrate(before, after, transport.to(lane), message, from, ...chosen)
        }),
      receives: name,
    }
  }

  const perMessage = (name: string, budget: string, effect: Transport['take']): Action => ({
    each: transport.lanes,
    over: markGenerated((s, lane) => (handle(s, name).hasBudget(budget) ? transport.deliverable(handle(s, name).storage, lane) : []), {
      own: null,
      also: `a message in flight and a remaining budget for ${budget}`,
    }),
    when: null,
    then: (s, lane, envelope) => {
      handle(s, name).spend(budget)
      effect(handle(s, name).storage, lane, envelope)
    },
    process: () => null,
    // Faults are never fair: an execution without any must be possible.
    fair: null,
    by: null,
  })

  const partitionAction = (name: string, budget: string, part: string, ways: readonly (readonly Id[])[]): Action => ({
    ...eraseAction<Layout, readonly Id[], never>({
      each: ways,
      when: markGenerated((s) => !handle(s, name).isPartitioned && handle(s, name).hasBudget(budget), {
        own: null,
        also: `no active partition and a remaining budget for ${budget}`,
      }),
      then: (s, nodes) => {
        handle(s, name).spend(budget)
        handle(s, name).storage[part] = nodes
      },
    }),
    process: () => null,
    networkFault: 'partition',
  })

  const faults = (name: string): Record<string, Action> => ({
    ...(drops > 0 && { drop: { ...perMessage(name, 'drops', transport.lose), drops: name } }),
    ...(duplicates > 0 &&
      transport.repeat !== null && { duplicate: { ...perMessage(name, 'duplicates', transport.repeat), networkFault: 'duplicate' } }),
    ...(partitions > 0 && { partition: partitionAction(name, 'partitions', 'side', splits(nodes)) }),
    // A cut is directional, so either side of a split can be the one whose messages are blocked.
    ...(cuts > 0 && {
      cut: partitionAction(name, 'cuts', 'unheard', [...splits(nodes), ...splits(nodes).map((side) => complementOf(nodes, side))]),
    }),
    ...((partitions > 0 || cuts > 0) && {
      heal: {
        ...eraseAction<Layout, never, never>({
          when: markGenerated((s) => handle(s, name).isPartitioned, { own: null, also: 'an active partition' }),
          then: (s) => {
            handle(s, name).heal()
          },
          ...(options.heals === true && { fair: 'weak' as const }),
        }),
        process: () => null,
        networkFault: 'partition',
      },
    }),
  })

  const obsolete = (options as NetworkOptions<unknown>).obsolete ?? null
  const usage: NetworkUsage = { reads: 0, boundaryReads: 0, inspectedNodes: new Set(), isWatched: false }
  const info = {
    isOrdered: options.order === 'fifo',
    part: transport.part,
    recipients: transport.lanes.map(transport.to),
    usage,
    narrate: options.narrate as NetworkInfo['narrate'],
  }
  const slot = composite<NetworkView<M>, NetworkDraft<M>>(parts, (state) => new NetworkHandle(state, nodes, transport, usage))
  const names = (message: Names): Record<string, Names> => {
    const envelopes = perId({ from: 'id', message })
    return { inbox: envelopes, channel: { ...envelopes, side: nodes }, side: (side, to) => renamedSide(nodes, side, to), unheard: 'ids' }
  }
  const mapInitial: NetworkActions['mapInitial'] = (change) =>
    network({ ...options, initial: initial.map((sent) => ({ ...sent, message: change(sent.message) })) })
  return Object.assign(slot, { receive, faults, info, obsolete, mapInitial, names } satisfies NetworkActions & NamedParts)
}

type Parts = Record<string, unknown>

/** The storage of messages in flight. A lane is a unit of independent delivery: an inbox, or one channel of a FIFO network. */
interface Transport {
  readonly part: string
  readonly slot: Slot<unknown, unknown>
  readonly lanes: readonly unknown[]
  to(lane: unknown): Id
  put(parts: Parts, to: number, envelope: Envelope<unknown>): void
  deliverable(parts: Parts, lane: unknown): Iterable<unknown>
  /** Consumes a message that is being delivered. */
  take(parts: Parts, lane: unknown, envelope: unknown): void
  lose(parts: Parts, lane: unknown, envelope: unknown): void
  /** Duplicates a message. `null` if delivery leaves messages in flight, so that no such action is needed. */
  readonly repeat: ((parts: Parts, lane: unknown, envelope: unknown) => void) | null
  pending(parts: Parts, to: number): unknown[]
  size(parts: Parts): number
}

function transportOf<M>({
  nodes,
  order,
  duplicates,
  initial: sent,
}: NetworkOptions<M> & { readonly initial: readonly Sent<M>[] }): Transport {
  const envelope = ({ from, message }: Sent<M>): Envelope<unknown> => ({ from: from as Id, message })
  const inbox = (to: Id): Envelope<unknown>[] => sent.filter((one) => one.to === to).map(envelope)
  if (order === 'fifo') return fifoTransport(nodes, (at) => sent.filter(({ from, to }) => to * nodes + from === at).map(envelope))
  return duplicates === Number.POSITIVE_INFINITY ? setTransport(nodes, inbox) : bagTransport(nodes, inbox)
}

type Inboxes = (index: Id) => Iterable<Envelope<unknown>>

function bagTransport(nodes: number, initial: Inboxes): Transport {
  const inbox = (parts: Parts, to: unknown) => (parts['inbox'] as BagDraft<unknown>[])[to as number] as BagDraft<unknown>
  const take: Transport['take'] = (parts, to, envelope) => inbox(parts, to).remove(envelope)
  return {
    part: 'inbox',
    slot: bags(nodes, initial),
    lanes: ids(nodes),
    to: (lane) => lane as Id,
    put: (parts, to, envelope) => inbox(parts, to).add(envelope),
    deliverable: inbox,
    take,
    lose: take,
    repeat: (parts, to, envelope) => inbox(parts, to).add(envelope),
    pending: (parts, to) => [...membersOf(inbox(parts, to))],
    size: (parts) => ids(nodes).reduce<number>((sum, to) => sum + inbox(parts, to).size, 0),
  }
}

/** Creates a transport whose inboxes are sets. Delivery leaves a message in its inbox, so it can arrive any number of times. */
function setTransport(nodes: number, initial: Inboxes): Transport {
  const inbox = (parts: Parts, to: unknown) => (parts['inbox'] as SetDraft<unknown>[])[to as number] as SetDraft<unknown>
  return {
    part: 'inbox',
    slot: inboxes(nodes, initial),
    lanes: ids(nodes),
    to: (lane) => lane as Id,
    put: (parts, to, envelope) => inbox(parts, to).add(envelope),
    deliverable: inbox,
    take: (parts, to, envelope) => operateBlindly(inbox(parts, to), 'deliver', envelope),
    lose: (parts, to, envelope) => operateBlindly(inbox(parts, to), 'delete', envelope),
    repeat: null,
    pending: (parts, to) => [...membersOf(inbox(parts, to))],
    size: (parts) => ids(nodes).reduce<number>((sum, to) => sum + inbox(parts, to).size, 0),
  }
}

function fifoTransport(nodes: number, initial: Inboxes): Transport {
  const at = (parts: Parts, to: number, from: number) => (parts['channel'] as FifoDraft<unknown>[])[to * nodes + from] as FifoDraft<unknown>
  const channel = (parts: Parts, lane: unknown) => at(parts, (lane as [number, number])[0], (lane as [number, number])[1])
  return {
    part: 'channel',
    slot: fifos(nodes * nodes, initial),
    lanes: ids(nodes).flatMap((to) => ids(nodes).map((from) => [to, from])),
    to: (lane) => (lane as [Id, Id])[0],
    put: (parts, to, envelope) => operateBlindly(at(parts, to, envelope.from), 'push', envelope),
    deliverable: (parts, lane) => channel(parts, lane).front,
    take: (parts, lane) => operateBlindly(channel(parts, lane), 'shift', null),
    // Only the first message is dropped. Losing a later one is unobservable until it would be first.
    lose: (parts, lane) => operateBlindly(channel(parts, lane), 'shift', null),
    // A retransmission: the copy arrives after the messages sent in the meantime.
    repeat: (parts, lane, envelope) => operateBlindly(channel(parts, lane), 'push', envelope),
    pending: (parts, to) => ids(nodes).flatMap((from) => [...at(parts, to, from)]),
    size: (parts) => (parts['channel'] as FifoDraft<unknown>[]).reduce((sum, channel) => sum + channel.length, 0),
  }
}

/** The object that model functions receive for a network slot. */
class NetworkHandle {
  /** The stored messages and budgets, for a refinement mapping that passes on the whole network. */
  readonly parts: Parts
  readonly #parts: Parts
  readonly #nodes: number
  readonly #transport: Transport
  readonly #usage: NetworkUsage

  constructor(parts: Parts, nodes: number, transport: Transport, usage: NetworkUsage) {
    this.parts = parts
    this.#parts = parts
    this.#nodes = nodes
    this.#transport = transport
    this.#usage = usage
    if (usage.isWatched) Object.defineProperty(this, 'parts', NetworkHandle.#watchedParts)
  }

  static readonly #watchedParts: PropertyDescriptor = {
    get(this: NetworkHandle): Parts {
      this.#usage.reads++
      return this.#parts
    },
  }

  /** Like `parts`, for the network's own actions. It never counts as a read by the model. */
  get storage(): Parts {
    return this.#parts
  }

  send(from: Id, to: Id, message: unknown): void {
    for (const node of [from, to]) requireNode(node, this.#nodes)
    this.#transport.put(this.#parts, to, { from, message })
  }

  broadcast(from: Id, message: unknown): void {
    for (const to of ids(this.#nodes)) if (to !== from) this.send(from, to, message)
  }

  pending(to: number): unknown[] {
    requireNode(to, this.#nodes)
    this.#usage.reads++
    this.#usage.inspectedNodes.add(to)
    return this.#transport.pending(this.#parts, to)
  }

  get size(): number {
    this.#usage.reads++
    return this.#transport.size(this.#parts)
  }

  connected(from: number, to: number): boolean {
    const side = this.#nodesIn('side')
    const unheard = this.#nodesIn('unheard')
    return (side === null || side.includes(from) === side.includes(to)) && !(unheard?.includes(from) && !unheard.includes(to))
  }

  get isPartitioned(): boolean {
    return this.#nodesIn('side') !== null || this.#nodesIn('unheard') !== null
  }

  heal(): void {
    for (const part of ['side', 'unheard']) if (this.#nodesIn(part) !== null) this.#parts[part] = null
  }

  hasBudget(budget: string): boolean {
    return !this.#isLimited(budget) || (this.#parts[budget] as number) > 0
  }

  spend(budget: string): void {
    if (this.#isLimited(budget)) this.#parts[budget] = (this.#parts[budget] as number) - 1
  }

  #isLimited(budget: string): boolean {
    return budget in this.#parts
  }

  #nodesIn(part: string): readonly number[] | null {
    return part in this.#parts ? (this.#parts[part] as readonly number[] | null) : null
  }
}

Object.setPrototypeOf(NetworkHandle.prototype, strictPrototype(['send', 'broadcast', 'size', 'pending', 'connected']))

function requireNode(node: unknown, nodes: number): void {
  if (Number.isInteger(node) && (node as number) >= 0 && (node as number) < nodes) return
  fail('bad-operation', `unknown node ${String(node)}; expected 0 to ${nodes - 1}`)
}

function complementOf(nodes: number, some: readonly Id[]): Id[] {
  return ids(nodes).filter((node) => !some.includes(node))
}

function validate<M>(options: NetworkOptions<M>): void {
  validateOptions(
    'network',
    options,
    ['nodes', 'order', 'initial', 'drops', 'duplicates', 'partitions', 'cuts', 'heals', 'obsolete', 'narrate'],
    badModel,
  )
  const { nodes, order = 'unordered', heals = false, initial = [], obsolete, narrate, ...budgets } = options
  requireFunction(narrate, '`narrate` of a network')
  requireFunction(obsolete, '`obsolete` of a network')
  if (order === 'fifo' && obsolete !== undefined)
    throw badModel('a fifo network cannot discard obsolete messages, because they hold up later ones; remove `obsolete` or `order`')
  if (!Number.isInteger(nodes) || nodes < 1) throw new UserError('bad-model', `nodes of a network must be a positive integer, not ${nodes}`)
  if (order !== 'unordered' && order !== 'fifo')
    throw new UserError('bad-model', `order of a network must be unordered or fifo, not ${String(order)}`)
  if (typeof heals !== 'boolean') throw new UserError('bad-model', `heals of a network must be true or false, not ${String(heals)}`)
  for (const [name, budget] of Object.entries(budgets)) {
    if (budget !== undefined && budget !== Number.POSITIVE_INFINITY && (!Number.isInteger(budget) || budget < 0)) {
      throw new UserError('bad-model', `${name} of a network must be a non-negative integer or Infinity, not ${budget}`)
    }
  }
  if (order === 'fifo' && budgets.duplicates === Number.POSITIVE_INFINITY)
    throw new UserError(
      'bad-model',
      'a fifo network cannot have unlimited duplicates, because its channels would grow without bound; use a finite number',
    )
  for (const { from, to } of initial) for (const node of [from, to]) requireNode(node, nodes)
}

/** Returns every split of the nodes into two non-empty sides, each as the side without node 0. */
function splits(nodes: number): Id[][] {
  const others = ids(nodes).slice(1)
  return Array.from({ length: 2 ** others.length - 1 }, (_, mask) => others.filter((_, i) => ((mask + 1) >> i) & 1))
}

/** Permutes a side of a partition, and takes the complement if the result contains node 0. */
function renamedSide(nodes: number, side: unknown, to: Renaming): Json {
  if (side === null) return null
  const renamed = (side as readonly Id[]).map(to).sort((a, b) => a - b) as Id[]
  return renamed.includes(0) ? complementOf(nodes, renamed) : renamed
}

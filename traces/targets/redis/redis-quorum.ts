/** An adapter that runs `QuorumRequest` coordinators over independent Redis servers, one server interaction per step. */
import { pickOptions } from '../../../core/history-options.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { RedisClients } from '../../../servers/redis/redis-clients.ts'
import type { RedisServer } from '../../../servers/redis/redis-server.ts'
import type { SystemFacts } from '../../document/recorded-run.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import type { Ended, ReplicaValues } from '../../replay/quorum/check-quorum.ts'
import {
  coordinatorName,
  type DroppedWrite,
  handedOffName,
  type QuorumMessage,
  serverName,
  storedFactName,
} from '../../replay/quorum/quorum-plan.ts'
import {
  newestOf,
  type QuorumOptions,
  QuorumRequest,
  type QuorumVersion,
  quorumOptionNames,
  visibleValue,
} from '../../replay/quorum/quorum-request.ts'
import { RedisReplica, type RedisReplicaOptions } from './redis-replica.ts'

export interface RedisQuorumOptions extends QuorumOptions, RedisReplicaOptions {
  readonly level: string
  /** True if the level overrides none of the trace's options. */
  readonly isAsInTrace: boolean
  /** Whether the servers run without persistence, so that a crash loses their data. */
  readonly isVolatile?: boolean
  /** Whether a server deletes a hint when it sends it, instead of when the owner has stored it. */
  readonly deletesHintsEarly?: boolean
  /** Whether a server keeps a tombstone as long as an older version could still come back. */
  readonly guardsTombstones?: boolean
  /** Each coordinator's clock skew, in the unit of `#time`. */
  readonly ahead: readonly number[]
}

export class RedisQuorum implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>([
    'operation',
    'deliver',
    'crash',
    'restart',
    'link',
    'timer',
    'expire',
  ])
  readonly #servers: readonly RedisServer[]
  readonly #options: RedisQuorumOptions
  readonly #clients: RedisClients
  readonly #replicas: readonly RedisReplica[]
  /** All requests of this run. Completed ones remain because their writes may still be delivered. */
  readonly #requests: { readonly client: string; readonly request: QuorumRequest }[] = []
  /** Hints that were deleted when they were sent, and have not arrived. */
  readonly #sentHints: { readonly from: number; readonly to: number; readonly version: QuorumVersion }[] = []
  readonly #down = new Set<number>()
  /** Suspected failures, as "coordinator server" pairs: `0 1` means that coordinator 0 suspects server 1. */
  readonly #suspected = new Set<string>()
  /** The true time, measured as the number of writes issued. */
  #time = 0
  #product = 'Redis'

  /** @param servers The servers. Coordinator `i` runs on server `i` and crashes with it. */
  constructor(servers: readonly RedisServer[], options: RedisQuorumOptions) {
    this.#servers = servers
    this.#options = options
    this.#clients = new RedisClients(servers.map(({ address }) => address))
    this.#replicas = servers.map(
      (_, i) =>
        new RedisReplica(
          () => this.#clients.of('coordinators', i),
          options,
          (coordinator) => !this.#down.has(i) && !this.#suspected.has(`${coordinator} ${i}`),
        ),
    )
  }

  get name(): string {
    const { N, R, W, quorum, level } = this.#options
    const servers = `${this.#servers.length} servers of ${this.#product}`
    return `${servers} under Counterpoint's own coordinator, N=${N} R=${R} W=${W}${quorum === 'sloppy' ? ' sloppy' : ''}, ${level}`
  }

  async setup(): Promise<void> {
    this.#product = await (await this.#clients.of('coordinators')).product()
  }

  async step(step: RealStep): Promise<StepResult> {
    return { outcome: await this.#execute(step), completed: [] }
  }

  /**
   * Reports the contents of each running server. Reports nothing at other levels than the trace's, where the contents are expected to
   * differ.
   */
  async observe(): Promise<SystemFacts> {
    if (!this.#options.isAsInTrace) return {}
    const up = [...this.#replicas.entries()].filter(([i]) => !this.#down.has(i))
    const found = await Promise.all(
      up.map(async ([i, replica]) =>
        (await replica.stored(this.#servers.length)).map(({ owner, value }) => [storedFactName(i, owner), value] as const),
      ),
    )
    return Object.fromEntries(found.flat())
  }

  /** Restarts crashed servers and clears all data. */
  async reset(): Promise<boolean> {
    for (const server of this.#down) await this.#restart(server)
    this.#suspected.clear()
    this.#requests.length = 0
    this.#sentHints.length = 0
    this.#time = 0
    await Promise.all(this.#replicas.map((replica) => replica.clear()))
    return true
  }

  async teardown(): Promise<void> {
    for (const [i, replica] of this.#replicas.entries()) {
      const connection = await this.#clients.of('coordinators', i).catch(() => null)
      await connection?.command('DEL', ...replica.keys)
    }
    this.#clients.close()
  }

  async #execute(step: RealStep): Promise<OperationResult> {
    switch (step.kind) {
      case 'operation':
        if (step.operation === 'inspect') return this.#inspect(step.argument === 'with hints')
        if (step.node === undefined) return this.#audit(step.actor)
        return this.#startRequest(step.actor, parseNodeNumber(step.node), step.argument as number | null, step.operation === 'delete')
      case 'deliver':
        return this.#deliver(step.from, step.to, step.message as QuorumMessage)
      case 'link': {
        const pair = `${parseNodeNumber(step.from)} ${parseNodeNumber(step.to)}`
        if (step.mode === 'cut') this.#suspected.add(pair)
        else this.#suspected.delete(pair)
        return done
      }
      case 'crash':
        await this.#crash(parseNodeNumber(step.node))
        return done
      case 'restart':
        await this.#restart(parseNodeNumber(step.node))
        return done
      case 'timer':
        return this.#collectTombstone(parseNodeNumber(step.node))
      case 'expire':
        await this.#eraseDisk(parseNodeNumber(step.what))
        return done
      default:
        throw new Error(`a quorum does not support steps of kind ${step.kind}`)
    }
  }

  async #crash(server: number): Promise<void> {
    await this.#servers[server]?.crash()
    this.#down.add(server)
    this.#abandonRequests(server)
  }

  async #restart(server: number): Promise<void> {
    await this.#servers[server]?.restart()
    this.#clients.disconnectFrom(server)
    this.#down.delete(server)
  }

  /** Deletes a server's data. A server that is down is started for that, and stopped again. */
  async #eraseDisk(server: number): Promise<void> {
    const wasDown = this.#down.has(server)
    if (wasDown) await this.#restart(server)
    await this.#replica(server).clear()
    this.#abandonRequests(server)
    if (wasDown) await this.#crash(server)
  }

  /**
   * Abandons the requests that a crashed server coordinates. The coordinator fails with its server, but messages that it sent remain in
   * flight.
   */
  #abandonRequests(server: number): void {
    for (const { request } of this.#requests) if (request.coordinator === server) request.abandon()
  }

  async #collectTombstone(server: number): Promise<OperationResult> {
    const replica = this.#replica(server)
    if (!(await replica.get(null))?.isTombstone) return refusal(`${serverName(server)} has no tombstone`)
    if (this.#options.guardsTombstones && (await this.#mayResurrect()))
      return refusal(`${serverName(server)} keeps its tombstone, because an older version may still be stored or in flight`)
    await replica.remove(null)
    return done
  }

  async #mayResurrect(): Promise<boolean> {
    if (this.#down.size > 0 || this.#requests.some(({ request }) => request.undelivered.length > 0 || request.answer.is === 'waiting'))
      return true
    if (this.#replicas.some(({ hintOwners }) => hintOwners.length > 0)) return true
    return (await Promise.all(this.#replicas.map((replica) => replica.get(null)))).some((version) => visibleValue(version) !== null)
  }

  async #startRequest(client: string, coordinator: number, value: number | null, isDelete: boolean): Promise<OperationResult> {
    if (value !== null) this.#time += 1
    const clock = this.#time + (this.#options.ahead[coordinator] ?? 0)
    const operation = value === null ? ({ f: 'read' } as const) : ({ f: 'write', value, clock, isDelete } as const)
    const request = new QuorumRequest(this.#replicas, pickOptions(this.#options, quorumOptionNames), coordinator, operation)
    this.#requests.push({ client, request })
    await request.begin()
    return requestOutcome(client, request)
  }

  async #deliver(from: string, to: string, message: QuorumMessage): Promise<OperationResult> {
    if ('hint' in message) return this.#handOff(parseNodeNumber(from), parseNodeNumber(to))
    if ('synchronize' in message) return this.#synchronize(parseNodeNumber(from), parseNodeNumber(to))
    if ('allExcept' in message) return this.#deliverRemaining(message.allExcept)
    if ('answerTo' in message) {
      const last = this.#requests.findLast(({ client }) => client === message.answerTo)
      if (last !== undefined && (await last.request.ask(parseNodeNumber(from)))) return requestOutcome(last.client, last.request)
      return refusal(`${to} does not query ${from}`)
    }
    if ('sendLater' in message) {
      const last = this.#requests.findLast(({ client }) => client === message.sendLater)
      return last?.request.sendLater(message.server) ? done : refusal(`${from} does not send the write to server ${message.server}`)
    }
    return this.#store(from, to, message)
  }

  async #handOff(from: number, to: number): Promise<OperationResult> {
    const replica = this.#replica(from)
    if (!replica.hintOwners.includes(to)) return refusal(`${serverName(from)} has no hint for ${serverName(to)}`)
    // Without tombstones, a deletion leaves an empty hint.
    const version = await replica.get(to)
    if (version !== null && this.#options.deletesHintsEarly) this.#sentHints.push({ from, to, version })
    else if (version !== null) await this.#replica(to).keep(version, null)
    await replica.remove(to)
    return done
  }

  /** Delivers the writes that the coordinators have sent only because their level differs from the trace. */
  async #deliverRemaining(dropped: readonly DroppedWrite[]): Promise<OperationResult> {
    for (const { request } of this.#options.isAsInTrace ? [] : this.#requests)
      for (const server of request.undelivered) {
        const isDropped = dropped.some(
          ({ from, to, store }) => from === request.coordinator && to === server && store === request.version?.value,
        )
        if (!isDropped) await request.send(server)
      }
    return done
  }

  /** Anti-entropy: sends one server's own version to another. */
  async #synchronize(from: number, to: number): Promise<OperationResult> {
    const version = await this.#replica(from).get(null)
    if (version !== null) await this.#replica(to).keep(version, null)
    else if (this.#options.conflicts === 'arrival') await this.#replica(to).remove(null)
    return done
  }

  /**
   * Delivers a write on behalf of the request waiting for it, or else of a handoff or any request that sent it. All of the coordinator's
   * requests that are storing the same value count the acknowledgement.
   */
  async #store(from: string, to: string, { store, waits, isHint }: Extract<QuorumMessage, { store: number }>): Promise<OperationResult> {
    const server = parseNodeNumber(to)
    const coordinated = this.#requests.filter(({ request }) => coordinatorName(request.coordinator) === from).reverse()
    const waiting = coordinated.find(({ client }) => client === waits)
    const acknowledge = (value: number | undefined): OperationResult => {
      for (const { request } of coordinated) if (request.version?.value === value) request.learn(server)
      return waiting === undefined ? done : requestOutcome(waiting.client, waiting.request)
    }
    const at = this.#sentHints.findIndex(
      (hint) => hint.from === parseNodeNumber(from) && hint.to === server && hint.version.value === store,
    )
    const [handoff] = at < 0 || isHint ? [] : this.#sentHints.splice(at, 1)
    if (handoff !== undefined) {
      await this.#replica(server).keep(handoff.version, null)
      return acknowledge(store)
    }
    const sender = [...(waiting === undefined ? [] : [waiting]), ...coordinated.filter(({ request }) => request.version?.value === store)]
    for (const { request } of sender) if (await request.send(server)) return acknowledge(request.version?.value)
    return refusal(`${from} sent no matching write to ${to}`)
  }

  async #audit(client: string): Promise<OperationResult> {
    const found = await Promise.all(this.#replicas.map((replica) => replica.read()))
    return { kind: 'ok', value: { client, returns: visibleValue(newestOf(found)) } satisfies Ended }
  }

  /** Reads the N owners of the key. With `withHints`, also reports what each hint would leave on its owner. */
  async #inspect(withHints: boolean): Promise<OperationResult> {
    const own = await Promise.all(this.#replicas.map((replica) => replica.get(null)))
    const values = own.slice(0, this.#options.N).map((version, i) => [serverName(i), visibleValue(version)])
    for (const [i, replica] of withHints ? this.#replicas.entries() : [])
      for (const owner of replica.hintOwners) {
        const hint = await replica.get(owner)
        if (hint !== null) values.push([handedOffName(owner, i), visibleValue(newestOf([own[owner] ?? null, hint]))])
      }
    return { kind: 'ok', value: Object.fromEntries(values) as ReplicaValues }
  }

  #replica(server: number): RedisReplica {
    const replica = this.#replicas[server]
    if (replica === undefined) throw new Error(`unknown server ${server}`)
    return replica
  }
}

function requestOutcome(client: string, { answer }: QuorumRequest): OperationResult {
  if (answer.is === 'waiting') return { kind: 'blocked', on: answer.for }
  return { kind: 'ok', value: { client, returns: answer.value } satisfies Ended }
}

/** Returns the definite error for a message that the coordinator would not send. */
function refusal(message: string): OperationResult {
  return { kind: 'error', code: 'REFUSED', message, definite: true }
}

/** Parses the number from a name such as `server 2`. */
function parseNodeNumber(name: string): number {
  return Number(name.slice(name.lastIndexOf(' ') + 1))
}

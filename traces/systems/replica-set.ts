/** Runs schedules on a replicated key-value store. Each ends by healing all links and reading every key at every node. */
import { ids } from '../../checker/index.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import { auditor } from '../replay/quorum/check-siblings.ts'
import { impliesGuarantee, observeReplicas, replicaGuarantees, witness } from './check-replica-set.ts'
import type { ReplicaSession, ReplicaSetSpec } from './contract.ts'
import type { SystemExecution } from './execution.ts'
import { createReplicaGenerator } from './random-schedules.ts'
import { listReplicaAnomalies, listReplicaControls } from './replica-schedules.ts'
import { planReplicaTrace } from './replica-traces.ts'
import { parseValue, ResultError, requireAccepted } from './results.ts'
import type { SystemSchedule, SystemStep } from './schedule.ts'
import type { SystemKind } from './system-kind.ts'

type UntypedSpec = ReplicaSetSpec<unknown>

/** The behaviour of a replica set, as observed in the control runs. */
interface ReplicaProfile {
  hasSiblings: boolean
}

const defaultNodes = 3
/** The calls of `replicate` that a request gets: enough for a forwarded request with two round trips, at one hop per call. */
const replicationRounds = 6

export function createReplicaSetKind(spec: UntypedSpec): SystemKind {
  const { model, nodes = defaultNodes } = spec
  const profile: ReplicaProfile = { hasSiblings: false }
  return {
    guarantees: replicaGuarantees,
    hooks: ['delete', 'cut', 'restart', ...(model === 'replication' ? ['failover'] : [])],
    controls: listReplicaControls(model, nodes),
    implies: impliesGuarantee,
    listAnomalies: () => listReplicaAnomalies(model, nodes),
    // A read does not show a deletion that is concurrent with a sibling.
    createGenerator: (hooks) =>
      createReplicaGenerator(
        hooks.filter((hook) => hook !== 'delete' || !profile.hasSiblings),
        nodes,
      ),
    planTrace: (replayed) => planReplicaTrace(replayed, model, spec.nodes),
    run: (schedule, execution) => new ReplicaSetRun(spec, profile, execution, schedule.nodes ?? nodes).run(schedule),
    observe: (_, { calls }) => observeReplicas(calls, { hasPrimary: model === 'replication', hasSiblings: profile.hasSiblings }),
  }
}

/** Runs one schedule on a user's replica set, and tracks its links and its primary. */
class ReplicaSetRun {
  readonly #spec: UntypedSpec
  readonly #profile: ReplicaProfile
  readonly #execution: SystemExecution
  readonly #nodes: readonly number[]
  readonly #sessions = new Map<string, ReplicaSession>()
  /** The links that are cut, as "a b" with a < b. */
  readonly #cut = new Set<string>()
  /** The nodes that are or were the primary, the current one last. */
  readonly #primaries: number[] = [0]
  #cluster: unknown

  constructor(spec: UntypedSpec, profile: ReplicaProfile, execution: SystemExecution, nodes: number) {
    this.#spec = spec
    this.#profile = profile
    this.#execution = execution
    this.#nodes = ids(nodes)
  }

  async run({ steps, isRandom }: SystemSchedule): Promise<void> {
    this.#cluster = await this.#execution.start(() => this.#spec.start(this.#nodes.length))
    for (const step of steps) {
      // A hook cannot stop the calls in progress, as a real crash would.
      if (isRandom && step.operation === 'restart' && !this.#execution.isIdle()) continue
      await this.#takeStep(step)
      if (!step.overlapsNext) await this.#execution.endStep()
    }
    await this.#execution.resume()
    await this.#connect({ operation: 'cut', groups: [this.#nodes] })
    await this.#finishRequests()
    await this.#settle()
    for (const key of new Set(steps.flatMap((step) => step.key ?? []))) await this.#audit(key)
  }

  async #takeStep(step: SystemStep): Promise<void> {
    const { operation, node = 0 } = step
    // An overlapping request starts in a microtask, and a fault must not overtake it.
    if (step.client === undefined) await Promise.resolve()
    if (operation === 'cut') return this.#connect(step)
    if (operation === 'settle') return step.key === undefined ? this.#settle() : this.#awaitAgreement(step.key)
    if (operation === 'restart')
      return this.#execution.injectFault(step, `node ${node} restarts`, () => this.#spec.restart?.(this.#cluster, node))
    const client = step.client ?? 'monitor'
    // The successive requests of a client get different timestamps.
    if (!this.#execution.isIdle(client)) await this.#execution.waitForBackground(() => true)
    this.#execution.enqueue(client, () => (operation === 'failover' ? this.#failOver(step) : this.#request(step)))
    if (!step.overlapsNext) await this.#awaitClient(client)
    else if (step.headStart !== undefined) await this.#execution.giveHeadStart(step)
  }

  /** Waits for as long as clients get on with their queued requests. */
  async #finishRequests(): Promise<void> {
    const execution = this.#execution
    for (let begun = -1; !execution.isIdle() && begun < execution.calls.length; ) {
      begun = execution.calls.length
      await this.#awaitClient()
    }
  }

  /** Runs replication and timers until a client, or by default every client, has finished or is blocked. */
  async #awaitClient(client?: string): Promise<void> {
    const execution = this.#execution
    const isDone = (): boolean => execution.isIdle(client)
    if (this.#spec.replicate !== undefined) {
      await execution.waitForBackground(() => true)
      for (let round = 0; round < 2 * replicationRounds && !isDone(); round++) {
        // A request may sleep before it sends. Timers come second, because the next one may be the request's timeout.
        if (round >= replicationRounds) await execution.waitForBackground(isDone, 1)
        if (!isDone()) await this.#replicate()
      }
    }
    if (execution.isControl && !client?.startsWith(auditor)) await execution.waitForTimeouts(isDone)
    else await execution.waitForBackground(isDone)
  }

  async #request(step: SystemStep): Promise<void> {
    const { operation, client = '', key = '', value = 0 } = step
    const spec = this.#spec
    const node = this.#route(step)
    const session = getOrMake(this.#sessions, client, () => ({ client }))
    // A write replaces the siblings that its client has read, so a client reads first.
    if (operation === 'read' || this.#profile.hasSiblings) {
      const read = { ...step, node, operation: 'read', isAtPrimary: node === this.#primaries.at(-1) }
      const isRead = await this.#execution.call(read, `${client}: read ${key} at node ${node}`, async () =>
        this.#parseRead(await spec.read(this.#cluster, node, key, session)),
      )
      if (operation === 'read' || !isRead) return
    }
    const text = `${client}: ${operation} ${key}${operation === 'write' ? ` := ${value}` : ''} at node ${node}`
    await this.#execution.call({ ...step, node }, text, async () => {
      if (operation === 'write') return requireAccepted(await spec.write(this.#cluster, node, key, value, session))
      return requireAccepted(await spec.delete?.(this.#cluster, node, key, session))
    })
  }

  /**
   * Returns the node that gets a request. A client may write to a deposed primary, but not to a node that never was one, as after a
   * failover that chose another.
   */
  #route({ operation, node }: SystemStep): number {
    const needsPrimary = operation !== 'read' && this.#spec.model === 'replication'
    return node === undefined || (needsPrimary && !this.#primaries.includes(node)) ? (this.#primaries.at(-1) as number) : node
  }

  #parseRead(result: unknown): Json {
    if (!Array.isArray(result)) return parseValue(result)
    this.#profile.hasSiblings = true
    return [...new Set(result.flatMap((sibling) => parseValue(sibling) ?? []))].sort((a, b) => a - b)
  }

  async #failOver(step: SystemStep): Promise<void> {
    const { node: candidate = 0 } = step
    if (candidate === this.#primaries.at(-1)) return
    await this.#execution.call(step, `fail over to node ${candidate}`, async () => {
      const result = await this.#spec.failover?.(this.#cluster, candidate)
      requireAccepted(result)
      const primary = typeof result === 'number' ? result : candidate
      if (!this.#nodes.includes(primary)) throw new ResultError(result, 'the number of the new primary, or nothing')
      this.#primaries.push(primary)
      return `node ${primary} is the primary`
    })
  }

  /**
   * Leaves only the links within the step's groups. It cuts before it heals, so that nothing passes through a combination of the old
   * links and the new.
   */
  async #connect(step: SystemStep): Promise<void> {
    const { groups = [] } = step
    const links = this.#nodes.flatMap((a) => this.#nodes.slice(a + 1).map((b) => ({ a, b, name: `${a} ${b}` })))
    const open = links.filter(({ a, b }) => groups.some((group) => group.includes(a) && group.includes(b)))
    const changes = {
      cut: links.filter((link) => !open.includes(link) && !this.#cut.has(link.name)),
      heal: open.filter(({ name }) => this.#cut.has(name)),
    }
    for (const operation of ['cut', 'heal'] as const) {
      const changed = changes[operation]
      if (changed.length === 0) continue
      const text = `${operation} ${changed.map(({ a, b }) => `${a}–${b}`).join(', ')}`
      await this.#execution.injectFault({ ...step, operation }, text, async () => {
        for (const { a, b } of changed) await this.#spec[operation]?.(this.#cluster, a, b)
      })
    }
    for (const { name } of changes.cut) this.#cut.add(name)
    for (const { name } of changes.heal) this.#cut.delete(name)
  }

  async #settle(): Promise<void> {
    for (let round = 0; round < replicationRounds; round++) await this.#replicate()
    await this.#execution.waitForBackground()
  }

  async #replicate(): Promise<void> {
    if (this.#spec.replicate !== undefined) await this.#execution.runHook('replicate', () => this.#spec.replicate?.(this.#cluster))
  }

  /** Lets replication finish and, unless a link is cut, records whether the nodes then agree on a key. */
  async #awaitAgreement(key: string): Promise<void> {
    await this.#finishRequests()
    await this.#settle()
    if (this.#cut.size === 0) await this.#readEverywhere(key, witness)
  }

  /** Reads a key at every node. While the results differ it tries again, because reads may repair, and a remote node may be slow. */
  async #readEverywhere(key: string, reader: string): Promise<void> {
    const execution = this.#execution
    for (let round = 0; round < (execution.isRealTime ? 20 : 2); round++) {
      if (round > 0) await this.#settle()
      const { length } = execution.calls
      for (const node of this.#nodes) await this.#takeStep({ operation: 'read', client: `${reader} ${node}`, node, key })
      const results = execution.calls.slice(length).flatMap(({ outcome }) => (outcome.kind === 'ok' ? [JSON.stringify(outcome.value)] : []))
      if (new Set(results).size === 1) return
    }
  }

  /** Makes the final reads of a key. */
  async #audit(key: string): Promise<void> {
    await this.#readEverywhere(key, auditor)
    if (!this.#execution.calls.some(({ step, outcome }) => step.client?.startsWith(auditor) && step.key === key && outcome.kind === 'ok'))
      throw new Error(`no node answered a read of ${key}, although no link was cut any more`)
  }
}

/** Runs node drivers in `checkCluster`, with one live process for each node. */
import type { Untyped } from '../../cluster/disk.ts'
import type { Incarnation } from '../../cluster/engine/simulator.ts'
import { type NodeHost, RequestError, type RunOutside } from '../../cluster/node-host.ts'
import type { ClusterNodeContext } from '../../cluster/options.ts'
import { badOption } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { suggest } from '../../core/names.ts'
import { validateOptions } from '../../core/options.ts'
import { RandomStream } from '../../core/random-stream.ts'
import { requireDriverKind } from './driver-kind.ts'
import { DriverPool } from './driver-pool.ts'
import { type NodeDriver, type NodeOutput, unstartedNode } from './node-driver.ts'
import type { JsonObject, NodeAnswer, NodeInput } from './protocol.ts'

export interface DriverHostOptions {
  /** The shell command that starts the driver. */
  readonly command: string
  /** The driver's working directory. Defaults to the current one. */
  readonly cwd?: string
  /** The real time that one reply may take; 10 s by default. */
  readonly timeoutMs?: number
  /** Returns the `config` of a node's `start` input. */
  readonly config?: (id: number) => JsonObject
  /**
   * Maps each timer's name to the delay from when a node offers it until it fires: a time or a range, in virtual milliseconds. By default,
   * the delay varies between runs.
   */
  readonly timers?: Readonly<Record<string, number | readonly [minMs: number, maxMs: number]>>
}

/** A driver's node, as calls and properties see it. */
export interface DriverNode {
  readonly id: number
  /** The `state` of the driver's last reply. */
  readonly state: Untyped
  /** Sends a request, and resolves with the value of its answer. */
  request(f: string, value?: Json): Promise<Untyped>
}

/** The range from which each run draws a timer's typical delay. A disk write is quicker than that. */
const defaultTimerMs = { min: 50, max: 500, disk: 3 } as const

export class DriverHost implements NodeHost {
  readonly defaultRuns = 500
  readonly network: 'unordered' | 'fifo'
  readonly #options: DriverHostOptions
  readonly #pool: DriverPool
  #driver: NodeDriver
  /** The ID in `#driver` of each node's current state, indexed by node. */
  #states: number[] = []
  readonly #requestIds: Set<number> = new Set()
  readonly #offeredTimers: Set<string> = new Set()

  constructor(options: DriverHostOptions) {
    validateOptions('checkCluster: driver', options, { command: true, cwd: true, timeoutMs: true, config: true, timers: true })
    const { command, cwd = process.cwd(), timeoutMs, timers = {} } = options
    for (const [name, delay] of Object.entries(timers)) {
      const [minMs = 0, maxMs = minMs] = [delay].flat()
      if (!(minMs >= 1 && maxMs >= minMs && Number.isFinite(maxMs)))
        throw badOption(`checkCluster: driver.timers.${name} is ${JSON.stringify(delay)}; give milliseconds, such as 100 or [150, 300]`)
    }
    this.#options = options
    this.#pool = new DriverPool({ driver: command, cwd, ...(timeoutMs !== undefined && { driverTimeoutMs: timeoutMs }) })
    try {
      requireDriverKind(this.#pool.processOf(0), 'node')
      this.#driver = this.#pool.createDriver()
    } catch (error) {
      void this.close()
      throw error
    }
    this.network = this.#driver.greeting.network
  }

  start({ id, peers, send, onMessage }: ClusterNodeContext, node: Incarnation, runOutside: RunOutside): Promise<DriverNode> {
    const pending = new Map<number, (answer: NodeAnswer) => void>()
    /** Maps the name of each timer that the node currently offers to a function that cancels it. */
    const timers = new Map<string, () => void>()
    const view = { id, state: {}, request: (f: string, value: Json = null) => this.#request(f, value, pending, give) }
    const give = (input: NodeInput): void => runOutside(() => this.#step(node, input), apply)
    const apply = (output: NodeOutput): void => {
      if ('failed' in output) {
        node.simulator.fail({ property: 'noFailure', message: `node ${id} fails: ${output.failed}` })
        return
      }
      view.state = output.state
      for (const { to, message } of output.sent) send(to, message)
      for (const answer of output.answers) pending.get(answer.id)?.(answer)
      for (const [name, cancel] of timers) if (!output.timers.includes(name) && timers.delete(name)) cancel()
      for (const name of output.timers.filter((offered) => !timers.has(offered))) {
        this.#offeredTimers.add(name)
        const fire = (): unknown => timers.delete(name) && give({ do: 'timer', name })
        timers.set(name, node.startTimer(this.#drawDelay(name, node), fire, undefined, name))
      }
    }
    onMessage((message, from) => give({ do: 'receive', from, message }))
    const config = this.#options.config?.(id)
    give(node.restarts > 0 ? { do: 'restart' } : { do: 'start', node: id, nodes: peers.length + 1, ...(config && { config }) })
    return new Promise((resolve) => runOutside(() => view, resolve))
  }

  inspect(node: unknown): unknown {
    return (node as DriverNode).state
  }

  listUnusedOptions(): string[] {
    const unused = Object.keys(this.#options.timers ?? {}).filter((name) => !this.#offeredTimers.has(name))
    return unused.map((name) => `driver.timers.${name} had no effect, because no node offered that timer.`)
  }

  async endRun(): Promise<void> {
    this.#driver = this.#pool.createDriver()
    this.#states = []
    this.#requestIds.clear()
  }

  close(): Promise<void> {
    return this.#pool.close()
  }

  #step({ id, simulator }: Incarnation, input: NodeInput): NodeOutput {
    const { requests } = this.#driver.greeting
    if (input.do === 'request' && !requests.includes(input.f))
      throw badOption(`checkCluster: the driver does not declare the request "${input.f}"${suggest(input.f, requests)}`)
    const logged = simulator.log && this.#pool.processOf(id)
    // Discards the output of earlier runs.
    if (input.do === 'start') logged?.takeStderr()
    const output = this.#driver.step(this.#states[id] ?? unstartedNode, input)
    simulator.log?.addStderr(logged?.takeStderr() ?? '')
    this.#states[id] = output.id
    return output
  }

  async #request(
    f: string,
    value: Json,
    pending: Map<number, (answer: NodeAnswer) => void>,
    give: (input: NodeInput) => void,
  ): Promise<Json> {
    // In the protocol families a write's ID is its value, and drivers rely on that. Other IDs begin above the unique values.
    let id = Number.isSafeInteger(value) && (value as number) > 0 ? (value as number) : 1000
    while (this.#requestIds.has(id)) id = Math.max(id + 1, 1000)
    this.#requestIds.add(id)
    give({ do: 'request', id, f, value })
    const answer = await new Promise<NodeAnswer>((resolve) => pending.set(id, resolve))
    if (answer.outcome === 'ok') return answer.value
    throw new RequestError(`the driver answered with the outcome ${answer.outcome}`, answer.outcome)
  }

  #drawDelay(name: string, { random, simulator }: Incarnation): number {
    const { min, max, disk } = defaultTimerMs
    const typicalMs = name === 'disk' ? disk : new RandomStream(simulator.plan.seed, ...Buffer.from(name)).logUniform(min, max)
    const [minMs = 1, maxMs = minMs] = [this.#options.timers?.[name] ?? [typicalMs, 2 * typicalMs]].flat()
    return minMs + random.below(maxMs - minMs + 1)
  }
}

/** Runs Maelstrom programs in `checkCluster`. A crash kills the node's process, and its files survive. */
import type { Untyped } from '../cluster/disk.ts'
import type { Incarnation } from '../cluster/engine/simulator.ts'
import { type NodeHost, RequestError, type RunOutside } from '../cluster/node-host.ts'
import type { ClusterNodeContext } from '../cluster/options.ts'
import { badOption } from '../core/errors.ts'
import { validateOptions } from '../core/options.ts'
import type { Value } from '../core/value.ts'
import { requirePosix } from '../io/posix.ts'
import { ProcessReaper } from '../io/reaper.ts'
import { nodeNames } from './document.ts'
import { FreshFolders } from './fresh-folders.ts'
import { type Body, bodyJson, definiteErrors, errorText, type Message, NodeFault, readMessage } from './message.ts'
import { type IdleStatus, NodeProcess, type NodeProgram } from './node-process.ts'
import { resolveProgram } from './program.ts'
import { startServices } from './services.ts'
import { createTopologyRequest } from './topology.ts'

export interface MaelstromHostOptions {
  /** The path of a Node.js program. */
  readonly bin: string
  /** The program's command-line arguments. */
  readonly args?: readonly string[]
  /** The directory against which `bin` is resolved. Each run gets a copy of it. Defaults to the current directory. */
  readonly folder?: string
  /**
   * Returns a request that a node must acknowledge after each `init`. Without it, the nodes are offered Maelstrom's grid in a `topology`
   * request once a call has sent `broadcast`.
   */
  readonly setup?: (name: string, names: readonly string[]) => Body
}

/** A Maelstrom node, as calls and properties see it. */
export interface MaelstromNode {
  readonly id: number
  /** Sends a request's body as a client, and resolves with the reply's body. An `error` reply rejects with an error that has its `code`. */
  request(body: Body): Promise<Untyped>
}

const client = 'c1'

/** The processes, services and requests of one run, shared by its nodes. */
interface RunResources {
  readonly program: NodeProgram
  readonly services: ReturnType<typeof startServices>
  readonly reaper: ProcessReaper
  /** The latest process of each node, indexed by node ID. */
  readonly processes: NodeProcess[]
  /** The callbacks that receive the replies to the client's requests, indexed by `msg_id` - 1. Any node may reply to a request. */
  readonly requests: ((reply: Body) => void)[]
  /** Whether a call has sent `broadcast`. The nodes of other workloads may not understand `topology`. */
  isBroadcast: boolean
}

export class MaelstromHost implements NodeHost {
  /** Every run starts new processes. */
  readonly defaultRuns = 100
  readonly #setup: MaelstromHostOptions['setup']
  readonly #reaper: ProcessReaper
  readonly #folders: FreshFolders
  readonly #untested: Set<string> = new Set()
  #run: RunResources

  constructor(options: MaelstromHostOptions) {
    validateOptions('checkCluster: maelstrom', options, { bin: true, args: true, folder: true, setup: true })
    requirePosix('running Maelstrom nodes')
    const program = resolveProgram({ folder: process.cwd(), ...options })
    if (program.clock !== 'virtual')
      throw badOption(
        `checkCluster: ${options.bin} is not a Node.js program, so its clock cannot be simulated; use a driver, or counterpoint maelstrom`,
      )
    this.#setup = options.setup
    this.#reaper = new ProcessReaper()
    this.#folders = new FreshFolders(program, this.#reaper)
    this.#run = this.#createRun()
  }

  async start(context: ClusterNodeContext, node: Incarnation, runOutside: RunOutside): Promise<MaelstromNode> {
    const hosted = new HostedProgram(this.#run, context, node, runOutside)
    const { name, names } = hosted
    await hosted.request({ type: 'init', node_id: name, node_ids: names })
    context.onMessage(({ '~src': src, ...body }, from) => hosted.give({ src: src ?? names[from], dest: name, body }))
    if (this.#setup !== undefined) await hosted.request(this.#setup(name, names))
    else hosted.lacksTopology = true
    return { id: node.id, request: (body) => hosted.request(body) }
  }

  listUntested(): string[] {
    return [...this.#untested]
  }

  async endRun(): Promise<void> {
    await Promise.all(this.#run.processes.map((process) => process.kill()))
    this.#folders.release(this.#run.program)
    this.#run = this.#createRun()
  }

  close(): Promise<void> {
    return this.#reaper.end()
  }

  #createRun(): RunResources {
    const program = { ...this.#folders.make(), untested: this.#untested }
    return { program, services: startServices(), reaper: this.#reaper, processes: [], requests: [], isBroadcast: false }
  }
}

/** A node's process from its start until it crashes or the run ends. Its clock is brought up to date before each input. */
class HostedProgram {
  readonly names: readonly string[]
  readonly name: string
  /** Whether the program is initialized, and is still to be offered the grid. */
  lacksTopology = false
  readonly #run: RunResources
  readonly #context: ClusterNodeContext
  readonly #node: Incarnation
  readonly #runOutside: RunOutside
  #process: NodeProcess | undefined
  #clockMs = 0
  #cancelTimer: (() => void) | undefined

  constructor(run: RunResources, context: ClusterNodeContext, node: Incarnation, runOutside: RunOutside) {
    this.names = nodeNames(context.peers.length + 1)
    this.name = this.names[node.id] as string
    this.#run = run
    this.#context = context
    this.#node = node
    this.#runOutside = runOutside
  }

  async request(body: Body): Promise<Body> {
    this.#run.isBroadcast ||= body.type === 'broadcast'
    const reply = await new Promise<Body>((resolve) => {
      this.give({ src: client, dest: this.name, body: { ...body, msg_id: this.#run.requests.push(resolve) } })
    })
    if (reply.type !== 'error') return reply
    const code = Number(reply['code'])
    throw Object.assign(new RequestError(errorText(reply), definiteErrors.has(code) ? 'fail' : 'info'), { code })
  }

  /** Runs the program's due timers, and then passes it the message, if any. */
  give(message?: Message): void {
    if (this.lacksTopology && this.#run.isBroadcast) {
      this.lacksTopology = false
      // A program that finds its peers in another way may reject the request.
      this.request(createTopologyRequest(this.names, 'grid')).catch(() => {})
    }
    const exchange = (): Promise<IdleStatus | NodeFault> =>
      this.#exchange(message).catch((error) => (error instanceof NodeFault ? error : Promise.reject(error)))
    this.#runOutside(exchange, (status) => {
      if (status instanceof NodeFault) throw status
      const stderr = this.#process?.takeStderr() ?? ''
      this.#node.simulator.log?.addStderr(stderr)
      for (const line of this.#process?.takeLines() ?? []) this.#route(readMessage(this.name, line))
      this.#cancelTimer?.()
      if (status.next !== null) this.#cancelTimer = this.#node.startTimer(status.next, () => this.give())
    })
  }

  async #exchange(message: Message | undefined): Promise<IdleStatus> {
    const { program, processes, reaper } = this.#run
    const { id, random, simulator } = this.#node
    const nowMs = Math.floor(simulator.nowMs)
    if (this.#process === undefined) {
      await processes[id]?.kill()
      this.#process = processes[id] = new NodeProcess(this.name, { ...program, startMs: nowMs }, random.below(2 ** 31), reaper)
      this.#clockMs = nowMs
    }
    const status = await this.#process.advance(nowMs - this.#clockMs)
    this.#clockMs = nowMs
    return message === undefined ? status : this.#process.send(bodyJson({ ...message, body: message.body as Value }))
  }

  #route({ src, dest, body }: Message): void {
    const node = this.#node
    const service = this.#run.services.get(dest)
    // A node may forward a client's request under the client's name.
    if (this.names.includes(dest)) this.#context.send(this.names.indexOf(dest), { ...body, ...(src !== this.name && { '~src': src }) })
    else if (dest === client) {
      if (node.isAlive) this.#run.requests[Number(body.in_reply_to) - 1]?.(body)
    } else if (service === undefined)
      throw new NodeFault(this.name, 'unknown-receiver', `${this.name} sent a message to ${dest}, which does not exist`)
    else if (node.beginEffect()) {
      const reply = service.apply(src, body, node.random.below(service.picks(src)))
      const answer = { src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id ?? null } }
      node.schedule(1 + node.random.below(node.simulator.plan.latencyMs), `${dest} replies ${bodyJson(reply)}`, () => this.give(answer))
    }
  }
}

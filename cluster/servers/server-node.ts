/** A simulated node that stands for a real database or for a replica. Its connections are simulated, and a relay executes their requests. */
import { createServer, type Socket } from 'node:net'
import type { RelayNode, RelayReply, RelayRequest } from '../../servers/relay/relay.ts'
import type { LoggedExchange } from '../engine/log.ts'
import type { Incarnation } from '../engine/simulator.ts'
import type { RunOutside } from '../node-host.ts'
import { frameConnection } from '../sandbox/tcp.ts'

/** The idle time after which a server probes a connection, and so frees the locks of a client whose machine has died. */
const keepAliveMs = 60_000

/** The members that a node shares with the other nodes of its relay. */
export interface ServerGroup {
  readonly port: number
  /** The record of each request, if the run keeps those. */
  readonly exchanges: WeakMap<RelayRequest, LoggedExchange>
  /** Brings the states of all nodes up to date. */
  refresh(): Promise<void> | undefined
  /** Sends what the relay has produced while it worked for a node. It runs as that node. */
  publish(node: ServerNode): void
  /** Called when a request arrives, if the run has a log. */
  noteRequest(node: Incarnation, client: number, exchange: LoggedExchange): void
}

interface Connection {
  readonly outbox: (RelayReply | 'end')[]
  /** Sends what is in the outbox. */
  flush(): void
}

export class ServerNode {
  readonly id: number
  readonly relay: RelayNode
  /** The node as properties see it. It outlasts a crash, as the data does. */
  readonly view: { state: unknown } = { state: undefined }
  /** The latest life in this run. */
  life: Incarnation | undefined
  /** Whether any run has connected to the node. */
  isUsed = false
  readonly #group: ServerGroup
  /** The open connections, in the order of acceptance. */
  readonly #connections: Set<Connection> = new Set()
  #runOutside!: RunOutside

  constructor(id: number, relay: RelayNode, group: ServerGroup) {
    this.id = id
    this.relay = relay
    this.#group = group
  }

  get hasReplies(): boolean {
    for (const { outbox } of this.#connections) if (outbox.length > 0) return true
    return false
  }

  /** The date in milliseconds, with its fraction. It is `undefined` until the node has started. */
  get dateMs(): number | undefined {
    return this.life && readDate(this.life)
  }

  start(node: Incarnation, runOutside: RunOutside): void {
    this.life = node
    this.#runOutside = runOutside
    this.#connections.clear()
    const clock = {
      get dateMs(): number {
        return readDate(node)
      },
      get isSteered(): boolean {
        return node.simulator.holder !== undefined
      },
      startTimer: (delayMs: number, text: string, fire: () => Promise<void>) =>
        node.startTimer(delayMs, () => this.run(fire), undefined, text),
    }
    this.run(() => this.relay.start(clock))
    createServer({ keepAlive: true, keepAliveInitialDelay: keepAliveMs }, (socket) => this.#accept(node, socket)).listen(this.#group.port)
  }

  /** Lets the relay work within the node's current event. */
  run(work: () => Promise<void>): void {
    this.#runOutside(
      () => work().then(() => this.#group.refresh()),
      () => this.#group.publish(this),
    )
  }

  /** Sends what the relay has written to the connections. It must run as the node. */
  flush(): void {
    for (const connection of this.#connections) connection.flush()
  }

  #accept(node: Incarnation, socket: Socket): void {
    const { simulator } = node
    const { exchanges } = this.#group
    this.isUsed = true
    const outbox: Connection['outbox'] = []
    const session = this.relay.accept({ write: (reply) => outbox.push(reply), end: () => outbox.push('end') })
    const { client, send } = frameConnection(socket, (bytes) =>
      session.split(bytes).map((request) => {
        const text = simulator.log !== null || simulator.watchesReplies ? request.describe() : undefined
        const exchange = text === undefined || text.isUnknown ? undefined : { request: text }
        if (exchange !== undefined) exchanges.set(request, exchange)
        const receive = (): void => {
          if (exchange !== undefined && simulator.log !== null) this.#group.noteRequest(node, client, exchange)
          this.run(() => session.execute(request))
        }
        return { text: text?.shown, exchange, receive }
      }),
    )
    const flush = (): void => {
      for (const reply of outbox.splice(0)) {
        if (reply === 'end') {
          socket.end()
          continue
        }
        const { log, watchesReplies } = simulator
        const text = log !== null || watchesReplies ? reply.describe() : undefined
        const exchange = reply.request && exchanges.get(reply.request)
        if (watchesReplies && text !== undefined) simulator.noteReply(client, exchange?.request.code, text.isEmpty)
        if (exchange !== undefined) exchange.reply = text ?? exchange.reply ?? { shown: '', isEmpty: true }
        send({ text: text?.shown, exchange, receive: (peer) => peer.push(reply.bytes) })
      }
    }
    const connection = { outbox, flush }
    this.#connections.add(connection)
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#connections.delete(connection)
      this.run(() => session.close())
    })
    socket.resume()
  }
}

function readDate(node: Incarnation): number {
  return node.dateMs + (node.simulator.nowMs % 1)
}

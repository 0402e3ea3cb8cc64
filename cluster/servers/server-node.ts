/** A simulated node that stands for a real database. Its connections are simulated, and a relay executes their requests. */
import { createServer, type Socket } from 'node:net'
import type { Relay, RelayReply, RelayRequest } from '../../servers/relay/relay.ts'
import type { LoggedExchange } from '../engine/log.ts'
import type { Incarnation } from '../engine/simulator.ts'
import type { RunOutside } from '../node-host.ts'
import { frameConnection } from '../sandbox/tcp.ts'

/** The idle time after which a server probes a connection, and so frees the locks of a client whose machine has died. */
const keepAliveMs = 60_000

export class ServerNode {
  readonly relay: Relay
  /** The node as properties see it. It outlasts a crash, as the data does. */
  readonly view: { state: unknown } = { state: undefined }
  /** For each open connection in the order of acceptance, the function that sends what the relay has written to it. */
  readonly #flushes: Set<() => void> = new Set()
  #node: Incarnation | undefined
  #runOutside!: RunOutside

  constructor(relay: Relay) {
    this.relay = relay
  }

  /** @param dateMs the date at which the run begins */
  async beginRun(seed: number, dateMs: number): Promise<void> {
    this.#node = undefined
    await this.relay.reset(seed)
    await this.#observe(dateMs)
  }

  start(node: Incarnation, runOutside: RunOutside): void {
    this.#node = node
    this.#runOutside = runOutside
    this.#flushes.clear()
    const clock = {
      get dateMs(): number {
        return readDate(node)
      },
      get isSteered(): boolean {
        return node.simulator.holder !== undefined
      },
      startTimer: (delayMs: number, text: string, fire: () => Promise<void>) =>
        node.startTimer(delayMs, () => this.#run(fire), undefined, text),
    }
    this.#run(() => this.relay.start(clock))
    createServer({ keepAlive: true, keepAliveInitialDelay: keepAliveMs }, (socket) => this.#accept(node, socket)).listen(this.relay.port)
  }

  /** Returns a promise if the passing of time alone may have changed the state. */
  refresh(): Promise<void> | undefined {
    const dateMs = this.#node && readDate(this.#node)
    return dateMs !== undefined && this.relay.isObservationStale(dateMs) ? this.#observe(dateMs) : undefined
  }

  async #observe(dateMs: number): Promise<void> {
    if (this.relay.isObservationStale(dateMs)) this.view.state = await this.relay.observe(dateMs)
  }

  #run(work: () => Promise<void>): void {
    this.#runOutside(
      () => work().then(() => this.refresh()),
      () => {
        for (const flush of this.#flushes) flush()
      },
    )
  }

  #accept(node: Incarnation, socket: Socket): void {
    const outbox: (RelayReply | 'end')[] = []
    const exchanges = new WeakMap<RelayRequest, LoggedExchange>()
    const session = this.relay.accept({ write: (reply) => outbox.push(reply), end: () => outbox.push('end') })
    const { client, send } = frameConnection(socket, (bytes) =>
      session.split(bytes).map((request) => {
        const text = node.simulator.log !== null || node.simulator.watchesReplies ? request.describe() : undefined
        const exchange = text === undefined || text.isUnknown ? undefined : { request: text }
        if (exchange !== undefined) exchanges.set(request, exchange)
        return { text: text?.shown, exchange, receive: () => this.#run(() => session.execute(request)) }
      }),
    )
    const flush = (): void => {
      for (const reply of outbox.splice(0)) {
        if (reply === 'end') {
          socket.end()
          continue
        }
        const { log, watchesReplies } = node.simulator
        const text = log !== null || watchesReplies ? reply.describe() : undefined
        const exchange = reply.request && exchanges.get(reply.request)
        if (watchesReplies && text !== undefined) node.simulator.noteReply(client, exchange?.request.code, text.isEmpty)
        if (exchange !== undefined) exchange.reply = text ?? exchange.reply ?? { shown: '', isEmpty: true }
        send({ text: text?.shown, exchange, receive: (peer) => peer.push(reply.bytes) })
      }
    }
    this.#flushes.add(flush)
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#flushes.delete(flush)
      this.#run(() => session.close())
    })
    socket.resume()
  }
}

function readDate(node: Incarnation): number {
  return node.dateMs + (node.simulator.nowMs % 1)
}

/** The simulated clients of a run: their pending requests, and the history that they record. */
import type { HistoryEvent, Value } from '../properties/index.ts'
import { type Body, definiteErrors, errorText, NodeFault, refusalCodes } from './message.ts'
import { BadAnswer, type ClientRequest, type ClientSession, errorCode, type Workload } from './workloads/workload.ts'

/** The client timeout, in milliseconds of the cluster's clock. */
const clientTimeoutMs = 5000

export interface SimulatedClient {
  readonly name: string
  readonly node: string
  readonly session: ClientSession
  /** The process ID in the history. It changes after each indeterminate operation, as in Jepsen. */
  process: string
  crashes: number
  requests: number
  /** The number of consecutive requests that were refused. */
  refusals: number
  open: { readonly operation: ClientRequest; readonly request: number; readonly until: number } | null
}

export class ClientPool {
  readonly all: SimulatedClient[] = []
  readonly history: HistoryEvent<Value>[] = []
  /** The node that each process sends its requests to. */
  readonly nodeOf: Map<string, string> = new Map()
  /** The number of operations that ended in each error, by error text. */
  readonly errors: Map<string, number> = new Map()
  /** The number of finished operations, excluding refused ones. */
  done = 0
  readonly #workload: Workload

  constructor(workload: Workload) {
    this.#workload = workload
  }

  add(name: string, node: string): SimulatedClient {
    const client: SimulatedClient = { name, node, session: new Map(), process: name, crashes: 0, requests: 0, refusals: 0, open: null }
    this.all.push(client)
    this.nodeOf.set(name, node)
    return client
  }

  find(name: string): SimulatedClient | undefined {
    return this.all.find((client) => client.name === name)
  }

  /** Records an invocation, and returns the request body to send. */
  invoke(client: SimulatedClient, operation: ClientRequest, now: number): Body {
    const request = ++client.requests
    this.#record(client, 'invoke', operation, operation.value)
    client.open = { operation, request, until: now + clientTimeoutMs }
    return { ...this.#workload.request(operation, client.session), msg_id: request }
  }

  /**
   * Completes a client's pending operation with a node's reply. Ignores a reply to a request that is no longer pending.
   * @throws NodeFault if the workload cannot parse the reply
   */
  handleReply(node: string, name: string, reply: Body): void {
    const client = this.find(name)
    if (client === undefined || client.open === null || client.open.request !== reply.in_reply_to) return
    const { operation } = client.open
    if (reply.type !== 'error') {
      const value = parseReply(node, operation, () => this.#workload.answer(operation, reply, client.session))
      this.#complete(client, 'ok', value)
      return
    }
    const code = parseReply(node, operation, () => errorCode(reply))
    const result = this.#workload.resultOfError?.(operation, code) ?? null
    if (result !== null) {
      this.#complete(client, 'ok', result.value)
      return
    }
    const text = errorText(reply)
    this.errors.set(text, (this.errors.get(text) ?? 0) + 1)
    const before = client.refusals
    this.#complete(client, definiteErrors.has(code) ? 'fail' : 'info', operation.value)
    if (!refusalCodes.has(code)) return
    this.done--
    client.refusals = before + 1
  }

  /** Completes each operation that has timed out with `info`. */
  expire(now: number): void {
    for (const client of this.all)
      if (client.open !== null && client.open.until <= now) this.#complete(client, 'info', client.open.operation.value)
  }

  #complete(client: SimulatedClient, type: 'ok' | 'fail' | 'info', value: Value): void {
    const { open } = client
    if (open === null) return
    this.#record(client, type, open.operation, value)
    client.open = null
    client.refusals = 0
    this.done++
    if (type !== 'info') return
    client.process = `${client.name}.${++client.crashes}`
    this.nodeOf.set(client.process, client.node)
  }

  #record({ process }: SimulatedClient, type: HistoryEvent['type'], { f, key }: ClientRequest, value: Value): void {
    this.history.push({ index: this.history.length, process, type, f, value, ...(key === undefined ? {} : { key }) })
  }
}

function parseReply<T>(node: string, { f }: ClientRequest, parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof BadAnswer)) throw error
    throw new NodeFault(node, 'bad-answer', `${node} sent an invalid reply to ${f}: ${error.message}`)
  }
}

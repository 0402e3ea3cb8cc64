/**
 * Hands chunks of the frontier to other threads, ahead of the state that the search has reached, and collects their records.
 *
 * The search never waits. It expands every state that has no record when its turn comes. Each chunk starts at least a fixed distance ahead,
 * so if the threads fall behind, gaps open between the chunks, and those are the main thread's share of the work.
 */
import { UserError } from '../../core/errors.ts'
import type { Space } from '../engine/space.ts'
import { ValueChannel } from '../engine/value-channel.ts'
import type { ExpansionThread, ThreadSetup, ThreadStarter } from '../search/thread-protocol.ts'

/** The distance between the search and a new chunk, in states, if the frontier is large enough. */
const leadMax = 8192
/** The number of chunks into which the threads' lead over the search is divided, so that a thread answers before the search arrives. */
const chunksPerLead = 32
/** The greatest distance, in states, by which a chunk may end ahead of the search. It bounds the memory of the records. */
const windowStates = 8 * leadMax
/** The most unanswered orders per thread. Having several keeps a thread from idling while the search is busy. */
const ordersMax = 4

/** A thread and what it has been told. */
export interface Connection {
  readonly thread: ExpansionThread
  /** The chunks that have no receipt yet, oldest first. */
  readonly unanswered: Chunk[]
  /** The channel through which values are exchanged with the thread, or `null` until the first order. */
  channel: ValueChannel | null
  /** The number of states sent through the current channel, and the number of registering steps sent in all. */
  states: number
  registeringSteps: number
  /** The number of receipts, and the number of records that the search has used. */
  receipts: number
  usedRecords: number
}

/** Consecutive states that a thread has been asked to expand. */
export interface Chunk {
  readonly connection: Connection
  readonly channel: ValueChannel
  readonly end: number
  /** The state whose record is at index `cursor`. */
  state: number
  cursor: number
  /** The thread's encoded results for these states, or `null` until they have arrived. */
  records: Int32Array | null
}

export class Dispatcher {
  readonly connections: Connection[] = []
  readonly #space: Space
  readonly #start: ThreadStarter
  readonly #setup: ThreadSetup
  #threadsMax: number
  /** The chunks that the search has not passed, in the order of their states. */
  readonly #chunks: Chunk[] = []
  /** The first state after all chunks. */
  #next = 0

  constructor(space: Space, start: ThreadStarter, threadsMax: number, setup: ThreadSetup) {
    this.#space = space
    this.#start = start
    this.#threadsMax = threadsMax
    this.#setup = setup
  }

  /** Returns the chunk that contains a state, if there is one. States must be asked for in rising order. */
  findChunk(state: number): Chunk | undefined {
    const chunks = this.#chunks
    while (chunks.length > 0 && (chunks[0] as Chunk).end <= state) chunks.shift()
    return chunks[0] !== undefined && chunks[0].state <= state ? chunks[0] : undefined
  }

  /**
   * Reads the receipts that have arrived.
   * @throws UserError `impure` if a thread has found the model to be impure
   */
  collect(): void {
    for (const connection of this.connections)
      for (let chunk = connection.unanswered[0]; chunk !== undefined; chunk = connection.unanswered[0]) {
        const receipt = connection.thread.receive()
        if (receipt === null) break
        const { terms, records, impurity } = receipt
        if (impurity !== undefined) throw new UserError('impure', impurity)
        connection.unanswered.shift()
        connection.receipts++
        chunk.channel.readBatch(terms, 1)
        chunk.records = records
      }
  }

  /** Starts the threads that the size of the search justifies, and sends orders to those that have room. */
  dispatch(head: number): void {
    const { table, machine } = this.#space
    if (this.connections.length < Math.min(this.#threadsMax, Math.floor(table.size / machine.settings.statesPerThread))) this.#startThread()
    const lead = Math.min(leadMax, (table.size - head) >> 1)
    const length = Math.ceil(lead / chunksPerLead)
    // A thread first has to load the model, and its first chunk is likely to be late.
    for (const connection of this.connections)
      while (connection.unanswered.length < (connection.receipts === 0 ? 1 : ordersMax)) {
        const first = Math.max(this.#next, head + lead)
        if (length === 0 || first + length > Math.min(table.size, head + windowStates)) return
        this.#order(connection, first, first + length)
      }
  }

  #startThread(): void {
    const thread = this.#start()
    if (thread === null) this.#threadsMax = this.connections.length
    else this.connections.push({ thread, unanswered: [], channel: null, states: 0, registeringSteps: 0, receipts: 0, usedRecords: 0 })
  }

  #order(connection: Connection, first: number, end: number): void {
    const space = this.#space
    const { values, slots, given, settings } = space.machine
    // A machine frees nothing, so a thread starts over before it has a copy of the whole search.
    const isFresh = connection.channel === null || connection.states >= settings.threadStatesMax
    const channel = isFresh ? new ValueChannel(values, 0) : (connection.channel as ValueChannel)
    const states = new Int32Array((end - first) * slots)
    for (let id = first, at = 0; id < end; id++) {
      const state = space.peek(id)
      for (let slot = 0; slot < slots; slot++) states[at++] = channel.write(slot, state[slot] as number)
    }
    const registeringSteps = given.registry.steps.slice(connection.registeringSteps)
    connection.thread.send({ ...(isFresh && { setup: this.#setup }), registeringSteps, terms: channel.takeBatch(), states })

    const chunk = { connection, channel, end, state: first, cursor: 0, records: null }
    connection.channel = channel
    connection.states = (isFresh ? 0 : connection.states) + end - first
    connection.registeringSteps += registeringSteps.length
    connection.unanswered.push(chunk)
    this.#chunks.push(chunk)
    this.#next = end
  }
}

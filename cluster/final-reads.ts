/**
 * Makes the final reads of a run with the user's own calls. A **round** reads every key on every node that may get the call, or empties the
 * queue there. The replicas may still be catching up, so rounds are repeated until one satisfies the levels.
 */
import { isDeepStrictEqual } from 'node:util'
import { uniqBy } from '../core/collections.ts'
import { equal, keyOf, type Value } from '../core/value.ts'
import type { CallHistory, CallRecord } from './call-history.ts'
import type { CallSummary } from './consistency-options.ts'
import type { ClusterSimulator, Incarnation } from './engine/simulator.ts'

/** The access of the check to the nodes of its run. */
export interface NodeAccess {
  /** Returns the result of a node's `start`, unless that has not finished. */
  findInstance(id: number): { readonly instance: unknown } | undefined
  /** Ends the check with an error in its options, which must not be blamed on the node whose event is running. */
  reportMisuse(error: unknown): void
}

/** The least time for which a round may take. A call can be lost even after the faults, as when no leader has been elected yet. */
const minRoundMs = 1000
/**
 * The time between two rounds, as a multiple of the time since the first. If no node has had an event, an answer can change only with the
 * clock or through the read itself.
 */
const backoff = { busy: 0.5, idle: 4 } as const
/** The most removals with which one round tries to empty a queue on one node. Those of a queue that redelivers at once would never end. */
const maxRemovals = 100

export class FinalRound {
  readonly records: CallRecord[] = []
  /** The number of events that the history had when the round began. */
  readonly firstEvent: number
  /** The nodes that could not be asked, because their programs have exited. */
  readonly absent: number[] = []
  readonly #simulator: ClusterSimulator
  readonly #history: CallHistory
  readonly #nodes: NodeAccess
  readonly #deadlineMs: number
  /** The number of nodes that have not been asked yet, and of calls that have not ended. */
  #pending = 0
  /** The simulator's `nodeEventCount` when the latest call ended. */
  #eventsAtEnd = 0
  readonly #startMs: number
  readonly #waitedMs: number

  /** @param waitedMs the time since the first round began. A round may take as long, so that slow reads get to finish. */
  constructor(simulator: ClusterSimulator, history: CallHistory, nodes: NodeAccess, waitedMs: number) {
    this.#simulator = simulator
    this.#history = history
    this.#nodes = nodes
    this.firstEvent = history.events.length
    this.#startMs = simulator.nowMs
    this.#waitedMs = waitedMs
    this.#deadlineMs = simulator.nowMs + Math.max(minRoundMs, waitedMs)
  }

  /** Whether all calls have ended, or have had enough time. */
  get isOver(): boolean {
    return this.#pending === 0 || this.#simulator.nowMs >= this.#deadlineMs
  }

  /** Whether it is too early for a new round. */
  get isCurrent(): boolean {
    const { nodeEventCount, nowMs } = this.#simulator
    const intervalMs = this.#waitedMs * (nodeEventCount === this.#eventsAtEnd ? backoff.idle : backoff.busy)
    return nowMs - this.#startMs < intervalMs
  }

  /**
   * Returns whether both rounds have made the same calls, with the same results.
   * @param only the key whose results are compared. By default, all are
   */
  repeats(other: FinalRound, only: Value | undefined): boolean {
    const isRepeated = ({ name, node, key, outcome, result }: CallRecord, i: number): boolean => {
      const earlier = other.records[i] as CallRecord
      const isSameCall = name === earlier.name && node === earlier.node && key === earlier.key
      const isCompared = only === undefined || equal(key ?? null, only)
      return isSameCall && outcome === earlier.outcome && (!isCompared || isDeepStrictEqual(result, earlier.result))
    }
    return this.records.length === other.records.length && this.absent.length === other.absent.length && this.records.every(isRepeated)
  }

  /** @param isRepeated whether the call removes one item, and is repeated until it finds none */
  begin({ name, nodes, hasKey }: CallSummary, isRepeated: boolean): void {
    const used = [...this.#history.records.values()].flatMap(({ key }) => (key === undefined ? [] : [key]))
    const keys = hasKey ? uniqBy(used, (key) => keyOf(key)) : [undefined]
    for (const id of new Set(nodes)) {
      const node = this.#simulator.incarnationOf(id)
      if (!node.isAlive) this.absent.push(id)
      else for (const key of keys) this.#schedule(node, name, key, isRepeated ? maxRemovals : 1)
    }
  }

  #schedule(node: Incarnation, name: string, key: Value | undefined, callsLeft: number): void {
    this.#pending++
    node.schedule(0, 'gets a final read', () => {
      const [record, ended] = this.#history.callFinally(node, this.#nodes.findInstance(node.id)?.instance, name, key)
      this.records.push(record)
      ended.then(() => {
        this.#pending--
        this.#eventsAtEnd = this.#simulator.nodeEventCount
        if (callsLeft > 1 && (record.result ?? null) !== null) this.#schedule(node, name, key, callsLeft - 1)
      }, this.#nodes.reportMisuse)
    })
  }
}

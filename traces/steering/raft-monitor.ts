/** Checks the properties of real Raft nodes in a simulated cluster, on the states that the option `raft` shows. */
import { ids, type PredicateResult } from '../../checker/index.ts'
import type { ClusterSimulator, Incarnation } from '../../cluster/engine/simulator.ts'
import type { MonitoredRun, ProtocolMonitor } from '../../cluster/node-host.ts'
import { runAsNode } from '../../cluster/sandbox/context.ts'
import { memoize } from '../../core/collections.ts'
import { badOption, thrownText } from '../../core/errors.ts'
import { fillRecord } from '../../core/groups.ts'
import { suggest } from '../../core/names.ts'
import { clip } from '../../core/text/text.ts'
import { bookkeeping } from '../drivers/cluster.ts'
import { isLeading, logOf, type RaftCell, type RaftNodeState, raftStateSchema, updateMemory } from '../drivers/raft/node-state.ts'
import { declareNodeProperties, exercisingStates } from '../drivers/raft/properties.ts'

interface NodeCheck {
  readonly sentence: string
  /** Checks the property after the node `name` has gone from `before` to `after`. `cells` contains the latter. */
  check(cells: readonly RaftCell[], before: RaftCell | undefined, after: RaftCell, name: string): PredicateResult
}

/** The time for which a leader may show a later term without counting as its leader. */
const maxStepDownMs = 20
const expectedState = 'return { role, term, vote, log, committed }, with each entry of the log as [term, value]'
const blankCell = createCell(undefined, { role: 'follower', term: 0, log: [], committed: 0 }, false)

/** @throws UserError `bad-option` if a skipped property does not exist */
export function createRaftMonitor(show: (node: unknown) => unknown, skipped: readonly string[] = []): ProtocolMonitor {
  const all = Object.assign(
    {},
    ...exercisingStates.map(({ properties, reason }) => fillRecord(properties, reason)),
  ) as ProtocolMonitor['properties']
  const unknown = skipped.find((name) => !Object.hasOwn(all, name))
  if (unknown !== undefined)
    throw badOption(`checkCluster: skipProperties lists the unknown "${unknown}"${suggest(unknown, Object.keys(all))}`)
  const properties = Object.fromEntries(Object.entries(all).filter(([name]) => !skipped.includes(name)))
  const listChecks = memoize((nodes: number) => Object.entries(declareChecks(nodes)).filter(([name]) => name in properties))
  return { properties, createRun: (simulator) => new RaftRun(simulator, show, listChecks(listServers(simulator).length)) }
}

export class RaftRun implements MonitoredRun {
  readonly exercised: Set<string> = new Set()
  /** The last state of each node, indexed by its ID. It is absent until the node has shown one. */
  readonly cells: (RaftCell | undefined)[] = []
  readonly #simulator: ClusterSimulator
  readonly #show: (node: unknown) => unknown
  readonly #checks: readonly (readonly [name: string, check: NodeCheck])[]
  /** For each cell, the life from which it stems, its JSON text, whether the node may have changed since, and when it left its term. */
  readonly #sources: { readonly node: Incarnation; readonly text: string; isStale: boolean; steppingDownMs?: number }[] = []

  constructor(simulator: ClusterSimulator, show: (node: unknown) => unknown, checks: readonly (readonly [string, NodeCheck])[]) {
    this.#simulator = simulator
    this.#show = show
    this.#checks = checks
  }

  observe(node: Incarnation, instance: unknown): void {
    const source = this.#sources[node.id]
    // A handler that waits for a file may have changed only half of the state, such as the term but not the role.
    const text = node.pendingFileCalls > 0 ? undefined : this.#readState(node, instance)
    if (text === undefined && source !== undefined) source.isStale = true
    if (text === undefined || (source?.node === node && source.text === text && !source.isStale)) return
    const before = this.cells[node.id]
    const after = createCell(before, this.#parseState(node, text), source?.node !== node)
    if (source?.node === node && before !== undefined && isLeading(before) && isLeading(after) && after.term > before.term) {
      // A leader may store a new term before it steps down. If its storage waits for a timer, only the time shows whether it ever does.
      source.steppingDownMs ??= node.uptimeMs
      source.isStale = true
      if (node.uptimeMs - source.steppingDownMs <= maxStepDownMs) return
    }
    this.cells[node.id] = after
    this.#sources[node.id] = { node, text, isStale: false }
    for (const { properties, isMet } of exercisingStates) if (isMet(after)) for (const name of properties) this.exercised.add(name)
    const cells = listServers(this.#simulator).map((id) => this.#viewCell(id))
    for (const [property, { sentence, check }] of this.#checks) {
      const result = check(cells, before, after, this.#simulator.nameOf(node.id))
      if (result !== true) this.#simulator.fail({ property, message: String(result), sentence })
    }
  }

  /** Returns a node's cell for comparison with others. An outdated log may lack entries, so its node does not count as a leader. */
  #viewCell(id: number): RaftCell {
    const [cell = blankCell, source] = [this.cells[id], this.#sources[id]]
    return source === undefined || (source.node.isAlive && !source.isStale) ? cell : { ...cell, role: 'follower' }
  }

  /** Returns the node's state as JSON, which is also a copy, or `undefined` if the node has none. */
  #readState(node: Incarnation, instance: unknown): string | undefined {
    const { simulator } = node
    if (simulator.roles?.[node.id]?.isClient) return undefined
    let state: unknown
    try {
      state = runAsNode(node, () => this.#show(instance))
      if (!(state instanceof Promise)) return JSON.stringify(state ?? undefined)
    } catch (cause) {
      const problem = `raft throws for ${simulator.nameOf(node.id)}: ${thrownText(cause)}`
      throw Object.assign(badOption(`checkCluster: ${problem}; return null while a node has no Raft state`), { cause })
    }
    throw badOption("checkCluster: raft returned a promise; read the node's state synchronously")
  }

  #parseState({ id, simulator }: Incarnation, text: string): RaftNodeState {
    const { data, error } = raftStateSchema.safeParse(JSON.parse(text))
    const reject = (problem: string, remedy: string): Error =>
      badOption(`checkCluster: raft returned ${clip(text, 200)} for ${simulator.nameOf(id)}: ${problem}; ${remedy}`)
    if (data === undefined) throw reject(`${error.issues[0]?.path.join('.') || 'the result'}: ${error.issues[0]?.message}`, expectedState)
    if (this.cells[id] === undefined && data.committed > logOf(data).length)
      throw reject('committed exceeds the log', 'count the committed entries of the log, and set compacted if it omits its first entries')
    return data
  }
}

/** Returns the IDs of the nodes that are not mere clients. */
export function listServers({ plan, roles }: ClusterSimulator): number[] {
  return ids(plan.nodes).filter((id) => !roles?.[id]?.isClient)
}

function createCell(before: RaftCell | undefined, state: RaftNodeState, hasRestarted: boolean): RaftCell {
  const memory = updateMemory(before ?? null, state, hasRestarted ? { do: 'restart' } : { do: 'timer', name: '' })
  return { ...state, [bookkeeping]: { id: 0, timers: [], memory } }
}

function declareChecks(nodes: number): Record<string, NodeCheck> {
  return declareNodeProperties<NodeCheck>(
    {
      always: (sentence, parts) => ({
        sentence,
        check: (node) => {
          for (const name in parts) {
            const result = parts[name]?.({ node })
            if (result !== true) return result ?? true
          }
          return true
        },
      }),
      step: (sentence, _, check) => ({
        sentence,
        check: (_cells, before, after, name) => {
          const result = before === undefined || check(before, after)
          return result === true || `on ${name}, ${result}`
        },
      }),
    },
    nodes,
  )
}

/** Notices the addresses that nodes try to reach and that no node binds, such as that of a database. */
import { createGap, describeGap, type Gap } from '../../core/gaps.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { isGroupAddress, isLocalHost, listNamedNodes, type PortTable } from './addresses.ts'

const maxListed = 5
/** A node that has bound no port when a run fails this early may still be starting. */
const startupMs = 60_000
const servicesByPort: Readonly<Record<number, string>> = {
  2379: 'etcd',
  3306: 'MySQL',
  4222: 'NATS',
  5432: 'PostgreSQL',
  5672: 'RabbitMQ',
  6379: 'Redis',
  9092: 'Kafka',
  11211: 'Memcached',
  27017: 'MongoDB',
}

/** The record of one check. An address that a node has bound in any run is never reported. */
export class UnboundAddresses {
  /** The gap of each address that a node has tried to reach, or `null` if the address is known to be bound. */
  readonly #findings: Map<string, Gap | null> = new Map()
  /** The judgements that wait for the end of the current run. */
  readonly #pending: Set<() => void> = new Set()

  /** Judges the addresses of the current run now, for a caller that concludes before it stops the run. */
  judgePending(): void {
    for (const judge of this.#pending) judge()
  }

  /** Returns the gaps of the addresses that were unbound in all finished runs. */
  listGaps(): Gap[] {
    return [...this.#findings.values()].filter((finding) => finding !== null)
  }

  /** Returns complete sentences about the first of those addresses, for the report of a failure. */
  explain(): string[] {
    return this.listGaps().slice(0, maxListed).map(describeGap)
  }

  /** Routes as `PortTable.route` does, and records the address if it is still unbound at the end of the run. */
  route(ports: PortTable<unknown>, node: Incarnation, port: number, host: string, address = `${host}:${port}`): number[] {
    const receivers = ports.route(node, port, host)
    if (this.#findings.get(address) === null || isGroupAddress(host)) return receivers
    const judge = (): void => {
      this.#pending.delete(judge)
      if (ports.listOwners(node, port, host).length > 0) this.#record(address, null)
      else if (!this.#findings.has(address)) this.#record(address, createUnboundGap(ports, node, port, host, address))
    }
    if (receivers.length > 0) this.#record(address, null)
    else {
      this.#pending.add(judge)
      node.simulator.observer.onStop(judge)
    }
    return receivers
  }

  exportFindings(): Record<string, Gap | null> {
    return Object.fromEntries(this.#findings)
  }

  /** Adds the findings of the other processes of a campaign. */
  importFindings(findings: Readonly<Record<string, Gap | null>>): void {
    for (const [address, finding] of Object.entries(findings)) this.#record(address, finding)
  }

  recordUnknownName({ simulator, id }: Incarnation, name: string): void {
    const cause = `The host ${name}, which ${simulator.nameOf(id)} looked up, is not simulated.`
    this.#record(name, createGap('unbound-address', { subject: name, cause }))
  }

  #record(address: string, finding: Gap | null | undefined): void {
    if (finding === undefined || (finding !== null && this.#findings.has(address))) return
    this.#findings.set(address, finding)
  }
}

/** Returns `undefined` if the run ended too early to tell. */
function createUnboundGap(ports: PortTable<unknown>, node: Incarnation, port: number, host: string, address: string): Gap | undefined {
  const { simulator } = node
  const attempt = `which ${simulator.nameOf(node.id)} tried to reach`
  const bindings = ports.listListeners(simulator)
  const named = listNamedNodes(simulator, host)
  if (named.length > 0) {
    const others = new Set(bindings.filter((binding) => named.includes(binding.node.id)).map((binding) => String(binding.port)))
    if (others.size === 0 && simulator.violation !== null && simulator.nowMs < startupMs) return undefined
    const cause = `No node has bound ${address}, ${attempt}: ${host} listens on ${joinWithAnd([...others]) || 'no port'}.`
    return createGap('unbound-address', { subject: address, cause, remedy: 'Correct the port.' })
  }
  const owners = new Set(bindings.filter((binding) => binding.port === port).map((binding) => simulator.nameOf(binding.node.id)))
  if (owners.size > 1 && isLocalHost(host)) {
    const cause = `The address ${address}, ${attempt}, is ambiguous: ${joinWithAnd([...owners])} have bound that port.`
    return createGap('unbound-address', { subject: address, cause, remedy: 'Use the host of one of them.' })
  }
  const service = port in servicesByPort ? ` (${servicesByPort[port]})` : ''
  const cause = `No node has bound ${address}${service}, ${attempt}, and servers outside the cluster are not simulated.`
  return createGap('unbound-address', { subject: address, cause })
}

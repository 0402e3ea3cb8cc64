/** Notices the addresses that nodes try to reach and that no node binds, such as that of a database. */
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
  /** The warning about each address that a node has tried to reach, or `null` if the address is known to be bound. */
  readonly #findings: Map<string, string | null> = new Map()
  readonly #warnings: Set<string>

  /** @param warnings the warnings of the check, in which this object keeps its own up to date */
  constructor(warnings: Set<string>) {
    this.#warnings = warnings
  }

  /** Returns complete sentences about the addresses that were unbound in all finished runs. */
  explain(): string[] {
    return [...this.#findings.values()].filter((finding) => finding !== null).slice(0, maxListed)
  }

  /** Routes as `PortTable.route` does, and records the address if it is still unbound at the end of the run. */
  route(ports: PortTable<unknown>, node: Incarnation, port: number, host: string, address = `${host}:${port}`): number[] {
    const receivers = ports.route(node, port, host)
    if (this.#findings.get(address) === null || isGroupAddress(host)) return receivers
    const judge = (): void => {
      if (ports.listOwners(node, port, host).length > 0) this.#record(address, null)
      else if (!this.#findings.has(address)) this.#record(address, describeUnbound(ports, node, port, host, address))
    }
    if (receivers.length > 0) this.#record(address, null)
    else node.simulator.observer.onStop(judge)
    return receivers
  }

  exportFindings(): Record<string, string | null> {
    return Object.fromEntries(this.#findings)
  }

  /** Adds the findings of the other processes of a campaign. */
  importFindings(findings: Readonly<Record<string, string | null>>): void {
    for (const [address, finding] of Object.entries(findings)) this.#record(address, finding)
  }

  recordUnknownName({ simulator, id }: Incarnation, name: string): void {
    this.#record(name, `The host ${name}, which ${simulator.nameOf(id)} looked up, is not simulated. ${outsideRemedy}`)
  }

  #record(address: string, finding: string | null | undefined): void {
    if (finding === undefined || (finding !== null && this.#findings.has(address))) return
    for (const warning of this.explain()) this.#warnings.delete(warning)
    this.#findings.set(address, finding)
    for (const warning of this.explain()) this.#warnings.add(warning)
  }
}

const outsideRemedy = 'Add a node that stands in for it, or test code that uses a real server with the faults of checkRaces.'

/** Returns `undefined` if the run ended too early to tell. */
function describeUnbound(ports: PortTable<unknown>, node: Incarnation, port: number, host: string, address: string): string | undefined {
  const { simulator } = node
  const attempt = `which ${simulator.nameOf(node.id)} tried to reach`
  const bindings = ports.listListeners(simulator)
  const named = listNamedNodes(simulator, host)
  if (named.length > 0) {
    const others = new Set(bindings.filter((binding) => named.includes(binding.node.id)).map((binding) => String(binding.port)))
    if (others.size === 0 && simulator.violation !== null && simulator.nowMs < startupMs) return undefined
    return `No node has bound ${address}, ${attempt}: ${host} listens on ${joinWithAnd([...others]) || 'no port'}.`
  }
  const owners = new Set(bindings.filter((binding) => binding.port === port).map((binding) => simulator.nameOf(binding.node.id)))
  if (owners.size > 1 && isLocalHost(host))
    return `The address ${address}, ${attempt}, is ambiguous: ${joinWithAnd([...owners])} have bound that port. Use the host of one of them.`
  const service = port in servicesByPort ? ` (${servicesByPort[port]})` : ''
  return `No node has bound ${address}${service}, ${attempt}, and servers outside the cluster are not simulated. ${outsideRemedy}`
}

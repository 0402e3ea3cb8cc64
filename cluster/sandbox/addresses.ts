/**
 * Routes simulated sockets. Tests usually give each node its own port on one host, or the same port on hosts of their own, and both work:
 * an address belongs to the node that has bound it.
 */
import type { AddressInfo } from 'node:net'
import { getOrMake } from '../../core/get-or-make.ts'
import type { ClusterSimulator, Incarnation } from '../engine/simulator.ts'

export interface PortBinding<Socket> {
  readonly node: Incarnation
  readonly host: string
  readonly port: number
  /** `null` once it is closed. The binding remains, so that messages to a node that is down are still routed to it. */
  socket: Socket | null
}

const anyHost = '0.0.0.0'
const loopback = '127.0.0.1'
const firstEphemeralPort = 49_152

function normalizeHost(host: string): string {
  return host === '' || host === '::' ? anyHost : host === 'localhost' || host === '::1' ? loopback : host
}

function ownAddress({ id }: Incarnation): string {
  return `10.0.0.${id + 1}`
}

/** Returns the address from which a socket's traffic to `target` appears to come. */
export function sourceAddress({ node, host, port }: PortBinding<unknown>, target: string): AddressInfo {
  const address = host !== anyHost ? host : [loopback, anyHost].includes(normalizeHost(target)) ? loopback : ownAddress(node)
  return { address, family: 'IPv4', port }
}

export function createSocketError(syscall: string, code: string, address = ''): Error {
  return Object.assign(new Error(`${syscall} ${code} ${address}`.trimEnd()), { code, syscall })
}

/** The bound ports of one transport protocol. */
export class PortTable<Socket> {
  /** By run and port, the latest binding of each node. */
  readonly #runs: WeakMap<ClusterSimulator, Map<number, Map<number, PortBinding<Socket>>>> = new WeakMap()

  /** Binds a port, or an unused one for 0. Returns `null` if the node has already bound it. */
  bind(node: Incarnation, socket: Socket | null, requestedPort = 0, host = ''): PortBinding<Socket> | null {
    const ports = getOrMake(this.#runs, node.simulator, () => new Map<number, Map<number, PortBinding<Socket>>>())
    let port = requestedPort || firstEphemeralPort + ports.size
    while (!requestedPort && ports.has(port)) port++
    if (this.find(node, port) !== null) return null
    const binding = { node, host: normalizeHost(host), port, socket }
    getOrMake(ports, port, () => new Map()).set(node.id, binding)
    return binding
  }

  /** Returns the node's open socket on a port. */
  find(node: Incarnation, port: number): Socket | null {
    const binding = this.#runs.get(node.simulator)?.get(port)?.get(node.id)
    return binding?.node === node ? binding.socket : null
  }

  /** Returns the IDs of the nodes that an address reaches: at most one, unless it is a broadcast or multicast address. */
  route(sender: Incarnation, port: number, target: string): number[] {
    const host = normalizeHost(target)
    const bindings = [...(this.#runs.get(sender.simulator)?.get(port)?.values() ?? [])]
    if (/^2(2[4-9]|3\d)\.|\.255$|^ff..:/.test(host)) return bindings.map(({ node }) => node.id)
    const exact = bindings.filter((binding) => binding.host === host)
    const named = /^10\.0\.0\.(\d+)$/.exec(host)
    if (exact.length === 0 && named !== null) return bindings.flatMap(({ node }) => (ownAddress(node) === host ? [node.id] : []))
    const ids = (exact.length > 0 ? exact : bindings.filter((binding) => [binding.host, host].includes(anyHost))).map(({ node }) => node.id)
    return ids.length <= 1 ? ids : ids.filter((id) => id === sender.id && host === loopback)
  }
}

/**
 * Routes simulated sockets. Tests usually give each node its own port on one host, or the same port on hosts of their own, and both work:
 * an address belongs to the node that has bound it. Programs also have host names, and no other name reaches them.
 */
import type { AddressInfo } from 'node:net'
import { getSystemErrorMap } from 'node:util'
import { getOrMake } from '../../core/get-or-make.ts'
import type { ClusterSimulator, Incarnation } from '../engine/simulator.ts'

export interface PortBinding<Socket> {
  readonly node: Incarnation
  readonly host: string
  readonly port: number
  /** Whether other sockets of the node may bind the same address, if they allow that too. */
  readonly isShared: boolean
  /** `null` once it is closed. The binding remains, so that messages to a node that is down are still routed to it. */
  socket: Socket | null
}

const anyHost = '0.0.0.0'
const loopback = '127.0.0.1'
const firstEphemeralPort = 49_152

export function normalizeHost(host: string): string {
  return host === '' || host === '::' ? anyHost : host === 'localhost' || host === '::1' ? loopback : host
}

export function isLocalHost(host: string): boolean {
  return [loopback, anyHost].includes(normalizeHost(host))
}

export function addressOf(node: number): string {
  return `10.0.0.${node + 1}`
}

/** Returns the IDs of the nodes that have a host name. As in DNS, case does not matter, and URLs do not preserve it. */
export function listNamedNodes({ roles = [] }: ClusterSimulator, name: string): number[] {
  const wanted = name.toLowerCase()
  return roles.flatMap(({ host, program }, id) => (host.toLowerCase() === wanted || program.toLowerCase() === wanted ? [id] : []))
}

/** Returns the address from which a socket's traffic to `target` appears to come. */
export function sourceAddress({ node, host, port }: PortBinding<unknown>, target: string): AddressInfo {
  const address = host !== anyHost ? host : isLocalHost(target) ? loopback : addressOf(node.id)
  return { address, family: 'IPv4', port }
}

/** Returns the address that a socket reports for the peer that it has connected to. */
export function targetAddress(port: number, target: string): AddressInfo {
  const host = normalizeHost(target)
  return { address: host === anyHost ? loopback : host, family: 'IPv4', port }
}

/** Returns whether an address is a broadcast or multicast address. */
export function isGroupAddress(host: string): boolean {
  return /^2(2[4-9]|3\d)\.|\.255$|^ff..:/.test(host)
}

/** @throws RangeError `ERR_SOCKET_BAD_PORT`, as Node does */
export function parsePort(given: unknown, lowest: 0 | 1): number {
  const port = typeof given === 'number' || (typeof given === 'string' && given.trim() !== '') ? Number(given) : Number.NaN
  if (Number.isInteger(port) && port >= lowest && port < 65_536) return port
  throw createUsageError('ERR_SOCKET_BAD_PORT', `Port should be >= ${lowest} and < 65536. Received ${String(given)}.`, RangeError)
}

/** Creates the error with which Node rejects a wrong call. */
export function createUsageError(code: string, message: string, Type: new (message: string) => Error = Error): Error {
  return Object.assign(new Type(message), { code })
}

const systemErrors = new Map([...getSystemErrorMap()].map(([errno, [code, description]]) => [code, { errno, description }]))

/** Creates the error of a failed system call. A Unix socket has an address but no port. */
export function createSocketError(syscall: string, code: string, address?: string, port?: number): Error {
  const { errno, description } = systemErrors.get(code) ?? {}
  const problem = syscall === 'listen' ? `${code}: ${description}` : code
  const message = `${syscall} ${problem} ${address ?? ''}${port ? `:${port}` : ''}`.trimEnd()
  return Object.assign(new Error(message), { errno, code, syscall }, address && { address }, port && { port })
}

export function createLookupError(hostname: string, syscall = 'getaddrinfo', code = 'ENOTFOUND'): Error {
  const errno = syscall === 'getaddrinfo' ? systemErrors.get('EAI_NONAME')?.errno : undefined
  return Object.assign(new Error(`${syscall} ${code} ${hostname}`), { errno, code, syscall, hostname })
}

/** The bound ports of one transport protocol. */
export class PortTable<Socket> {
  /** The bindings, keyed by run, port and node. Each list has the latest binding and those that were open when it was made. */
  readonly #runs: WeakMap<ClusterSimulator, Map<number, Map<number, PortBinding<Socket>[]>>> = new WeakMap()

  /** Binds a port, or an unused one for 0. Returns `null` if the node has already bound the address. */
  bind(node: Incarnation, socket: Socket | null, requestedPort = 0, requestedHost = '', isShared = false): PortBinding<Socket> | null {
    const ports = getOrMake(this.#runs, node.simulator, () => new Map<number, Map<number, PortBinding<Socket>[]>>())
    let port = requestedPort || firstEphemeralPort + ports.size
    while (!requestedPort && ports.has(port)) port++
    const host = normalizeHost(requestedHost)
    const open = this.#listOpen(node, port)
    const overlapping = open.filter((other) => other.host === host || [other.host, host].includes(anyHost))
    if (overlapping.some((other) => !(isShared && other.isShared))) return null
    const binding = { node, host, port, isShared, socket }
    getOrMake(ports, port, () => new Map()).set(node.id, [...open, binding])
    return binding
  }

  /** Returns the node's open sockets that receive what `route` has sent to it. As in Linux, the last one bound wins a shared address. */
  find(node: Incarnation, port: number, target: string): Socket[] {
    const host = normalizeHost(target)
    const open = this.#listOpen(node, port)
    if (isGroupAddress(host)) return open.map(({ socket }) => socket as Socket)
    const reachesAnyHost = host === anyHost || host === addressOf(node.id) || node.simulator.roles !== undefined
    const binding = open.findLast((one) => one.host === host) ?? open.findLast((one) => reachesAnyHost || one.host === anyHost)
    return binding === undefined ? [] : [binding.socket as Socket]
  }

  /** Returns the IDs of the nodes that an address reaches: at most one, unless it is a broadcast or multicast address. */
  route(sender: Incarnation, port: number, target: string): number[] {
    const owners = this.listOwners(sender, port, target)
    if (owners.length <= 1 || isGroupAddress(target)) return owners
    const open = this.#listBindings(sender.simulator, port).filter(({ node, socket }) => node.isAlive && socket !== null)
    const listening = owners.filter((id) => open.some(({ node }) => node.id === id))
    return [sender.random.pick(listening.length > 0 ? listening : owners)]
  }

  /** Returns the IDs of the nodes among which `route` chooses. */
  listOwners(sender: Incarnation, port: number, target: string): number[] {
    const { simulator } = sender
    const { roles } = simulator
    const host = normalizeHost(target)
    const bindings = this.#listBindings(simulator, port)
    const listNodes = (matches: (binding: PortBinding<Socket>) => boolean): number[] => [
      ...new Set(bindings.filter(matches).map(({ node }) => node.id)),
    ]
    if (isGroupAddress(host)) return listNodes(() => true)
    const named = listNamedNodes(simulator, host)
    if (named.length > 0) return listNodes(({ node }) => named.includes(node.id))
    const exact = listNodes((binding) => binding.host === host)
    if (exact.length === 0 && /^10\.0\.0\.\d+$/.test(host)) return listNodes(({ node }) => addressOf(node.id) === host)
    if (roles !== undefined) {
      const ids = isLocalHost(host) ? listNodes(() => true) : exact
      if (ids.includes(sender.id)) return [sender.id]
      return new Set(ids.map((id) => roles[id]?.program)).size === 1 ? ids : []
    }
    const ids = exact.length > 0 ? exact : listNodes((binding) => [binding.host, host].includes(anyHost))
    return ids.length <= 1 ? ids : ids.filter((id) => id === sender.id && host === loopback)
  }

  /** Returns the bindings of a run that are open, or were when their nodes stopped. */
  listListeners(simulator: ClusterSimulator): PortBinding<Socket>[] {
    const ports = [...(this.#runs.get(simulator)?.keys() ?? [])]
    return ports.flatMap((port) => this.#listBindings(simulator, port)).filter(({ socket }) => socket !== null)
  }

  #listBindings(simulator: ClusterSimulator, port: number): PortBinding<Socket>[] {
    return [...(this.#runs.get(simulator)?.get(port)?.values() ?? [])].flat()
  }

  #listOpen(node: Incarnation, port: number): PortBinding<Socket>[] {
    const bindings = this.#runs.get(node.simulator)?.get(port)?.get(node.id) ?? []
    return bindings.filter((binding) => binding.node === node && binding.socket !== null)
  }
}

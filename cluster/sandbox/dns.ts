/** Simulates `node:dns`. `localhost` and the host names of nodes have IPv4 addresses. No other name or record exists. */
import dns from 'node:dns'
import { isIP } from 'node:net'
import { promisify } from 'node:util'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { addressOf, createLookupError, listNamedNodes, normalizeHost } from './addresses.ts'
import { simulateMethods } from './context.ts'
import type { UnboundAddresses } from './unbound-addresses.ts'

interface QueryOptions {
  readonly all?: boolean
  readonly ttl?: boolean
}

/** Returns the result of the function's promise version, or throws its error. */
type Query = (node: Incarnation, name: string, options?: QueryOptions | string | null) => object

export function simulateDns(patches: Patches, unbound: UnboundAddresses): void {
  const listAddresses = (node: Incarnation, name: string, syscall: string): string[] => {
    if (isIP(name)) return [name]
    if (!name || name === 'localhost') return [normalizeHost('localhost')]
    const addresses = listNamedNodes(node.simulator, name).map(addressOf)
    if (addresses.length === 0) {
      unbound.recordUnknownName(node, name)
      throw createLookupError(name, syscall)
    }
    // Round-robin DNS.
    return [...addresses.splice(node.random.below(addresses.length)), ...addresses]
  }
  const lookup: Query = (node, name, options) => {
    const results = listAddresses(node, name, 'getaddrinfo').map((address) => ({ address, family: isIP(address) }))
    return (options as QueryOptions | null)?.all ? results : (results[0] as object)
  }
  const resolve4: Query = (node, name, options) =>
    listAddresses(node, name, 'queryA').map((address) => ((options as QueryOptions | null)?.ttl ? { address, ttl: 0 } : address))
  const resolveOther: Query = (node, name) => {
    listAddresses(node, name, 'query')
    throw createLookupError(name, 'query', 'ENODATA')
  }
  const resolve: Query = (node, name, type = 'A') => (type === 'A' ? resolve4 : resolveOther)(node, name)
  const queries: Record<string, Query> = { lookup, resolve, resolve4 }
  for (const method of Object.keys(dns).filter((key) => /^(lookup|resolve|reverse)/.test(key)))
    simulateQuery(patches, method, queries[method] ?? resolveOther)
  Object.assign(dns.lookup, { [promisify.custom]: dns.promises.lookup })
}

function simulateQuery(patches: Patches, method: string, query: Query): void {
  const callBack = (node: Incarnation, name: string, ...args: unknown[]): void => {
    const callback = args.pop() as () => void
    try {
      const result = query(node, name, args[0] as QueryOptions)
      process.nextTick(callback, null, ...(Array.isArray(result) ? [result] : Object.values(result)))
    } catch (error) {
      process.nextTick(callback, error)
    }
  }
  for (const target of [dns, dns.Resolver.prototype]) simulateMethods(patches, target, { [method]: callBack })
  for (const target of [dns.promises, dns.promises.Resolver.prototype])
    simulateMethods(patches, target, { [method]: async (...args: Parameters<Query>) => query(...args) })
}

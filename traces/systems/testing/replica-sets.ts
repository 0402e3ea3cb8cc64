/** A primary with backups, a quorum store and a store with siblings, each with planted bugs. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ReplicaSession, ReplicaSetSpec } from '../contract.ts'

interface Entry {
  readonly key: string
  readonly value: number | null
  readonly time: number
  /** The siblings that the entry replaces, transitively. */
  readonly replaces?: readonly Entry[]
}

class Cluster {
  readonly logs: Entry[][]
  readonly cut: Set<string> = new Set()
  readonly leaders: Set<number> = new Set([0])
  primary = 0
  writes = 0

  constructor(nodes: number) {
    this.logs = Array.from({ length: nodes }, () => [])
  }

  getLog(node: number): Entry[] {
    return this.logs[node] as Entry[]
  }

  listReachable(node: number): number[] {
    return [...this.logs.keys()].filter((other) => !this.cut.has([node, other].sort().join()))
  }

  requireMajority(node: number): void {
    if (2 * this.listReachable(node).length <= this.logs.length) throw new Error('no quorum')
  }

  gossip(node: number): void {
    for (const other of this.listReachable(node)) this.logs[other] = [...new Set([...this.getLog(other), ...this.getLog(node)])]
  }
}

const network = {
  start: (nodes: number) => new Cluster(nodes),
  cut: (cluster: Cluster, a: number, b: number) => cluster.cut.add(`${a},${b}`),
  heal: (cluster: Cluster, a: number, b: number) => cluster.cut.delete(`${a},${b}`),
  restart: () => {},
}

function replicate(cluster: Cluster): void {
  for (const node of cluster.logs.keys()) cluster.gossip(node)
}

/**
 * Returns the adapter of an in-memory primary with backups, which `variants` modify. By default, a write needs a majority, and replicas
 * forward reads. Replication runs on a timer.
 */
export function connectPrimaryBackup(...variants: readonly string[]): ReplicaSetSpec<Cluster> {
  const has = (variant: string): boolean => variants.includes(variant)
  const ship = (cluster: Cluster): void => {
    const source = cluster.getLog(cluster.primary)
    for (const node of cluster.listReachable(cluster.primary)) {
      const kept = has('no truncation') ? cluster.getLog(node) : []
      cluster.logs[node] = [...kept, ...source.slice(kept.length)]
      if (node !== cluster.primary) cluster.leaders.delete(node)
    }
  }
  const write = (cluster: Cluster, node: number, key: string, value: number | null, session: ReplicaSession): void => {
    if (has('deposed writes') ? !cluster.leaders.has(node) : node !== cluster.primary) throw new Error('not the primary')
    if (!has('async')) cluster.requireMajority(node)
    session['token'] = { key, value, time: 0 }
    cluster.getLog(node).push(session['token'])
    if (!has('async')) ship(cluster)
  }
  return {
    ...network,
    model: 'replication',
    guarantee: 'linearizable',
    start: (nodes) => {
      const cluster = new Cluster(nodes)
      setInterval(ship, 1000, cluster)
      return cluster
    },
    write,
    delete: (cluster, node, key, session) => write(cluster, node, key, null, session),
    read: async (cluster, node, key, session) => {
      if (has('replicas refuse') && node !== cluster.primary) throw new Error('not the primary')
      while (has('tokens') && session['token'] && !cluster.getLog(node).includes(session['token'])) await sleep(1000)
      const isLocal = has('local reads') || has('tokens') || (has('deposed reads') && cluster.leaders.has(node))
      const log = cluster.getLog(isLocal ? node : cluster.primary)
      if (!has('reads keep token')) session['token'] = log.at(-1)
      return log.findLast((entry) => entry.key === key)?.value
    },
    failover: (cluster, candidate) => {
      const ahead = cluster.listReachable(candidate).find((node) => cluster.getLog(node).length > cluster.getLog(candidate).length)
      cluster.primary = has('promotes any') ? candidate : (ahead ?? candidate)
      cluster.leaders.add(cluster.primary)
      return cluster.primary
    },
  }
}

/** The last writer wins. By default, requests need a majority, and reads write back. */
export function connectQuorum(variant = ''): ReplicaSetSpec<Cluster> {
  const isLocal = ['one replica', 'ties', 'last message wins', 'no tombstones'].includes(variant)
  const write = (cluster: Cluster, node: number, key: string, value: number | null): void => {
    if (value === null && variant === 'no tombstones') {
      for (const other of cluster.listReachable(node)) cluster.logs[other] = []
      return
    }
    const entry = { key, value, time: variant === 'ties' ? Date.now() : ++cluster.writes }
    for (const other of cluster.listReachable(node)) cluster.getLog(other).push(entry)
    if (!isLocal) cluster.requireMajority(node)
  }
  return {
    ...network,
    ...(variant !== 'no write-back' && { replicate }),
    model: 'dynamo',
    guarantee: 'linearizable',
    write,
    delete: (cluster, node, key) => write(cluster, node, key, null),
    restart: (cluster, node) => {
      if (variant === 'in memory') cluster.logs[node] = []
    },
    read: (cluster, node, key) => {
      if (!isLocal) cluster.requireMajority(node)
      const replicas = isLocal ? [node] : cluster.listReachable(node)
      const entries = replicas.flatMap((other) => cluster.getLog(other)).filter((entry) => entry.key === key)
      const compare = (a: Entry, b: Entry): number =>
        variant === 'versions compared as text' ? String(a.time).localeCompare(String(b.time)) : a.time - b.time
      const newest = (variant === 'last message wins' ? entries : entries.sort(compare)).at(-1)
      if (newest !== undefined && !isLocal && variant !== 'no write-back') for (const other of replicas) cluster.getLog(other).push(newest)
      return newest?.value ?? null
    },
  }
}

export function connectSiblings(variant = ''): ReplicaSetSpec<Cluster> {
  const write = (cluster: Cluster, node: number, key: string, value: number | null, session: ReplicaSession): void => {
    cluster.getLog(node).push({ key, value, time: 0, replaces: variant === 'context ignored' ? [...cluster.getLog(node)] : session[key] })
    cluster.gossip(node)
    cluster.requireMajority(node)
  }
  return {
    ...network,
    model: 'dynamo',
    guarantee: ['eventual', 'regular'],
    replicate,
    write,
    delete: (cluster, node, key, session) => write(cluster, node, key, null, session),
    read: (cluster, node, key, session) => {
      cluster.requireMajority(node)
      const entries = cluster.listReachable(node).flatMap((other) => cluster.getLog(other).filter((entry) => entry.key === key))
      session[key] = entries
      return entries.filter((entry) => !entries.some(({ replaces }) => replaces?.includes(entry))).map(({ value }) => value)
    },
  }
}

/** Keeps concurrent revisions, and reads only the winner, as PouchDB does. By default, an update replaces all of them. */
export function connectRevisions(variant = ''): ReplicaSetSpec<Cluster> {
  const listLeaves = (log: readonly Entry[], key: string): Entry[] =>
    log
      .filter((entry) => entry.key === key && entry.value !== null && !log.some(({ replaces }) => replaces?.includes(entry)))
      .sort((a, b) => b.time - a.time)
  const write = (cluster: Cluster, node: number, key: string, value: number | null): void => {
    const leaves = listLeaves(cluster.getLog(node), key)
    cluster.getLog(node).push({ key, value, time: ++cluster.writes, replaces: variant === 'keeps losers' ? leaves.slice(0, 1) : leaves })
  }
  return {
    ...network,
    model: 'dynamo',
    guarantee: 'eventual',
    replicate,
    write,
    delete: (cluster, node, key) => write(cluster, node, key, null),
    read: (cluster, node, key) => listLeaves(cluster.getLog(node), key)[0]?.value,
  }
}

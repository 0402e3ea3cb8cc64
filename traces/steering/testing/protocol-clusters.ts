/** The options of `checkCluster` for a quorum store, a replicated store and a lease service. Each takes the name of a planted mistake. */
import type { Untyped } from '../../../cluster/disk.ts'
import type { ClusterOptions } from '../../../cluster/options.ts'
import { fencedLock, keyValue } from '../../../properties/index.ts'

const load = (file: string): Promise<Untyped> => import(new URL(file, import.meta.url).href)
const [{ QuorumStore }, { Server }, { Client, Master }, { RepairingStore }, { ElectingStore }] = await Promise.all([
  load('./quorum-store.mjs'),
  load('./replica-set.mjs'),
  load('./lease-service.mjs'),
  load('./repairing-store.mjs'),
  load('./electing-store.mjs'),
])

export function describeQuorumStore(bug?: string): ClusterOptions<Untyped> {
  return {
    start: (context) => new QuorumStore(context, bug),
    calls: { write: (node, value) => node.put('x', value), read: (node) => node.get('x'), delete: (node) => node.delete('x') },
    consistency: { spec: keyValue, levels: ['eventual'] },
    loseUnsyncedWrites: true,
  }
}

export function describeRepairingStore(bug?: string): ClusterOptions<Untyped> {
  return {
    start: (context) => new RepairingStore(context, bug),
    calls: { write: (node, value) => node.write(value), read: (node) => node.read() },
    consistency: { spec: keyValue, levels: ['linearizable'] },
  }
}

export function describeReplicaSet(bug?: string): ClusterOptions<Untyped> {
  return {
    start: (context) => new Server(context, bug),
    calls: { write: (node, value) => node.write('x', value), read: (node) => node.read('x'), failover: (node) => node.promote() },
    consistency: { spec: keyValue, levels: ['eventual'], versions: 'real-time' },
  }
}

export function describeElectingStore(bug?: string): ClusterOptions<Untyped> {
  return {
    start: (context) => new ElectingStore(context, bug),
    calls: { write: (node, value) => node.write(value), read: (node) => node.read(), failover: () => {} },
    consistency: { spec: keyValue, levels: ['linearizable'] },
  }
}

export function describeLeaseService(bug?: string): ClusterOptions<Untyped> {
  return {
    start: (context) => (context.id === 0 ? new Master(context, bug) : new Client(context, bug)),
    calls: {
      acquire: { nodes: [1, 2], run: (client) => client.acquire() },
      use: { nodes: [1, 2], run: (client, token) => client.use(token) },
    },
    consistency: { spec: fencedLock, levels: ['linearizable'] },
    always: { exclusive: (nodes) => nodes.filter((node) => node.hasLease()).length <= 1 },
  }
}

/** The four implementations of a blind trial of `replay --on`, with their adapters and the trace that the trial chose for each bug. */
import { defineSystem } from 'counterpoint/drivers'
import { fencedLock, keyValue } from 'counterpoint/histories'
import { chubby, dynamo, replication, transactions } from 'counterpoint/models'
import type { Untyped } from '../../../cluster/disk.ts'
import { type ReplaySubject, replayOnNodes, replayOnSystem } from '../replay-cases.ts'

const load = (name: string): Promise<Untyped> => import(new URL(`replayed/${name}.mjs`, import.meta.url).href)
const [{ QuorumNode }, { Replica }, { LockClient, LockServer, Resource }, { Store, TxError }] = await Promise.all([
  load('quorum-store'),
  load('primary-store'),
  load('lease-service'),
  load('locking-store'),
])

const write = (node: Untyped, value: unknown): unknown => node.put('x', value)
const read = async (node: Untyped): Promise<unknown> => (await node.get('x')) ?? null
const lockClients = [2, 3]

export const replayed: readonly ReplaySubject[] = [
  {
    name: 'quorum store with hints',
    model: dynamo,
    traces: {
      tombstoneGc: { bugs: ['tombstones-collected-early'] },
      backgroundRepair: { constants: { R: 2, W: 2, readRepair: 'async' }, properties: ['linearizable'] },
      duplicateAck: { bugs: ['virtual-nodes-counted-twice'] },
      blindHandoff: { bugs: ['last-message-wins'] },
    },
    // That trace needs a node that loses its disk.
    unfollowed: ['duplicateAck'],
    replay: replayOnNodes((bug) => ({
      start: (context) => new QuorumNode({ ...context, bug }),
      calls: { write, read, delete: (node) => node.delete('x') },
      consistency: { spec: keyValue, levels: ['eventual', 'regular', 'linearizable'] },
      loseUnsyncedWrites: false,
    })),
  },
  {
    name: 'elected primary',
    model: replication,
    traces: {
      asyncAck: { bugs: ['acknowledged-before-replicated'] },
      stalePromotion: { bugs: ['promotes-the-last'] },
      localRead: { bugs: ['fencing-assumed'] },
      ackAfterStepDown: { bugs: ['fencing-assumed'] },
    },
    replay: replayOnNodes((bug) => ({
      start: (context) => new Replica({ ...context, bug }),
      calls: { write, read, failover: () => {} },
      consistency: { spec: keyValue, levels: ['no-lost-writes', 'linearizable'], versions: 'real-time' },
    })),
  },
  {
    name: 'lease server',
    model: chubby,
    traces: {
      noFence: { bugs: ['no-sequencer-check'] },
      releaseAnyOwner: { bugs: ['no-lock-delay'] },
      tokenReset: { bugs: ['no-sequencer-check'] },
      lateGrant: { bugs: ['lease-from-receipt'], properties: ['exclusive'] },
    },
    replay: replayOnNodes((bug) => ({
      nodes: 4,
      start: (context) => new ([LockServer, Resource][context.id] ?? LockClient)({ ...context, server: 0, resource: 1, bug }),
      calls: {
        acquire: { nodes: lockClients, run: async (client) => (await client.acquire()) ?? false },
        use: { nodes: lockClients, run: async (client, token) => (await client.call(1, { type: 'write', token, value: token })).ok },
        release: { nodes: lockClients, run: (client) => client.release() },
      },
      consistency: { spec: fencedLock, levels: ['linearizable'] },
      always: { exclusive: (nodes) => nodes.filter((node) => node.holds?.()).length <= 1 },
    })),
  },
  {
    name: 'store with lock timeouts',
    model: transactions,
    traces: {
      lostUpdate: { bugs: ['upgrade-without-conflict-check'] },
      absentKeyUnlocked: { bugs: ['lock-released-before-commit'] },
      undoOrder: { bugs: ['writers-do-not-wait'] },
      autocommitAfterTimeout: { bugs: ['timeout-aborts-statement-only'] },
    },
    replay: replayOnSystem((bug) =>
      defineSystem<Untyped, Untyped>({
        model: 'transactions',
        guarantee: 'serializable',
        start: () => new Store({ bug }),
        begin: (store) => store.begin(),
        read: (tx, key) => tx.read(key),
        write: (tx, key, value) => tx.write(key, value),
        commit: (tx) => tx.commit(),
        rollback: (tx) => tx.rollback(),
        isRefusal: (error) => error instanceof TxError,
      }),
    ),
  },
]

import { defineSystem } from 'counterpoint/drivers'
import { expect, it } from 'vitest'
import { ReplicaSet } from './replica-set.ts'

const connect = (readsAdvanceToken: boolean) =>
  defineSystem({
    model: 'replication',
    guarantee: ['read-your-writes', 'monotonic-reads', 'eventual'],
    start: (nodes) => new ReplicaSet(nodes, readsAdvanceToken),
    write: (replicas, _node, key, value, session) => {
      session['token'] = replicas.put(key, value)
    },
    read: (replicas, node, key, session) => {
      const { value, token } = replicas.get(node, key, session['token'])
      session['token'] = token
      return value
    },
    // Only the links to the primary carry traffic.
    cut: (replicas, a, b) => a === 0 && replicas.disconnected.add(b),
    heal: (replicas, a, b) => a === 0 && replicas.disconnected.delete(b),
    failover: null,
    restart: null,
  })

it('goes back in time if only writes advance the token', { timeout: 60_000 }, async () => {
  await expect(connect(false).assert()).rejects.toThrow(/✗ backward-read/)
})

it('keeps its session guarantees if reads advance the token too', { timeout: 60_000 }, () => connect(true).assert())

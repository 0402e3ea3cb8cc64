import { defineSystem } from 'counterpoint/drivers'
import { expect, it } from 'vitest'
import { GossipStore } from './gossip-store.ts'

const connect = (breaksTies: boolean) =>
  defineSystem({
    model: 'dynamo',
    guarantee: 'eventual',
    start: (nodes) => new GossipStore(nodes, breaksTies),
    read: (store, node, key) => store.get(node, key),
    write: (store, node, key, value) => store.put(node, key, value),
    cut: (store, a, b) => store.down.add(`${a}-${b}`),
    heal: (store, a, b) => store.down.delete(`${a}-${b}`),
    replicate: (store) => store.gossip(),
    restart: null,
  })

it('diverges if equal counters have no order', { timeout: 60_000 }, async () => {
  await expect(connect(false).assert()).rejects.toThrow(/✗ conflict-unresolved/)
})

it('is eventually consistent if the writer breaks ties', { timeout: 60_000 }, () => connect(true).assert())

/** Small replicated stores whose consistency is known. Each is correct unless it is given the name of one of its bugs. */
import type { Untyped } from '../disk.ts'
import type { ClusterNodeContext, ClusterOptions } from '../options.ts'

type Store = Pick<ClusterOptions<Untyped>, 'start' | 'calls'>

const gossipMs = 200

/** Sends each entry of the disk by itself, so that nothing orders the arrival of different entries. */
function gossipEntries({ peers, send, onMessage, disk }: ClusterNodeContext, merge: (key: Untyped, value: Untyped) => void): void {
  onMessage(([key, value]) => merge(key, value))
  setInterval(() => {
    for (const peer of peers) for (const entry of disk) send(peer, entry)
  }, gossipMs)
}

/** Returns a function that asks node 0, which answers with `serve`. It retries, and the server remembers its answers. */
function connectToServer({ send, onMessage, disk }: ClusterNodeContext, serve: (request: Untyped, from: number) => unknown): Untyped {
  const waiting = new Map<number, (answer: unknown) => void>()
  onMessage(({ id, request, answer }, from) => {
    if (request === undefined) return waiting.get(id)?.(answer)
    // A crash between these two writes would apply the request twice, so `serve` returns the entry to store with the answer.
    if (!disk.has(id)) {
      const [state, result] = serve(request, from) as [unknown, unknown]
      disk.set('state', state).set(id, result)
    }
    return send(from, { id, answer: disk.get(id) })
  })
  return (request: unknown) =>
    new Promise((resolve, reject) => {
      const id = Math.random()
      waiting.set(id, resolve)
      send(0, { id, request })
      setTimeout(() => reject(new Error('timeout')), 300)
    })
}

/** A map with a last-writer-wins register for each key, whose version counts only the writes of that key. */
export function createMap(bug?: 'ignores-peers' | 'forgets-deletions' | 'hides-own-writes' | 'goes-back'): Store {
  const key = (unique: number): string => `k${unique % 2}`
  return {
    start(context) {
      const { id, disk } = context
      const cache = new Map<string, Untyped>()
      const load = (name: string): Untyped => disk.get(name) ?? { version: 0, value: null, own: 0 }
      const merge = (name: string, cell: Untyped): void => {
        if (cell.version > load(name).version) disk.set(name, cell)
      }
      gossipEntries(context, (name, cell) => {
        merge(name, cell)
        cache.set(name, bug === 'goes-back' ? cell : load(name))
      })
      let ownCount = 0
      const put = (name: string, value: unknown): void => {
        const count = bug === 'ignores-peers' ? ownCount++ : Math.floor(load(name).version)
        if (value === null && bug === 'forgets-deletions') disk.delete(name)
        else merge(name, { version: count + 1 + id / 64, value })
      }
      const isCached = bug === 'hides-own-writes' || bug === 'goes-back'
      return { put, get: (name: string) => ((isCached && cache.get(name)) || load(name)).value }
    },
    calls: {
      put: { run: (node, value, name) => node.put(name, value), key },
      delete: { run: (node, _, name) => node.put(name, null), key },
      get: { run: (node, _, name) => node.get(name), key },
    },
  }
}

/** An observed-remove set, in which an addition wins over a concurrent removal. */
export function createSet(bug?: 'no-tombstones' | 'in-memory'): Store {
  return {
    start(context) {
      const tags: Untyped = bug === 'in-memory' ? new Map() : context.disk
      gossipEntries({ ...context, disk: tags }, (tag, entry) => {
        if (!tags.has(tag) || entry.isRemoved) tags.set(tag, entry)
      })
      return {
        add: (item: number) => void tags.set(Math.random(), { item }),
        remove(item: number) {
          for (const [tag, entry] of [...tags])
            if (entry.item === item && bug === 'no-tombstones') tags.delete(tag)
            else if (entry.item === item) tags.set(tag, { item, isRemoved: true })
        },
        read: () => new Set([...tags.values()].flatMap(({ item, isRemoved }) => (isRemoved ? [] : [item]))),
      }
    },
    calls: { add: (node, item) => node.add(item), remove: (node, item) => node.remove(item), read: (node) => node.read() },
  }
}

/** A counter with one total for each node. */
export function createCounter(bug?: 'one-total'): Store {
  return {
    start(context) {
      const { disk } = context
      const slot = bug === 'one-total' ? 0 : context.id
      gossipEntries(context, (owner, total) => total > (disk.get(owner) ?? 0) && disk.set(owner, total))
      return { increment: () => void disk.set(slot, (disk.get(slot) ?? 0) + 1), read: () => [...disk.values()].reduce((a, b) => a + b, 0) }
    },
    calls: { increment: (node) => node.increment(), read: (node) => node.read() },
  }
}

/** A log whose entries are sorted by Lamport timestamps. A node sends all of its entries at once, so it has every session guarantee. */
export function createLog(bug?: 'arrival-order' | 'single-entries' | 'own-entries' | 'outbox-in-two-writes'): Store {
  return {
    start({ id, peers, send, onMessage, disk }) {
      const load = (name = 'log'): Untyped[] => disk.get(name) ?? []
      const merge = (entries: Untyped[]): void => {
        const merged = [...load(), ...entries.filter(({ stamp }) => !load().some((entry) => entry.stamp === stamp))]
        if (merged.length > load().length) disk.set('log', bug === 'arrival-order' ? merged : merged.sort((a, b) => a.stamp - b.stamp))
      }
      onMessage(merge)
      setInterval(() => {
        const entries = bug === 'own-entries' || bug === 'outbox-in-two-writes' ? load('outbox') : load()
        for (const peer of peers)
          for (const batch of bug === 'single-entries' ? entries.map((entry) => [entry]) : [entries]) send(peer, batch)
      }, gossipMs)
      const append = (value: number): void => {
        const entry = { value, stamp: Math.floor(Math.max(0, ...load().map(({ stamp }) => stamp))) + 1 + id / 64 }
        const [log, outbox] = [
          [...load(), entry],
          [...load('outbox'), entry],
        ]
        if (bug !== 'outbox-in-two-writes') disk.set('log', log).set('outbox', outbox)
        else {
          disk.set('log', log)
          disk.set('outbox', outbox)
        }
      }
      return { append, read: () => load().map(({ value }) => value) }
    },
    calls: { append: (node, value) => node.append(value), read: (node) => node.read() },
  }
}

/** A register on node 0, which is linearizable. With `cacheMs`, a node returns what it has last read for that long. */
export function createRegister(cacheMs = 0): Store {
  return {
    start(context) {
      const ask = connectToServer(context, ({ value = context.disk.get('state') ?? null }) => [value, value])
      let cached = { value: null, untilMs: 0 }
      const read = async (): Promise<unknown> => {
        if (Date.now() < cached.untilMs) return cached.value
        const untilMs = Date.now() + cacheMs
        cached = { value: await ask({}), untilMs }
        return cached.value
      }
      return { read, write: async (value: number) => void (await ask({ value })) }
    },
    calls: { write: (node, value) => node.write(value), read: (node) => node.read() },
  }
}

/** A queue on node 0. It hands out an item again until that is acknowledged, unless it is told not to. */
export function createQueue(redelivers: boolean): Store {
  return {
    start(context) {
      const ask = connectToServer(context, ({ item, done }) => {
        const items: number[] = context.disk.get('state') ?? []
        if (item !== undefined) return [[...items, item], null]
        if (done !== undefined) return [items.filter((other) => other !== done), null]
        return [redelivers ? items : items.slice(1), items[0] ?? null]
      })
      const dequeue = async (): Promise<unknown> => {
        const item = await ask({})
        // The acknowledgement must follow the result of the call.
        if (redelivers && item !== null) setTimeout(() => ask({ done: item }).catch(() => {}))
        return item
      }
      return { dequeue, enqueue: async (item: number) => void (await ask({ item })) }
    },
    calls: { enqueue: (node, item) => node.enqueue(item), dequeue: (node) => node.dequeue() },
  }
}

/** A lock on node 0 with fencing tokens, which its holder may acquire again. With `leaseMs`, it expires. */
export function createLock(leaseMs: number = Number.POSITIVE_INFINITY, bug?: 'forgets-owner' | 'ignores-tokens'): Store['start'] {
  return (context) => {
    let hasRestarted = true
    const ask = connectToServer(context, ({ f, token }, from) => {
      const lock = context.disk.get('state') ?? { owner: null, token: 0, seen: 0 }
      if (Date.now() >= lock.untilMs || (hasRestarted && bug === 'forgets-owner')) lock.owner = null
      hasRestarted = false
      if (f === 'use') return token < lock.seen && bug !== 'ignores-tokens' ? [lock, false] : [{ ...lock, seen: token }, true]
      // Without the token, a late release would free a lock that its node has acquired again.
      if (f === 'release') return lock.owner === from && lock.token === token ? [{ ...lock, owner: null }, true] : [lock, false]
      if (lock.owner !== null && lock.owner !== from) return [lock, false]
      return [{ ...lock, owner: from, token: lock.token + 1, untilMs: Date.now() + leaseMs }, lock.token + 1]
    })
    const acquire = async (): Promise<unknown> => {
      const token = await ask({ f: 'acquire' })
      if (token !== false) context.disk.set('token', token)
      return token
    }
    return {
      acquire,
      release: () => ask({ f: 'release', token: context.disk.get('token') }),
      use: (token: number) => ask({ f: 'use', token }),
    }
  }
}

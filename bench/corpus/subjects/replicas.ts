/** Publicly reported bugs of sync engines, CRDTs and caches, which violate `eventual`. All but the mirrors run the published releases. */
import type { ClusterOptions, ClusterProgramOptions } from 'counterpoint/cluster'
import { counter, growOnlySet, keyValue, log, set } from 'counterpoint/histories'
import type { ReplicaSubject } from '../protocol-cases.ts'
import { importRelease, locateProgram, type Untyped } from '../releases.ts'

const levels = ['eventual'] as const
const key = (unique: number): string => `k${unique % 2}`

/** Returns a server and two clients from examples/found/programs. They keep their data in memory, so none may crash. */
function createPrograms(name: string, isFixed: boolean): ClusterProgramOptions['programs'] {
  return {
    server: { ...locateProgram(name, isFixed, 'server'), spare: ['crash'] },
    client: { ...locateProgram(name, isFixed, 'client'), spare: ['crash'], count: 2 },
  }
}

/**
 * Node 0 stores a set, and sends each item once to each mirror, which keeps it in memory. Without the fix, node 0 trusts its record of what it
 * has sent even if a mirror reports that it has nothing.
 */
function createMirrors(isFixed: boolean): ClusterOptions<Untyped>['start'] {
  return ({ id, peers, send, onMessage, disk }) => {
    if (id !== 0) {
      const items = new Set<number>()
      onMessage((batch: number[]) => {
        for (const item of batch) items.add(item)
        send(0, items.size)
      })
      send(0, items.size)
      return { read: () => [...items] }
    }
    const read = (): number[] => disk.get('items') ?? []
    const sentCounts = new Map<number, number>()
    const sync = (): void => {
      for (const peer of peers) {
        const batch = read().slice(sentCounts.get(peer))
        if (batch.length > 0) send(peer, batch)
        sentCounts.set(peer, read().length)
      }
    }
    onMessage((count, from) => {
      if (isFixed && count === 0) sentCounts.delete(from)
      sync()
    })
    sync()
    return {
      read,
      add(item: number) {
        disk.set('items', [...read(), item])
        sync()
      },
    }
  }
}

export const replicas: readonly ReplicaSubject[] = [
  // https://github.com/automerge/automerge-classic/pull/363. The registry has no release with the bug, so this program makes the same mistake.
  {
    name: 'mirrors: nothing is resent after a loss of data',
    symptom: /lost write/,
    create: (isFixed) => ({
      start: createMirrors(isFixed),
      // Like Automerge's protocol, this one requires a reliable, ordered channel.
      network: 'fifo',
      faults: ['crash', 'delay', 'pause'],
      calls: { add: { nodes: [0], run: (node, item) => node.add(item) }, read: (node) => node.read() },
      consistency: { spec: growOnlySet, levels },
    }),
  },
  // https://github.com/peer-base/js-delta-crdts/pull/23
  {
    name: 'delta-crdts: a removed key returns',
    package: 'delta-crdts',
    symptom: /although an acknowledged removal/,
    async create(isFixed) {
      const { default: crdt } = await importRelease('delta-crdts', isFixed, '')
      return {
        start({ id, peers, send, onMessage, disk }) {
          const map = crdt('ormap')(`node-${id}`)
          const save = (): void => void disk.set('state', map.state())
          const merge = (copy: Untyped): void => {
            // A copy loses its classes, and the buggy release does not restore those of the map's values.
            for (const [name, { type, ds }] of copy.state) copy.state.set(name, Object.assign(crdt.type(type).initial(), { type, ds }))
            map.apply(copy)
            save()
          }
          if (disk.has('state')) merge(disk.get('state'))
          onMessage(merge)
          setInterval(() => {
            for (const peer of peers) send(peer, map.state())
          }, 500)
          return { map, save }
        },
        calls: {
          add({ map, save }, item) {
            map.applySub(String(item), 'mvreg', 'write', true)
            save()
          },
          remove({ map, save }, item) {
            if (item in map.value()) map.remove(String(item))
            save()
          },
          read: ({ map }) => Object.keys(map.value()).map(Number),
        },
        consistency: { spec: set, levels },
      }
    },
  },
  // https://github.com/yjs/yjs/issues/308. 13.5.10 fixes it only for the first client of an update, and 13.5.12 for all.
  {
    name: 'yjs: a state vector skips a gap',
    package: 'yjs',
    symptom: /lost write|divergent reads/,
    create(isFixed) {
      let Y: Untyped
      return {
        async load() {
          Y = await importRelease('yjs', isFixed, '')
        },
        start({ peers, send, onMessage, disk }) {
          const doc = new Y.Doc()
          const read = (): Uint8Array => disk.get('update') ?? Y.encodeStateAsUpdate(new Y.Doc())
          const store = (update: Uint8Array): void => void disk.set('update', Y.mergeUpdates([read(), update]))
          Y.applyUpdate(doc, read())
          doc.on('update', (update: Uint8Array, origin: unknown) => {
            if (origin === 'remote') return
            store(update)
            for (const peer of peers) send(peer, { update })
          })
          onMessage(({ update, vector }, from) => {
            if (vector !== undefined) return send(from, { update: Y.diffUpdate(read(), vector) })
            store(update)
            return Y.applyUpdate(doc, update, 'remote')
          })
          setInterval(() => {
            for (const peer of peers) send(peer, { vector: Y.encodeStateVectorFromUpdate(read()) })
          }, 1000)
          return doc.getArray('list')
        },
        calls: { append: (list, item) => list.push([item]), read: (list) => list.toArray() },
        consistency: { spec: log, levels },
      }
    },
  },
  // https://github.com/Julien-R44/bentocache/pull/37
  {
    name: 'bentocache: invalidations miss a namespace',
    package: 'bentocache',
    symptom: /lost write|divergent reads/,
    create(isFixed) {
      let bento: Untyped
      let memoryDriver: Untyped
      /** Stands in for Redis. */
      let sharedLayer: unknown
      return {
        async load() {
          bento = await importRelease('bentocache', isFixed, '')
          memoryDriver = (await importRelease('bentocache', isFixed, '/drivers/memory')).memoryDriver
        },
        beforeRun() {
          sharedLayer = memoryDriver().factory({})
        },
        start({ peers, send, onMessage }) {
          const bus: Untyped = {
            setId: () => bus,
            onReconnect() {},
            subscribe: async (_: string, receive: Untyped) => onMessage(receive),
            async publish(_: string, message: unknown) {
              for (const peer of peers) send(peer, message)
            },
          }
          const store = bento
            .bentostore()
            .useL1Layer(memoryDriver())
            .useL2Layer({ options: {}, factory: () => sharedLayer })
            .useBus({ options: {}, factory: () => bus })
          // An entry that expires would count as lost.
          return new bento.BentoCache({ default: 'store', ttl: null, stores: { store } }).namespace('users')
        },
        // In both releases, an invalidation that is never delivered leaves a stale entry.
        faults: ['delay', 'duplicate', 'pause'],
        calls: {
          put: { key, run: (cache, value, name) => cache.setForever({ key: name, value }) },
          delete: { key, run: (cache, _, name) => cache.delete({ key: name }) },
          get: { key, run: (cache, _, name) => cache.get({ key: name }) },
        },
        consistency: { spec: keyValue, levels },
      }
    },
  },
  // https://github.com/share/sharedb/pull/327
  {
    name: 'sharedb: a resent operation absorbs a later one',
    package: 'sharedb',
    isSlow: true,
    symptom: /the updates add up to/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: createPrograms('sharedb', isFixed),
      calls: {
        add: { nodes: 'client', run: (client, amount) => client.add(amount) },
        read: { nodes: 'client', run: (client) => client.read() },
      },
      consistency: { spec: counter, levels },
    }),
  },
  // https://github.com/tinyplex/tinybase/issues/280
  {
    name: 'tinybase: a deletion by a listener is not synchronized',
    package: 'tinybase',
    isSlow: true,
    symptom: /thin-air read/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: createPrograms('tinybase', isFixed),
      calls: {
        add: { nodes: 'client', run: (client, item) => client.add(item) },
        // The first client deletes these rows, so no final read may contain one.
        addInvalid: { nodes: 'client', run: (client, item) => client.add(item, true) },
        read: { nodes: 'client', run: (client) => client.list() },
      },
      consistency: { spec: growOnlySet, levels },
    }),
  },
  // https://github.com/pubkey/rxdb/issues/5571
  {
    name: 'rxdb: a change that arrives during a push is dropped',
    package: 'rxdb',
    isSlow: true,
    symptom: /lost write|divergent reads/,
    create: (isFixed): ClusterProgramOptions => ({
      programs: createPrograms('rxdb', isFixed),
      // After a broken connection, both releases can overwrite a write with an older event of the stream.
      faults: ['delay', 'pause'],
      calls: {
        put: { nodes: 'client', key, run: (client, value, name) => client.put(name, value) },
        get: { nodes: 'client', key, run: (client, _, name) => client.get(name) },
      },
      consistency: { spec: keyValue, levels },
    }),
  },
]

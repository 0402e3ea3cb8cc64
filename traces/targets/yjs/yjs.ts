/**
 * CRDT replicas backed by Yjs documents. The register is a map entry. Yjs has no counter type, so a counter is either one map entry per
 * replica or, as is commonly but incorrectly done, a single shared entry.
 */
import { createRequire } from 'node:module'
import { withVersion } from '../../../servers/versions.ts'
import type { Replica, ReplicatedData } from '../../replay/replicas/replicated-data.ts'

/** Loads yjs on demand, because it is an optional dependency. */
const require = createRequire(import.meta.url)

export const yjsRemedy = 'run: npm install yjs'

/** The supported counter representations. */
export const yjsCounters = ['entry per replica', 'one entry'] as const

export function hasYjs(): boolean {
  try {
    return require.resolve('yjs') !== ''
  } catch {
    return false
  }
}

export function yjs(counter: string = yjsCounters[0]): ReplicatedData {
  const { Doc, encodeStateAsUpdate, applyUpdate } = require('yjs') as Yjs
  const { version } = require('yjs/package.json') as { readonly version: string }
  return {
    name: withVersion('yjs', version),
    counter,
    makeReplica: (self): Replica => {
      const doc = new Doc()
      // The client ID decides which concurrent write wins, and is random by default.
      doc.clientID = self + 1
      const [register, counts] = [doc.getMap('register'), doc.getMap('counts')]
      const entry = counter === 'one entry' ? 'all' : String(self)
      return {
        write: (value) => register.set('value', value),
        increment: () => counts.set(entry, (counts.get(entry) ?? 0) + 1),
        value: () => register.get('value') ?? null,
        count: () => [...counts.values()].reduce((sum, count) => sum + count, 0),
        encode: () => encodeStateAsUpdate(doc),
        merge: (update) => applyUpdate(doc, update),
      }
    },
  }
}

interface Numbers {
  get(key: string): number | undefined
  set(key: string, value: number): void
  values(): Iterable<number>
}

interface Doc {
  clientID: number
  getMap(name: string): Numbers
}

interface Yjs {
  readonly Doc: new () => Doc
  encodeStateAsUpdate(doc: Doc): Uint8Array
  applyUpdate(doc: Doc, update: Uint8Array): void
}

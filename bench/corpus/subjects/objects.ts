/** Counters, caches and loaders, whose bugs need a start within a tick, an early timer, a late reply or reordered file operations. */
import { writeFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { counter, defineSpec, register, type Spec } from 'counterpoint/properties'
import fc from 'fast-check'
import type { MarkIo, ObjectSubject } from '../object-cases.ts'
import { resetFolder } from './folder.ts'

/** A counter that reads its value and writes it back. The fix runs one operation at a time. */
function createCounter(name: string, open: (io: MarkIo) => { get(): Promise<number>; set(value: number): unknown }): ObjectSubject {
  return {
    name,
    spec: counter as unknown as Spec,
    commands: { read: fc.constant(null), add: fc.constant(1) },
    calls: { ann: [['add', 1]], bob: [['add', 1]] },
    create(isFixed, io) {
      const { get, set } = open(io)
      let last: Promise<unknown> = Promise.resolve()
      const run = (job: () => Promise<unknown>): Promise<unknown> => {
        last = isFixed ? last.then(job) : job()
        return last
      }
      return { read: () => run(get), add: (amount: number) => run(async () => void (await set((await get()) + amount))) }
    },
  }
}

/** Returns the accessors of a value, each wrapped by `wrap`. */
function openCell<T>(wrap: MarkIo, initial: T): { get(): Promise<T>; set(value: T): Promise<unknown> } {
  const cell = { value: initial }
  return { get: wrap(() => cell.value), set: wrap((value: T) => void Object.assign(cell, { value })) }
}

const makeAsync: MarkIo =
  (operation) =>
  (...args) =>
    Promise.resolve(operation(...args))

const asRegister = { spec: register as unknown as Spec, commands: { read: fc.constant(null), write: fc.integer({ min: 1, max: 9 }) } }

export const objects: readonly ObjectSubject[] = [
  createCounter('counter in memory', () => openCell(makeAsync, 0)),
  createCounter('counter in a store', (io) => openCell(io, 0)),
  createCounter('counter in a file', () => {
    const path = join(resetFolder(), 'count.txt')
    writeFileSync(path, '0')
    return { get: async () => Number(await readFile(path, 'utf8')), set: (value) => writeFile(path, String(value)) }
  }),
  {
    name: 'cache stores a late reply',
    ...asRegister,
    calls: { writer: [['write', 1]], reader: [['read']] },
    create(isFixed, io) {
      const { get, set } = openCell<number | null>(io, null)
      let cached: { readonly value: number | null } | undefined
      let [started, finished] = [0, 0]
      return {
        async read() {
          if (cached !== undefined) return cached.value
          const finishedBefore = finished
          const value = await get()
          if (!isFixed || started === finishedBefore) cached = { value }
          return value
        },
        async write(value: number) {
          started++
          cached = undefined
          await set(value)
          finished++
          cached = undefined
        },
      }
    },
  },
  {
    name: 'buffer is cleared before its flush ends',
    ...asRegister,
    create(isFixed, io) {
      const { get, set } = openCell<number | null>(io, null)
      let buffered: number | undefined
      const flush = (): void => {
        if (buffered !== undefined) void set(buffered)
        if (!isFixed) buffered = undefined
      }
      return {
        read: async () => buffered ?? get(),
        write(value: number) {
          buffered = value
          setTimeout(flush, 20)
        },
      }
    },
  },
  {
    // This is the bug of zustand and redux-persist in examples/found.
    name: 'late hydration overwrites a write',
    ...asRegister,
    create(isFixed, io) {
      let value: number | null = null
      void openCell(io, null)
        .get()
        .then((stored) => {
          value = isFixed ? (value ?? stored) : stored
        })
      return {
        read: () => value,
        write(next: number) {
          value = next
        },
      }
    },
  },
  {
    name: 'key joins a batch that was sent',
    spec: defineSpec({ name: 'rows', initial: null, operations: { load: (_, id) => ({ returns: `row ${id}` }) } }) as unknown as Spec,
    commands: { load: fc.nat(3) },
    calls: { ann: [['load', 1]], bob: [['load', 2]] },
    create(isFixed, io) {
      const fetchRows = io((ids: readonly number[]) => ids.map((id) => `row ${id}`))
      let batch: { readonly ids: number[]; rows?: Promise<string[]> } | undefined
      const send = async (ids: readonly number[]): Promise<string[]> => {
        await new Promise((resolve) => setTimeout(resolve, 10))
        if (isFixed) batch = undefined
        const rows = await fetchRows([...ids])
        if (!isFixed) batch = undefined
        return rows
      }
      return {
        async load(id: number) {
          batch ??= { ids: [] }
          const position = batch.ids.push(id) - 1
          batch.rows ??= send(batch.ids)
          return (await batch.rows)[position] ?? 'missing'
        },
      }
    },
  },
]

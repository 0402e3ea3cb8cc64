/** File-backed stores and persisted state. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { linearizable, type Schedule } from 'counterpoint/fast-check'
import { growOnlySet, register } from 'counterpoint/properties'
import fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { faultOf, isInManual, skipped, withVersion } from './found.ts'

const small = { clients: 2, operations: 3, interleavings: 20 }
const writing = { ...small, initial: 0, commands: { read: fc.constant(null), write: fc.integer({ min: 1, max: 9 }) } }
const adding = { ...small, commands: { add: fc.integer({ min: 1, max: 9 }), read: fc.constant(null) } }

/** A simulated text file. Writes are serialized, as in the packages' own file adapters. */
function fileOf(schedule: Schedule, text: string) {
  let now = text
  let written = Promise.resolve()
  const write = (all: string) => {
    now = all
  }
  const file = schedule({ read: () => now, write }, 'file')
  return {
    read: file.read,
    write: (all: string) => {
      written = written.then(() => file.write(all))
      return written
    },
  }
}

/** A simulated file behind the browser's Storage interface. */
function storageOf(schedule: Schedule, text: string) {
  const file = fileOf(schedule, text)
  return { getItem: () => file.read(), setItem: (_: string, all: string) => file.write(all), removeItem: () => file.write('') }
}

describe.skipIf(skipped !== '')(`stores${skipped}`, () => {
  afterEach(() => vi.restoreAllMocks())

  it(`${withVersion('node-persist')} drops a write that begins during another`, async (context) => {
    const { default: persist } = await import('node-persist')
    const system = (schedule: Schedule) => {
      // The typings omit `initSync`. `expiredInterval: 0` disables a scan of the whole folder every two minutes.
      const storage = persist.create({ dir: tmpdir(), expiredInterval: 0 }) as ReturnType<typeof persist.create> & { initSync(): void }
      storage.initSync()
      const file = fileOf(schedule, '{"key":"x","value":0}')
      type Done = (error: null, text?: string) => void
      const readFile = (_: string, _encoding: string, done: Done) => void file.read().then((text) => done(null, text))
      const writeFile = (_: string, text: string, _encoding: string, done: Done) => void file.write(text).then(() => done(null))
      vi.spyOn(fs, 'readFile').mockImplementation(readFile as typeof fs.readFile)
      vi.spyOn(fs, 'writeFile').mockImplementation(writeFile as typeof fs.writeFile)
      return { read: () => storage.getItem('x'), write: (value: number) => storage.setItem('x', value).then(() => null) }
    }
    // A write may wait for one of the package's timers while no other step is enabled.
    const property = linearizable(register, { ...writing, system, mayBlock: true })
    expect(await faultOf(property, context, 41)).toMatch(/^client 0: write 1, read; client 1: read, write 2\n/)
  })

  it(`${withVersion('unstorage')} reads nothing from a file that is being written`, async (context) => {
    const { createStorage } = await import('unstorage')
    const { default: driver } = await import('unstorage/drivers/fs')
    const system = (schedule: Schedule) => {
      const file = fileOf(schedule, '0')
      vi.spyOn(fs.promises, 'readFile').mockImplementation(() => file.read())
      // Like the operating system: truncate the file, then write it.
      vi.spyOn(fs.promises, 'writeFile').mockImplementation((_, text) => file.write('').then(() => file.write(String(text))))
      const storage = createStorage({ driver: driver({ base: tmpdir() }) })
      return { read: () => storage.getItem<number>('x'), write: (value: number) => storage.setItem('x', value).then(() => null) }
    }
    expect(await faultOf(linearizable(register, { ...writing, system }), context, 46)).toMatch(/✗ read → ""/)
  })

  it(`${withVersion('lowdb')} loses an update that overlaps a read`, async (context) => {
    const { Low } = await import('lowdb')
    const system = (schedule: Schedule) => {
      const file = fileOf(schedule, '[]')
      const read = async () => JSON.parse(await file.read()) as number[]
      const db = new Low<number[]>({ read, write: (all) => file.write(JSON.stringify(all)) }, [])
      return {
        add: (value: number) => db.update((all) => void all.push(value)),
        read: () => db.read().then(() => [...new Set(db.data)]),
      }
    }
    expect(await faultOf(linearizable(growOnlySet, { ...adding, system }), context, 34)).toMatch(/✗ read → \[2\]/)
  })

  it(`${withVersion('node-json-db')} loses what is pushed while it reloads`, async (context) => {
    const { JsonDB } = await import('node-json-db')
    const system = (schedule: Schedule) => {
      const file = fileOf(schedule, '{"all":[]}')
      const adapter = {
        readAsync: async () => JSON.parse(await file.read()),
        writeAsync: (data: unknown) => file.write(JSON.stringify(data)),
      }
      const db = new JsonDB({ adapter, saveOnPush: true, separator: '/' })
      return {
        add: (value: number) => db.push('/all[]', value),
        read: async () => {
          await db.reload()
          return [...new Set(await db.getObject<number[]>('/all'))]
        },
      }
    }
    // A reload that starts in the same tick as a push makes that push throw instead.
    expect(await faultOf(linearizable(growOnlySet, { ...adding, system }), context, 34)).toMatch(/✗ read → \[2\]|DataBase not loaded/)
  })

  it(`${withVersion('zustand')} with persist forgets what was set before an asynchronous storage answered`, async (context) => {
    const { createStore } = await import('zustand/vanilla')
    const { createJSONStorage, persist } = await import('zustand/middleware')
    const system = (schedule: Schedule) => {
      const storage = createJSONStorage(() => storageOf(schedule, '{"state":{"x":0},"version":0}'))
      const store = createStore(persist(() => ({ x: 0 }), { name: 'state', storage }))
      return { read: () => store.getState().x, write: (x: number) => store.setState({ x }) }
    }
    expect(await faultOf(linearizable(register, { ...writing, system }), context)).toMatch(/^client 0: write 1, read\n/)
  })

  it(`${withVersion('redux-persist')} forgets what was set before an asynchronous storage answered`, async (context) => {
    const { legacy_createStore: createStore } = await import('redux')
    const { persistReducer, persistStore } = await import('redux-persist')
    const system = (schedule: Schedule) => {
      const reducer = (state = { x: 0 }, action: { type: string; x?: number }) => ({ ...state, x: action.x ?? state.x })
      const storage = storageOf(schedule, '{"x":"0","_persist":"{}"}')
      const store = createStore(persistReducer({ key: 'state', storage }, reducer))
      persistStore(store)
      return { read: () => store.getState().x, write: (x: number) => void store.dispatch({ type: 'write', x }) }
    }
    expect(await faultOf(linearizable(register, { ...writing, system }), context)).toMatch(/^client 0: write 1, read\n/)
  })

  it(`${withVersion('typeorm')} on SQLite rolls back one transaction with another`, async (context) => {
    const { DataSource } = await import('typeorm')
    const system = async (schedule: Schedule) => {
      const think = schedule(() => {}, 'think')
      const source = await new DataSource({ type: 'sqljs' }).initialize()
      await source.query('create table t (value int)')
      const all: Promise<unknown>[] = []
      return {
        add: (value: number) => {
          const adding = source.transaction(async (t) => {
            await t.query('insert into t values (?)', [value])
            await think()
            if (value > 5) throw new Error('too great')
          })
          all.push(adding.catch(() => {}))
          return adding
        },
        read: async () => {
          await Promise.all(all)
          return (await source.query('select distinct value from t')).map(({ value }: { value: number }) => value)
        },
      }
    }
    const property = linearizable(growOnlySet, { ...adding, system, errors: () => 'fail' })
    const fault = await faultOf(property, context, 12)
    expect(isInManual(fault)).toBe(true)
    expect(fault).toMatch(/^client 0: add 6, read; client 1: add 1\n[\s\S]*✗ read → \[\]/)
  })
})

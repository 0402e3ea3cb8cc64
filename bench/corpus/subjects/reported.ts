/** Publicly reported bugs, rebuilt from the descriptions in their reports. */
import { growOnlySet, register } from 'counterpoint/histories'
import type { Spec } from 'counterpoint/properties'
import fc from 'fast-check'
import { Redis } from 'ioredis'
import { createSchema, defineOptions, type RaceProgram } from '../../../races/programs/testing/program.ts'
import type { LockSubject, ObjectSubject } from '../object-cases.ts'

type RunJob = (job: () => Promise<unknown>) => Promise<unknown>

/** Returns a function that runs one job at a time. */
function createQueue(): RunJob {
  let last: Promise<unknown> = Promise.resolve()
  return (job) => {
    last = last.then(job)
    return last
  }
}

/**
 * A woken waiter takes the mutex without testing it, although it may have been locked again since the release.
 * https://github.com/KallistiOS/KallistiOS/pull/643
 */
const retakenMutex: LockSubject = {
  name: 'mutex is retaken before its waiter runs',
  create(isFixed) {
    const wakers: (() => void)[] = []
    let isHeld = false
    return {
      async acquire() {
        while (isHeld) {
          await new Promise<void>((wake) => wakers.push(wake))
          if (!isFixed) break
        }
        isHeld = true
      },
      release() {
        isHeld = false
        wakers.shift()?.()
      },
    }
  },
}

/**
 * A release hands its permit to a waiter, and also counts it as free.
 * https://github.com/Shopify/quilt/pull/1394
 */
const doubledPermit: LockSubject = {
  name: 'handover doubles a permit',
  create(isFixed) {
    const wakers: (() => void)[] = []
    let free = 1
    return {
      async acquire() {
        if (free > 0) free--
        else await new Promise<void>((wake) => wakers.push(wake))
      },
      release() {
        if (wakers.length === 0 || !isFixed) free++
        wakers.shift()?.()
      },
    }
  },
}

/**
 * A removal, here a write of null, clears the local tier and then the shared one. A read in between copies the old value back.
 * https://github.com/ZiggyCreatures/FusionCache/issues/613
 */
const refilledTier: ObjectSubject = {
  name: 'local tier is refilled during a removal',
  spec: { ...register, initial: 1 } as unknown as Spec,
  commands: { read: fc.constant(null), write: fc.option(fc.integer({ min: 1, max: 9 })) },
  calls: { remover: [['write', null]], reader: [['read']] },
  create(isFixed, io) {
    const enqueue = createQueue()
    let local: number | null = 1
    let shared: number | null = 1
    const getShared = io(() => shared)
    const setShared = io((value: number | null) => {
      shared = value
    })
    async function fill(): Promise<number | null> {
      local = await getShared()
      return local
    }
    async function store(value: number): Promise<void> {
      await setShared(value)
      local = value
    }
    async function remove(): Promise<void> {
      local = null
      await setShared(null)
    }
    return {
      read: async () => local ?? enqueue(fill),
      write(value: number | null) {
        if (value !== null) return enqueue(() => store(value))
        return isFixed ? enqueue(remove) : remove()
      },
    }
  },
}

/**
 * A store saves its snapshots outside its lock, so an older one can replace a newer one. A read returns what a restart would load.
 * https://github.com/TYRMars/Jarvis/issues/115
 */
const overtakenSnapshot: ObjectSubject = {
  name: 'older snapshot is saved last',
  spec: growOnlySet as unknown as Spec,
  commands: { read: fc.constant(null), add: fc.integer({ min: 1, max: 9 }) },
  calls: { ann: [['add', 1]], bob: [['add', 2]] },
  create(isFixed, io) {
    const enqueue = createQueue()
    const items = new Set<number>()
    let saved: readonly number[] = []
    const load = io(() => saved)
    const save = io((snapshot: readonly number[]) => {
      saved = snapshot
    })
    return {
      read: () => load(),
      add(item: number) {
        const update = (): Promise<void> => save([...items.add(item)])
        return isFixed ? enqueue(update) : update()
      },
    }
  },
}

/**
 * All waiting edits await the running one, and start together when it ends. It takes three callers to lose an edit.
 * https://github.com/workadventure/workadventure/pull/5591
 */
const sharedWait: RaceProgram = {
  name: 'waiting edits start together',
  servers: ['redis'],
  symptom: /no serial order.*room:items/s,
  async open(variant, urls) {
    const redis = new Redis(urls.redis)
    function createRacyQueue(): RunJob {
      let running: Promise<unknown> | undefined
      return async (job) => {
        if (running !== undefined) await running
        running = job().finally(() => {
          running = undefined
        })
        return running
      }
    }
    const place = (item: string) => (enqueue: RunJob) =>
      enqueue(async () => redis.set('room:items', `${await redis.get('room:items')} ${item}`))
    const options = defineOptions({
      setup: () => redis.set('room:items', 'door').then(variant === 'fixed' ? createQueue : createRacyQueue),
      calls: { ann: place('desk'), bob: place('lamp'), cat: place('rug') },
    })
    return { options, close: () => redis.quit() }
  },
}

/**
 * Clearing a cache reads its index, and then deletes the listed keys and the whole index. A key that is indexed in between can never be cleared.
 * https://github.com/jaredwray/keyv/pull/881
 */
const orphanedKey: RaceProgram = {
  name: 'clear orphans a new key',
  servers: ['redis'],
  symptom: /no serial order.*this schedule:[^\n]*entries:new/s,
  async open(variant, urls) {
    const [writer, cleaner] = [new Redis(urls.redis), new Redis(urls.redis)]
    const index = 'entries:index'
    async function put(key: string): Promise<void> {
      if (variant === 'fixed') await writer.multi().set(key, 'value').sadd(index, key).exec()
      else await writer.set(key, 'value').then(() => writer.sadd(index, key))
    }
    async function clear(): Promise<void> {
      const keys = await cleaner.smembers(index)
      if (keys.length === 0) return
      if (variant === 'fixed') await cleaner.multi().del(keys).srem(index, keys).exec()
      else await cleaner.del(...keys, index)
    }
    const options = defineOptions({
      setup: () => writer.del(index, 'entries:new').then(() => put('entries:old')),
      calls: { put: () => put('entries:new'), clear },
    })
    return { options, close: () => Promise.all([writer.quit(), cleaner.quit()]) }
  },
}

export const reportedLocks: readonly LockSubject[] = [retakenMutex, doubledPermit]
export const reportedObjects: readonly ObjectSubject[] = [refilledTier, overtakenSnapshot]
/** A queue locks a job's row to deduplicate it, which excludes nobody while the row is missing; see docs/results/bugs-found.md. */
const lockOnMissingRow: RaceProgram = {
  name: 'lock on a missing row',
  servers: ['postgres'],
  symptom: /throws "duplicate key value/,
  async open(variant, urls) {
    const pool = await createSchema(urls.postgres, 'missing_row', 'create table jobs (id text primary key)')
    async function enqueue(): Promise<string> {
      const client = await pool.connect()
      try {
        await client.query('begin')
        if ((await client.query("select from jobs where id = 'mail' for update")).rowCount === 1) return 'duplicate'
        const { rowCount } = await client.query(`insert into jobs values ('mail') ${variant === 'fixed' ? 'on conflict do nothing' : ''}`)
        return rowCount === 1 ? 'queued' : 'duplicate'
      } finally {
        await client.query('commit').finally(() => client.release())
      }
    }
    const options = defineOptions({ setup: () => pool.query('delete from jobs'), calls: { first: enqueue, second: enqueue } })
    return { options, close: () => pool.end() }
  },
}

export const reportedPrograms: readonly RaceProgram[] = [sharedWait, orphanedKey, lockOnMissingRow]

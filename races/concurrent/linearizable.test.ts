import { stat } from 'node:fs/promises'
import fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { type ClientSchedule, type Commands, type ConcurrentOptions, consistent, linearizable } from '../../api/fast-check.ts'
import { counter, mutex, queue, register } from '../../properties/index.ts'

const nothing = fc.constant(null)

/** A lock that records its owner. Unless `checksOwner` is set, any client can release it. */
function createLock(checksOwner: boolean) {
  return (schedule: ClientSchedule) => {
    let owner: number | null = null
    const lock = schedule({
      take: (client: number): boolean => {
        if (owner !== null) return false
        owner = client
        return true
      },
      free: (client: number): void => {
        if (owner === null || (checksOwner && owner !== client)) throw new Error('not locked by this client')
        owner = null
      },
    })
    return { acquire: () => lock.take(schedule.client()), release: () => lock.free(schedule.client()) }
  }
}

const commands = { acquire: nothing, release: nothing }
const misusedMutex = { ...mutex, precondition: () => true }
const locks = (checksOwner: boolean) => linearizable(misusedMutex, { commands, system: createLock(checksOwner), errors: () => 'fail' })

it('schedule.client() identifies the calling client', { tags: 'slow' }, async () => {
  const right = locks(true)
  await fc.assert(right, { numRuns: 20 })
  const { counterexample } = await fc.check(locks(false), { seed: 1 })
  expect(String(counterexample?.[0])).toBe('client 0: acquire; client 1: release')
})

it('teardown runs after every interleaving, and can call a wrapped dependency', async () => {
  let [opened, closed] = [0, 0]
  let close = async (): Promise<unknown> => null
  const system = (schedule: ClientSchedule) => {
    opened++
    const pool = schedule({ end: () => closed++ })
    close = () => pool.end()
    return createLock(false)(schedule)
  }
  const { failed } = await fc.check(linearizable(misusedMutex, { commands, system, errors: () => 'fail', teardown: () => close() }), {
    seed: 1,
  })
  expect([failed, opened > 1, closed]).toEqual([true, true, opened])
})

it('tried counts programs, exhausted programs and interleavings', async () => {
  const short = linearizable(mutex, { commands, system: createLock(true), errors: () => 'fail', clients: 2, operations: 1 })
  await fc.assert(short, { numRuns: 5 })
  expect(short.tried).toMatchObject({ programs: 5, whole: 5 })
  const few = linearizable(mutex, { commands, system: createLock(true), errors: () => 'fail', interleavings: 1 })
  await fc.assert(few, { numRuns: 5 })
  expect(few.tried).toEqual({ programs: 5, whole: 0, interleavings: 5 })
})

it('a command receives only an input and a key, and schedule.client() throws outside a command', { tags: 'slow' }, async () => {
  const counts = new Set<number>()
  const system = (schedule: ClientSchedule) => {
    expect(() => schedule.client()).toThrow('no client is active')
    return { write: (...given: readonly unknown[]) => void counts.add(given.length) }
  }
  await fc.assert(linearizable(register, { commands: { write: fc.nat(3) }, system }), { numRuns: 3 })
  expect([...counts]).toEqual([2])
})

interface Table {
  get(): Promise<number>
  set(value: number): Promise<void>
}

function createTable(): Table {
  let n = 0
  return {
    get: async () => n,
    set: async (value) => {
      n = value
    },
  }
}

async function incrementRacily(table: Table): Promise<number> {
  const n = (await table.get()) + 1
  await table.set(n)
  return n
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

type CounterOptions = ConcurrentOptions<Commands>

/** Returns the failure of a counter, or `passed`. */
async function checkCounter(system: CounterOptions['system'], options: Partial<CounterOptions> = {}, numRuns = 30): Promise<string> {
  const property = linearizable(counter, { commands: { increment: nothing }, system, ...options })
  const { failed, errorInstance } = await fc.check(property, { seed: 1, numRuns })
  return failed ? (errorInstance as Error).message : 'passed'
}

describe('a lost update is found', () => {
  const sources: Record<string, (schedule: ClientSchedule) => () => Promise<number>> = {
    'in a flat dependency': (schedule) => {
      const db = schedule(createTable())
      return () => incrementRacily(db)
    },
    'in a nested member': (schedule) => {
      const db = schedule({ tables: { visits: createTable() } })
      return () => incrementRacily(db.tables.visits)
    },
    'in an element of a nested array': (schedule) => {
      const db = schedule({ shards: [createTable()] })
      return () => incrementRacily(db.shards.find(() => true) as Table)
    },
    'on a pooled connection': (schedule) => {
      const table = createTable()
      const pool = schedule({ connect: async () => table })
      return async () => incrementRacily(await pool.connect())
    },
    'on a connection whose methods return promises without being async': (schedule) => {
      const table = createTable()
      const pool = schedule({ connect: (): Table => ({ get: () => table.get(), set: (n) => table.set(n) }) })
      return async () => incrementRacily(await pool.connect())
    },
    'on a connection that is passed to a callback': (schedule) => {
      const table = createTable()
      const db = schedule({ transaction: async (body: (table: Table) => Promise<number>) => body(table) })
      return () => db.transaction(incrementRacily)
    },
    'after six other calls': (schedule) => {
      const [db, other] = [schedule(createTable()), schedule(createTable())]
      return async () => {
        for (let i = 0; i < 6; i++) await other.get()
        return incrementRacily(db)
      }
    },
    'if a load that began with the system ends late': (schedule) => {
      const cell = { n: 0 }
      void schedule(createTable())
        .get()
        .then((n) => Object.assign(cell, { n }))
      return async () => ++cell.n
    },
    'across a long timer': () => {
      const table = createTable()
      return () => incrementRacily({ get: table.get, set: (n) => sleep(60_000).then(() => table.set(n)) })
    },
  }

  it.each(Object.entries(sources))('%s', { tags: 'slow' }, async (_, create) => {
    expect(await checkCounter((schedule) => ({ increment: create(schedule) }))).toContain('not linearizable')
  })
})

it('runs background work between the operations of one client, although the first run ends without it', async () => {
  const system = (schedule: ClientSchedule) => {
    const cell = { n: 10 }
    void schedule(async () => ({ n: 10 }))().then((loaded) => Object.assign(cell, loaded))
    return { increment: () => ++cell.n }
  }
  expect(await checkCounter(system, { clients: 1, initial: 10 }, 5)).toContain('not linearizable')
})

describe('a property that checks too little fails', () => {
  it('if every call throws', { tags: 'slow' }, async () => {
    const increment = (): never => {
      throw new TypeError('typo')
    }
    expect(await checkCounter(() => ({ increment }), { errors: () => 'info' })).toMatch(/^nothing was checked/)
  })

  it('if one command never completes, even with mayBlock', async () => {
    const system = () => {
      let n = 0
      return { increment: () => ++n, read: () => n, add: () => new Promise(() => {}) }
    }
    const options = { commands: { increment: nothing, read: nothing, add: fc.constant(2) }, mayBlock: true, interleavings: 1 }
    expect(await checkCounter(system, options, 100)).toMatch(/^add was not checked: it blocked or threw every time in \d+ programs/)
  })
})

describe('a correct system passes', () => {
  afterEach(() => vi.useRealTimers())

  it.each([
    ['a timer', () => sleep(5)],
    ['the file system', () => stat('.')],
  ])('if its dependency waits for %s', async (_, wait) => {
    const system = (schedule: ClientSchedule) => {
      let n = 0
      return schedule({ increment: () => wait().then(() => ++n) })
    }
    expect(await checkCounter(system, {}, 2)).toBe('passed')
  })

  it('if it polls for a lock with setImmediate', async () => {
    const system = (schedule: ClientSchedule) => {
      const db = schedule(createTable())
      let isLocked = false
      const increment = async (): Promise<number> => {
        while (isLocked) await new Promise(setImmediate)
        isLocked = true
        return incrementRacily(db).finally(() => {
          isLocked = false
        })
      }
      return { increment }
    }
    expect(await checkCounter(system, { clients: 2, operations: 1, interleavings: 4 }, 1)).toBe('passed')
  })

  it('if it has a timeout, unless latency lets the timeout expire', { tags: 'slow' }, async () => {
    const system = (schedule: ClientSchedule) => {
      let n = 0
      const increment = schedule(async () => ++n)
      return { increment: () => Promise.race([increment(), sleep(100).then(() => Promise.reject(new Error('timed out')))]) }
    }
    expect(await checkCounter(system, {}, 3)).toBe('passed')
    expect(await checkCounter(system, { latency: 100 }, 3)).toContain('timed out')
  })

  it('if its values expire after 100 ms, or sooner with the latency that the report suggests', { tags: 'slow' }, async () => {
    const expiring = (ttlMs: number) => () => {
      const cell = { count: 10 }
      return { increment: () => setTimeout(() => Object.assign(cell, { count: 10 }), ttlMs) && ++cell.count }
    }
    expect(await checkCounter(expiring(100), { initial: 10 }, 2)).toBe('passed')
    expect(await checkCounter(expiring(20), { initial: 10 }, 2)).toContain('set latency: 0')
    expect(await checkCounter(expiring(20), { initial: 10, latency: 0 }, 2)).toBe('passed')
  })

  it('with mayBlock, if an operation polls forever', { tags: 'slow' }, async () => {
    const system = (schedule: ClientSchedule) => {
      const items: number[] = []
      const store = schedule({ push: (item: number) => void items.push(item), shift: () => items.shift() })
      const dequeue = async (): Promise<number> => (await store.shift()) ?? sleep(10).then(dequeue)
      return { enqueue: (item: number) => store.push(item), dequeue }
    }
    const property = linearizable(queue, { commands: { enqueue: fc.nat(9), dequeue: nothing }, system, mayBlock: true })
    await fc.assert(property, { seed: 1, numRuns: 5 })
    expect(property.tried.programs).toBe(5)
  })

  it('if it advances fake timers itself', { tags: 'slow' }, async () => {
    vi.useFakeTimers()
    const system = () => {
      let n = 0
      const increment = (): number => {
        setTimeout(() => n++, 10)
        vi.advanceTimersByTime(10)
        return n
      }
      return { increment }
    }
    expect(await checkCounter(system, {}, 3)).toBe('passed')
  })
})

it('warns once if no operation reaches a scheduling point', { tags: 'slow' }, async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  const property = linearizable(register, { commands: { read: nothing }, system: () => ({ read: () => null }) })
  await fc.assert(property, { numRuns: 12, seed: 1 })
  const warnings = [...warn.mock.calls]
  warn.mockRestore()
  expect(warnings).toEqual([[expect.stringContaining('no operation reached a scheduling point')]])
})

describe('a session guarantee', () => {
  const options = { initial: 0, commands: { read: fc.constant(null) }, system: () => ({ read: () => 0 }), clients: 1 }

  it('passes although some programs have only one operation', async () => {
    const { failed } = await fc.check(consistent('monotonic-reads', register, { ...options, operations: 2 }), { numRuns: 15 })
    expect(failed).toBe(false)
  })

  it('fails if no program can test it', async () => {
    const { errorInstance } = await fc.check(consistent('monotonic-reads', register, { ...options, operations: 1 }), { numRuns: 15 })
    expect(String(errorInstance)).toContain('no client has two operations')
  })
})

import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { type ConcurrentOptions, type ConcurrentProgram, consistent, linearizable, programs, type Schedule } from '../../api/fast-check.ts'
import { effort } from '../../core/testing/effort.ts'
import { readHistoryFile } from '../../histories/reading/read.ts'
import { counter, keyValue, queue, register } from '../../properties/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'concurrent-'))
afterAll(() => rmSync(folder, { recursive: true }))

const nothing = fc.constant(null)
const seeds = [1, 2, 3, 5, 8, 13, 21, 34]

/** A read-modify-write counter, which loses updates. */
const racyCounter = (schedule: Schedule) => {
  const store = schedule(new Map<string, number>(), 'store')
  return {
    increment: async () => {
      await store.set('n', ((await store.get('n')) ?? 0) + 1)
    },
    read: async () => (await store.get('n')) ?? 0,
  }
}

const atomicCounter = (schedule: Schedule) => {
  let n = 0
  const store = schedule({ increment: () => void n++, read: () => n }, 'store')
  return { increment: () => store.increment(), read: () => store.read() }
}

/** A read-through cache that stores a loaded value even if it has since been overwritten. */
const racingCache = (schedule: Schedule) => {
  const database = schedule(new Map([['x', 0]]), 'database')
  const cache = schedule(new Map<string, number>(), 'cache')
  return {
    read: async () => {
      const hit = await cache.get('x')
      if (hit !== undefined) return hit
      const value = (await database.get('x')) ?? 0
      await cache.set('x', value)
      return value
    },
    write: async (value: number) => {
      await database.set('x', value)
      await cache.delete('x')
    },
  }
}

interface Failure {
  readonly program: string
  readonly message: string
}

async function findFailure(property: fc.IAsyncPropertyWithHooks<[ConcurrentProgram]>, seed: number): Promise<Failure> {
  const { counterexample, errorInstance } = await fc.check(property, { seed })
  return { program: String(counterexample?.[0]), message: (errorInstance as Error).message }
}

describe('the lost update of a read-modify-write counter', () => {
  const commands = { increment: nothing, read: nothing }
  const property = linearizable(counter, { commands, system: racyCounter })

  it.each(seeds)('shrinks to two increments and a read, from seed %i', async (seed) => {
    expect((await findFailure(property, seed)).program).toBe('client 0: increment, read; client 1: increment')
  })

  it('is shown with the interleaving that has one context switch', async () => {
    const { message } = await findFailure(property, 1)
    expect(message).toContain('✗ not linearizable')
    expect(message).toMatch(/✗ read → 1/)
    expect(message.slice(message.indexOf('the interleaving'))).toBe(`the interleaving, 8 steps:

   1  client 0  increment
   2  client 0  store.get('n') → undefined
   3  client 1  increment
   4  client 1  store.get('n') → undefined
   5  client 1  store.set('n', 1)
   6  client 0  store.set('n', 1)
   7  client 0  read
   8  client 0  store.get('n') → 1
`)
  })

  it('shrinks to two increments if they return the new value', async () => {
    const answering = linearizable(counter, {
      // A result of 1 could be mistaken for an echo of the argument.
      initial: 10,
      commands: { increment: nothing },
      system: (schedule) => {
        const store = schedule(new Map<string, number>())
        return {
          increment: async () => {
            const n = ((await store.get('n')) ?? 10) + 1
            await store.set('n', n)
            return n
          },
        }
      },
    })
    for (const seed of seeds) {
      const { program, message } = await findFailure(answering, seed)
      expect(program).toBe('client 0: increment; client 1: increment')
      expect(message).toContain('the interleaving, 6 steps:')
    }
  })

  it('does not occur if the store increments atomically', async () => {
    await fc.assert(linearizable(counter, { commands, system: atomicCounter, interleavings: 30 }), { numRuns: effort(50) })
  })

  it('is replayed by the seed and the path that fast-check prints', async () => {
    const { seed, counterexamplePath, counterexample } = await fc.check(property, { seed: 4 })
    const replayed = await fc.check(property, { seed, path: counterexamplePath ?? '' })
    expect(replayed.numRuns).toBe(1)
    expect(String(replayed.counterexample)).toBe(String(counterexample))
  })
})

describe('the stale read of a cache that races with a write', () => {
  const property = linearizable(register, {
    initial: 0,
    commands: { read: nothing, write: fc.integer({ min: 1, max: 9 }) },
    system: racingCache,
  })

  it.each(seeds)('shrinks to two reads and one write, from seed %i', async (seed) => {
    const { program, message } = await findFailure(property, seed)
    expect(program).toBe('client 0: read, read; client 1: write 1')
    expect(message).toContain('the interleaving, 9 steps:')
  })

  it('is shown with the interleaving that has one context switch', async () => {
    const { message } = await findFailure(property, 1)
    expect(message).toMatch(/✗ read → 0/)
    expect(message.slice(message.indexOf('the interleaving'))).toBe(`the interleaving, 9 steps:

   1  client 0  read
   2  client 0  cache.get('x') → undefined
   3  client 0  database.get('x') → 0
   4  client 1  write 1
   5  client 1  database.set('x', 1)
   6  client 1  cache.delete('x') → false
   7  client 0  cache.set('x', 0)
   8  client 0  read
   9  client 0  cache.get('x') → 0
`)
  })
})

describe('a read that is torn only if two writes overlap it', () => {
  const commands = { read: nothing, write: fc.integer({ min: 1, max: 9 }) }
  const system = (schedule: Schedule) => {
    const cell = schedule(new Map([['x', 0]]), 'cell')
    return {
      read: async () => {
        const [first, second, third] = [await cell.get('x'), await cell.get('x'), await cell.get('x')]
        return first !== second && second !== third && first !== third ? -1 : (third ?? 0)
      },
      write: async (value: number) => {
        await cell.set('x', value)
      },
    }
  }
  const property = (interleavings: number) => linearizable(register, { initial: 0, commands, system, interleavings, clients: 2 })

  it.each([10, 600])('needs three context switches, and is found with a budget of %i', async (interleavings) => {
    const { program } = await findFailure(property(interleavings), 1)
    expect(program).toMatch(/^client 0: write [12], write [12]; client 1: read$/)
  })
})

describe('consistent', () => {
  it('checks the same runs against the given level', async () => {
    // Reads go to a replica that never receives the writes.
    const system = (schedule: Schedule) => {
      const replica = schedule({ read: () => 0 }, 'replica')
      return { read: () => replica.read(), write: () => {} }
    }
    const options = { initial: 0, commands: { read: nothing, write: fc.constant(1) }, system, interleavings: 20 }
    expect((await findFailure(linearizable(register, options), 1)).program).toBe('client 0: write 1, read')
    expect((await findFailure(consistent('sequential', register, options), 1)).program).toBe('client 0: write 1, read')
    await fc.assert(consistent('monotonic-reads', register, options), { numRuns: effort(20) })
  })
})

describe('linearizable', () => {
  const commands = { enqueue: fc.nat(9), dequeue: nothing }
  const waiting = (): { enqueue: () => void; dequeue: () => Promise<never> } => ({
    enqueue: () => {},
    dequeue: () => new Promise(() => {}),
  })

  it('fails if an allowed operation never finishes, unless mayBlock is set', async () => {
    const { program, message } = await findFailure(linearizable(queue, { commands, system: waiting }), 1)
    expect(program).toBe('client 0: enqueue 0, dequeue')
    expect(message).toMatch(/^✗ dequeue by process 0 did not finish[\s\S]*the interleaving, 2 steps:/)
    await fc.assert(linearizable(queue, { commands, system: waiting, mayBlock: true }), { numRuns: 10 })
  })

  it('fails if no operation ever completes', async () => {
    const silent = { commands: { dequeue: nothing }, system: waiting, mayBlock: true }
    await expect(fc.assert(linearizable(queue, silent), { numRuns: 20 })).rejects.toThrow('Property failed')
    expect((await findFailure(linearizable(queue, silent), 20)).message).toMatch(
      /^nothing was checked: no operation completed in \d+ programs/,
    )
  })

  it('passes if background work never ends, because clients run first', async () => {
    const system = (schedule: Schedule) => {
      const wire = schedule({ ping: () => 0 }, 'wire')
      const pingForever = async (): Promise<never> => {
        for (;;) await wire.ping()
      }
      return {
        read: () => {
          void pingForever()
          return wire.ping()
        },
      }
    }
    const options = { initial: 0, commands: { read: nothing }, system, interleavings: 10 }
    await fc.assert(linearizable(register, options), { numRuns: effort(10) })
  })

  it('fails if an operation throws, unless errors classifies the error', async () => {
    const system = () => ({ enqueue: () => {}, dequeue: () => Promise.reject(new RangeError('empty')) })
    const { counterexample, errorInstance } = await fc.check(linearizable(queue, { commands, system }), { seed: 1 })
    expect(String(counterexample?.[0])).toBe('client 0: dequeue')
    expect((errorInstance as Error).message).toContain('✗ an operation threw: RangeError: empty')
    expect((errorInstance as Error).cause).toBeInstanceOf(RangeError)
    // After 20 programs without a successful dequeue, the property would report that it checks nothing.
    await fc.assert(linearizable(queue, { commands, system, errors: () => 'fail' }), { numRuns: 10 })
  })

  it('warns if a failing interleaving is not reproducible', async () => {
    let made = 0
    const system = () => {
      const answer = Number(made++ === 0)
      return { read: () => answer }
    }
    const { message } = await findFailure(linearizable(counter, { commands: { read: nothing }, system }), 1)
    expect(message).toContain('behaved differently when replayed')
  })

  it('saves the history of the minimal failure if save is set', async () => {
    const save = join(folder, 'lost-update.edn')
    const options = { commands: { increment: nothing, read: nothing }, save, interleavings: 20 }
    await fc.check(linearizable(counter, { ...options, system: atomicCounter }), { numRuns: effort(5) })
    expect(existsSync(save)).toBe(false)
    const { message } = await findFailure(linearizable(counter, { ...options, system: racyCounter }), 1)
    expect(message).toContain(`the history was saved to ${save}`)
    expect(readHistoryFile(save).history).toHaveLength(6)
  })
})

describe('programs', () => {
  it('respects the limits on clients, operations and keys, and generates no idle clients', () => {
    const seen = new Set<number>()
    fc.assert(
      fc.property(programs({ get: nothing, put: fc.nat(3) }, { clients: 4, operations: 2, keys: ['x', 'y'] }), ({ clients }) => {
        seen.add(clients.length)
        expect(clients.length).toBeLessThanOrEqual(4)
        for (const calls of clients) {
          expect(calls.length).toBeGreaterThan(0)
          expect(calls.length).toBeLessThanOrEqual(2)
          for (const { f, input, key } of calls) {
            expect(f === 'get' ? input === null : f === 'put' && typeof input === 'number').toBe(true)
            expect(['x', 'y']).toContain(key)
          }
        }
      }),
    )
    expect([...seen].toSorted()).toEqual([2, 3, 4])
  })

  it('shrinks inputs and keys', async () => {
    const forgetful = () => ({ put: () => {}, get: () => null })
    const commands = { get: nothing, put: fc.nat() }
    for (const seed of seeds) {
      const { program } = await findFailure(linearizable(keyValue, { commands, system: forgetful, keys: ['x', 'y'] }), seed)
      expect(program).toBe('client 0: x: put 0, x: get')
    }
  })

  it('throws if commands is empty', () => {
    expect(() => programs({})).toThrow('commands is empty')
  })

  it('requires a correctly typed function for each command', () => {
    const untested = (schedule: Schedule): void => {
      const commands = { write: fc.nat(), read: nothing }
      linearizable(register, { commands, system: () => ({ write: (_: number) => {}, read: () => 0 }) })
      // @ts-expect-error: read is missing
      linearizable(register, { commands, system: () => ({ write: (_: number) => {} }) })
      // @ts-expect-error: the input of write is a number
      linearizable(register, { commands, system: () => ({ write: (_: string) => {}, read: () => 0 }) })
      // @ts-expect-error: the option is misspelt
      const misspelt: ConcurrentOptions<typeof commands> = { commands, system: () => ({ write: () => {}, read: () => 0 }), client: 2 }
      const store = schedule(new Map<string, number>())
      const value: Promise<number | undefined> = store.get('x')
      // @ts-expect-error: a scheduled method returns a promise
      const now: number | undefined = store.get('x')
      expect([misspelt, value, now]).toBeDefined()
    }
    expect(untested).toBeTypeOf('function')
  })
})

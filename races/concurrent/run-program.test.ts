import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { counter, mutex, register, verify } from '../../properties/index.ts'
import type { Schedule, Scheduled } from './dependency-wrapper.ts'
import { type ClientCall, ConcurrentProgram } from './program.ts'
import { runProgram } from './run-program.ts'

const call = (f: string, input: ClientCall['input'] = null): ClientCall => ({ f, input })

/** Releases the steps in the order of their creation. */
const inOrder = (): fc.Scheduler => fc.schedulerFor(Array.from({ length: 20_000 }, (_, i) => i + 1))

const storeOf = (schedule: Schedule): Scheduled<Map<string, number>> => schedule(new Map<string, number>(), 'store')

/** A read-modify-write counter, which loses updates. */
const racyCounter = (schedule: Schedule) => {
  const store = storeOf(schedule)
  return {
    increment: async () => {
      await store.set('n', ((await store.get('n')) ?? 0) + 1)
    },
    read: async () => (await store.get('n')) ?? 0,
  }
}

describe('runProgram', () => {
  it('runs the steps in the order that the scheduler chooses', async () => {
    const program = new ConcurrentProgram([[call('increment')], [call('read')]])
    const { history, steps } = await runProgram(program, inOrder(), racyCounter)
    expect(steps.map(({ client, text }) => `${client} ${text}`)).toEqual([
      '0 increment',
      '1 read',
      "0 store.get('n')",
      "1 store.get('n')",
      "0 store.get('n') → undefined",
      "1 store.get('n') → undefined",
      "0 store.set('n', 1)",
      "0 store.set('n', 1) done",
    ])
    expect(history.map(({ process, type, f, value }) => `${process} ${type} ${f} ${value}`)).toEqual([
      '0 invoke increment null',
      '1 invoke read null',
      '1 ok read 0',
      '0 ok increment null',
    ])
  })

  it('produces both linearizable and non-linearizable histories under fc.scheduler()', { tags: 'slow' }, async () => {
    const program = new ConcurrentProgram([[call('increment'), call('read')], [call('increment')]])
    const verdicts = new Set<string>()
    await fc.assert(
      fc.asyncProperty(fc.scheduler(), async (scheduler) => {
        const { history } = await runProgram(program, scheduler, racyCounter)
        expect(history).toHaveLength(6)
        verdicts.add(verify(history, counter).verdict)
      }),
      { seed: 1 },
    )
    expect(verdicts).toEqual(new Set(['holds', 'violated']))
  })

  it('schedules functions and frozen objects with private fields, and passes on their errors', async () => {
    class Store {
      readonly label = 'a store'
      #value = 0
      write(value: number): void {
        if (value < 0) throw new RangeError('negative')
        this.#value = value
      }
      async read(): Promise<number> {
        return this.#value
      }
    }
    const seen: unknown[] = []
    const { history, steps } = await runProgram(
      new ConcurrentProgram([[call('write', -1), call('write', 7), call('read')]]),
      inOrder(),
      (schedule) => {
        const store = schedule(Object.freeze(new Store()))
        const double = schedule((n: number) => 2 * n, 'double')
        seen.push(store.label, [store.read, store.read])
        return { write: async (value: number) => store.write(await double(value)), read: () => store.read() }
      },
      { errors: (error) => (error instanceof RangeError ? 'fail' : 'info') },
    )
    expect(seen[0]).toBe('a store')
    expect(new Set(seen[1] as unknown[]).size).toBe(1)
    expect(history.filter(({ type }) => type !== 'invoke').map(({ type, value }) => `${type} ${value}`)).toEqual([
      'fail -1',
      'ok null',
      'ok 14',
    ])
    expect(steps.map(({ text }) => text)).toContain('Store.write(-2) fails')
    expect(steps.map(({ text }) => text)).toContain('double(7) → 14')
  })

  it('also runs the tasks that the test gives to the same scheduler', async () => {
    const scheduler = inOrder()
    const read = scheduler.scheduleFunction(async () => 7)
    const { history } = await runProgram(new ConcurrentProgram([[call('read')]]), scheduler, () => ({ read: () => read() }))
    expect(history.at(-1)).toMatchObject({ type: 'ok', value: 7 })
  })

  it('schedules the reply to a call that the creation of the system does not await', async () => {
    const { steps } = await runProgram(new ConcurrentProgram([[call('read'), call('read')]]), inOrder(), (schedule) => {
      void storeOf(schedule).get('n')
      return { read: () => 0 }
    })
    expect(steps).toContainEqual({ client: -1, text: "store.get('n') → undefined" })
  })

  it('passes keys to the system and records them', async () => {
    const { history } = await runProgram(new ConcurrentProgram([[{ f: 'write', input: 1, key: 'x' }]]), inOrder(), () => ({
      write: (value: number, key: string) => `${key}=${value}`,
    }))
    expect(history.map(({ key, value }) => [key, value])).toEqual([
      ['x', 1],
      ['x', 'x=1'],
    ])
  })

  it('takes no steps while the system is being created', async () => {
    const { steps } = await runProgram(new ConcurrentProgram([[call('read')]]), inOrder(), async (schedule) => {
      const store = storeOf(schedule)
      await store.set('n', 3)
      return { read: () => 3 }
    })
    expect(steps).toEqual([{ client: 0, text: 'read' }])
  })

  it('ends if a client is blocked forever, and leaves its operation pending', async () => {
    const { history } = await runProgram(
      new ConcurrentProgram([[call('acquire')], [call('acquire'), call('release')]]),
      inOrder(),
      (schedule) => {
        const wire = schedule({ ping: () => null })
        let holder = false
        return {
          acquire: async () => {
            await wire.ping()
            if (holder) await new Promise(() => {})
            holder = true
          },
          release: () => {},
        }
      },
    )
    expect(history.map(({ process, type, f }) => `${process} ${type} ${f}`)).toEqual([
      '0 invoke acquire',
      '1 invoke acquire',
      '0 ok acquire',
    ])
    expect(verify(history, mutex, { accept: ['unread-updates'] }).verdict).toBe('holds')
  })

  it('runs other clients while a dependency is blocked', async () => {
    const { history } = await runProgram(new ConcurrentProgram([[call('take')], [call('give')]]), inOrder(), (schedule) => {
      let give: (value: null) => void = () => {}
      const given = new Promise<null>((resolve) => {
        give = resolve
      })
      const queue = schedule({ take: () => given, give: () => give(null) })
      return { take: () => queue.take(), give: () => queue.give() }
    })
    expect(history.filter(({ type }) => type === 'ok')).toHaveLength(2)
  })

  it('drains all microtasks between steps', async () => {
    const { history } = await runProgram(new ConcurrentProgram([[call('read')]]), inOrder(), () => ({
      read: async () => {
        for (let i = 0; i < 500; i++) await Promise.resolve()
        return 1
      },
    }))
    expect(history.at(-1)).toMatchObject({ type: 'ok', value: 1 })
  })

  it('ends when the clients finish, even if background work continues', async () => {
    const { steps } = await runProgram(new ConcurrentProgram([[call('start'), call('read')]]), inOrder(), (schedule) => {
      const wire = schedule({ ping: () => null })
      const pingForever = async (): Promise<never> => {
        for (;;) await wire.ping()
      }
      return {
        start: () => {
          void pingForever()
        },
        read: () => wire.ping(),
      }
    })
    expect(steps.length).toBeLessThan(20)
  })

  it('throws if a client never stops taking steps', { tags: 'slow' }, async () => {
    const busy = runProgram(new ConcurrentProgram([[call('read')]]), inOrder(), (schedule) => {
      const wire = schedule({ ping: () => null })
      return {
        read: async () => {
          for (;;) await wire.ping()
        },
      }
    })
    await expect(busy).rejects.toThrow('the calls are still running after 10000 steps')
  })

  it('rethrows the error of an operation unless errors classifies it', async () => {
    const broken = { read: () => Promise.reject(new TypeError('no such thing')) }
    const program = new ConcurrentProgram([[call('read'), call('read')]])
    await expect(runProgram(program, inOrder(), () => broken)).rejects.toThrow('no such thing')
    const { history } = await runProgram(program, inOrder(), () => broken, { errors: () => 'info' })
    expect(history.map(({ process, type }) => `${process} ${type}`)).toEqual(['0 invoke', '0 info', '1 invoke', '1 info'])
    expect(verify(history, register).verdict).toBe('unknown')
  })

  it('rejects a system that lacks a command, and a result that is an error', async () => {
    const program = new ConcurrentProgram([[call('read')]])
    await expect(runProgram(program, inOrder(), () => ({}))).rejects.toThrow('the system has no function "read"')
    const unrecordable = runProgram(program, inOrder(), () => ({ read: () => new Error('refused') }), { errors: () => 'info' })
    await expect(unrecordable).rejects.toThrow('the result of read is a')
  })
})

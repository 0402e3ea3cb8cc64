import { stat } from 'node:fs/promises'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import { startRealTimer } from '../../core/timers.ts'
import { AdapterSet } from '../../races/adapters/adapter-set.ts'
import { runExclusively } from '../../races/search-queue.ts'
import type { SystemSpec } from './contract.ts'
import { SystemExecution, type SystemProfile } from './execution.ts'
import { parseValue, RefusalError, requireAccepted } from './results.ts'
import type { SystemStep } from './schedule.ts'

interface Setting {
  readonly spec?: object
  readonly profile?: SystemProfile
  readonly isControl?: boolean
  readonly signal?: AbortSignal
}

const createProfile = (changes: Partial<SystemProfile> = {}): SystemProfile => ({
  latencyMs: 0,
  ...changes,
})
/** A reference that patching cannot replace, as a library would keep it. */
const realSetTimeout = setTimeout
const never = (): Promise<never> => new Promise(() => {})
const createError = (code: string): Error => Object.assign(new Error('failed'), { code })

function execute<T>(
  { spec, profile = createProfile(), isControl = false, signal }: Setting,
  body: (execution: SystemExecution) => Promise<T>,
): Promise<T> {
  const execution = new SystemExecution({ model: 'transactions', ...spec } as SystemSpec, profile, {
    isControl,
    signal,
    adapters: new AdapterSet([]),
  })
  return runExclusively(() =>
    execution
      .begin()
      .then(() => body(execution))
      .finally(() => execution.stop()),
  )
}

function submit(execution: SystemExecution, client: string, perform: () => Promise<Json>, step: Partial<SystemStep> = {}): void {
  execution.enqueue(client, () => execution.call({ operation: 'write', client, ...step }, `${client}: call`, perform))
}

/** Makes a call that throws, and returns its outcome and the failure of the run. */
function callThrowing(error: unknown, spec: object = {}) {
  return execute({ spec }, async (execution) => {
    submit(execution, 'A', () => Promise.reject(error))
    const failure = await execution.waitBriefly(() => execution.isIdle()).catch((thrown: Error) => thrown)
    return { outcome: execution.calls[0]?.outcome, failure }
  })
}

describe('an error of an operation', () => {
  const anyRefusal = { isRefusal: () => true }
  const connectionErrors = ['ECONNRESET', 'ECONNREFUSED', 'EPIPE'].map(createError)

  it.each<readonly [string, readonly unknown[], object]>([
    ['by default', [new Error('conflict'), createError('40001'), 'text', null], {}],
    ['if a replica set loses a connection', connectionErrors, { model: 'dynamo' }],
    ['if isRefusal accepts it', connectionErrors, anyRefusal],
    ['if the operation returned false, whatever isRefusal says', [new RefusalError('returned false')], { isRefusal: () => false }],
  ])('is a refusal %s', async (_, errors, spec) => {
    for (const error of errors) expect(await callThrowing(error, spec)).toMatchObject({ outcome: { definite: true }, failure: undefined })
  })

  it.each<readonly [string, readonly unknown[], object]>([
    ['a store loses its connection', connectionErrors, {}],
    ['a lock loses its connection', connectionErrors, { model: 'chubby' }],
    ['isRefusal rejects it', [new Error('conflict')], { isRefusal: () => undefined }],
    [
      'it is a programming error',
      [new TypeError(), new ReferenceError(), new SyntaxError(), new RangeError(), { name: 'AssertionError' }],
      anyRefusal,
    ],
    ['the environment caused it', ['EMFILE', 'ENOSPC', 'ENOMEM', 'ERR_MODULE_NOT_FOUND', 'MODULE_NOT_FOUND'].map(createError), anyRefusal],
  ])('fails the run, and leaves the outcome unknown, if %s', async (_, errors, spec) => {
    for (const error of errors) {
      const { outcome, failure } = await callThrowing(error, spec)
      expect(outcome).toMatchObject({ kind: 'error', definite: false })
      expect(failure).toMatchObject({ message: expect.stringContaining('"A: call" threw ') })
      expect(failure?.cause).toBe(error)
    }
  })

  it.each([
    [createError('40001'), '40001', 'failed'],
    [new (class ConflictError extends Error {})('retry'), 'ConflictError', 'retry'],
    [new RefusalError('returned false'), 'refused', 'returned false'],
    ['locked', 'thrown', 'locked'],
  ])('is recorded by its code, class or name: %s', async (error, code, message) => {
    expect((await callThrowing(error)).outcome).toMatchObject({ code, message })
  })

  it('is recorded without passwords', async () => {
    const { outcome } = await callThrowing(new Error('postgres://user:secret@localhost/db is busy'))
    expect(JSON.stringify(outcome)).not.toContain('secret')
  })

  it.each([
    ['    at run (node:internal/timers:10:5)\n    at Store.get (/app/store.js:12:34)\n    at /app/main.js:1:1', ' (/app/store.js:12)'],
    ['    at Array.map (<anonymous>)\n    at file:///app/main.js:100:1', ' (file:///app/main.js:100)'],
    ['thrown at /app/main.js:1:1\n    at /app/main.js:1:1 and elsewhere', ''],
  ])('names the innermost frame of the adapter, if there is one (%#)', async (frames, location) => {
    const { failure } = await callThrowing(Object.assign(new TypeError('bad'), { stack: `TypeError: bad\n${frames}` }))
    expect(failure?.message).toBe(`"A: call" threw TypeError: bad${location}`)
  })

  it('is described without a name if it has none', async () => {
    expect((await callThrowing('locked', { isRefusal: () => false })).failure?.message).toBe('"A: call" threw locked')
  })
})

describe('the result of an operation', () => {
  it.each([12, '12', 12n, Buffer.from('12')])('may be the value %o', (result) => expect(parseValue(result)).toBe(12))

  it.each([null, undefined])('is %s for a missing key', (result) => expect(parseValue(result)).toBeNull())

  it.each([[0], [-1], [1.5], [''], ['1x'], [true], [[1]]])('is rejected if a read returns %j', (result) => {
    expect(() => parseValue(result)).toThrow('return the number that was written')
  })

  it('is shown on one line, without its nested objects', () => {
    const [id, name] = ['1'.repeat(60), 'n'.repeat(60)]
    expect(() => parseValue({ id, name, row: { value: 1 } })).toThrow(`returned { id: '${id}', name: '${name}', row: [Object] };`)
  })

  it('is a refusal only if it says so', () => {
    for (const result of [false, { ok: false }, { success: false }]) expect(() => requireAccepted(result)).toThrow(/^returned .*false/)
    for (const result of [{ data: null, error: 'held' }, { status: 423 }, { status: 503 }])
      expect(() => requireAccepted(result)).toThrow(RefusalError)
    for (const result of [undefined, null, 0, true, { ok: true }, { error: null }]) expect(requireAccepted(result)).toBeNull()
  })
})

describe('an execution', () => {
  it('runs the calls of a client in order, and shows where a blocked call resumed', () =>
    execute({}, async (execution) => {
      let resume = (_: Json): void => {}
      submit(execution, 'A', () => new Promise((resolve) => (resume = resolve)), { of: 4 })
      submit(execution, 'A', async () => 2, { operation: 'read', key: 'x', predicted: 1, overlapsNext: true })
      await execution.waitBriefly(() => execution.isIdle('A'))
      expect([execution.isIdle(), execution.isIdle('A'), execution.isIdle('B')]).toEqual([false, false, true])
      await execution.injectFault({ operation: 'restart', of: 5 }, 'restart', () => resume('done'))
      expect(execution.isIdle()).toBe(true)
      expect(execution.calls.map(({ began, ended }) => [began, ended])).toEqual([
        [0, 3],
        [1, 2],
        [4, 5],
      ])
      const { steps } = execution
      expect(steps).toMatchObject([
        { planned: { text: 'A: call', of: 4 }, outcome: { kind: 'blocked', on: 'a later step' }, isAllowed: false, completed: [] },
        {
          planned: { step: { kind: 'operation', actor: 'environment', operation: 'restart', argument: null }, of: 5 },
          completed: [{ actor: 'A', outcome: { kind: 'ok', value: 'done' } }],
          isAllowed: true,
        },
        {
          planned: { step: { actor: 'A', argument: 'x' }, text: 'A: call &', of: 5 },
          outcome: { value: 2 },
          isAllowed: false,
          completed: [],
        },
      ])
      expect(steps.map(({ planned }) => planned.showsNull)).toEqual([undefined, undefined, true])
      expect(['granted', [1, 2]].map((value) => steps[0]?.planned.show?.(value))).toEqual(['granted', '[1,2]'])
    }))

  it('does not show a slow call as blocked if no other began meanwhile', () =>
    execute({}, async (execution) => {
      submit(execution, 'A', () => sleep(1000, 1), { predicted: 1 })
      await execution.waitBriefly(() => execution.isIdle())
      expect(execution.pendingCalls).toHaveLength(1)
      await execution.waitForTimeouts(() => execution.isIdle())
      expect(execution.steps).toMatchObject([{ outcome: { kind: 'ok' }, isAllowed: true, completed: [] }])
    }))

  it('keeps the first failure, and starts nothing after it', () =>
    execute({}, async (execution) => {
      const started: string[] = []
      execution.enqueue('A', () => Promise.reject(new Error('first')))
      execution.enqueue('B', () => setImmediate().then(() => Promise.reject(new Error('second'))))
      execution.enqueue('A', async () => started.push('task'))
      await expect(execution.waitForTimeouts(() => false)).rejects.toThrow('A threw Error: first')
      await expect(execution.waitForTimeouts(() => false)).rejects.toThrow('A threw Error: first')
      expect(await execution.call({ operation: 'read' }, 'read', async () => started.push('call'))).toBe(false)
      expect(started).toEqual([])
    }))

  it('stops the instance once, and records nothing from then on', async () => {
    const stopped: unknown[] = []
    let abort = (_: Error): void => {}
    const stop = async (instance: unknown): Promise<void> => {
      abort(new TypeError('closed'))
      stopped.push(await sleep(1000, instance))
    }
    const ended = await execute({ spec: { stop } }, async (execution) => {
      expect(await execution.start(() => sleep(1000, 'instance'))).toBe('instance')
      submit(execution, 'A', () => new Promise((_, reject) => (abort = reject)))
      execution.enqueue('A', async () => stopped.push('task'))
      await execution.waitBriefly(() => false)
      return execution
    })
    expect(await ended.call({ operation: 'read' }, 'read', async () => stopped.push('call'))).toBe(false)
    expect([stopped, ended.calls.map(({ outcome }) => outcome.kind)]).toEqual([['instance'], ['blocked']])
  })

  it('does not stop an instance that never started', async () => {
    const stop = () => Promise.reject(new Error('stopped'))
    await expect(execute({ spec: { stop } }, (execution) => execution.start(() => Promise.reject(new Error('no port'))))).rejects.toThrow(
      'start threw Error: no port',
    )
  })

  it('fails if a timer throws', async () => {
    const crash = (): never => {
      throw new Error('crash')
    }
    const run = execute({}, async (execution) => {
      await execution.start(() => setTimeout(crash, 1000))
      await execution.waitForBackground()
    })
    await expect(run).rejects.toThrow('a timer threw Error: crash')
  })

  it('ends a wait when it is interrupted, and still stops the instance', async () => {
    const controller = new AbortController()
    const events: string[] = []
    const stop = async () => events.push(await sleep(10, 'stopped'))
    const run = execute({ spec: { stop }, signal: controller.signal }, async (execution) => {
      await execution.start(() => [setTimeout(() => controller.abort(), 1000), setTimeout(() => events.push('late'), 2000)])
      await execution.waitForBackground()
    })
    await expect(run).rejects.toThrow('the run was interrupted')
    expect(events).toEqual(['stopped'])
  })

  it('lets a hook sleep for days, but fails if it never returns', () =>
    execute({ spec: { blockedAfterMs: 1 } }, async (execution) => {
      await execution.runHook('expire', () => sleep(3 * 86_400_000))
      await expect(execution.runHook('restart', never)).rejects.toThrow('restart did not return')
      expect(execution.isRealTime).toBe(false)
    }))
})

describe('time in an execution', () => {
  /** Returns the delays of the timers that fire during a wait. */
  function listFired(setting: Setting, delays: readonly number[], wait: (execution: SystemExecution) => Promise<void>): Promise<number[]> {
    return execute(setting, async (execution) => {
      const fired: number[] = []
      await execution.start(() => delays.map((delayMs) => setTimeout(() => fired.push(delayMs), delayMs)))
      await wait(execution)
      return [...fired]
    })
  }
  const briefly = (execution: SystemExecution) => execution.waitBriefly(() => false)

  it('counts a call as blocked once it takes much longer than without contention', async () => {
    const profile = createProfile()
    await execute({ profile, isControl: true }, async (execution) => {
      for (const delayMs of [100, 10]) submit(execution, 'A', () => sleep(delayMs, null))
      await execution.waitBriefly(() => execution.isIdle())
      // Recovery from a fault is no ordinary latency.
      await execution.injectFault({ operation: 'restart' }, 'restart', () => {})
      submit(execution, 'A', () => sleep(5000, null))
      await execution.waitBriefly(() => execution.isIdle())
    })
    await execute({ profile }, async (execution) => {
      submit(execution, 'A', () => sleep(5000, null))
      await execution.waitForTimeouts(() => execution.isIdle())
    })
    expect(await listFired({ profile }, [1000, 300, 50], briefly)).toEqual([50, 300])
    expect(await listFired({}, [50], briefly)).toEqual([])
  })

  it('gives background work two minutes, or 300 rounds of timers', async () => {
    const settle = (execution: SystemExecution) => execution.waitForBackground()
    expect(await listFired({}, [121_000, 119_000], settle)).toEqual([119_000])
    const delays = Array.from({ length: 310 }, (_, i) => 100 + i)
    expect(await listFired({}, delays, settle)).toEqual(delays.slice(0, 300))
  })

  it('waits for blockedAfterMs if the system is remote, and longer for timeouts', async () => {
    const setting = { spec: { blockedAfterMs: 10 }, profile: createProfile({ remote: 'a socket' }) }
    expect(await listFired(setting, [8, 30], briefly)).toEqual([8])
    expect(await listFired(setting, [8, 30], (execution) => execution.waitForBackground())).toEqual([8])
    const impatient = { ...setting, spec: { blockedAfterMs: 1 } }
    expect(await listFired(impatient, [30, 100], (execution) => execution.waitForTimeouts(() => false))).toEqual([30])
  })

  it('advances the clocks with the timers, and fires timers that are due together in order', () =>
    execute({}, async (execution) => {
      const fired: string[] = []
      await execution.runHook('sleep', async () => {
        const [dateMs, uptimeMs] = [Date.now(), performance.now()]
        for (const name of ['first', 'second']) setTimeout(() => fired.push(name), 10)
        clearTimeout(setTimeout(() => fired.push('cancelled'), 5))
        await sleep(60_000)
        expect([Date.now() - dateMs, Math.round(performance.now() - uptimeMs)]).toEqual([60_000, 60_000])
      })
      expect(fired).toEqual(['first', 'second'])
    }))

  it('starts at the real date', async () => {
    const before = Date.now()
    const started = await execute({}, (execution) => execution.start(() => Date.now()))
    expect(started).toBeGreaterThanOrEqual(before)
    expect(started).toBeLessThanOrEqual(Date.now() + 1)
  })

  it('gives the real timers to code that outlives its instance', async () => {
    const isVirtual = (): boolean => {
      const timer = setTimeout(() => {}, 1000)
      clearTimeout(timer)
      return timer.constructor.name !== 'Timeout'
    }
    await execute({}, async (execution) => {
      let resume = (): void => {}
      let late: Promise<boolean> | undefined
      const early = await execution.start(() => {
        late = new Promise<void>((resolve) => (resume = resolve)).then(isVirtual)
        return isVirtual()
      })
      await execution.stop()
      resume()
      expect([early, await late]).toEqual([true, false])
    })
  })

  it('becomes real if an operation uses files, but not if only the start does', () =>
    execute({}, async (execution) => {
      const useFile = () => stat(import.meta.dirname).then(() => null)
      await execution.start(useFile)
      expect(execution.isRealTime).toBe(false)
      submit(execution, 'A', () => useFile().then(useFile))
      await execution.waitBriefly(() => execution.isIdle())
      expect([execution.isIdle(), execution.isRealTime]).toEqual([true, true])
    }))

  it('stays virtual if an operation prints, or waits for short real timers and immediates', () =>
    execute({}, async (execution) => {
      submit(execution, 'A', async () => {
        for (const stream of [process.stdout, process.stderr]) stream.write('')
        await new Promise<void>((resolve) => startRealTimer(5, resolve))
        return setImmediate(null)
      })
      await execution.waitBriefly(() => execution.isIdle())
      expect([execution.isIdle(), execution.isRealTime]).toEqual([true, false])
    }))

  it('does not wait for a long real timer, which is taken for a timeout', () =>
    execute({}, async (execution) => {
      let timer: NodeJS.Timeout | undefined
      submit(execution, 'A', () => new Promise((resolve) => (timer = realSetTimeout(resolve, 3_600_000, null))))
      await execution.waitBriefly(() => execution.isIdle())
      clearTimeout(timer)
      expect(execution.pendingCalls).toHaveLength(1)
    }))

  it('counts a call that polls with immediates as blocked', () =>
    execute({}, async (execution) => {
      let isFree = false
      submit(execution, 'A', async () => {
        while (!isFree) await setImmediate()
        return null
      })
      await execution.waitBriefly(() => execution.isIdle())
      isFree = true
      expect(execution.pendingCalls).toHaveLength(1)
    }))

  it.each(['hook', 'control'])('becomes real if a %s waits for work that cannot be seen', (caller) =>
    execute({ spec: { blockedAfterMs: 1000 }, isControl: true }, async (execution) => {
      // This work runs outside the system, as that of a native thread does, and ends only once it is given real time.
      const unseen = (async () => {
        while (!execution.isRealTime) await setImmediate()
        return null
      })()
      if (caller === 'hook') await execution.runHook('restart', () => unseen)
      else submit(execution, 'A', () => unseen)
      await execution.waitBriefly(() => execution.isIdle())
      expect([execution.isIdle(), execution.isRealTime]).toEqual([true, true])
    }),
  )
})

/** Correct caches repeat a load that was outdated or abandoned. Their faulty twins duplicate an effect in other ways. */
import { describe, expect, it } from 'vitest'
import { abortSignal, advanceClock, controlled, fallible, uniqueNumber } from '../../api/races.ts'
import { silenceWarnings } from '../oracle/testing/warnings.ts'
import { expectRace, listFindings } from './testing/objects.ts'

silenceWarnings()
const schedules = 600
const keys = ['a', 'b']
const expire = () => advanceClock(61_000)
const duplicate = 'get | get: effect load differs at the end'

type CacheForm = 'returns the outdated value' | 'loads again at once' | 'has no single flight' | 'stores the outdated value'

/** Returns a cache over a table. An entry expires a minute after the start of its load. */
function createCache(form: CacheForm) {
  const rows = new Map<string, number>()
  const entries = new Map<string, { value: Promise<number>; until: number; isLoaded?: boolean }>()
  const load = fallible(async (key: string) => rows.get(key) ?? 0, 'load', { effect: true })
  async function get(key: string): Promise<number> {
    let entry = entries.get(key)
    if (entry === undefined || entry.until < Date.now() || (form === 'has no single flight' && !entry.isLoaded)) {
      entry = { value: load(key), until: Date.now() + 60_000 }
      entries.set(key, entry)
    }
    const value = await entry.value.catch((error) => {
      if (entries.get(key) === entry) entries.delete(key)
      throw error
    })
    entry.isLoaded = true
    if (form === 'stores the outdated value') entries.set(key, entry)
    return form === 'loads again at once' && (entries.get(key) !== entry || entry.until < Date.now()) ? get(key) : value
  }
  return { get, rows, entries }
}

describe('a load that an update or an expiry outdates', () => {
  const check = (form: CacheForm) =>
    listFindings({
      setup: () => createCache(form),
      operations: {
        get: [keys, ({ get }, key) => get(key)],
        update: [keys, uniqueNumber, ({ rows, entries }, key, value) => void (rows.set(key, value) && entries.delete(key))],
        expire,
      },
      schedules: 1200,
    })

  it.each(['returns the outdated value', 'loads again at once'] as const)('passes if the cache %s', async (form) => {
    expect(await check(form)).toEqual([])
  })

  it('fails if the cache has no single flight', async () => expect(await check('has no single flight')).toEqual([duplicate]))

  it('fails if the cache stores it', async () => {
    expect(await check('stores the outdated value')).toContainEqual(expect.stringMatching(/^get \| update: get returns/))
  })

  it('passes if the cache returns the value that was set meanwhile', async () => {
    const findings = await listFindings({
      setup: () => createCache('loads again at once'),
      operations: {
        get: ({ get }) => get('a'),
        set: [uniqueNumber, ({ entries }, value) => void entries.set('a', { value: Promise.resolve(value), until: Date.now() + 60_000 })],
        clear: ({ entries }) => entries.clear(),
      },
      schedules,
    })
    expect(findings).toEqual([])
  })
})

describe('a load that is abandoned', () => {
  const load = fallible(async (_key: string, _options: { signal: AbortSignal }) => 'row', 'load', { effect: true })

  /** A load is cancelled once all its callers have aborted, or after half a second. */
  const createLoader = (forgetsNextLoad: boolean, passesSignal: boolean) => {
    let entry: { value: Promise<string>; controller: AbortController; callers: number } | undefined
    let stored: string | undefined
    return (signal?: AbortSignal) => {
      signal?.throwIfAborted()
      if (stored !== undefined) return stored
      if (entry === undefined) {
        const controller = new AbortController()
        const loading = load('a', { signal: (passesSignal ? controller : new AbortController()).signal })
        const timer = setTimeout(() => controller.abort(new Error('timed out')), 500)
        const value = new Promise<string>((resolve, reject) => {
          controller.signal.onabort = () => {
            entry = undefined
            clearTimeout(timer)
            reject(controller.signal.reason)
          }
          const finish = (row?: string) => {
            clearTimeout(timer)
            if (!controller.signal.aborted || forgetsNextLoad) entry = undefined
            if (!controller.signal.aborted) stored = row
          }
          loading.then(finish, () => finish())
          loading.then(resolve, reject)
        })
        entry = { value, controller, callers: 0 }
      }
      const own = entry
      own.callers++
      signal?.addEventListener('abort', () => --own.callers === 0 && entry === own && own.controller.abort())
      return own.value
    }
  }
  const createOptions = (forgetsNextLoad: boolean, passesSignal = false) => ({
    setup: () => createLoader(forgetsNextLoad, passesSignal),
    operations: { get: [abortSignal, (get: ReturnType<typeof createLoader>, signal: AbortSignal) => get(signal)] } as const,
    schedules: 500,
  })
  const accept = ['load runs again after a timeout', 'load runs again after an abort']

  it('passes if its own signal was aborted', async () => {
    expect(await listFindings(createOptions(false, true))).toEqual([])
  })

  it('is one finding for each cause, whose report gives the entry that accepts it', async () => {
    const { findings, message } = await expectRace(createOptions(false))
    expect(findings.map(({ name }) => name).sort()).toEqual(accept)
    expect(message).toContain(`If it is right, add accept: ['${findings[0]?.name}']`)
    expect(await listFindings({ ...createOptions(false), ...(findings[0] && { replay: findings[0].replay }) })).toEqual([findings[0]?.name])
    expect(await listFindings({ ...createOptions(false), accept })).toEqual([])
  })

  it('does not hide, once accepted, that its end makes the cache forget the next load', async () => {
    expect(await listFindings({ ...createOptions(true), accept, schedules: 1500 })).toContainEqual(
      expect.stringMatching(/: effect load differs at the end$/),
    )
  })
})

describe('a charge', () => {
  const charge = controlled(async () => 'receipt', 'charge', { effect: true })
  const refund = controlled(async () => {}, 'refund', { effect: true })

  it('fails if it is repeated after a timeout has aborted its signal', async () => {
    const send = controlled(async (_: AbortSignal) => 'receipt', 'charge', { effect: true })
    const pay = async () => {
      const controller = new AbortController()
      const timer = setTimeout(() => controller.abort(), 500)
      const receipt = await send(controller.signal).finally(() => clearTimeout(timer))
      return controller.signal.aborted ? send(new AbortController().signal) : receipt
    }
    expect(await listFindings({ setup: () => ({}), operations: { pay } })).toEqual(['charge runs again after a timeout'])
  })

  it('fails if it is repeated because its lease has expired', async () => {
    const findings = await listFindings({
      setup: () => ({ isPaid: false, until: 0, payment: Promise.resolve(true) }),
      operations: {
        pay: (order) => {
          if (order.isPaid || Date.now() < order.until) return order.payment
          order.until = Date.now() + 60_000
          order.payment = charge().then(() => (order.isPaid = true))
          return order.payment
        },
        expire,
      },
      schedules,
    })
    expect(findings).toEqual(['charge runs again after expire'])
  })

  it('fails if an optimistic transaction repeats it after a conflict', async () => {
    const findings = await listFindings({
      setup: () => ({ version: 0 }),
      operations: {
        pay: async (account) => {
          for (let seen = -1; seen !== account.version; await charge()) seen = account.version
        },
        rename: (account) => void account.version++,
      },
      schedules,
    })
    expect(findings).toEqual(['charge runs again after rename'])
  })

  it('fails if a cancellation during it refunds nothing', async () => {
    const findings = await listFindings({
      setup: () => ({ isPaid: false, isCancelled: false, payment: undefined as Promise<unknown> | undefined }),
      operations: {
        pay: async (order) => {
          if (order.isCancelled) return false
          order.payment ??= charge().then(() => (order.isPaid = true))
          await order.payment
          return !order.isCancelled
        },
        cancel: async (order) => {
          const isOwed = order.isPaid && !order.isCancelled
          order.isCancelled = true
          if (isOwed) await refund()
        },
      },
      schedules,
    })
    expect(findings).toContainEqual(expect.stringMatching(/^cancel \| pay: effect (charge|refund) differs/))
  })
})

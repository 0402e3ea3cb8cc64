/** Each object has a correct form that only an order with events explains, and bugs that such an order reproduces but must not excuse. */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { abortSignal, advanceClock, controlled, criticalSection, fallible, uniqueNumber } from '../../api/races.ts'
import { silenceWarnings } from '../oracle/testing/warnings.ts'
import { listFindings } from './testing/objects.ts'

silenceWarnings()
const wait = controlled(async () => {}, 'wait')
const expire = () => advanceClock(61_000)
const schedules = 600

/** Tests that the correct form passes, and that each bug has a finding whose name matches. */
function testForms<Bug extends string>(title: string, bugs: Record<Bug, RegExp>, check: (bug?: NoInfer<Bug>) => Promise<string[]>) {
  describe(title, () => {
    it('passes if it is correct', async () => expect(await check()).toEqual([]))
    for (const [bug, name] of Object.entries<RegExp>(bugs))
      it(`fails if it ${bug}`, async () => expect(await check(bug as Bug)).toContainEqual(expect.stringMatching(name)))
  })
}

/** Returns a function that runs tasks one at a time. */
function createQueue() {
  let tail: Promise<unknown> = Promise.resolve()
  return <T>(task: () => Promise<T>): Promise<T> => {
    const result = tail.then(task)
    tail = result.catch(() => {})
    return result
  }
}

describe('background work', () => {
  testForms(
    'a stale-while-revalidate cache',
    {
      'overwrites a newer value': /set.*: get returns/,
      'is empty while it loads': /: get returns nothing/,
      'forgets its value if a load fails': /load fails/,
    },
    (bug) =>
      listFindings({
        setup() {
          const versions = { a: 0, b: 0 }
          const entries: Record<string, { value?: unknown; until: number; isLoading?: boolean }> = {
            a: { value: 'old', until: 0 },
            b: { value: 'old', until: 0 },
          }
          return { entries, load: fallible(async (key: string) => `version ${++versions[key as 'a']}`, 'load') }
        },
        operations: {
          get: [
            ['a', 'b'],
            ({ entries, load }, key) => {
              const entry = entries[key] as (typeof entries)[string]
              const { value } = entry
              if (entry.isLoading || Date.now() < entry.until) return value
              entry.isLoading = true
              if (bug === 'is empty while it loads') entry.value = undefined
              load(key).then(
                (loaded) => {
                  if (entries[key] === entry || bug === 'overwrites a newer value')
                    entries[key] = { value: loaded, until: Date.now() + 60_000 }
                },
                () => Object.assign(entry, { isLoading: false, value: bug === 'forgets its value if a load fails' ? undefined : value }),
              )
              return value
            },
          ],
          set: [['a', 'b'], ({ entries }, key) => void Object.assign(entries, { [key]: { value: 'set', until: Date.now() + 60_000 } })],
          expire,
        },
        schedules,
      }),
  )

  testForms('a token that is renewed before it expires', {}, () =>
    listFindings({
      setup() {
        let serial = 0
        const state: { token?: number; since: number; renewal?: Promise<number> | undefined } = { since: 0 }
        const login = fallible(async () => ++serial, 'login')
        const store = (token: number) => Object.assign(state, { token, since: Date.now() }).token
        const renew = () =>
          (state.renewal ??= login()
            .then(store)
            .finally(() => Object.assign(state, { renewal: undefined })))
        return { state, renew }
      },
      operations: {
        get: async ({ state, renew }) => {
          if (state.token === undefined) return renew()
          if (Date.now() - state.since > 50_000) renew().catch(() => {})
          return state.token
        },
        expire,
      },
      schedules,
    }),
  )

  testForms(
    'a batcher that sends in the background',
    { 'loses the items that are added meanwhile': /^add.*[^s]: observe/, 'drops a batch that has failed': /send fails: observe/ },
    (bug) =>
      listFindings({
        setup() {
          const state = { sent: [] as number[], pending: [] as number[] }
          const send = fallible(async (batch: number[]) => void state.sent.push(...batch), 'send')
          const enqueue = createQueue()
          const flush = () =>
            enqueue(async () => {
              const batch = bug === 'drops a batch that has failed' ? state.pending.splice(0) : [...state.pending]
              if (batch.length > 0) await send(batch)
              if (bug === 'loses the items that are added meanwhile') state.pending = []
              else state.pending = state.pending.filter((item) => !batch.includes(item))
            })
          return { state, flush }
        },
        operations: {
          add: [uniqueNumber, ({ state, flush }, item) => void (state.pending.push(item) && flush().catch(() => {}))],
          flush: ({ flush }) => flush(),
        },
        observe: ({ state }) => state,
        schedules,
      }),
  )

  testForms('a cache whose loads are effects', { 'starts a load for each stale call': /^get \| get: effect load/ }, (bug) =>
    listFindings({
      setup: () => ({
        value: '',
        until: 0,
        isLoading: false,
        load: fallible(async () => 'row', 'load', { effect: true }),
        enqueue: createQueue(),
      }),
      operations: {
        get: (cache) => {
          const load = async () => Object.assign(cache, { value: await cache.load(), until: Date.now() + 60_000 }).value
          if (cache.value === '') return cache.enqueue(async () => cache.value || load())
          if (Date.now() < cache.until || cache.isLoading) return cache.value
          cache.isLoading = bug === undefined
          void load()
            .catch(() => {})
            .then(() => Object.assign(cache, { isLoading: false }))
          return cache.value
        },
        peek: ({ value }) => value,
        expire,
      },
      schedules: 1500,
    }),
  )

  testForms('a token that a timer renews', { 'is discarded if that fails': /login fails: get returns/ }, (bug) =>
    listFindings({
      setup() {
        const [state, login] = [{ token: 'first' }, fallible(async () => 'second', 'login')]
        const renew = () => login().catch(() => (bug ? 'none' : state.token))
        setInterval(async () => Object.assign(state, { token: await renew() }), 50_000)
        return state
      },
      operations: { get: ({ token }) => token, expire },
      schedules,
    }),
  )

  testForms('a generator of IDs', { 'counts an ID only once it is saved': /: next returns/ }, (bug) =>
    listFindings({
      setup: () => ({ last: 0 }),
      operations: {
        next: (ids) => {
          const id = bug === undefined ? ++ids.last : ids.last + 1
          void wait().then(() => bug && ids.last++)
          return id
        },
        wait,
      },
      schedules,
    }),
  )

  testForms('a store', { 'acknowledges a write before it is done': /: get returns/ }, (bug) =>
    listFindings({
      setup: () => ({ value: 0 }),
      operations: {
        set: [
          uniqueNumber,
          async (store, value) => {
            const written = wait().then(() => Object.assign(store, { value }))
            if (bug === undefined) await written
          },
        ],
        get: ({ value }) => value,
      },
      schedules,
    }),
  )

  testForms('a table', { 'returns the ID of a row before it is stored': /: count returns too little/ }, (bug) =>
    listFindings({
      setup: () => ({ last: 0, rows: 0 }),
      operations: {
        insert: async (table) => {
          const stored = wait().then(() => ++table.rows)
          return bug ? ++table.last : stored
        },
        count: ({ rows }) => rows,
      },
      schedules,
    }),
  )

  testForms('a client that polls for flags', { 'stops polling after a failure': /fetch fails: get returns/ }, (bug) =>
    listFindings({
      setup() {
        const client = { flag: 'default' }
        const fetch = fallible(async () => 'on', 'fetch')
        const poll = (): unknown =>
          fetch().then(
            (flag) => Object.assign(client, { flag }) && setTimeout(poll, 20_000),
            () => bug ?? setTimeout(poll, 20_000),
          )
        setTimeout(poll)
        return client
      },
      operations: { get: ({ flag }) => flag, wait },
      schedules,
    }),
  )

  for (const backoffMs of [100, 3000])
    testForms(`a client that reconnects after ${backoffMs} ms`, { 'drops its unsent messages': /connect fails: observe/ }, (bug) =>
      listFindings({
        setup() {
          const client = { received: [] as number[], unsent: [] as number[], isOpen: false }
          const connect = fallible(async () => {}, 'connect')
          const open = (): unknown =>
            connect().then(
              () => Object.assign(client, { isOpen: true }).received.push(...client.unsent.splice(0)),
              () => setTimeout(open, backoffMs) && bug && client.unsent.splice(0),
            )
          setTimeout(open)
          return { client, open }
        },
        operations: {
          send: [uniqueNumber, ({ client }, message) => void (client.isOpen ? client.received : client.unsent).push(message)],
          drop: ({ client, open }) => void (client.isOpen && Object.assign(client, { isOpen: false }) && open()),
        },
        observe: ({ client }) => client.received,
        schedules,
      }),
    )
})

describe('a clock that moves within a call', () => {
  testForms(
    'a client that logs in again after a refusal',
    { 'reads a token that has expired since its check': /^expire \| request: request returns nothing/ },
    (bug) =>
      listFindings({
        setup() {
          let serial = 0
          return { enqueue: createQueue(), login: controlled(async () => `token ${++serial}`, 'login'), token: '', until: 0 }
        },
        operations: {
          request: [
            [false, true],
            (client, isRefused) => {
              const peek = () => (Date.now() < client.until ? client.token : undefined)
              const login = async () => Object.assign(client, { token: await client.login(), until: Date.now() + 60_000 }).token
              return client.enqueue(async () => {
                const token = peek() ?? (await login())
                await wait()
                return isRefused ? login() : bug ? peek() : token
              })
            },
          ],
          expire,
        },
        schedules,
      }),
  )

  testForms('an archive of old entries', { 'removes the entries that have aged meanwhile': /^archive \| expire: observe/ }, (bug) =>
    listFindings({
      setup: () => ({ enqueue: createQueue(), entries: [Date.now()], archived: 0 }),
      operations: {
        archive: (log) =>
          log.enqueue(async () => {
            const listOld = () => log.entries.filter((time) => Date.now() - time > 60_000)
            const old = listOld()
            await wait()
            log.archived += old.length
            log.entries.splice(0, (bug ? listOld() : old).length)
          }),
        expire,
      },
      observe: ({ entries, archived }) => entries.length + archived,
      schedules,
    }),
  )
})

describe('a callback that fails after a part of the work', () => {
  for (const files of [[], [-1, -2]])
    testForms(
      `an uploader that begins with ${files.length} files`,
      { 'loses the rest of its batch': /upload fails: observe/, 'stays busy': /upload fails: observe/ },
      (bug) =>
        listFindings({
          setup() {
            const state = { uploaded: [] as number[], pending: [...files], isBusy: false }
            return { state, enqueue: createQueue(), upload: fallible(async (file: number) => void state.uploaded.push(file), 'upload') }
          },
          operations: {
            add: [uniqueNumber, ({ state }, file) => void state.pending.push(file)],
            flush: ({ state, enqueue, upload }) =>
              enqueue(async () => {
                state.isBusy = bug === 'stays busy'
                for (const file of bug === 'loses the rest of its batch' ? state.pending.splice(0) : [...state.pending]) {
                  await upload(file).catch((cause) => Promise.reject(new TypeError('fetch failed', { cause })))
                  state.pending = state.pending.filter((other) => other !== file)
                }
                state.isBusy = false
              }),
          },
          observe: ({ state }) => state,
          schedules,
        }),
    )

  testForms('a flush that cancels its timer', { 'stays busy': /send fails: observe/ }, (bug) =>
    listFindings({
      setup() {
        const state = { sent: [] as number[], pending: [] as number[], isBusy: false }
        const [enqueue, send] = [createQueue(), fallible(async (batch: number[]) => state.sent.push(...batch), 'send')]
        const timer = setTimeout(() => flush().catch(() => {}), 100)
        const flush = () =>
          enqueue(async () => {
            clearTimeout(timer)
            state.isBusy = bug !== undefined
            const batch = [...state.pending]
            await send(batch)
            Object.assign(state, { isBusy: false }).pending.splice(0, batch.length)
          })
        state.pending.push(1)
        return { state, flush }
      },
      operations: { flush: ({ flush }) => flush() },
      observe: ({ state }) => state,
      schedules,
    }),
  )

  testForms(
    'a transfer',
    { 'does not refund': /credit fails: balance returns/, 'trips over the failure': /credit fails: transfer throws/ },
    (bug) =>
      listFindings({
        setup: () => ({ balances: { from: 100, to: 0 }, enqueue: createQueue(), credit: fallible(async () => ({ amount: 10 }), 'credit') }),
        operations: {
          transfer: ({ balances, enqueue, credit }) =>
            enqueue(async () => {
              balances.from -= 10
              const receipt = await credit().catch((error) => {
                if (bug !== 'does not refund') balances.from += 10
                return bug === 'trips over the failure' ? (undefined as never) : Promise.reject(error)
              })
              balances.to += receipt.amount
            }),
          balance: [['from', 'to'], ({ balances, enqueue }, name) => enqueue(async () => balances[name as 'to'])],
        },
        schedules,
      }),
  )
})

describe('an abort', () => {
  const task = criticalSection()

  testForms(
    'a queue that frees the slot of an aborted task',
    { 'does not give the task its signal': /aborted: task exceeds its limit/ },
    (bug) =>
      listFindings({
        setup: createQueue,
        operations: {
          add: [
            abortSignal,
            (enqueue, signal) =>
              enqueue(() => {
                signal.throwIfAborted()
                return new Promise((resolve, reject) => {
                  signal.onabort = () => reject(signal.reason)
                  task(bug ? {} : { signal }).then(resolve, reject)
                })
              }),
          ],
        },
        schedules,
      }),
  )

  testForms('a flush that stops between two items', { 'loses the next item': /flush is aborted: observe/ }, (bug) =>
    listFindings({
      setup: () => ({ sent: [] as number[], pending: [] as number[], enqueue: createQueue() }),
      operations: {
        add: [uniqueNumber, ({ pending }, item) => void pending.push(item)],
        flush: [
          abortSignal,
          ({ sent, pending, enqueue }, signal) =>
            enqueue(async () => {
              for (const item of [...pending]) {
                await wait()
                if (bug === undefined) signal.throwIfAborted()
                pending.shift()
                signal.throwIfAborted()
                sent.push(item)
              }
            }),
        ],
      },
      observe: ({ sent, pending }) => ({ sent, pending }),
      schedules,
    }),
  )
})

for (const backoffMs of [0, 800])
  testForms(
    `a pool with a backoff of ${backoffMs} ms`,
    { 'wakes no waiter after a failure': /^use \| use, when connect fails: use throws/ },
    (bug) => {
      const [connect, query] = [fallible(async () => {}, 'connect'), criticalSection()]
      return listFindings({
        setup: () => ({ isTaken: false, waiters: new Set<() => void>() }),
        operations: {
          use: async (pool) => {
            const release = () => {
              const [wake] = pool.waiters
              pool.isTaken = wake !== undefined && pool.waiters.delete(wake)
              wake?.()
            }
            if (pool.isTaken)
              await new Promise<void>((wake, reject) => {
                pool.waiters.add(wake)
                setTimeout(() => pool.waiters.delete(wake) && reject(new Error('timed out')), 500)
              })
            pool.isTaken = true
            await connect().catch(async (error) => {
              if (bug) pool.isTaken = false
              else await (backoffMs > 0 ? sleep(backoffMs) : Promise.resolve()).then(release)
              throw error
            })
            return query().finally(release)
          },
        },
        schedules,
      })
    },
  )

testForms('a buffer that an interval flushes', { 'drops a failed batch': /when send fails: observe/ }, (bug) =>
  listFindings({
    setup() {
      const counts = { pending: 0, total: 0, flush }
      const send = fallible(async (count: number) => (counts.total += count), 'send')
      async function flush(): Promise<void> {
        const count = counts.pending
        counts.pending = 0
        if (count > 0) await send(count).catch(() => (counts.pending += bug ? 0 : count))
      }
      setInterval(flush, 200).unref()
      return counts
    },
    operations: { increment: (counts) => (++counts.pending > 0 ? counts.flush() : undefined) },
    observe: ({ total }) => total,
  }),
)

class Settings {
  value = 'default'
  remote = 'initial'
  readonly #enqueue = createQueue()
  readonly #load = fallible(async () => this.remote, 'load')
  readonly #erase = fallible(async () => {
    this.remote = ''
  }, 'erase')

  refresh = () => this.#attempt(async () => (this.value = await this.#load()))
  count = () => this.#attempt(async () => (this.remote = `${await this.#load()}+`))
  clear = () => this.#attempt(this.#erase)

  async #attempt(task: () => Promise<unknown>): Promise<void> {
    await this.#enqueue(task).catch(() => {})
  }
}

testForms(
  'a refresh that keeps its last value',
  { 'treats a write alike': /^clear, when erase fails/, 'treats an increment alike': /^count, when load fails/ },
  (bug) => {
    const name = bug === undefined ? 'refresh' : bug === 'treats a write alike' ? 'clear' : 'count'
    const get = ({ value, remote }: Settings) => [value, remote]
    return listFindings({ setup: () => new Settings(), operations: { get, [name]: (settings: Settings) => settings[name]() } })
  },
)

it('lets an advanceClock that overlaps a sleep end at the same time in an order', async () => {
  const findings = await listFindings({
    setup: () => ({ startMs: Date.now(), enqueue: createQueue() }),
    operations: { nap: ({ enqueue }) => enqueue(() => sleep(400)), wait: () => advanceClock(600) },
    observe: ({ startMs }) => Date.now() - startMs,
    schedules: 150,
  })
  expect(findings).toEqual([])
})

/** Ordinary classes of an application, each with one planted mistake. They come from a blind trial of `operations`, and have no report. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { abortSignal, advanceClock, criticalSection, fallible, uniqueNumber } from 'counterpoint/races'
import type { OperationsSubject } from '../operations-cases.ts'

type Timer = ReturnType<typeof setTimeout>

const keys = ['a', 'b']
const ignore = (): void => {}

interface Table {
  read(key: string): Promise<number | undefined>
  write(batch: [string, number][]): Promise<void>
}

/** Buffers writes, and sends them in batches. Without the fix, a failed batch is put back over newer writes. */
function createWriteBuffer(table: Table, isFixed: boolean): object {
  let dirty = new Map<string, number>()
  let sending = new Map<string, number>()
  let lastFlush = Promise.resolve()
  let isScheduled = false

  function scheduleFlush(): void {
    if (isScheduled) return
    isScheduled = true
    setTimeout(() => {
      isScheduled = false
      flush().catch(ignore)
    }, 200)
  }

  function flush(): Promise<void> {
    const result = lastFlush.then(sendBatch)
    lastFlush = result.catch(ignore)
    return result
  }

  async function sendBatch(): Promise<void> {
    if (dirty.size === 0) return
    sending = dirty
    dirty = new Map()
    try {
      await table.write([...sending])
    } catch (error) {
      for (const [key, value] of sending) if (!isFixed || !dirty.has(key)) dirty.set(key, value)
      scheduleFlush()
      throw error
    } finally {
      sending = new Map()
    }
  }

  return {
    flush,
    get: async (key: string) => dirty.get(key) ?? sending.get(key) ?? table.read(key),
    set(key: string, value: number): void {
      dirty.set(key, value)
      scheduleFlush()
    },
  }
}

interface Login {
  readonly user: string
  renewal?: Promise<string> | undefined
}

/** Caches the token of the current user, and renews it early. Without the fix, a retried renewal stores its token after a change of user. */
function createSession(issue: (user: string) => Promise<string>, isFixed: boolean): object {
  let current: Login = { user: 'ann' }
  let token: { value: string; expiry: number } | undefined

  function renew(login: Login): Promise<string> {
    login.renewal ??= fetchToken(login).finally(() => {
      login.renewal = undefined
    })
    return login.renewal
  }

  async function fetchToken(login: Login): Promise<string> {
    let isRetried = false
    const value = await issue(login.user).catch(async () => {
      await sleep(100)
      isRetried = true
      return issue(login.user)
    })
    if (current === login || (isRetried && !isFixed)) token = { value, expiry: Date.now() + 60_000 }
    return value
  }

  return {
    async get(): Promise<string> {
      if (token === undefined || token.expiry <= Date.now()) return renew(current)
      if (token.expiry - Date.now() < 10_000) renew(current).catch(ignore)
      return token.value
    },
    login(user: string): void {
      current = { user }
      token = undefined
    },
  }
}

interface SharedLoad {
  readonly controller: AbortController
  readonly result: Promise<unknown>
  callers: number
}

/** Caches loads, shares a running one, and aborts it when its last caller leaves. Without the fix, a new caller can join an aborted load. */
function createSharedLoader(load: (key: string, signal: AbortSignal) => Promise<unknown>, isFixed: boolean): object {
  const cached = new Map<string, unknown>()
  const running = new Map<string, SharedLoad>()

  function forget(key: string, shared: SharedLoad): void {
    if (running.get(key) === shared) running.delete(key)
  }

  function start(key: string): SharedLoad {
    const controller = new AbortController()
    const result = load(key, controller.signal)
      .then((value) => {
        if (running.get(key) === shared) cached.set(key, value)
        return value
      })
      .finally(() => forget(key, shared))
    const shared: SharedLoad = { controller, result, callers: 0 }
    running.set(key, shared)
    return shared
  }

  return {
    async get(key: string, signal: AbortSignal): Promise<unknown> {
      signal.throwIfAborted()
      if (cached.has(key)) return cached.get(key)
      const shared = running.get(key) ?? start(key)
      shared.callers++
      return new Promise((resolve, reject) => {
        function leave(): void {
          reject(signal.reason)
          if (--shared.callers > 0) return
          if (isFixed) forget(key, shared)
          shared.controller.abort()
        }
        signal.addEventListener('abort', leave)
        shared.result.then(resolve, reject).finally(() => signal.removeEventListener('abort', leave))
      })
    },
  }
}

interface Connection {
  send(message: number): Promise<string>
  close(): void
}

/** Connects on demand, retries, and reconnects in the background. Without the fix, a late failure of an old connection discards the new one. */
function createClient(connect: () => Promise<Connection>, isFixed: boolean): object {
  let current: Connection | undefined
  let connecting: Promise<Connection> | undefined
  let timer: Timer | undefined

  function getConnection(): Promise<Connection> {
    if (current !== undefined) return Promise.resolve(current)
    connecting ??= dial().finally(() => {
      connecting = undefined
    })
    return connecting
  }

  async function dial(): Promise<Connection> {
    const connection = await connect().catch(async () => {
      await sleep(100)
      return connect()
    })
    current = connection
    return connection
  }

  function discard(connection: Connection): void {
    connection.close()
    if (isFixed && current !== connection) return
    current = undefined
    clearTimeout(timer)
    timer = setTimeout(() => getConnection().catch(ignore), 200)
  }

  return {
    async request(message: number): Promise<string> {
      for (let attempt = 1; ; attempt++) {
        const connection = await getConnection()
        try {
          return await connection.send(message)
        } catch (error) {
          discard(connection)
          if (attempt === 5) throw error
        }
      }
    },
  }
}

/** Grants one token every 500 ms. Without the fix, the listener for an abort outlives the grant, and `splice(-1, 1)` drops another waiter. */
function createTokenBucket(isFixed: boolean): (signal: AbortSignal) => Promise<void> {
  const waiters: (() => void)[] = []
  let hasToken = true

  function grantNext(): void {
    if (!hasToken || waiters.length === 0) return
    hasToken = false
    waiters.shift()?.()
    setTimeout(() => {
      hasToken = true
      grantNext()
    }, 500)
  }

  return (signal) =>
    new Promise((resolve, reject) => {
      function leave(): void {
        waiters.splice(waiters.indexOf(grant), 1)
        reject(signal.reason)
      }
      function grant(): void {
        if (isFixed) signal.removeEventListener('abort', leave)
        resolve()
      }
      signal.throwIfAborted()
      signal.addEventListener('abort', leave)
      waiters.push(grant)
      grantNext()
    })
}

/** Runs one job at a time, and aborts a job whose lease expires. Without the fix, the end of that job releases the lease of its successor. */
function createLeaseLock(isFixed: boolean): (job: (signal: AbortSignal) => Promise<unknown>) => Promise<unknown> {
  const waiters: ((lease: AbortController) => void)[] = []
  const timers = new WeakMap<AbortController, Timer>()
  let holder: AbortController | undefined

  function grantNext(): void {
    if (holder !== undefined || waiters.length === 0) return
    const lease = new AbortController()
    function expire(): void {
      lease.abort(new Error('lease timed out'))
      release(lease)
    }
    holder = lease
    timers.set(lease, setTimeout(expire, 2000))
    waiters.shift()?.(lease)
  }

  function release(lease: AbortController): void {
    clearTimeout(timers.get(lease))
    if (isFixed && holder !== lease) return
    holder = undefined
    grantNext()
  }

  return async (job) => {
    const lease = await new Promise<AbortController>((grant) => {
      waiters.push(grant)
      grantNext()
    })
    try {
      const result = await job(lease.signal)
      lease.signal.throwIfAborted()
      return result
    } finally {
      release(lease)
    }
  }
}

export const classes: readonly OperationsSubject[] = [
  {
    name: 'write buffer restores a failed batch over a newer write',
    symptom: /when write fails: (get|observe) returns/,
    open: async ({ isFixed }) => ({
      setup() {
        const rows = new Map<string, number>()
        const read = fallible(async (key: string) => rows.get(key), 'read')
        const write = fallible(async (batch: [string, number][]) => {
          for (const [key, value] of batch) rows.set(key, value)
        }, 'write')
        return { rows, buffer: createWriteBuffer({ read, write }, isFixed) }
      },
      operations: {
        set: [keys, uniqueNumber, ({ buffer }, key, value) => buffer.set(key, value)],
        get: [keys, ({ buffer }, key) => buffer.get(key)],
        flush: ({ buffer }) => buffer.flush(),
      },
      observe: ({ rows }) => [...rows].sort(),
    }),
  },
  {
    name: 'session keeps the token of the previous user',
    symptom: /^get \| login, when issue fails: get returns/,
    async open({ isFixed }) {
      const issue = fallible(async (user: string) => `token of ${user}`, 'issue', { effect: true })
      return {
        setup: () => createSession(issue, isFixed),
        operations: {
          get: (session) => session.get(),
          login: [['bob', 'ann'], (session, user) => session.login(user)],
          age: () => advanceClock(55_000),
        },
      }
    },
  },
  {
    name: 'shared loader joins an aborted load',
    symptom: /^get \| get, when get is aborted: get throws/,
    hasOneOperation: true,
    async open({ isFixed }) {
      // The load is no `effect`, because the fix rightly repeats it after an abort.
      const load = fallible(async (key: string, signal: AbortSignal) => {
        signal.throwIfAborted()
        return `row ${key}`
      }, 'load')
      return {
        setup: () => createSharedLoader(load, isFixed),
        operations: { get: [keys, abortSignal, (loader, key, signal) => loader.get(key, signal)] },
      }
    },
  },
  {
    name: 'client discards its new connection',
    symptom: /more than one open connection/,
    hasOneOperation: true,
    open: async ({ isFixed }) => ({
      setup() {
        const open = new Set<Connection>()
        const connect = fallible(async () => {
          const connection: Connection = {
            send: fallible(async (message: number) => {
              if (!open.has(connection)) throw new Error('connection closed')
              return `echo ${message}`
            }, 'send'),
            close: () => open.delete(connection),
          }
          open.add(connection)
          return connection
        }, 'connect')
        return { open, client: createClient(connect, isFixed) }
      },
      operations: { request: [uniqueNumber, ({ client }, message) => client.request(message)] },
      check: ({ open }) => assert(open.size <= 1, 'more than one open connection'),
    }),
  },
  {
    name: 'token bucket drops another waiter on an abort',
    symptom: /aborted: run never finishes/,
    hasOneOperation: true,
    async open({ isFixed }) {
      const call = fallible(async () => 'ok', 'call')
      return { setup: () => createTokenBucket(isFixed), operations: { run: [abortSignal, (take, signal) => take(signal).then(call)] } }
    },
  },
  {
    name: 'lease lock releases the lease of a successor',
    symptom: /task exceeds its limit/,
    async open({ isFixed }) {
      const task = criticalSection()
      return { setup: () => createLeaseLock(isFixed), operations: { run: (run) => run(task), expire: () => advanceClock(2500) } }
    },
  },
]

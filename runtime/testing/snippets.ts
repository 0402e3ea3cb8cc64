/**
 * Small programs whose results must be the same in Node and in every user of the runtime. Each returns JSON that does not depend on the
 * machine's speed, so it asserts only lower bounds of durations, and starts a shorter timer before a longer one.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import crypto from 'node:crypto'
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import os from 'node:os'
import timers from 'node:timers/promises'
import { inspect, isDeepStrictEqual, promisify, types } from 'node:util'
import zlib from 'node:zlib'
import { channelSnippets } from './channel-snippets.ts'
import { fetchSnippets } from './fetch-snippets.ts'
import { socketSnippets } from './socket-snippets.ts'

export type Snippets = Readonly<Record<string, () => unknown>>

/** What a module saves when it is loaded, which is usually before a check begins. */
const earlier = {
  Date,
  date: new Date(5),
  handlers: new Map<unknown, string>([[Date, 'copies a date']]),
  metadata: new Map<string, unknown>([['design:type', Date]]),
}

async function describeFailure(body: () => unknown): Promise<unknown> {
  try {
    await body()
    return 'no error'
  } catch (error) {
    const { name, code, cause } = error as NodeJS.ErrnoException
    return { name, code, cause }
  }
}

/** Each returns milliseconds since an origin of its own. */
const clocks = {
  'Date.now': () => Date.now(),
  'new Date': () => Date.parse(new Date().toISOString()),
  'performance.now': () => performance.now(),
  'performance.mark': () => performance.mark('now').startTime,
  'performance.measure': () => performance.measure('since the start').duration,
  'process.hrtime': () => process.hrtime().reduce((seconds, nanoseconds) => seconds * 1000 + nanoseconds / 1e6),
  'process.hrtime.bigint': () => Number(process.hrtime.bigint()) / 1e6,
  'process.uptime': () => 1000 * process.uptime(),
}

const createFormat = () => new Intl.DateTimeFormat('en-US', { dateStyle: 'medium', timeStyle: 'long', timeZone: 'UTC', hourCycle: 'h23' })

/** These may count in whole seconds. */
const coarseClocks = {
  'Date()': () => Date.parse(Date()),
  'os.uptime': () => 1000 * os.uptime(),
  'Intl format': () => Date.parse(createFormat().format()),
  'Intl formatToParts': () =>
    Date.parse(
      createFormat()
        .formatToParts()
        .map(({ value }) => value)
        .join(''),
    ),
}

const sleeps: Readonly<Record<string, (ms: number) => Promise<unknown>>> = {
  setTimeout: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  'promisify(setTimeout)': (ms) => promisify(setTimeout)(ms),
  'promises.setTimeout': (ms) => timers.setTimeout(ms),
  'promises.setInterval': async (ms) => {
    for await (const _ of timers.setInterval(ms)) return
  },
  'scheduler.wait': (ms) => timers.scheduler.wait(ms),
  'AbortSignal.timeout': (ms) => once(AbortSignal.timeout(ms), 'abort'),
}

/** Returns the milliseconds that each clock measures for each kind of sleep. */
async function measureSleeps(ms: number, readers: Readonly<Record<string, () => number>>): Promise<[string, number][]> {
  const durations: [string, number][] = []
  for (const [kind, sleep] of Object.entries(sleeps)) {
    const starts = Object.entries(readers).map(([name, read]) => ({ name, read, startMs: read() }))
    await sleep(ms)
    for (const { name, read, startMs } of starts) durations.push([`${name} over ${kind}`, Math.round(read() - startMs)])
  }
  return durations
}

/** These would take too long in Node. Each returns a list of deviations. */
export const longSnippets: Snippets = {
  'every clock measures a long sleep exactly': async () => {
    const durations = await measureSleeps(5000, { ...clocks, ...coarseClocks })
    return durations.filter(([, ms]) => ms !== 5000)
  },
  'an iterated interval keeps its period while its consumer is busy': async () => {
    const startMs = Date.now()
    const plan = [
      { dueMs: 1000, workMs: 300 },
      { dueMs: 2000, workMs: 2500 },
      { dueMs: 4500, workMs: 1 },
      { dueMs: 4501, workMs: 1 },
      { dueMs: 5000, workMs: 1 },
    ]
    for await (const _ of timers.setInterval(1000)) {
      const tick = plan.shift()
      if (tick === undefined) break
      if (Date.now() - startMs !== tick.dueMs) return [tick]
      await timers.setTimeout(tick.workMs)
    }
    return []
  },
  'the time origin and the monotonic clock add up to the date': async () => {
    await timers.setTimeout(5000)
    return [performance.timeOrigin + performance.now() - Date.now()].filter((ms) => Math.abs(ms) >= 1)
  },
}

export const timeSnippets: Snippets = {
  'every clock advances during every kind of sleep': async () => (await measureSleeps(8, clocks)).map(([name, ms]) => [name, ms >= 4]),
  'hrtime subtracts an earlier reading': async () => {
    const [seconds] = process.hrtime()
    const difference = process.hrtime([seconds - 1, 999_999_999])
    return difference.map((part) => Number.isInteger(part) && part >= 0 && part < 1e9)
  },
  'timers fire by delay and then by age, with microtasks between them': async () => {
    const order: string[] = []
    setTimeout(() => Promise.resolve().then(() => order.push('microtask of first')), 1)
    setTimeout(() => order.push('second'), 1)
    setTimeout((a, b) => order.push(a + b), 3, 'argu', 'ments')
    await timers.setTimeout(5)
    return order
  },
  'a missing, zero or textual delay is accepted': () =>
    Promise.all([undefined, 0, 0.4, '2'].map((delay) => new Promise((resolve) => setTimeout(resolve, delay as number, String(delay))))),
  'a timer is cancelled by its object, its ID, close and dispose': async () => {
    const fired: number[] = []
    const cancellations: ((timer: NodeJS.Timeout) => unknown)[] = [
      (timer) => clearTimeout(timer),
      (timer) => clearInterval(timer),
      (timer) => clearTimeout(Number(timer)),
      (timer) => clearTimeout(String(Number(timer))),
      (timer) => timer.close().refresh(),
      (timer) => timer[Symbol.dispose](),
      () => clearTimeout(undefined),
    ]
    for (const [i, cancel] of cancellations.entries()) cancel(setTimeout(() => fired.push(i), 1))
    await timers.setTimeout(3)
    return fired
  },
  'an interval clears itself through this': async () => {
    let ticks = 0
    setInterval(function (this: NodeJS.Timeout) {
      ticks++
      clearInterval(this)
    }, 1)
    await timers.setTimeout(6)
    return ticks
  },
  'refresh restarts a timer that has fired': () =>
    new Promise((resolve) => {
      let count = 0
      const timer: NodeJS.Timeout = setTimeout(() => (++count < 3 ? timer.refresh() : resolve(count)), 1)
    }),
  'timers have positive IDs, and timers and immediates remember unref': () => {
    const timer = setTimeout(() => {}, 1)
    const handles = [timer, setImmediate(() => {})]
    return [Number(timer) > 0, handles.map((handle) => [handle.hasRef(), handle.unref().hasRef(), handle.ref().hasRef()])]
  },
  'a callback that is not a function is rejected': () =>
    Promise.all([setTimeout, setInterval, setImmediate].map((start) => describeFailure(() => Reflect.apply(start, null, ['code'])))),
  'immediates run in order, and can be cancelled or awaited': async () => {
    const order: unknown[] = []
    setImmediate((value) => order.push(value), 'first')
    clearImmediate(setImmediate(() => order.push('cleared')))
    setImmediate(() => order.push('disposed'))[Symbol.dispose]()
    order.push(await promisify(setImmediate)('promisified'), await timers.setImmediate('awaited'), await timers.scheduler.yield())
    return order
  },
  'an aborted sleep rejects with an AbortError that has the reason': () => {
    const controller = new AbortController()
    const failures = [controller.signal, AbortSignal.abort('before')].flatMap((signal) => [
      describeFailure(() => timers.setTimeout(50, null, { signal })),
      describeFailure(() => timers.setImmediate(null, { signal })),
      describeFailure(() => timers.scheduler.wait(50, { signal })),
      describeFailure(() => timers.setInterval(50, null, { signal })[Symbol.asyncIterator]().next()),
    ])
    controller.abort('during')
    return Promise.all(failures)
  },
  'a deadline aborts with a TimeoutError': async () => {
    const signal = AbortSignal.timeout(1)
    await once(signal, 'abort')
    return String(signal.reason)
  },
  'callbacks keep the AsyncLocalStorage of the code that scheduled them': async () => {
    const storage = new AsyncLocalStorage<number>()
    const schedulers: ((callback: () => void) => unknown)[] = [
      (callback) => setTimeout(callback, 1),
      (callback) => {
        const interval = setInterval(() => {
          clearInterval(interval)
          callback()
        }, 1)
      },
      (callback) => setImmediate(callback),
      (callback) => process.nextTick(callback),
      (callback) => timers.setTimeout(1).then(callback),
      (callback) => AbortSignal.timeout(1).addEventListener('abort', callback),
      (callback) => crypto.randomBytes(1, callback),
    ]
    const stores = schedulers.map((schedule, i) => new Promise((resolve) => storage.run(i, schedule, () => resolve(storage.getStore()))))
    return Promise.all(stores).finally(() => storage.disable())
  },
  'dates are recognized in each way that libraries use': () =>
    [new Date(5), earlier.date, structuredClone(earlier.date)].map((date) => ({
      byConstructor: date.constructor === Date,
      byName: date.constructor.name,
      byPrototype: Object.getPrototypeOf(date) === Date.prototype,
      byInstance: [date instanceof Date, date instanceof earlier.Date],
      byTag: Object.prototype.toString.call(date),
      byTable: [earlier.handlers.has(date.constructor), earlier.handlers.get(date.constructor)],
      byNode: [types.isDate(date), isDeepStrictEqual(date, new Date(5)), isDeepStrictEqual(date, new Date(6)), inspect(date)],
    })),
  'the type that a decorator has recorded is Date': () => earlier.metadata.get('design:type') === Date,
  'Date can be called, extended and given arguments': () => {
    class Deadline extends Date {}
    const startMs = Date.now()
    const deadline = new Deadline()
    const isNow = Number(deadline) >= startMs && Number(deadline) <= Date.now()
    return [typeof Date(), deadline instanceof Deadline, isNow, new Date(undefined as never), new Date(Date.UTC(2001, 1)), Date.length]
  },
}

export const randomSnippets: Snippets = {
  'UUIDs are distinct and well formed': () => {
    const uuids = [crypto.randomUUID(), crypto.randomUUID(), globalThis.crypto.randomUUID()]
    return [new Set(uuids).size, uuids.every((uuid) => /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/.test(uuid))]
  },
  'random bytes fill only the requested part': async () => {
    const buffers = [
      crypto.randomFillSync(Buffer.alloc(48), 16, 16),
      await Reflect.apply(promisify(crypto.randomFill), null, [Buffer.alloc(48), 32]),
    ]
    return buffers.map((bytes) => [0, 16, 32].map((start) => bytes.subarray(start, start + 16).some(Boolean)))
  },
  'randomInt covers its range, down to the lowest bit of a large one': () =>
    [() => crypto.randomInt(5, 7), () => crypto.randomInt(2 ** 47) % 2].map((draw) =>
      [...new Set(Array.from({ length: 64 }, draw))].sort(),
    ),
  'an invalid range or size is rejected': () =>
    Promise.all(
      [() => crypto.randomInt(0), () => crypto.randomInt(3, 2), () => crypto.randomInt(1.5), () => crypto.randomBytes(-1)].map(
        describeFailure,
      ),
    ),
}

/** Work on other threads, which a cluster refuses. The other users must finish it before they let a timeout fire. */
export const threadSnippets: Snippets = {
  'WebCrypto finishes before a distant timeout': () => raceTimeout(crypto.webcrypto.subtle.digest('SHA-256', Buffer.alloc(4e6))),
  'a key derivation finishes before a distant timeout': () => raceTimeout(promisify(crypto.pbkdf2)('a', 'b', 10_000, 8, 'sha256')),
  'compression finishes before a distant timeout': () => raceTimeout(promisify(zlib.gzip)(Buffer.alloc(1e6))),
  'a file call finishes before a distant timeout': () => raceTimeout(stat('.')),
}

function raceTimeout(work: Promise<unknown>): Promise<string> {
  const controller = new AbortController()
  const timeout = timers.setTimeout(3_600_000, 'timed out', { signal: controller.signal })
  return Promise.race([work.then(() => 'finished'), timeout]).finally(() => controller.abort())
}

/** Returns the result of a snippet as JSON text. */
export async function runSnippet(title: string): Promise<string> {
  const snippet = {
    ...longSnippets,
    ...timeSnippets,
    ...randomSnippets,
    ...threadSnippets,
    ...socketSnippets,
    ...fetchSnippets,
    ...channelSnippets,
  }[title]
  if (snippet === undefined) throw new Error(`unknown snippet: ${title}`)
  return JSON.stringify(await snippet())
}

/** Makes every way of reading the time follow a virtual clock. */
import os from 'node:os'
import { badOption } from '../core/errors.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { divertMethods, type Patches, SharedPatches } from './patches.ts'
import { findMockedDate } from './real-time.ts'

/** The time as the code under test sees it. */
export interface VirtualClock {
  /** The value of `Date.now()`, which is an integer. */
  readonly dateMs: number
  /** The value of `performance.now()`, from which the other monotonic clocks are derived. */
  readonly uptimeMs: number
  /** Returns the value of `process.hrtime.bigint()`, if that has another origin than `uptimeMs`. */
  readHrtime?(): bigint
}

/** Returns the clock of the running code, or `undefined` if that code gets the real time. */
type ClockFinder = () => VirtualClock | undefined

const clockPatches = new SharedPatches<ClockFinder>((patches) => {
  patchDate(patches)
  patchDateTimeFormat(patches)
  patchTemporal(patches)
  patchPerformance(patches)
  patchProcessClocks(patches)
})

/** Installs virtual clocks until `patches` is restored. A function that is saved meanwhile also works in later installations. */
export function installClocks(patches: Patches, finder: ClockFinder): void {
  clockPatches.addUser(patches, finder)
}

function findClock(): VirtualClock | undefined {
  return clockPatches.ask((finder) => finder())
}

/**
 * The replacement for each `Date` constructor. Modules compare it by identity, so all installations use the same one, and a replacement
 * maps to itself.
 */
const dateProxies = new WeakMap<DateConstructor, DateConstructor>()
/** The replacements for `Date.now`. */
const virtualNows = new WeakSet<() => number>()

/** Makes `Date` virtual again until `patches` is restored, if a test has mocked or restored it since `installClocks`. */
export function reclaimDate(patches: Patches): void {
  if (dateProxies.get(Date) !== Date || !virtualNows.has(Date.now)) patchDate(patches)
}

/**
 * Makes `Date` follow the virtual clock. `new Date()` reads the system's clock directly, so the constructor itself must be replaced. A
 * proxy shares the prototype, which keeps `instanceof Date` true for all dates, whenever they were created.
 */
function patchDate(patches: Patches): void {
  const RealDate = Date
  if (RealDate.now === undefined) throw badOption('the test has replaced Date with a mock that lacks Date.now; spy on Date.now instead')
  // A subclass may freeze only its constructor, and inherit the real `now`, from which all readings are derived here.
  const constructedMs = findMockedDate(() => Number(new RealDate()))
  if (constructedMs !== undefined && findMockedDate(() => RealDate.now()) === undefined)
    patches.define(RealDate, 'now', { value: () => constructedMs, writable: true })
  const VirtualDate = getOrMake(dateProxies, RealDate, () => createDateProxy(RealDate))
  divertMethods(patches, findClock, RealDate, { now: ({ dateMs }) => dateMs })
  virtualNows.add(RealDate.now)
  globalThis.Date = VirtualDate
  patches.onRestore(() => {
    // A mock that was installed meanwhile stays, or the fake timers of Jest would later delete `Date`. They must not restore the proxy.
    const { clock } = Date as { readonly clock?: { _Date?: DateConstructor } }
    if (Date === VirtualDate) globalThis.Date = RealDate
    else if (clock?._Date === VirtualDate) clock._Date = RealDate
  })
  // Libraries such as dequal recognize a date by `value.constructor === Date`.
  patches.replace(RealDate.prototype as { constructor: unknown }, 'constructor', () => VirtualDate)

  // A map that was filled earlier holds the real constructor: rfdc's handlers have it as a key, and decorator metadata as a value.
  const { get, has } = Map.prototype
  patches.replace(Map.prototype, 'has', () => {
    return function hasKey(this: Map<unknown, unknown>, key: unknown): boolean {
      return has.call(this, key) || (key === VirtualDate && has.call(this, RealDate))
    }
  })
  patches.replace(Map.prototype, 'get', () => {
    return function getValue(this: Map<unknown, unknown>, key: unknown): unknown {
      const value = get.call(this, key === VirtualDate && !has.call(this, key) ? RealDate : key)
      return value === RealDate ? VirtualDate : value
    }
  })
}

function createDateProxy(RealDate: DateConstructor): DateConstructor {
  const proxy: DateConstructor = new Proxy(RealDate, {
    apply: () => new RealDate(RealDate.now()).toString(),
    construct: (_, args, newTarget) =>
      Reflect.construct(RealDate, args.length === 0 ? [RealDate.now()] : args, newTarget === proxy ? RealDate : newTarget),
  })
  dateProxies.set(proxy, proxy)
  return proxy
}

/** Makes the methods of `Intl.DateTimeFormat` follow the virtual clock. Without an argument, they format the current time. */
function patchDateTimeFormat(patches: Patches): void {
  const { prototype } = Intl.DateTimeFormat
  const getFormat = Object.getOwnPropertyDescriptor(prototype, 'format')?.get
  // Fake timers replace the whole class.
  if (getFormat === undefined) return
  patches.define(prototype, 'format', {
    get(this: Intl.DateTimeFormat): Intl.DateTimeFormat['format'] {
      const format = getFormat.call(this)
      return (date = Date.now()) => format(date)
    },
  })
  patches.replace(prototype, 'formatToParts', (original) => {
    return function formatToParts(this: Intl.DateTimeFormat, date = Date.now()): Intl.DateTimeFormatPart[] {
      return original.call(this, date)
    }
  })
}

type ZonedDateTime = Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', () => unknown>

/** The parts of `Temporal` that we use. Only some builds of Node have it. */
interface TemporalApi {
  readonly Now: { timeZoneId(): string }
  readonly Instant: { fromEpochMilliseconds(ms: number): { toZonedDateTimeISO(timeZone: string): ZonedDateTime } }
}

function patchTemporal(patches: Patches): void {
  const { Temporal } = globalThis as { readonly Temporal?: TemporalApi }
  if (Temporal === undefined) return
  const readZoned = ({ dateMs }: VirtualClock, timeZone: string = Temporal.Now.timeZoneId()): ZonedDateTime =>
    Temporal.Instant.fromEpochMilliseconds(dateMs).toZonedDateTimeISO(timeZone)
  divertMethods(patches, findClock, Temporal.Now, {
    instant: ({ dateMs }) => Temporal.Instant.fromEpochMilliseconds(dateMs),
    zonedDateTimeISO: readZoned,
    plainDateTimeISO: (clock, timeZone?: string) => readZoned(clock, timeZone).toPlainDateTime(),
    plainDateISO: (clock, timeZone?: string) => readZoned(clock, timeZone).toPlainDate(),
    plainTimeISO: (clock, timeZone?: string) => readZoned(clock, timeZone).toPlainTime(),
  })
}

/** The bounds of a `performance.measure`, as times or the names of marks. */
interface MeasureBounds {
  readonly start?: number | string | undefined
  readonly end?: number | string | undefined
  readonly duration?: number
}

function patchPerformance(patches: Patches): void {
  const { mark, measure, timeOrigin } = performance
  divertMethods(patches, findClock, performance, {
    now: ({ uptimeMs }) => uptimeMs,
    mark: ({ uptimeMs }, name: string, options?: object) => mark.call(performance, name, { startTime: uptimeMs, ...options }),
    measure: ({ uptimeMs }, name: string, start?: string | MeasureBounds, end?: string) => {
      const bounds: MeasureBounds = typeof start === 'object' ? { end, ...start } : { start, end }
      const endsNow = bounds.end === undefined && bounds.duration === undefined
      return Reflect.apply(measure, performance, [name, endsNow ? { ...bounds, end: uptimeMs } : bounds])
    },
  })
  patches.define(performance, 'timeOrigin', {
    get(): number {
      const clock = findClock()
      return clock === undefined ? timeOrigin : clock.dateMs - Math.floor(clock.uptimeMs)
    },
  })
}

const nsPerSecond = 1_000_000_000n

function patchProcessClocks(patches: Patches): void {
  const readHrtime = (clock: VirtualClock): bigint => clock.readHrtime?.() ?? BigInt(Math.round(clock.uptimeMs * 1e6))
  divertMethods(patches, findClock, process.hrtime, { bigint: readHrtime })
  divertMethods(patches, findClock, process, {
    uptime: ({ uptimeMs }) => uptimeMs / 1000,
    hrtime: (clock, [sinceSeconds, sinceNanoseconds]: [number, number] = [0, 0]) => {
      const now = readHrtime(clock)
      const seconds = Number(now / nsPerSecond) - sinceSeconds
      const nanoseconds = Number(now % nsPerSecond) - sinceNanoseconds
      return nanoseconds < 0 ? [seconds - 1, nanoseconds + 1e9] : [seconds, nanoseconds]
    },
  })
  divertMethods(patches, findClock, os, { uptime: (clock) => Number(readHrtime(clock)) / 1e9 })
}

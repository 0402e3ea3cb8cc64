/** Gives each simulated node its own randomness, console and process, and the timers and clocks that only nodes need. */
import crypto from 'node:crypto'
import timers from 'node:timers'
import timerPromises from 'node:timers/promises'
import { format, types } from 'node:util'
import { fillRecord } from '../../core/groups.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'

type Bytes = ArrayBufferView | ArrayBuffer

export function simulateRandomness(patches: Patches): void {
  // Like the real function, this has 53 random bits.
  simulateMethods(patches, Math, { random: ({ random }) => random.next() + random.below(2 ** 21) / 2 ** 53 })
  // `crypto.getRandomValues` of the module cannot be replaced, but calls this one.
  simulateMethods(patches, crypto.webcrypto, { getRandomValues: (node, bytes: Bytes) => fillRandom(node, bytes), randomUUID: createUuid })
  simulateMethods(patches, crypto, {
    randomUUID: createUuid,
    randomFillSync: fillRandom,
    randomFill: allowCallback(fillRandom),
    randomBytes: allowCallback((node, size: number) => fillRandom(node, Buffer.alloc(size))),
    randomInt: allowCallback(({ entropy }, a: number, b?: number) => (b === undefined ? entropy.below(a) : a + entropy.below(b - a))),
  })
}

/** `offset` and `size` count elements, as in `crypto.randomFillSync`. */
function fillRandom<T extends Bytes>({ entropy }: Incarnation, target: T, offset = 0, size = Number.POSITIVE_INFINITY): T {
  const whole = ArrayBuffer.isView(target) ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength) : new Uint8Array(target)
  const unit = types.isTypedArray(target) ? target.BYTES_PER_ELEMENT : 1
  const bytes = whole.subarray(offset * unit, (offset + size) * unit)
  for (const i of bytes.keys()) bytes[i] = entropy.below(256)
  return target
}

function createUuid({ entropy }: Incarnation): string {
  return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (digit) =>
    (digit === 'x' ? entropy.below(16) : 8 + entropy.below(4)).toString(16),
  )
}

/** Passes the result to a trailing callback, if the caller gives one. */
function allowCallback(compute: (node: Incarnation, ...args: never[]) => unknown): (node: Incarnation, ...args: never[]) => unknown {
  return (node, ...args) => {
    const callback: unknown = args.at(-1)
    return typeof callback === 'function' ? process.nextTick(callback, null, compute(node, ...args.slice(0, -1))) : compute(node, ...args)
  }
}

/** After this many immediates without time advancing, the next takes a millisecond, so that a loop that polls a clock ends. */
const maxImmediatesPerInstant = 16
const immediateCounts = new WeakMap<Incarnation, { readonly atMs: number; readonly count: number }>()

function startImmediate(node: Incarnation, callback: (...args: unknown[]) => void, ...args: unknown[]): object {
  const [atMs, last] = [node.uptimeMs, immediateCounts.get(node)]
  const count = last?.atMs === atMs ? last.count + 1 : 1
  immediateCounts.set(node, { atMs, count })
  const cancel = node.schedule(count > maxImmediatesPerInstant ? 1 : 0, 'immediate', () => callback(...args))
  const immediate = { cancel, ref: () => immediate, unref: () => immediate, hasRef: () => true }
  return immediate
}

/** Complements the virtual clock, which leaves immediates and `process.hrtime` real in race searches. */
export function simulateProcessClocks(patches: Patches): void {
  for (const target of [globalThis, timers])
    simulateMethods(patches, target, {
      setImmediate: startImmediate,
      clearImmediate: (_, handle?: { cancel?(): void }) => handle?.cancel?.(),
    })
  const awaitImmediate = (node: Incarnation, value: unknown): Promise<unknown> =>
    new Promise((resolve) => startImmediate(node, resolve, value))
  simulateMethods(patches, timerPromises, {
    setImmediate: awaitImmediate,
    async *setInterval(_, delayMs: number, value: unknown, options: object) {
      for (;;) yield await timerPromises.setTimeout(delayMs, value, options)
    },
  })
  simulateMethods(patches, timerPromises.scheduler, {
    yield: awaitImmediate,
    wait: (_, delayMs: number, options: object) => timerPromises.setTimeout(delayMs, undefined, options),
  })
  simulateMethods(patches, process.hrtime, { bigint: ({ uptimeMs }) => BigInt(Math.round(uptimeMs * 1e6)) })
  simulateMethods(patches, process, {
    uptime: ({ uptimeMs }) => uptimeMs / 1000,
    hrtime: ({ uptimeMs }, [seconds, nanoseconds]: [number, number] = [0, 0]) => {
      const elapsed = Math.round(uptimeMs * 1e6) - seconds * 1e9 - nanoseconds
      return [Math.floor(elapsed / 1e9), elapsed % 1e9]
    },
  })
}

/** Sends a node's output to the log of its run, and keeps the node from exiting or listening to the real process. */
export function simulateProcess(patches: Patches): void {
  const print = ({ isAlive, simulator }: Incarnation, ...args: unknown[]): void => {
    if (isAlive && simulator.log !== null) simulator.logOutput('console', format(...args).trimEnd())
  }
  simulateMethods(patches, console, fillRecord(['log', 'info', 'warn', 'error', 'debug', 'trace', 'dir', 'table'], print))
  for (const stream of [process.stdout, process.stderr])
    simulateMethods(patches, stream, {
      write: (node, chunk: string | Uint8Array, ...rest: unknown[]) => {
        print(node, Buffer.from(chunk).toString())
        for (const callback of rest) if (typeof callback === 'function') process.nextTick(callback)
        return true
      },
    })
  simulateMethods(patches, process, {
    ...fillRecord(['on', 'once', 'addListener'], () => process),
    exit: (_, status = 0) => {
      throw new Error(`process.exit(${status}) was called`)
    },
  })
}

/** Lets programs use the work that Node does on other threads: cryptography, compression and the compilation of WebAssembly. */
import { AsyncResource } from 'node:async_hooks'
import crypto from 'node:crypto'
import zlib from 'node:zlib'
import type { Patches } from '../../runtime/patches.ts'
import type { Untyped } from '../disk.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { runAsNode, simulateMethods } from '../sandbox/context.ts'

const callbackFunctions = [
  'argon2',
  'checkPrime',
  'generateKey',
  'generateKeyPair',
  'generatePrime',
  'hkdf',
  'pbkdf2',
  'scrypt',
  'sign',
  'verify',
]
const compressionClasses = ['Deflate', 'BrotliCompress', 'BrotliDecompress', 'ZstdCompress', 'ZstdDecompress']
/** The longest virtual duration of a computation. It is about a message's latency, so that requests can arrive meanwhile. */
const maxDurationMs = 10

export class Computations {
  /** The real work of the current event. Virtual time stands still until it is done. */
  readonly #pending: (() => Promise<void>)[] = []

  constructor(patches: Patches) {
    const subtle = Object.getPrototypeOf(crypto.webcrypto.subtle)
    for (const name of callbackFunctions) this.#simulateCallbackFunction(patches, name)
    for (const name of Object.keys(subtle)) this.#simulatePromiseFunction(patches, subtle, name)
    for (const name of ['compile', 'instantiate']) this.#simulatePromiseFunction(patches, Reflect.get(globalThis, 'WebAssembly'), name)
    for (const name of compressionClasses) if (name in zlib) compressOnThisThread(patches, name)
  }

  /** Returns a promise if the event has started any work. */
  finishEvent(): Promise<unknown> | undefined {
    return this.#pending.length === 0 ? undefined : Promise.all(this.#pending.splice(0).map((work) => work()))
  }

  /** Runs `work` after the current event, and the function that it yields in a later event of the node. */
  #schedule(node: Incarnation, name: string, work: () => Promise<() => void>): void {
    let deliver: () => void
    this.#pending.push(async () => {
      deliver = await work()
    })
    node.schedule(node.random.below(16 * maxDurationMs) / 16, `${name} finishes`, () => deliver())
  }

  #simulateCallbackFunction(patches: Patches, name: string): void {
    const original = Reflect.get(crypto, name)
    const simulate = (node: Incarnation, ...args: Untyped[]): unknown => {
      if (typeof args.at(-1) !== 'function') return original(...args)
      const callback = AsyncResource.bind(args.pop())
      let finish: (deliver: () => void) => void
      const finished = new Promise<() => void>((resolve) => {
        finish = resolve
      })
      // Invalid arguments throw at once.
      runAsNode(undefined, () => original(...args, (...results: unknown[]) => finish(() => callback(...results))))
      return this.#schedule(node, name, () => finished)
    }
    simulateMethods(patches, crypto, { [name]: simulate })
    // `promisify` finds the names of multiple results under a hidden symbol.
    for (const symbol of Object.getOwnPropertySymbols(original ?? {})) Reflect.get(crypto, name)[symbol] = original[symbol]
  }

  #simulatePromiseFunction(patches: Patches, target: object, name: string): void {
    const original = Reflect.get(target, name)
    const start = (node: Incarnation, call: () => Promise<unknown>): Promise<unknown> =>
      new Promise((resolve, reject) =>
        this.#schedule(node, name, () =>
          call().then(
            (value) => () => resolve(value),
            (error) => () => reject(error),
          ),
        ),
      )
    simulateMethods(patches, target, {
      [name](node, ...args: unknown[]) {
        return start(node, () => original.apply(this, args))
      },
    })
  }
}

/** Makes the native handles of a class of streams process each chunk at once, and call back in a tick. */
function compressOnThisThread(patches: Patches, className: string): void {
  const sample = new (Reflect.get(zlib, className))()
  const prototype: Untyped = Object.getPrototypeOf(sample._handle)
  sample.close()
  const { init } = prototype
  const callbacks = new WeakMap<object, Untyped>()
  simulateMethods(patches, prototype, {
    init(_, ...args: unknown[]) {
      callbacks.set(
        this,
        args.find((argument) => typeof argument === 'function'),
      )
      return init.apply(this, args)
    },
    write(_, ...args: unknown[]) {
      this.writeSync(...args)
      process.nextTick(() => callbacks.get(this).call(this))
    },
  })
}

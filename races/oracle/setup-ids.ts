/** Finds the IDs of the fixtures that `setup` creates on a server, in what it sends and receives. */
import { Socket } from 'node:net'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'

/** Matches a UUID, the `_id` of a BSON document, or a word as long as a Nano ID, a CUID or a ULID. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: BSON delimits the name of a member with these bytes
const ids = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\x07_id\0([\s\S]{12})|(?<![\w-])(?=[a-z_-]*\d)[\w-]{20,26}(?![\w-])/gi
/** The amount of traffic that is searched in each run, in bytes. */
const maxBytes = 65_536

export class SetupIds {
  /** The IDs of the latest `setup`, in the order in which they first appeared. */
  #found: Set<string> = new Set()
  /** The number of bytes that may still be searched. It is 0 outside `setup`. */
  #budget = 0

  /** Call it before the adapters tap any socket. */
  install(patches: Patches): void {
    const add = (chunk: unknown): void => this.#add(chunk)
    const watch = <T extends AnyFunction>(original: T): T =>
      function (this: Socket, ...args: unknown[]): unknown {
        if (!('_isStdio' in this)) add(args[0])
        return Reflect.apply(original, this, args)
      } as unknown as T
    patches.replace(Socket.prototype, 'write', watch)
    patches.replace(Socket.prototype, 'push', watch)
  }

  /** Calls `setup`, and returns its result and its IDs. */
  async watch<T>(setup: () => Promise<T>): Promise<[app: T, ids: ReadonlySet<string>]> {
    this.#found = new Set()
    this.#budget = maxBytes
    try {
      return [await setup(), this.#found]
    } finally {
      this.#budget = 0
    }
  }

  #add(chunk: unknown): void {
    if (this.#budget <= 0 || (typeof chunk !== 'string' && !Buffer.isBuffer(chunk))) return
    const text = typeof chunk === 'string' ? chunk.slice(0, this.#budget) : chunk.toString('latin1', 0, this.#budget)
    this.#budget -= text.length
    for (const [id, objectId] of text.matchAll(ids))
      this.#found.add(objectId === undefined ? id : Buffer.from(objectId, 'latin1').toString('hex'))
  }
}

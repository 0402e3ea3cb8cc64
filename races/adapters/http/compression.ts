/** Notices the work of zlib streams, which compress bodies on other threads and often in the context of a connection. */
import type { Transform } from 'node:stream'
import zlib from 'node:zlib'
import type { Patches } from '../../../runtime/patches.ts'

/** A zlib stream keeps its input in its handle until all of it has been processed. */
type ZlibStream = Transform & { readonly _handle?: { readonly buffer?: unknown } | null }

export class CompressionWatcher {
  readonly #streams: Set<ZlibStream> = new Set()

  constructor(patches: Patches) {
    const streams = this.#streams
    // All formats inherit the method from one class, which is not exported.
    let base: Transform = (zlib as unknown as { Gzip: typeof Transform }).Gzip.prototype
    while (!Object.hasOwn(base, '_transform')) base = Object.getPrototypeOf(base)
    patches.replace(base, '_transform', (original) => {
      return function transform(this: ZlibStream, ...args): void {
        streams.add(this)
        original.apply(this, args)
      }
    })
  }

  /** Returns whether a stream has input to process, and room for the output. */
  isBusy(): boolean {
    for (const stream of this.#streams) {
      if (stream.destroyed || !stream._handle?.buffer) this.#streams.delete(stream)
      else if (stream.readableLength < stream.readableHighWaterMark) return true
    }
    return false
  }
}

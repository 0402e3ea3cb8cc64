/** Notices the work of zlib streams. One resource serves a stream for its whole life, so async hooks cannot tell when it is busy. */
import type { Transform } from 'node:stream'
import zlib from 'node:zlib'
import type { Patches } from './patches.ts'

/** The streams that have not processed all of their input. */
const unfinishedStreams = new Set<Transform>()

/** Calls `onInput` whenever a stream starts to process a chunk. */
export function watchCompression(patches: Patches, onInput: (stream: Transform) => void): void {
  // All formats inherit the method from one class, which is not exported.
  let base: Transform = (zlib as unknown as { Gzip: typeof Transform }).Gzip.prototype
  while (!Object.hasOwn(base, '_transform')) base = Object.getPrototypeOf(base)
  patches.replace(base, '_transform', (original) => {
    return function transform(this: Transform, chunk, encoding, callback): void {
      unfinishedStreams.add(this)
      onInput(this)
      original.call(this, chunk, encoding, (...results) => {
        unfinishedStreams.delete(this)
        callback(...results)
      })
    }
  })
  patches.onRestore(() => unfinishedStreams.clear())
}

/** Returns whether a stream has input to process, and room for the output. */
export function isCompressing(stream: Transform): boolean {
  return unfinishedStreams.has(stream) && !stream.destroyed && stream.readableLength < stream.readableHighWaterMark
}

/** Also covers the streams of HTTP bodies, which often get their input in the context of a connection. */
export function isAnyStreamCompressing(): boolean {
  return [...unfinishedStreams].some(isCompressing)
}

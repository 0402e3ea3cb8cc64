/** Notices the work of zlib streams. One resource serves a stream for its whole life, so async hooks cannot tell when it is busy. */
import type { Transform } from 'node:stream'
import zlib from 'node:zlib'
import { gateCallback, type ResultGate } from './computations.ts'
import type { AnyFunction, Patches } from './patches.ts'

/** The streams that have not processed all of their input. */
const unfinishedStreams = new Set<Transform>()

/** Maps the resource of each compression stream to the function that creates its gate. */
const gateFactories = new WeakMap<object, () => ResultGate | undefined>()
const gates = new WeakMap<Transform, ResultGate | undefined>()

/**
 * Passes the end of a stream's output, or its error, through a gate. Earlier chunks have none, because their number can depend on real time.
 * @param createGate called at the stream's first input, and so never for a synchronous call
 */
export function gateCompression(resource: object, createGate: () => ResultGate | undefined): void {
  gateFactories.set(resource, createGate)
}

/** Calls `onInput` whenever a stream starts to process a chunk. */
export function watchCompression(patches: Patches, onInput: (stream: Transform) => void): void {
  // All formats inherit the method from one class, which is not exported.
  let base: Transform = (zlib as unknown as { Gzip: typeof Transform }).Gzip.prototype
  while (!Object.hasOwn(base, '_transform')) base = Object.getPrototypeOf(base)
  patches.replace(base, '_transform', (original) => {
    return function transform(this: Transform, chunk, encoding, callback): void {
      unfinishedStreams.add(this)
      if (!gates.has(this)) attachGate(this)
      onInput(this)
      original.call(this, chunk, encoding, (...results) => {
        unfinishedStreams.delete(this)
        callback(...results)
      })
    }
  })
  patches.replace(base, '_flush', (original) => {
    return function flush(this: Transform, callback): void {
      original.call(this, (...results) => gateCallback(() => callback(...results), gates.get(this))())
    }
  })
  patches.onRestore(() => unfinishedStreams.clear())
}

function attachGate(stream: Transform): void {
  const resource: { onerror: AnyFunction } = Reflect.get(stream, '_handle')
  const gate = gateFactories.get(resource)?.()
  gates.set(stream, gate)
  if (gate === undefined) return
  resource.onerror = gateCallback(resource.onerror, (deliver) => {
    unfinishedStreams.delete(stream)
    gate(deliver)
  })
}

/** Returns whether a stream has input to process, and room for the output. */
export function isCompressing(stream: Transform): boolean {
  return unfinishedStreams.has(stream) && !stream.destroyed && stream.readableLength < stream.readableHighWaterMark
}

/**
 * Returns whether any compression stream is busy. That includes the streams of HTTP bodies, which often get their input in the context of a
 * connection.
 */
export function isAnyStreamCompressing(): boolean {
  return [...unfinishedStreams].some(isCompressing)
}

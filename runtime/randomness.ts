/** Makes `Math.random` and the random functions of `crypto` repeatable. Seeds and replay strings depend on the number and order of draws. */
import crypto from 'node:crypto'
import { types } from 'node:util'
import { divertMethods, type Patches, SharedPatches } from './patches.ts'

/** The seeded generators of the code under test. */
export interface RandomSource {
  /** Returns the value of `Math.random()`. */
  drawNumber(): number
  /** Returns a number in [0, 1) with 32 random bits, for the functions of `crypto`. */
  drawEntropy(): number
  /** Returns a UUID of version 4. By default it is made from 16 random bytes. */
  drawUuid?(): string
}

/** Returns the generators of the running code, or `undefined` if that code gets real randomness. */
type SourceFinder = () => RandomSource | undefined
type RandomFunction = (source: RandomSource, ...args: never[]) => unknown
type Bytes = ArrayBufferView | ArrayBuffer

const randomPatches = new SharedPatches<SourceFinder>((patches) => {
  const { randomInt } = crypto
  divertMethods(patches, findSource, Math, { random: (source) => source.drawNumber() })
  // `crypto.getRandomValues` of the module cannot be replaced, but calls this one.
  divertMethods(patches, findSource, crypto.webcrypto, {
    getRandomValues: (source, bytes: Bytes) => fillRandom(source, bytes),
    randomUUID: drawUuid,
  })
  divertMethods(patches, findSource, crypto, {
    randomUUID: drawUuid,
    randomUUIDv7: drawTimeOrderedUuid,
    randomFillSync: fillRandom,
    randomFill: allowCallback(fillRandom),
    randomBytes: allowCallback((source, size: number) => fillRandom(source, Buffer.alloc(size))),
    randomInt: allowCallback((source, first: number, second?: number) => {
      // The real function throws if the range is invalid.
      randomInt(first, second as number)
      return second === undefined ? drawBelow(source, first) : first + drawBelow(source, second - first)
    }),
  })
})

/** Installs seeded randomness until `patches` is restored. */
export function installRandomness(patches: Patches, finder: SourceFinder): void {
  randomPatches.addUser(patches, finder)
}

function findSource(): RandomSource | undefined {
  return randomPatches.ask((finder) => finder())
}

/** Returns an integer in [0, count), from one draw. The low bits of a range beyond 32 bits are a hash of that draw. */
function drawBelow(source: RandomSource, count: number): number {
  const fraction = source.drawEntropy()
  const lowFraction = count > 2 ** 32 ? (Math.imul(fraction * 2 ** 32, 0x9e3779b1) >>> 12) / 2 ** 52 : 0
  return Math.floor((fraction + lowFraction) * count)
}

/** Fills a range of a buffer with seeded random bytes. `offset` and `size` count elements, as in `crypto.randomFillSync`. */
function fillRandom<T extends Bytes>(source: RandomSource, target: T, offset = 0, size = Number.POSITIVE_INFINITY): T {
  const whole = ArrayBuffer.isView(target) ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength) : new Uint8Array(target)
  const unit = types.isTypedArray(target) ? target.BYTES_PER_ELEMENT : 1
  const bytes = whole.subarray(offset * unit, (offset + size) * unit)
  for (const i of bytes.keys()) bytes[i] = drawBelow(source, 256)
  return target
}

function drawUuid(source: RandomSource): string {
  return source.drawUuid?.() ?? formatUuid(fillRandom(source, Buffer.alloc(16)), 4)
}

function drawTimeOrderedUuid(source: RandomSource): string {
  const bytes = fillRandom(source, Buffer.alloc(16))
  bytes.writeUIntBE(Date.now(), 0, 6)
  return formatUuid(bytes, 7)
}

/** Sets the version and variant bits of RFC 9562, and groups the digits. */
function formatUuid(bytes: Buffer, version: number): string {
  bytes[6] = (bytes.readUInt8(6) & 0x0f) | (version << 4)
  bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** Passes the result to a trailing callback, if the caller gives one. */
function allowCallback(draw: RandomFunction): RandomFunction {
  return (source, ...args) => {
    const callback: unknown = args.at(-1)
    return typeof callback === 'function' ? process.nextTick(callback, null, draw(source, ...args.slice(0, -1))) : draw(source, ...args)
  }
}

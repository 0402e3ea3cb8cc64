/**
 * Lets a front end keep the values of slots in its own representation. The engine then interns the decoded values, and converts them to
 * plain data only for traces, checkpoints and other processes.
 */
import type { Json } from '../../core/json.ts'

/**
 * Converts the values of a slot to and from plain data. Equal data must decode to the same value according to `===`, and `decode` must be
 * the inverse of `encode`.
 */
export interface SlotCodec {
  encode(value: unknown): Json
  decode(data: Json): unknown
}

/** The codec of a set slot. Its sets are decoded values, and its elements are plain data. */
export interface SetCodec extends SlotCodec {
  has(set: unknown, element: Json): boolean
  apply(set: unknown, operation: string, element: Json): unknown
}

export const primitiveCodec: SlotCodec = { encode: (value) => value as Json, decode: (data) => data }

/** Access to the slots that have a codec. */
export interface DecodedAccess {
  /** Reads a whole slot, ignoring the writes of the current call. */
  get(slot: number): unknown
  /** Writes the decoded value of a slot. A call of a model function may do so once per slot. */
  set(slot: number, value: unknown): void
}

// Symbol.for: a user's model file may load a second copy of this module.
/** The key under which a state object exposes its `SlotAccess`. */
export const slotAccessKey: unique symbol = Symbol.for('counterpoint.slots') as never

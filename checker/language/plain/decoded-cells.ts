/** Cells whose values are not JSON, such as maps and class instances. They are stored encoded, and model functions receive real objects. */
import { isPlainContainer } from '../../../core/canonical-key.ts'
import { isUserError } from '../../../core/errors.ts'
import { type Json, type Reveal, revealed } from '../../../core/json.ts'
import type { CellCodec } from '../../values/cell-codec.ts'
import { type CellPath, locateParts } from '../calls/arguments.ts'
import { calls, errorWithCallers, verifyAfterCall } from '../calls/call.ts'
import { isCollection } from '../collections.ts'
import type { FlatSlot, StateShape } from '../state.ts'

/** Whether a slot holds a plain field, which the state object decodes itself. */
export function isPlainField({ slot }: FlatSlot): boolean {
  return slot.kind === 'cell' && slot.isPlain === true
}

/** Whether a slot is a cell whose stored value never reaches model code, so that its order and identity cannot matter. */
export function isHiddenCell(flat: FlatSlot): boolean {
  return isPlainField(flat) || (flat.slot.kind === 'cell' && flat.slot.isPrivate === true)
}

/**
 * Whether the model's code can get frozen objects, or values without order and identity. Beside plain fields, networks, disks and the
 * built-in monitors hand out neither.
 */
export function hasValueSlots({ slots, fields }: StateShape): boolean {
  const holdsValues = ({ slot }: FlatSlot): boolean =>
    slot.kind === 'cell' ? !slot.isPlain : isCollection(slot.type) || slot.type.isModelCode === true
  // The parts of a network or disk have names such as `net.inbox`.
  return fields === undefined || slots.some((flat) => !flat.family.includes('.') && holdsValues(flat))
}

/** Returns the result of `asJson`, or that of `asEncoded` if it meets a value that is not JSON. */
export function storeOrEncode<T>(asJson: () => T, asEncoded: () => T): T {
  try {
    return asJson()
  } catch (error) {
    if (isUserError(error) && error.code === 'not-plain-data') return asEncoded()
    throw error
  }
}

/** Decodes cells, and remembers where their objects came from. */
export class DecodedCells {
  readonly #codec: CellCodec
  readonly #paths: WeakMap<object, CellPath> = new WeakMap()

  constructor(codec: CellCodec) {
    this.#codec = codec
  }

  /** Returns new objects for a cell's data. Unless they are writable, the current call fails if it changes them. */
  decode(slot: number, name: string, data: Json, isWritable: boolean): unknown {
    const { value, snapshot } = this.#codec.decode(data)
    for (const [part, path] of locateParts(slot, value)) this.#paths.set(part, path)
    const call = calls.current
    if (isWritable || call === null) return value
    // Capturing a stack is slow, so a call that changes the value is repeated to find its line.
    const error =
      call.previousRun === this.#codec
        ? errorWithCallers('bad-operation', `changes ${name} in place; only \`then\` may change the state`)
        : null
    verifyAfterCall(() => {
      if (snapshot.isIntact) return
      if (error !== null) throw error
      call.repeatWith = this.#codec
    })
    return value
  }

  locate(value: object): CellPath | undefined {
    return this.#paths.get(value)
  }

  /** Returns a copy of an object from a decoded cell, which the caller may freeze, or `undefined` for any other object. */
  reveal(value: object, reveal: Reveal): unknown {
    if (!this.#paths.has(value) || !isPlainContainer(value)) return undefined
    return revealed(Array.isArray(value) ? [...value] : { ...value }, 'value', reveal)
  }
}

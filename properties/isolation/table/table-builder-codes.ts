/**
 * Interns values as integers. Two values have the same code exactly if they are structurally equal. Small non-negative integers are their
 * own codes. Other values get negative codes, and the first instance seen is stored.
 */
import { keyOf, type Value } from '../../../core/value.ts'

const ownCodeMax = 0x7fffffff

/** The minimum length at which V8 represents a substring as a slice of its parent. */
const minSlicedLength = 13

export class ValueCodes {
  readonly #values: Value[] = []
  readonly #ofScalar = new Map<Value, number>()
  readonly #ofObject = new Map<string, number>()

  /**
   * Returns the integer code of a value. Equal values have the same code.
   * @throws HistoryError `not-plain-data`
   */
  codeOf(value: Value): number {
    if (typeof value === 'number' && value >= 0 && value <= ownCodeMax && Number.isInteger(value)) return value
    if (typeof value === 'string') return this.#ofScalar.get(value) ?? this.#codeOfNew(value)
    if (typeof value === 'bigint') return this.#codeOfInteger(value)
    if (value === null || typeof value === 'boolean') return this.#intern(this.#ofScalar, value, value)
    if (typeof value === 'number' && Number.isFinite(value)) {
      const isLarge = Number.isInteger(value) && !Number.isSafeInteger(value)
      return this.#intern(this.#ofScalar, isLarge ? BigInt(value) : value, value)
    }
    return this.#intern(this.#ofObject, keyOf(value), value)
  }

  value(code: number): Value {
    return code >= 0 ? code : (this.#values[~code] as Value)
  }

  /** Interns a copy of the string, because a slice would keep the whole input text alive. */
  #codeOfNew(text: string): number {
    const copy = text.length < minSlicedLength ? text : ` ${text}`.slice(1)
    return this.#intern(this.#ofScalar, copy, copy)
  }

  /** Interns a bigint. One in the safe integer range gets the code of the equal number. */
  #codeOfInteger(value: bigint): number {
    const number = Number(value)
    if (!Number.isSafeInteger(number)) return this.#intern(this.#ofScalar, value, value)
    return number >= 0 && number <= ownCodeMax ? number : this.#intern(this.#ofScalar, number, value)
  }

  #intern<K>(codes: Map<K, number>, key: K, value: Value): number {
    const known = codes.get(key)
    if (known !== undefined) return known
    const code = ~this.#values.length
    this.#values.push(value)
    codes.set(key, code)
    return code
  }
}

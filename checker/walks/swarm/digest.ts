/** Hashes and measures the values of a walk's state, which costs far less than encoding them. */
import { type Classifier, isReference, listContents } from '../../values/classes.ts'

export interface Digest {
  /** Equal values have the same hash, if their keys and elements have the same order and they share the same objects. */
  readonly hash: number
  /** The number of values and objects, where a long string counts as several. */
  readonly size: number
}

/** The number of characters that count as one value. */
const charactersPerValue = 8

/** @param root the state object, to which the values may refer. It is not entered. */
export function computeDigest(values: readonly unknown[], classes: Classifier, root: object | null = null): Digest {
  /** The objects in the order of their discovery, which is also the queue of those to enter. */
  const numbers = new Map<object, number>()
  let hash = 0
  let size = 0
  const addNumber = (bits: number): void => {
    hash = Math.imul(hash ^ bits, 0x9e3779b1)
    hash = (hash ^ (hash >>> 15)) + 1
  }
  const addText = (text: string): void => {
    size += Math.floor(text.length / charactersPerValue)
    addNumber(0x5000_0000 + text.length)
    for (let i = 0; i < text.length; i++) addNumber(text.charCodeAt(i))
  }
  const add = (value: unknown): void => {
    size++
    if (typeof value === 'number' && (value | 0) === value) addNumber(value)
    else if (typeof value === 'string') addText(value)
    else if (typeof value === 'boolean') addNumber(0x6000_0000 + Number(value))
    else if (value === null || value === root) addNumber(0x6000_0002 + Number(value === null))
    else if (isReference(value)) {
      const number = numbers.get(value)
      if (number === undefined) numbers.set(value, numbers.size)
      addNumber(0x7000_0000 + (number ?? -1))
    } else addText(`${typeof value} ${String(value)}`)
  }
  for (const value of values) add(value)
  for (const object of numbers.keys()) {
    const type = classes.classify(object)
    addText(typeof object === 'function' || type.kind === 'error' ? String(object) : type.name)
    if (type.kind !== 'record') for (const element of listContents(object, type)) add(element)
    if (type.kind === 'array' || type.kind === 'codec') continue
    for (const key in object) {
      addText(key)
      add((object as Record<string, unknown>)[key])
    }
  }
  return { hash, size }
}

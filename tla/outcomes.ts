/** What tells the outcomes of an action apart: the elements that were chosen on the way. Each list of them is made once, so that it is known at a glance. */
import { type TlaValue, textOf } from './values/value.ts'

export class ChoicesMade {
  /** As the model has them for the argument of a step. */
  readonly texts: readonly string[]
  readonly key: string
  readonly #time: number
  #after: Map<TlaValue, ChoicesMade> | null = null
  #again: ChoicesMade | null = null

  constructor(texts: readonly string[] = [], time = 1) {
    this.texts = texts
    this.key = keyOf(texts)
    this.#time = time
  }

  /** With one more element. */
  and(value: TlaValue): ChoicesMade {
    this.#after ??= new Map()
    const known = this.#after.get(value)
    if (known !== undefined) return known
    const made = new ChoicesMade([...this.texts, textOf(value)])
    this.#after.set(value, made)
    return made
  }

  /** Ways that make the same choices are numbered. */
  get again(): ChoicesMade {
    const time = this.#time + 1
    this.#again ??= new ChoicesMade([...(time === 2 ? this.texts : this.texts.slice(0, -1)), `#${time}`], time)
    return this.#again
  }
}

const keys = new WeakMap<readonly string[], string>()

/** No text of a value has the sign that is put between them. */
export function keyOf(texts: readonly string[]): string {
  const known = keys.get(texts)
  if (known !== undefined) return known
  const key = texts.join('\n')
  keys.set(texts, key)
  return key
}

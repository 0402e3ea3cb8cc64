/** Collects the warnings about a specification. */
import { UserError } from '../core/errors.ts'
import { placeText } from './syntax/tokens.ts'
import type { SourcePlace } from './syntax/tree.ts'

/** The most warnings that are shown. Further warnings are only counted. */
const warningsMax = 20

export class Diagnostics {
  readonly isStrict: boolean
  readonly #warnings: Set<string> = new Set()

  constructor(isStrict: boolean) {
    this.isStrict = isStrict
  }

  /** Records a warning once. `message` has no final full stop. */
  warn(place: SourcePlace | null, message: string): void {
    this.#warnings.add(`${locate(place, message)}.`)
  }

  /**
   * Reports something that TLC rejects, but that has a clear meaning or is never evaluated.
   * @throws UserError in strict mode; otherwise it is a warning
   */
  tolerate(place: SourcePlace | null, message: string): void {
    if (this.isStrict) throw new UserError('bad-model', locate(place, message))
    this.warn(place, `${message} (TLC rejects this)`)
  }

  get warnings(): readonly string[] {
    const all = [...this.#warnings]
    if (all.length <= warningsMax) return all
    return [...all.slice(0, warningsMax), `The specification has ${all.length - warningsMax} more warnings.`]
  }
}

function locate(place: SourcePlace | null, message: string): string {
  return place === null ? message : `${placeText(place)}: ${message}`
}

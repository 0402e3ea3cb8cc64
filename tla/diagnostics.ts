/** Collects the caveats about a specification. */

import { CaveatLog, type Caveats } from '../core/caveats.ts'
import { UserError } from '../core/errors.ts'
import type { Gap } from '../core/gaps.ts'
import { placeText } from './syntax/tokens.ts'
import type { SourcePlace } from './syntax/tree.ts'

/** The most warnings that are shown. Further warnings are only counted. */
const warningsMax = 20

export class Diagnostics {
  readonly isStrict: boolean
  readonly #log: CaveatLog = new CaveatLog()

  constructor(isStrict: boolean) {
    this.isStrict = isStrict
  }

  /** Records a warning once. `message` has no final full stop. */
  warn(place: SourcePlace | null, message: string): void {
    this.#log.addWarning(`${locate(place, message)}.`)
  }

  addGap(gap: Gap): void {
    this.#log.addGap(gap)
  }

  /** Like `warn`, for cases that the specification itself leaves out of the check. */
  limitScope(place: SourcePlace, message: string): void {
    this.#log.addUntested(`${locate(place, message)}.`)
  }

  /**
   * Reports something that TLC rejects, but that has a clear meaning or is never evaluated.
   * @throws UserError in strict mode; otherwise it is a warning
   */
  tolerate(place: SourcePlace | null, message: string): void {
    if (this.isStrict) throw new UserError('bad-model', locate(place, message))
    this.warn(place, `${message} (TLC rejects this)`)
  }

  get caveats(): Caveats {
    const { warnings, ...others } = this.#log.list()
    const rest = warnings.length > warningsMax ? [`The specification has ${warnings.length - warningsMax} more warnings.`] : []
    return { warnings: [...warnings.slice(0, warningsMax), ...rest], ...others }
  }
}

function locate(place: SourcePlace | null, message: string): string {
  return place === null ? message : `${placeText(place)}: ${message}`
}

/**
 * Follows the liveness properties along a walk. A claim is such a property. It is owed in a state if an execution that stopped there would
 * violate it. A position is the number of steps that lead to a state.
 */
import type { LivenessProperty } from '../../language/properties.ts'

export interface Claim<State> {
  readonly kind: LivenessProperty['kind']
  readonly from: ((state: State) => unknown) | null
  readonly check: (state: State) => unknown
}

/** The record of which claims are owed at each position of a walk. */
export interface ClaimHistory {
  /** Whether the model also has liveness properties that are not followed, such as general temporal formulas. */
  readonly isPartial: boolean
  /** Returns whether a claim is owed at any position from `first` to `last`. */
  isOwedWithin(first: number, last: number): boolean
  /** Returns whether repeating the steps between two equal states forever would violate a claim. */
  isViolatedByLoop(first: number, last: number): boolean
}

interface FollowedClaim<State> extends Claim<State> {
  /** Whether the initial state satisfied `from`. It is unused for `leadsTo`. */
  applies: boolean
  /** Whether the claim is owed, by position. */
  readonly owed: boolean[]
}

export class Claims<State> implements ClaimHistory {
  readonly isPartial: boolean
  readonly #claims: readonly FollowedClaim<State>[]

  /** @param claims has `null` for each property that cannot be followed */
  constructor(claims: readonly (Claim<State> | null)[]) {
    this.isPartial = claims.includes(null)
    this.#claims = claims.flatMap((claim) => (claim === null ? [] : [{ ...claim, applies: false, owed: [] }]))
  }

  /** Records the state at a position. All earlier positions must have been recorded, and later ones become invalid. */
  record(state: State, position: number): void {
    for (const claim of this.#claims) {
      const { kind, from, check, owed } = claim
      if (position === 0) claim.applies = from === null || from(state) === true
      const wasOwed = position > 0 && (owed[position - 1] as boolean)
      if (kind === 'remains') owed[position] = wasOwed || (claim.applies && check(state) !== true)
      else {
        const isTriggered = kind === 'leadsTo' ? from?.(state) === true : kind !== 'eventually' || (position === 0 && claim.applies)
        owed[position] = (wasOwed || isTriggered) && check(state) !== true
      }
    }
  }

  isOwedWithin(first: number, last: number): boolean {
    return this.#claims.some(({ owed }) => occursWithin(owed, true, first, last))
  }

  isViolatedByLoop(first: number, last: number): boolean {
    return this.#claims.some(({ kind, owed }) =>
      kind === 'stabilizes' ? occursWithin(owed, true, first, last) : !occursWithin(owed, false, first, last),
    )
  }
}

function occursWithin(values: readonly boolean[], wanted: boolean, first: number, last: number): boolean {
  for (let position = first; position <= last; position++) if (values[position] === wanted) return true
  return false
}

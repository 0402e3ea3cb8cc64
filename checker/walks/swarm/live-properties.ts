/** Evaluates the properties of a compiled model on ordinary objects. It reports only that one seems violated; the engine then says how. */
import { isDeepStrictEqual } from 'node:util'
import type { Program } from '../../language/program.ts'
import { propertyBuilder, type StepProperty } from '../../language/properties.ts'
import type { StateObject } from '../../language/state.ts'
import { type Claim, Claims } from './claims.ts'
import type { LiveModel } from './live-model.ts'

type Predicate = (s: StateObject) => unknown

export class LiveProperties {
  readonly claims: Claims<StateObject>
  readonly #model: LiveModel
  readonly #invariants: Predicate[] = []
  readonly #stepProperties: StepProperty[] = []
  /** The `sometimes` properties that have no witness yet, each with its parts. */
  readonly #unwitnessed: Map<string, readonly Predicate[]> = new Map()

  constructor(model: LiveModel) {
    this.#model = model
    const claims: (Claim<StateObject> | null)[] = []
    for (const [name, property] of declareProperties(model.program)) {
      if (property.kind === 'step') this.#stepProperties.push(property)
      else if (property.kind === 'always') this.#invariants.push(...Object.values(property.parts))
      else if (property.kind === 'sometimes') this.#unwitnessed.set(name, Object.values(property.parts))
      else claims.push('check' in property && property.step === null ? property : null)
    }
    this.claims = new Claims(claims)
  }

  /** Whether `holdsAcross` has anything to check. */
  get needsPreviousState(): boolean {
    return this.#stepProperties.length > 0
  }

  /** Returns whether the invariants hold. It also follows the liveness properties, so it must see every state of a walk, in order. */
  holdsIn(s: StateObject, position: number): boolean {
    for (const holds of this.#invariants) if (holds(s) !== true) return false
    this.claims.record(s, position)
    return true
  }

  /** Returns whether the step properties hold. */
  holdsAcross(before: StateObject, after: StateObject): boolean {
    for (const { slot, check } of this.#stepProperties) {
      // A property applies only to changes, but comparing is slower than checking.
      const holds = (old: unknown, now: unknown): boolean => check(old, now) === true || isDeepStrictEqual(old, now)
      if (slot === null ? !holds(before, after) : !this.#holdsForSlot(slot, holds, before[slot], after[slot])) return false
    }
    return true
  }

  /** Returns whether a walk that can take no further step satisfies `done` and the liveness properties. */
  mayStopIn(s: StateObject, position: number): boolean {
    return this.#model.program.done?.(s) !== false && !this.claims.isOwedWithin(position, position)
  }

  /** Returns whether a state is the first witness of a `sometimes` property, in all walks so far. */
  collectWitnesses(s: StateObject): boolean {
    const { size } = this.#unwitnessed
    if (size === 0) return false
    for (const [name, parts] of this.#unwitnessed) for (const part of parts) if (part(s) === true) this.#unwitnessed.delete(name)
    return this.#unwitnessed.size < size
  }

  #holdsForSlot(slot: string, holds: (old: unknown, now: unknown) => boolean, old: unknown, now: unknown): boolean {
    if (this.#model.declaration.layout[slot]?.kind !== 'family') return holds(old, now)
    for (const [i, member] of (old as unknown[]).entries()) if (!holds(member, (now as unknown[])[i])) return false
    return true
  }
}

/** Returns the selected properties as the model declares them. Those of the compiled model expect the engine's objects. */
function declareProperties({ model, parameters, properties }: Program): Program['properties'] {
  return new Map(Object.entries(model.spec.properties(propertyBuilder, ...parameters)).filter(([name]) => properties.has(name)))
}

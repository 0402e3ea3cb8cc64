/** Evaluates the subactions and predicates of a specification on the engine's vectors of value IDs. */
import type { DirectEvaluator, DirectPredicate, ValueIds } from '../checker/language/direct-evaluator.ts'
import type { Judgement } from '../checker/language/properties.ts'
import type { Json } from '../core/json.ts'
import { VectorSlots } from './semantics/slot-access.ts'
import { type Storage, StoredState } from './semantics/store.ts'
import type { Specification } from './specification.ts'
import type { Subaction } from './subactions.ts'

interface DirectInputs {
  readonly specification: Specification
  readonly findSubaction: (action: string, each: Json | undefined) => Subaction | null
  /** The function that stands for the CONSTRAINTs, or `null` if there are none. */
  readonly boundary: object | null
}

/** Presents one vector after another as a store. Calls with equal vectors share the store, and with it the per-state caches. */
class VectorCursor {
  readonly slots: VectorSlots
  readonly #storage: Storage
  #store: StoredState | null = null

  constructor(storage: Storage, values: ValueIds) {
    this.slots = new VectorSlots(values)
    this.#storage = storage
  }

  load(state: Int32Array): StoredState {
    if (this.slots.load(state) || this.#store === null) this.#store = new StoredState(this.#storage, this.slots, null)
    return this.#store
  }
}

export function createDirectEvaluator(values: ValueIds, { specification, findSubaction, boundary }: DirectInputs): DirectEvaluator {
  const { storage, stateFunctions, stepFunctions } = specification
  const [now, after] = [new VectorCursor(storage, values), new VectorCursor(storage, values)]
  const { slots } = now
  const predicate = (check: object): DirectPredicate | null => {
    const evaluate = stateFunctions.get(check)
    return evaluate === undefined ? null : (state) => evaluate(now.load(state)) as Judgement
  }
  const found: Parameters<Subaction['forEachSuccessor']>[1] = (next) => {
    storage.write(slots, next)
    slots.endSuccessor()
  }
  return {
    member: (action, each) => {
      const subaction = findSubaction(action, each)
      if (subaction === null) return null
      return (state, sink) => {
        slots.discardWrites()
        subaction.forEachSuccessor(now.load(state), found)
        slots.flush(sink)
      }
    },
    predicate,
    stepPredicate: (check) => {
      const evaluate = stepFunctions.get(check)
      return evaluate === undefined ? null : (before, next) => evaluate(now.load(before), after.load(next)) as Judgement
    },
    boundary: boundary && predicate(boundary),
    initially: (state, read) => storage.initialStatesAreProduct || storage.isInitial(now.load(state).slots, read),
  }
}

/** Evaluates the subactions and predicates of a specification on the engine's vectors of value IDs, with generated code if possible. */

import type { PredicateResult } from '../checker/index.ts'
import type { DirectAction, DirectEvaluator, DirectPredicate, ValueIds } from '../checker/internal.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { poll, throwIfHalted } from '../core/halt.ts'
import type { Json } from '../core/json.ts'
import { GeneratedSlot } from './codegen/generated-slot.ts'
import type { AssignmentSink, CodeGenerator, GeneratedFunction } from './codegen/generator.ts'
import type { VectorSlots } from './semantics/slot-access.ts'
import type { Storage } from './semantics/store.ts'
import { VectorCursor } from './semantics/vector-cursor.ts'
import type { Specification, StateFunction } from './specification.ts'
import type { Subaction } from './subactions.ts'
import type { TlaValue } from './values/value.ts'

interface DirectInputs {
  readonly specification: Specification
  readonly findSubaction: (action: string, each: Json | undefined) => Subaction | null
  /** The function that stands for the CONSTRAINTs, or `null` if there are none. */
  readonly boundary: object | null
}

/** Writes the successors of generated actions to the slots of a cursor. */
class SuccessorWriter implements AssignmentSink {
  now: readonly TlaValue[] = []
  /** Decides which steps are explored, if there is an ACTION_CONSTRAINT. */
  filter: GeneratedFunction | null = null
  readonly #storage: Storage
  readonly #slots: VectorSlots
  #next: TlaValue[] | null = null

  constructor(storage: Storage, slots: VectorSlots) {
    this.#storage = storage
    this.#slots = slots
  }

  assign(variable: number, value: TlaValue): void {
    const before = this.now[variable] as TlaValue
    if (value === before) return
    if (this.filter === null) this.#storage.writeChange(this.#slots, variable, before, value)
    else this.#next = (this.#next ?? this.now).with(variable, value)
  }

  emit(): void {
    if (this.filter !== null) {
      const [{ now }, next] = [this, this.#next ?? this.now]
      this.#next = null
      if (!this.filter(now, next)) return
      for (const [i, value] of next.entries()) if (value !== now[i]) this.#storage.writeChange(this.#slots, i, now[i] as TlaValue, value)
    }
    this.#slots.endSuccessor()
  }
}

export function createDirectEvaluator(ids: ValueIds, { specification, findSubaction, boundary }: DirectInputs): DirectEvaluator {
  const { storage, functions, generator } = specification
  const createCursor = (): VectorCursor => new VectorCursor(storage, ids)
  // Predicates run between the bound actions of an expansion, so the bound actions have a cursor of their own.
  const [source, current, before, after] = [createCursor(), createCursor(), createCursor(), createCursor()]
  const writer = new SuccessorWriter(storage, source.slots)
  const generate = <F>(build: (generator: CodeGenerator) => F | null): GeneratedSlot<F> =>
    new GeneratedSlot(() => generator && build(generator))

  const evaluators = new Map<StateFunction, (now: VectorCursor, next: VectorCursor) => unknown>()
  const findEvaluator = (check: object): ((now: VectorCursor, next: VectorCursor) => unknown) | null => {
    const forms = functions.get(check)
    if (forms === undefined) return null
    return getOrMake(evaluators, forms, () => {
      const generated = generate(forms.generate)
      return (now, next) => {
        const run = generated.take()
        try {
          if (run !== null) return run(now.values, next.values)
        } catch {
          generated.countFailure()
        }
        return forms.evaluate(now.store, next.store)
      }
    })
  }

  const predicate = (check: object): DirectPredicate | null => {
    const evaluate = findEvaluator(check)
    return evaluate && ((state) => evaluate(current.load(state), current) as PredicateResult)
  }

  const bind = (subaction: Subaction): DirectAction => {
    const { slots } = source
    const generated = generate((code) => {
      if (specification.hasActionConstraints) writer.filter ??= specification.generateStepFilter(code)
      return specification.hasActionConstraints && writer.filter === null ? null : code.generateAction(subaction.alternatives)
    })
    const write: Parameters<Subaction['forEachSuccessor']>[1] = (next) => {
      storage.write(slots, next)
      slots.endSuccessor()
    }
    const tryGenerated = (): boolean => {
      const run = generated.take()
      if (run === null) return false
      try {
        writer.now = source.values
        run(writer.now, writer)
        return true
      } catch {
        generated.countFailure()
        slots.discardWrites()
        return false
      }
    }
    return (sink) => {
      slots.discardWrites()
      if (!tryGenerated()) subaction.forEachSuccessor(source.store, write)
      slots.flush(sink)
    }
  }

  return {
    select: (state) => void source.load(state),
    bindAction: (action, each) => {
      const subaction = findSubaction(action, each)
      return subaction && bind(subaction)
    },
    predicate,
    conjunction: (checks) => {
      if (!checks.every((check) => functions.has(check))) return null
      let tests: ReturnType<typeof findEvaluator>[] | undefined
      return (state) => {
        tests ??= [...new Set(checks.map((check) => functions.get(check)?.whole?.() ?? check))].map(findEvaluator)
        poll(tests.length)
        current.load(state)
        try {
          for (const test of tests) if (test?.(current, current) !== true) return false
          return true
        } catch {
          // The parts decide whether this is a violation or an error.
          throwIfHalted()
          return false
        }
      }
    },
    stepPredicate: (check) => {
      const evaluate = findEvaluator(check)
      return evaluate && ((now, next) => evaluate(before.load(now), after.load(next)) as PredicateResult)
    },
    boundary: boundary && predicate(boundary),
    initially: (state, read) => storage.initialStatesAreProduct || storage.isInitial(current.load(state).slots, read),
  }
}

/**
 * Rejects a model that keeps part of its state in outer variables. Repeating a call does not reveal that, if a write is idempotent.
 *
 * The watch saves the variables before a search, and compares them at growing intervals. A change alone is harmless, as in a memo table or
 * a counter for debugging. After the search, the watch therefore runs each part of the model with the values that the variables have had,
 * and rejects the model only if the results differ. It leaves the variables with their last values.
 */

import { type Closure, ClosureInspector } from '../../core/closures.ts'
import { isUserError, UserError } from '../../core/errors.ts'
import { type OuterVariable, OuterVariables, type Values } from '../../core/outer-variables.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import { runWithBlame } from '../language/calls/blame.ts'
import { calls } from '../language/calls/call.ts'
import { rejectMisspeltLabels } from '../language/processes.ts'
import type { Program } from '../language/program.ts'
import { listParts, type ModelPart, type SampledStep, sampleSteps } from './dependence.ts'
import { rejectHiddenMessages } from './hidden-messages.ts'

/** The most times during a search at which the values are saved. Each follows the first change of a variable. */
const savesMax = 3

/**
 * Runs a search of a compiled model, and watches its outer variables.
 * @param isConclusive whether a result needs the test, which the time limit does not cover
 * @throws UserError `impure` if the results of the model depend on a variable that has changed
 */
export function* watchOuterVariables<Y, R>(
  instance: Program,
  run: Generator<Y, R, void>,
  isConclusive: (result: R) => boolean,
): Generator<Y, R, void> {
  const inspector = instance.userFunctions.size === 0 ? null : ClosureInspector.open()
  if (inspector === null) return yield* run
  try {
    const watch = new Watch(instance, inspector)
    for (;;) {
      const step = watch.resume(run)
      if (step.done) {
        if (isConclusive(step.value)) watch.requireIndependence()
        return step.value
      }
      yield step.value
    }
  } finally {
    run.return(undefined as R)
    inspector.close()
  }
}

/** Runs model code on ordinary objects. It may change a constant of which a slot would hold a copy, and must then restore that. */
export function runUnwatched<T>(run: () => T): T {
  const { afterCall } = calls
  calls.afterCall = null
  try {
    return run()
  } finally {
    calls.afterCall = afterCall
  }
}

class Watch {
  readonly #instance: Program
  readonly #inspector: ClosureInspector
  readonly #variables: OuterVariables
  /** The names of the variables that have changed. */
  readonly #changed: Set<string> = new Set()
  readonly #saved: Values[] = []
  /** The least number of calls between two comparisons, which keeps their cost below that of the calls. */
  readonly #interval: number
  #calls = 0
  #dueAt = 1

  constructor(instance: Program, inspector: ClosureInspector) {
    this.#instance = instance
    this.#inspector = inspector
    const roots = [...instance.userFunctions, ...Object.values(instance.model.spec)]
    const sources: string[] = []
    const readFunction = (f: Closure, named: ReadonlyMap<string, unknown>): void => {
      sources.push(Function.prototype.toString.call(f))
      rejectHiddenMessages(instance.model.name, f, named)
    }
    this.#variables = new OuterVariables(inspector, roots, readFunction, calls)
    // The compiler has seen only the functions inside the model.
    runWithBlame(`model ${instance.model.name}`, () => rejectMisspeltLabels(instance.labels, sources.join()))
    this.#interval = this.#variables.all.reduce((sum, { initial }) => sum + initial.size, 0) / 50
  }

  /** Runs a search until its next yield. An outer variable may be the cause of an error, and then replaces it. */
  resume<Y, R>(run: Generator<Y, R, void>): IteratorResult<Y, R> {
    const outer = calls.afterCall
    calls.afterCall = this.#variables.all.length === 0 ? null : this.#countCall
    try {
      return run.next()
    } catch (error) {
      calls.afterCall = null
      if (isUserError(error) ? error.code === 'impure' : error instanceof Error) this.requireIndependence()
      throw error
    } finally {
      calls.afterCall = outer
    }
  }

  requireIndependence(): void {
    this.#compare()
    if (this.#changed.size === 0) return
    const { all } = this.#variables
    const parts = listParts(this.#instance)
    let sample: readonly SampledStep[]
    const [accessors, stop] = this.#inspector.collectAccessors(all.filter(({ isAssigned }) => isAssigned))
    try {
      sample = sampleSteps(this.#instance)
      for (const part of parts) part.run(sample)
    } finally {
      stop()
    }
    const last = this.#variables.save()
    // A constant that was created on demand and stored in a state would lose its identity, which alone changes the results.
    const { constants } = this.#instance.registry
    const isNewConstant = (object: object): boolean => constants.has(object) && !all.some(({ initial }) => initial.contents.has(object))
    if ([...last.values()].some(({ contents }) => [...contents.keys()].some(isNewConstant))) return
    const restore = (values: Values, variables: readonly OuterVariable[]): void => {
      for (const variable of variables) {
        // A variable without a last value could not get it back.
        const saved = last.has(variable) ? values.get(variable) : undefined
        if (saved !== undefined) this.#variables.restore(saved, accessors.get(variable))
      }
    }
    const runWith = (part: ModelPart, values: Values, variables: readonly OuterVariable[]): string => {
      restore(last, all)
      restore(values, variables)
      return part.run(sample)
    }
    const initial: Values = new Map(all.map((variable) => [variable, variable.initial]))
    try {
      for (const part of parts) {
        const expected = runWith(part, last, [])
        const other = [initial, ...this.#saved].find((values) => runWith(part, values, all) !== expected)
        // A part that differs from itself has another cause, such as a library that reads the clock.
        if (other === undefined || runWith(part, last, []) !== expected) continue
        const names = [...this.#changed]
        const isDecisive = (name: string): boolean =>
          runWith(
            part,
            other,
            all.filter((one) => one.name === name),
          ) !== expected
        const decisive = names.filter(isDecisive)
        throw this.#createError(part, decisive.length > 0 ? decisive : names)
      }
    } finally {
      restore(last, all)
    }
  }

  readonly #countCall = (): void => {
    if (++this.#calls < this.#dueAt) return
    this.#dueAt = this.#calls + Math.max(this.#interval, this.#calls / 8)
    if (this.#compare() && this.#saved.length < savesMax) this.#saved.push(this.#variables.save())
  }

  /** Records the variables that have changed, and returns whether any of them is new. */
  #compare(): boolean {
    const { size } = this.#changed
    for (const variable of this.#variables.all)
      if (!this.#changed.has(variable.name) && this.#variables.hasChanged(variable)) this.#changed.add(variable.name)
    return this.#changed.size > size
  }

  #createError({ label }: ModelPart, names: readonly string[]): UserError {
    const [subject, it] = names.length === 1 ? ['variable', 'it'] : ['variables', 'them']
    return new UserError(
      'impure',
      `${label} of model ${this.#instance.model.name} depends on the ${subject} ${joinWithAnd(names.map((name) => `\`${name}\``))} outside the state, ` +
        `which the model changes. The checker returns to earlier states, and cannot restore ${it}; move ${it} into \`state\``,
    )
  }
}

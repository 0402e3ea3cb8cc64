/**
 * Generates JavaScript functions for the formulas and subactions of a specification.
 *
 * The closure evaluator is the general evaluator in tla/semantics, which takes over when generated code cannot give a result.
 */
import { isUserError } from '../../core/errors.ts'
import type { Alternative } from '../semantics/alternatives.ts'
import type { Compiler } from '../semantics/expressions.ts'
import type { Formula } from '../semantics/scope.ts'
import type { ListedSet, Operand, TlaValue } from '../values/value.ts'
import { ActionGenerator } from './actions.ts'
import { readsNextState, UnsupportedConstruct } from './expressions.ts'
import { Linker } from './linker.ts'

/** Takes the values of the variables before and after a step. It returns what the closure evaluator would return, or throws. */
export type GeneratedFunction = (now: readonly TlaValue[], next: readonly TlaValue[], picker?: ChoicePicker) => unknown

export interface ChoicePicker {
  /** Returns one of the elements that satisfy the condition of a CHOOSE. */
  choose(qualified: ListedSet): TlaValue
}

export interface AssignmentSink {
  /** Sets a variable of the next successor. The others are unchanged. */
  assign(variable: number, value: TlaValue): void
  emit(): void
}

export type GeneratedAction = (now: readonly TlaValue[], sink: AssignmentSink, picker?: ChoicePicker) => void

/**
 * Compiles TLA+ formulas to JavaScript functions. Each method returns `null` if a construct is not supported, or if the process forbids
 * code generation.
 */
export class CodeGenerator {
  readonly #linker: Linker = new Linker()
  readonly #actions: ActionGenerator
  readonly #sink: string = this.#linker.createLocal()
  readonly #picker: string = this.#linker.createLocal()

  /** @param isFixed if given, the functions take a `ChoicePicker`, which decides each CHOOSE outside the constants that pass this test */
  constructor(compiler: Compiler, isFixed: ((value: Operand) => boolean) | null = null) {
    this.#actions = new ActionGenerator({ compiler, linker: this.#linker, picker: isFixed && { local: this.#picker, isFixed } })
  }

  /** Generates a conjunction. */
  generateTest(formulas: readonly Formula[], level: 'state' | 'step'): GeneratedFunction | null {
    const { expressions } = this.#actions
    return this.#linkExpression(
      level,
      () => formulas.map(({ body, scope }) => expressions.generateTest(body, scope, 'now')).join(' && ') || 'true',
    )
  }

  generateValue({ body, scope }: Formula): GeneratedFunction | null {
    return this.#linkExpression('state', () => this.#actions.expressions.generateValue(body, scope, 'now'))
  }

  generateAction(alternatives: readonly Alternative[]): GeneratedAction | null {
    const linked = this.#link(() => alternatives.map((one) => `{ ${this.#actions.generate([...one.guards, one], this.#sink)} }`).join(' '))
    if (linked === null) return null
    const { run, args } = linked
    return (now, sink, picker) => {
      args[0] = sink
      args[1] = picker
      run(now, now, args)
    }
  }

  #linkExpression(level: 'state' | 'step', generate: () => string): GeneratedFunction | null {
    const linked = this.#link(() => {
      const code = generate()
      if (level === 'state' && readsNextState(code)) throw new UnsupportedConstruct()
      return `return ${code}`
    })
    if (linked === null) return null
    const { run, args } = linked
    return (now, next, picker) => {
      args[1] = picker
      return run(now, next, args)
    }
  }

  #link(generate: () => string): { readonly run: ReturnType<Linker['link']>['run']; readonly args: unknown[] } | null {
    try {
      const { run, locals } = this.#linker.link(generate(), [this.#sink, this.#picker])
      return { run, args: locals.map((name) => this.#actions.expressions.parameters.get(name)) }
    } catch (error) {
      // A formula that is nested too deeply overflows the stack.
      if (error instanceof UnsupportedConstruct || error instanceof EvalError || error instanceof RangeError || isUserError(error))
        return null
      throw error
    }
  }
}

/** The description of a built-in module, and constructors for its operators. */
import { type Binding, type Native, plain } from '../semantics/scope.ts'
import { type Operand, TlaEvaluationError } from '../values/value.ts'

/** Bindings of kind `native` or `value`, by name. */
export type BuiltinOperators = Readonly<Record<string, Binding>>

export interface BuiltinExports {
  /** The modules whose names it exports too. A LOCAL INSTANCE does not count. */
  readonly extends: readonly string[]
  readonly operators: BuiltinOperators
}

export interface BuiltinModule extends BuiltinExports {
  /** Whether these operators also replace the definitions in a file of this module, which are not executable. */
  readonly overridesFile: boolean
  /** The names that only some releases of the module export. A specification may use them, and may also define them itself. */
  readonly optional?: BuiltinExports
  /** The units of the module that cannot be native, in TLA+. */
  readonly source?: string
}

type Implementation = Native['run']
type Definitions = Readonly<Record<string, Binding | Implementation>>

/** Creates the operators of a module. A bare function is an operator whose arguments are all values. */
export function defineOperators(definitions: Definitions): BuiltinOperators {
  return Object.fromEntries(Object.entries(definitions).map(([name, one]) => [name, typeof one === 'function' ? plain(one) : one]))
}

interface ModuleDefinition {
  readonly extends?: readonly string[]
  readonly operators?: Definitions
  readonly overridesFile?: boolean
  readonly optional?: { readonly extends?: readonly string[]; readonly operators?: Definitions }
  readonly source?: string
}

export function defineModule({ optional, source, overridesFile = false, ...always }: ModuleDefinition): BuiltinModule {
  const exportsOf = (part: NonNullable<ModuleDefinition['optional']>): BuiltinExports => ({
    extends: part.extends ?? [],
    operators: defineOperators(part.operators ?? {}),
  })
  return {
    ...exportsOf(always),
    overridesFile,
    ...(optional === undefined ? {} : { optional: exportsOf(optional) }),
    ...(source === undefined ? {} : { source }),
  }
}

/** Creates an operator whose result may depend on the order or the names of values. */
export function asymmetric(run: Implementation, arities?: readonly number[]): Native {
  return { ...plain(run, arities), isAsymmetric: true }
}

export function constant(value: Operand): Binding {
  return { kind: 'value', value }
}

/**
 * Creates operators that may be named, but fail when they are evaluated.
 *
 * @param signatures for each operator, the number of its arguments, or the arity of each
 */
export function createStubs(signatures: Readonly<Record<string, number | readonly number[]>>, advice: string): BuiltinOperators {
  return Object.fromEntries(
    Object.entries(signatures).map(([name, signature]) => {
      const run = (): Operand => {
        throw new TlaEvaluationError(`${name} is not supported; ${advice}`)
      }
      return [name, plain(run, typeof signature === 'number' ? new Array<number>(signature).fill(0) : signature)]
    }),
  )
}

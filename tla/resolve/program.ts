/** The front end: resolves a module, applies its configuration and checks levels. The compiler sees only the result. */
import { createGap } from '../../core/gaps.ts'
import type { Diagnostics } from '../diagnostics.ts'
import { failure } from '../semantics/code.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import { placeText } from '../syntax/tokens.ts'
import { type Expression, type Module, nameExpression, type SourcePlace } from '../syntax/tree.ts'
import type { GlobalDefinition } from './declarations.ts'
import { countArguments } from './expressions.ts'
import { isInitialPredicate } from './initial-predicates.ts'
import { LevelChecker, TlaLevel } from './levels.ts'
import { type ModuleFile, ModuleResolver, type ReadModule } from './modules.ts'
import { applyOverrides, findNamed } from './overrides.ts'

/** A parsed root module with its file, and the means to read other modules. */
export interface SpecificationSource extends ModuleFile {
  readonly module: Module
  readonly read: ReadModule
}

export interface ResolvedProgram {
  /** The module-level definitions of all modules, by identifier. */
  readonly definitions: ReadonlyMap<string, GlobalDefinition>
  /** The overrides of the configuration. They take precedence over `definitions`, except in references through an instance. */
  readonly replacements: ReadonlyMap<string, GlobalDefinition>
  /** The identifiers of the root module's variables, in declaration order. */
  readonly variables: readonly string[]
  readonly assumptions: readonly Expression[]
  readonly levels: LevelChecker
  /** Returns true if any module refers to the built-in operator with this name, and the configuration does not replace it. */
  readonly uses: (builtin: string) => boolean
  /** Returns a reference to a name that the configuration uses. */
  readonly reference: (name: string) => Expression
}

const unknownPlace: SourcePlace = { module: 'the configuration', line: 0, column: 0 }

export function resolveProgram(source: SpecificationSource, configuration: TlcConfiguration, diagnostics: Diagnostics): ResolvedProgram {
  const resolver = new ModuleResolver(source, source.read, diagnostics)
  for (const { name, value } of configuration.constants)
    if (name.includes('!') && value.module === null) resolver.symbols.replacedMembers.add(name)
  const root = resolver.resolveRoot(source.module)
  const { globals } = resolver.symbols
  const replacements = applyOverrides(resolver, root, configuration.constants)
  const levels = new LevelChecker(resolver.symbols, replacements, resolver.statements)
  for (const assumption of root.assumptions)
    if (levels.of(assumption).level > TlaLevel.constant) diagnostics.tolerate(assumption.place, 'an ASSUME must not depend on variables')
  for (const { name, place, value } of configuration.constants) {
    const declaration = root.names.get(name)
    if (value.kind !== 'operator' || declaration?.kind !== 'constant' || declaration.arities?.length !== 0) continue
    if (levels.of(nameExpression(place, declaration.id)).level > TlaLevel.constant)
      throw failure(place, `constant ${name} is replaced by ${value.name}, which depends on variables; use a constant expression`)
  }
  const reference = (name: string): Expression => {
    const place = configuration.places.get(name) ?? unknownPlace
    const { id, arities } = findNamed(resolver, root, name, place)
    if (arities !== null && arities.length > 0)
      throw failure(
        place,
        `${name} takes ${countArguments(arities.length)}; the configuration can name only a definition without arguments`,
      )
    return nameExpression(place, id)
  }
  const { init, next } = configuration
  const isInitial = (name: string): boolean =>
    isInitialPredicate(reference(name), globals, init === null || next === null ? [] : [[reference(init), reference(next)]])
  checkFormulaLevels(configuration, (name) => ({ ...reference(name), level: levels.of(reference(name)).level }), isInitial, diagnostics)
  const definitions = new Map(globals)
  for (const operator of levels.implicitlyRecursive) definitions.set(operator.name, { ...operator, isRecursive: true })
  const variables = [...root.parameters].flatMap(({ kind, id }) => (kind === 'variable' ? [id] : []))
  const uses = (builtin: string): boolean => !replacements.has(builtin) && levels.referenced.has(builtin)
  return { definitions, replacements, variables, uses, assumptions: [...root.assumptions], levels, reference }
}

/** Checks that each formula of the configuration has a level that suits its statement. */
function checkFormulaLevels(
  { init, next, view, symmetry, invariants, constraints, actionConstraints, properties }: TlcConfiguration,
  describe: (name: string) => { readonly place: SourcePlace; readonly level: TlaLevel },
  isInitial: (name: string) => boolean,
  diagnostics: Diagnostics,
): void {
  const limits: readonly (readonly [statement: string, names: readonly (string | null)[], limit: TlaLevel, remedy: string])[] = [
    ['INIT', [init], TlaLevel.state, 'use a state predicate'],
    ['NEXT', [next], TlaLevel.action, 'use an action, or name the formula in SPECIFICATION'],
    ['VIEW', [view], TlaLevel.state, 'use a state function'],
    ['SYMMETRY', [symmetry], TlaLevel.constant, 'use a constant set of permutations'],
    ['INVARIANT', invariants, TlaLevel.state, 'use a state predicate, or name a temporal formula in PROPERTY'],
    ['CONSTRAINT', constraints, TlaLevel.state, 'use a state predicate, or name an action in ACTION_CONSTRAINT'],
    ['ACTION_CONSTRAINT', actionConstraints, TlaLevel.action, 'use an action'],
  ]
  const problems = ['', 'depends on variables', 'contains primes', 'is a temporal formula']
  for (const [statement, names, limit, remedy] of limits)
    for (const name of names) {
      const found = name === null ? null : describe(name)
      if (found !== null && found.level > limit)
        diagnostics.tolerate(found.place, `${statement} ${name} ${problems[found.level]}; ${remedy}`)
    }
  for (const name of properties) {
    const { place, level } = describe(name)
    if (level === TlaLevel.action) throw failure(place, `PROPERTY ${name} is an action; to check it in every step, write [][${name}]_vars`)
    // An initial predicate, as of a refined specification, is meant for the initial states.
    if (level === TlaLevel.state && !isInitial(name)) {
      const cause = `${placeText(place)}: PROPERTY ${name} is a state predicate, so it is checked in the initial states only.`
      diagnostics.addGap(createGap('initial-states-only', { subject: name, cause }))
    }
  }
}

/**
 * Applies the CONSTANT statements of a configuration. Each replaces one declaration, whichever names refer to it.
 *
 * As in TLC, `Op <- Other` affects references to `Op` itself, also those inside of an instance, but `Instance!Op` still means the original
 * definition. `Instance!Op <- Other` affects only references of that form. `Op <- [Module] Other` replaces the definition, and so affects both.
 */

import { isDeepStrictEqual } from 'node:util'
import { nearest, suggest, typoLengthMin } from '../../core/names.ts'
import { builtinModules } from '../library/modules.ts'
import { failure } from '../semantics/code.ts'
import type { ConfiguredConstant, ConfiguredValue } from '../syntax/configuration.ts'
import { contains, type Expression, nameExpression, type SourcePlace, sourceName } from '../syntax/tree.ts'
import { functionOf, ModelValue, sequence, type TlaValue } from '../values/value.ts'
import { Block, type Declaration, type GlobalDefinition, type ResolvedModule } from './declarations.ts'
import { countArguments, findMember, originalOf } from './expressions.ts'
import type { ModuleResolver } from './modules.ts'

/** Returns the replacements that do not affect references through an instance, by identifier. The others are applied in place. */
export function applyOverrides(
  resolver: ModuleResolver,
  root: ResolvedModule,
  constants: readonly ConfiguredConstant[],
): ReadonlyMap<string, GlobalDefinition> {
  const { globals, diagnostics } = resolver.symbols
  const replacements = new Map<string, GlobalDefinition>()
  const replacedInModules = new Map<string, ConfiguredValue>()
  for (const constant of constants) {
    const { name, place, value } = constant
    const declaration = value.module === null ? findInRoot(resolver, root, constant) : findInModule(resolver, root, constant, value.module)
    if (declaration === null) continue
    if (value.kind === 'operator' && value.name === name && value.module === null) {
      diagnostics.tolerate(place, `${name} is replaced by itself; remove the replacement`)
      continue
    }
    const replacement = buildReplacement(resolver, root, constant, declaration, constants)
    if (value.module === null) {
      replacements.set(declaration.id, replacement)
      if (declaration.kind === 'import') replaceInsideInstance(resolver, constant, originalOf(declaration), replacement)
      continue
    }
    const other = replacedInModules.get(declaration.id)
    if (other !== undefined && other.module !== value.module && !isDeepStrictEqual({ ...other, module: value.module }, value))
      throw failure(place, `the configuration has two conflicting replacements for ${name}, in modules that share it; remove one`)
    replacedInModules.set(declaration.id, value)
    globals.set(declaration.id, replacement)
  }
  for (const { kind, id, place } of root.parameters) {
    if (kind !== 'constant' || replacements.has(id)) continue
    const name = sourceName(id)
    const message = `constant ${name} has no value; assign one in the configuration, as in CONSTANT ${name} = 3`
    diagnostics.tolerate(place, message)
    replacements.set(id, { kind: 'missing', message })
  }
  return replacements
}

/** Returns the declaration that a statement without `[Module]` replaces, or null if it has no effect. */
function findInRoot(resolver: ModuleResolver, root: ResolvedModule, { name, place, value }: ConfiguredConstant): Declaration | null {
  const { diagnostics } = resolver.symbols
  const declaration =
    root.names.get(name) ?? (name.includes('!') ? resolver.defineMember(name, place, new Block(null, root, root.names)) : undefined)
  if (declaration?.kind === 'variable')
    throw failure(place, `the configuration assigns a value to ${name}, which is a variable; assign it in the initial predicate`)
  if (declaration?.kind === 'instance')
    throw failure(place, `${name} is a module instance, and cannot be replaced; replace one of its definitions`)
  if (declaration !== undefined) return declaration
  // `a = a` declares a model value, and needs no counterpart in the specification.
  if (value.kind === 'value' && value.value instanceof ModelValue && value.value.name === name) return null
  const optional = root.optionalNames.get(name)
  if (optional !== undefined) return optional
  const builtin = resolver.findInLanguage(name) ?? resolver.findBuiltin(name)?.declaration
  if (builtin !== undefined) {
    diagnostics.tolerate(place, `the configuration replaces ${name}, which is not in scope in module ${root.name}; extend its module there`)
    return builtin
  }
  const names = definedNames(root)
  if (value.kind === 'operator') throw failure(place, `the configuration replaces ${name}, which is not defined${suggest(name, names)}`)
  const near = nearest(name, names)
  // A misspelt constant is reported as one without a value, but a definition would silently keep its own.
  if (near !== null && name.length >= typoLengthMin && root.names.get(near)?.kind === 'definition')
    throw failure(place, `${name} is not declared in the specification; did you mean "${near}"? If not, remove it`)
  diagnostics.warn(place, `${name} is not declared in the specification, so its value has no effect; remove it`)
  return null
}

function findInModule(
  resolver: ModuleResolver,
  root: ResolvedModule,
  { name, place }: ConfiguredConstant,
  moduleName: string,
): Declaration | null {
  const loaded = [...resolver.modules.values()].flatMap((one) => (one === null ? [] : [one, ...one.submodules.values()]))
  const module = loaded.find((one) => one.name === moduleName)
  const [first = '', ...rest] = name.split('!')
  const declaration = module?.names.get(name) ?? findMember(module?.names.get(first), rest)
  if (declaration !== undefined && !module?.parameters.has(declaration)) return declaration
  const builtin = resolver.findBuiltin(name)
  if (builtin !== null && (module !== undefined || builtinModules.has(moduleName))) {
    resolver.symbols.diagnostics.tolerate(place, `${name} is not in scope in module ${moduleName}; extend ${builtin.module} there`)
    return builtin.declaration
  }
  if (module === undefined) {
    const names = loaded.map((one) => one.name)
    throw failure(place, `module ${moduleName} is not used by ${root.name}${suggest(moduleName, names)}`)
  }
  const near = declaration === undefined ? nearest(name, definedNames(module)) : null
  const hint =
    near === null ? 'name the module that defines it, or omit the module for a constant of the specification' : `did you mean "${near}"?`
  throw failure(place, `the configuration replaces ${name} in ${moduleName}, which has no such definition; ${hint}`)
}

/** Handles the override of a name that an unnamed INSTANCE imports. In TLC, the instance's own definitions keep using the original. */
function replaceInsideInstance(
  { symbols }: ModuleResolver,
  { name, place }: ConfiguredConstant,
  original: Declaration,
  replacement: GlobalDefinition,
): void {
  const body = symbols.sources.get(original.id)?.definition.body
  const module = original.home?.name
  const message = `the replacement of ${name} does not apply inside module ${module}, which is instantiated; add [${module}] after = or <- to apply it there`
  const isUse = (e: Expression): boolean => e.kind === 'name' && e.name === original.id && e.path.length === 0
  if (![...symbols.sources.values()].some(({ definition }) => contains(definition.body, isUse))) return
  symbols.diagnostics.warn(place, message)
  // An unbounded CHOOSE cannot be evaluated, so its replacement is the only possible meaning.
  if (!symbols.diagnostics.isStrict && body?.kind === 'choose' && body.bound.set === null) symbols.globals.set(original.id, replacement)
}

function buildReplacement(
  resolver: ModuleResolver,
  root: ResolvedModule,
  { name, place, value }: ConfiguredConstant,
  declaration: Declaration,
  all: readonly ConfiguredConstant[],
): GlobalDefinition {
  const { symbols } = resolver
  const arities = declaration.arities ?? []
  const valueOf = (given: TlaValue): GlobalDefinition => ({ kind: 'builtin', binding: { kind: 'value', value: given } })
  /** Defines an operator whose body is built from a reference to `given` and the tuple of its arguments. */
  const operatorOf = (given: TlaValue, build: (reference: Expression, args: Expression) => Expression): GlobalDefinition => {
    const parameters = arities.map((arity) => ({ name: symbols.newId('(operand)'), arity }))
    const args: Expression = { place, kind: 'tuple', elements: parameters.map((one) => nameExpression(place, one.name)) }
    const body = build(nameExpression(place, symbols.addGlobal(name, valueOf(given))), args)
    return { kind: 'operator', name: declaration.id, place, parameters, body, text: name }
  }
  const constantOf = (given: TlaValue): GlobalDefinition =>
    arities.length === 0 ? valueOf(given) : operatorOf(given, (reference) => reference)
  if (value.kind === 'value') return constantOf(value.value)
  if (value.kind === 'case') {
    if (value.args.length !== arities.length)
      throw failure(place, `${name} takes ${countArguments(arities.length)}, not ${value.args.length}`)
    const cases = all.flatMap((one) =>
      one.name === name && one.value.kind === 'case' && one.value.module === value.module ? [one.value] : [],
    )
    const table = functionOf(cases.map((one) => [sequence(one.args), one.value]))
    return operatorOf(table, (reference, argument) => ({ place, kind: 'apply', function: reference, argument }))
  }
  if (value.name === 'TRUE' || value.name === 'FALSE') return constantOf(value.name === 'TRUE')
  const target = findNamed(resolver, root, value.name, place)
  if (target.arities !== null && target.arities.length !== arities.length)
    symbols.diagnostics.tolerate(
      place,
      `${name} takes ${countArguments(arities.length)}, but its replacement ${value.name} takes ${target.arities.length}`,
    )
  if (target === declaration) return symbols.globals.get(target.id) as GlobalDefinition
  const replacementOf = (one: string): string | undefined =>
    all.flatMap((other) =>
      other.name === one && other.value.kind === 'operator' && other.value.module === null ? [other.value.name] : [],
    )[0]
  const chain = new Set([value.name])
  for (const one of chain) chain.add(replacementOf(one) ?? one)
  if (value.module === null && chain.has(name)) throw failure(place, `${[name, ...chain].join(' <- ')} is circular; remove one replacement`)
  return { kind: 'alias', target: nameExpression(place, target.id) }
}

/** Returns the declaration of a name that the configuration uses. */
export function findNamed(resolver: ModuleResolver, root: ResolvedModule, name: string, place: SourcePlace): Declaration {
  const declaration = root.names.get(name) ?? resolver.findInLanguage(name) ?? resolver.findBuiltin(name)?.declaration
  if (declaration === undefined)
    throw failure(place, `the configuration names ${name}, which is not defined${suggest(name, definedNames(root))}`)
  if (originalOf(declaration).kind === 'instance')
    throw failure(place, `${name} is a module instance; name a definition such as ${name}Spec == ${name}!Spec`)
  return declaration
}

/** Returns the names of a module's own declarations, and of the definitions of its instances. */
function definedNames({ names }: ResolvedModule): string[] {
  return [...names].flatMap(([name, declaration]) => {
    if (declaration.kind !== 'instance') return declaration.kind === 'builtin' ? [] : [name]
    const members = [...declaration.module.names].filter(([, { kind }]) => kind === 'definition')
    return [name, ...members.map(([member]) => `${name}!${member}`)]
  })
}

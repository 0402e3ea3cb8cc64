/**
 * Lists the texts of strings and model values in TLC's order, which is the order in which TLC first meets them:
 *
 * 1. the values in the configuration;
 * 2. the identifiers and numbers of each module, in the order in which the modules are parsed;
 * 3. the string literals of each module, after those of the modules that it extends or instantiates.
 */
import { memoize } from '../core/collections.ts'
import type { SpecificationSource } from './resolve/program.ts'
import type { TlcConfiguration } from './syntax/configuration.ts'
import { parseEmbeddedModule, parseModule } from './syntax/parser.ts'
import { type Token, tokenize } from './syntax/tokens.ts'
import { childrenOf, type Expression, type Module, type SourcePlace, type Unit } from './syntax/tree.ts'
import { libraryWords, predefinedWords } from './values/library-words.ts'
import { ListedSet, ModelValue, type TlaValue } from './values/value.ts'

interface ModuleTexts {
  readonly extends: readonly string[]
  readonly instances: readonly string[]
  readonly words: readonly string[]
  readonly literals: readonly string[]
}

/** Returns the texts in ascending order. A text may occur several times, and its first occurrence counts. */
export function listByAppearance(source: SpecificationSource, configuration: TlcConfiguration): readonly string[] {
  const textsOf = memoize((name: string) => readModuleTexts(source, name))
  const root = source.module.name
  return [
    ...listConfiguredNames(configuration),
    ...predefinedWords,
    ...listInParseOrder(root, textsOf).flatMap((name) => textsOf(name).words),
    ...listDependenciesFirst(root, textsOf).flatMap((name) => textsOf(name).literals),
  ]
}

/** Lists the strings and model values of each constant as they are written. Those that only an override mentions follow alphabetically. */
function listConfiguredNames({ constants, text }: TlcConfiguration): string[] {
  const tokens = tokenize(text, 'the configuration')
  const indexAt = (place: SourcePlace | undefined): number =>
    place === undefined ? tokens.length : tokens.findIndex(({ line, column }) => line === place.line && column === place.column)
  return constants.flatMap(({ place, value }, i) => {
    if (value.kind === 'operator') return []
    const names = [...(value.kind === 'case' ? value.args : []), value.value].flatMap(namesIn)
    const written = tokens.slice(indexAt(place) + 1, indexAt(constants[i + 1]?.place)).map((token) => token.text)
    return [...written.filter((word) => names.includes(word)), ...names]
  })
}

function namesIn(value: TlaValue): string[] {
  if (value instanceof ListedSet) return value.elements.flatMap(namesIn)
  return value instanceof ModelValue ? [value.name] : typeof value === 'string' ? [value] : []
}

/**
 * Lists the modules in the order in which TLC parses them. TLC repeatedly searches the parsed modules, depth first, for one that is
 * extended but not parsed yet, or else for such an instance.
 */
function listInParseOrder(root: string, textsOf: (name: string) => ModuleTexts): string[] {
  const parsed = [root]
  const findUnparsed = (relation: 'extends' | 'instances', name: string, visited: Set<string>): string | undefined => {
    if (visited.has(name) || !parsed.includes(name)) return undefined
    visited.add(name)
    const texts = textsOf(name)
    let found = texts[relation].find((other) => !parsed.includes(other))
    for (const other of [...texts.extends, ...texts.instances]) found ??= findUnparsed(relation, other, visited)
    return found
  }
  for (;;) {
    const next = findUnparsed('extends', root, new Set()) ?? findUnparsed('instances', root, new Set())
    if (next === undefined) return parsed
    parsed.push(next)
  }
}

function listDependenciesFirst(name: string, textsOf: (name: string) => ModuleTexts, visited = new Set<string>()): string[] {
  if (visited.has(name)) return []
  visited.add(name)
  const texts = textsOf(name)
  return [...[...texts.extends, ...texts.instances].flatMap((other) => listDependenciesFirst(other, textsOf, visited)), name]
}

/** Collects the words, string literals and imports of a module. The texts of a submodule count as those of the enclosing module. */
function readModuleTexts(source: SpecificationSource, name: string): ModuleTexts {
  const inRoot = name === source.module.name ? source.module : parseEmbeddedModule(source.text, source.file, name)
  const file = inRoot === null ? source.read(name) : source
  if (file === null) {
    const library = Object.hasOwn(libraryWords, name) ? libraryWords[name] : undefined
    return { extends: [], instances: [], ...library, words: library?.words.split(/\s+/) ?? [], literals: [] }
  }
  const parsed = inRoot ?? parseModule(file.text, file.file)
  const module = file.translate?.(parsed) ?? parsed
  const text = file.printTranslated?.() ?? file.text
  const tokens = tokenize(text, file.file, text.search(new RegExp(`-{4,}[ \\t]*MODULE\\s+${module.name}\\b`)))
  const isWord = (token: Token | undefined, text: string): boolean => token?.kind === 'word' && token.text === text
  const submodules = tokens.flatMap(({ text }, i) => (isWord(tokens[i - 1], 'MODULE') ? [text] : []))
  const isExternal = (other: string): boolean => !submodules.includes(other)
  return {
    extends: listExtended(module).filter(isExternal),
    instances: tokens.flatMap(({ text }, i) => (isWord(tokens[i - 1], 'INSTANCE') ? [text] : [])).filter(isExternal),
    words: tokens.flatMap(({ kind, text }) => (kind === 'word' || kind === 'number' ? [text] : [])),
    literals: module.units.flatMap(listUnitLiterals),
  }
}

function listExtended(module: Module): string[] {
  return [
    ...module.extends.map(({ name }) => name),
    ...module.units.flatMap((unit) => (unit.kind === 'module' ? listExtended(unit.module) : [])),
  ]
}

function listUnitLiterals(unit: Unit): string[] {
  if (unit.kind === 'module') return unit.module.units.flatMap(listUnitLiterals)
  if (unit.kind === 'local') return listUnitLiterals(unit.definition)
  if (unit.kind === 'instance') return unit.substitutions.flatMap(([, value]) => listLiterals(value))
  const sets = unit.kind === 'function' ? unit.bounds.flatMap(({ set }) => set ?? []) : []
  return 'body' in unit ? [...sets, unit.body].flatMap(listLiterals) : []
}

/** Lists the string literals in an expression. Like TLC, it visits the bound sets of `{e : x \in S}` before `e`. */
function listLiterals(whole: Expression): string[] {
  const literals: string[] = []
  // A chain of operators may be too deep for a recursion.
  for (const pending = [whole]; pending.length > 0; ) {
    const e = pending.pop() as Expression
    if (e.kind === 'literal' && typeof e.value === 'string') literals.push(e.value)
    if (e.kind === 'let') for (const literal of e.definitions.flatMap(listUnitLiterals)) literals.push(literal)
    for (const child of childrenOf(e).reverse()) pending.push(child)
  }
  return literals
}

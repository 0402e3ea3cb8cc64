/**
 * Removes the declarations that no entry point refers to. The compiler emits every export of every imported module, and most are internal.
 *
 * It relies on the compiler's layout, in which each statement begins with a keyword in the first column. A statement refers to every name that occurs in
 * it outside comments, which may keep too much but never too little.
 */
import { posix } from 'node:path'
import { getOrMake } from '../core/get-or-make.ts'

/** Stands for all the exports of a module. */
const everything = '*'

/** Matches the comments before a statement and its keyword. The comments on the members of a union also begin in the first column. */
const opening = String.raw`(?:^/\*(?:[^*]|\*(?!/))*\*/\n)*^(?:import|export|declare|type|interface) `
const statementPattern = new RegExp(String.raw`${opening}.*\n(?:(?!${opening}).*\n)*`, 'gm')

interface DeclarationStatement {
  readonly text: string
  /** The text without comments. */
  readonly code: string
  /** The name that it declares, if it is a declaration. */
  readonly name: string | undefined
  /** The specifier of an import or a re-export. */
  readonly from: string | undefined
  /** The elements in the braces of an import or an export, each with its name before and after `as`. */
  readonly bindings: readonly { readonly text: string; readonly source: string; readonly name: string }[] | undefined
}

/**
 * Returns the pruned text of each module that is still needed.
 * @param entries the paths of the entry points, without an extension
 */
export function pruneDeclarations(entries: readonly string[], read: (module: string) => string): Map<string, string> {
  const modules = new Map<string, { readonly statements: DeclarationStatement[]; readonly kept: Set<object>; readonly seen: Set<string> }>()
  const follow = (module: string, specifier: string | undefined, name: string): void => {
    if (specifier?.startsWith('.')) keep(posix.join(posix.dirname(module), specifier).replace(/\.[jt]s$/, ''), name)
  }
  const keep = (module: string, wanted: string): void => {
    const { statements, kept, seen } = getOrMake(modules, module, () => ({
      statements: parse(read(module)),
      kept: new Set(),
      seen: new Set(),
    }))
    if (seen.has(wanted)) return
    seen.add(wanted)
    for (const statement of statements) {
      const { code, name, from, bindings } = statement
      const isWanted = (one: string | undefined): boolean => one === wanted || (wanted === everything && code.startsWith('export'))
      for (const binding of bindings ?? []) {
        if (!isWanted(binding.name)) continue
        kept.add(binding)
        if (from === undefined) keep(module, binding.source)
        else follow(module, from, binding.source)
      }
      // A statement without a name, such as `export *` or an augmentation, stays with its module.
      if (bindings !== undefined || (name !== undefined && !isWanted(name)) || kept.has(statement)) continue
      kept.add(statement)
      follow(module, from, everything)
      for (const [, specifier, member] of code.matchAll(/\bimport\(['"](.*?)['"]\)(?:\.(\w+))?/g))
        follow(module, specifier, member ?? everything)
      for (const word of from === undefined ? new Set(code.match(/[\w$]+/g)) : []) keep(module, word)
    }
  }
  for (const entry of entries) keep(entry, everything)
  return new Map([...modules].map(([module, { statements, kept }]) => [module, statements.map((one) => print(one, kept)).join('')]))
}

function parse(text: string): DeclarationStatement[] {
  return (text.match(statementPattern) ?? []).map((statement) => {
    const code = statement.replace(/^ *\/\*[\s\S]*?\*\/\n/gm, '')
    const list = /^(?:import|export) (?:type )?\{(.*?)\}/.exec(code)?.[1]
    return {
      text: statement,
      code,
      name: /^(?:export )?(?:declare )?(?:abstract )?(?:const|let|function|class|interface|type|enum|namespace) ([\w$]+)/.exec(code)?.[1],
      from: /^(?:import|export (?:type )?[*{]).*['"](.*)['"];$/m.exec(code)?.[1],
      bindings: list?.match(/[^,\s][^,]*[^,\s]|\w/g)?.map((element) => {
        const [source = '', name = source] = element.replace(/^type /, '').split(' as ')
        return { text: element, source, name }
      }),
    }
  })
}

function print(statement: DeclarationStatement, kept: ReadonlySet<object>): string {
  const { text, code, bindings } = statement
  if (bindings === undefined) return kept.has(statement) ? text : ''
  const elements = bindings.filter((binding) => kept.has(binding)).map((binding) => binding.text)
  return elements.length === 0 ? '' : text.replace(code, () => code.replace(/\{.*?\}/, () => `{ ${elements.join(', ')} }`))
}

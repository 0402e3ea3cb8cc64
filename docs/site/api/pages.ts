/** Assigns each declaration to a page, and finds those that lack a doc comment. */
import Slugger from 'github-slugger'
import { type DeclarationReflection, ReflectionKind } from 'typedoc'
import type { EntryPoint } from './convert.ts'
import { commentOf, listReferences, listTypes, literalMembersOf, membersOf, parametersOf, targetOf } from './declarations.ts'

export interface Page {
  readonly entryPoint: EntryPoint
  /** The declarations that are documented here, by heading. Empty sections are omitted. */
  readonly sections: ReadonlyMap<SectionTitle, readonly DeclarationReflection[]>
  /** The exports that are documented on another page. */
  readonly shared: readonly DeclarationReflection[]
}

const sectionTitles = ['Functions', 'Classes', 'Constants', 'Types', 'Supporting types'] as const
type SectionTitle = (typeof sectionTitles)[number]

/** A type that is not exported goes to the first page that refers to it, directly or through other such types. */
export function planPages(entryPoints: readonly EntryPoint[]): Page[] {
  const placed = new Set(entryPoints.flatMap(({ exports }) => exports.map(targetOf)))
  return entryPoints.map((entryPoint) => {
    const own = entryPoint.exports.filter((declaration) => targetOf(declaration) === declaration)
    const declarations = [...own]
    // The loop also visits the declarations that it appends.
    for (const declaration of declarations)
      for (const referenced of listReferences(listTypes(declaration)))
        if (!placed.has(referenced)) {
          placed.add(referenced)
          declarations.push(referenced)
        }
    const titleOf = (declaration: DeclarationReflection): SectionTitle => {
      if (!own.includes(declaration)) return 'Supporting types'
      if (declaration.kindOf(ReflectionKind.FunctionOrMethod)) return 'Functions'
      if (declaration.kindOf(ReflectionKind.Class)) return 'Classes'
      return declaration.kindOf(ReflectionKind.Variable) ? 'Constants' : 'Types'
    }
    const sections = sectionTitles.map((title) => [title, sortByName(declarations.filter((one) => titleOf(one) === title))] as const)
    return {
      entryPoint,
      sections: new Map(sections.filter(([, { length }]) => length > 0)),
      shared: sortByName(entryPoint.exports.filter((declaration) => !own.includes(declaration)).map(targetOf)),
    }
  })
}

function sortByName(declarations: readonly DeclarationReflection[]): DeclarationReflection[] {
  return declarations.toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
}

/** Returns the page and anchor of each declaration. Anchors ignore case, so `Program` after `program` gets `program-1`, as on GitHub. */
export function locateDeclarations(pages: readonly Page[]): Map<DeclarationReflection, { page: Page; anchor: string }> {
  const locations = new Map<DeclarationReflection, { page: Page; anchor: string }>()
  for (const page of pages) {
    const slugger = new Slugger()
    slugger.slug(page.entryPoint.specifier)
    for (const [title, declarations] of page.sections) {
      slugger.slug(title)
      for (const declaration of declarations) locations.set(declaration, { page, anchor: slugger.slug(declaration.name) })
    }
  }
  return locations
}

/** Users fill in the members of these types, so a member's name and type are not enough. */
const optionsTypeName = /(Options|Definition|Spec|Faults|Limits|Shape)$/

/** Returns a message for each comment that the entry point, an export or an option lacks. */
export function listUndocumented({ entryPoint, sections }: Page): string[] {
  const missing = entryPoint.module.comment?.getTag('@example') ? [] : ['the module comment, with @module and @example']
  for (const [title, declarations] of sections)
    for (const declaration of declarations) {
      if (title !== 'Supporting types' && !commentOf(declaration)) missing.push(`the doc comment of ${declaration.name}`)
      for (const option of listOptions(declaration))
        if (!commentOf(option)) missing.push(`the doc comment of ${declaration.name}.${option.name}`)
    }
  return missing.map((what) => `${entryPoint.specifier} lacks ${what}`)
}

/** Returns the members of an options type, inherited ones included, or of the object literal that a function takes as `options`. */
function listOptions(declaration: DeclarationReflection): DeclarationReflection[] {
  if (optionsTypeName.test(declaration.name)) return [...membersOf(declaration), ...literalMembersOf(declaration.type)]
  const parameters = declaration.getAllSignatures().flatMap(parametersOf)
  return parameters.filter(({ name }) => name === 'options').flatMap(({ type }) => literalMembersOf(type))
}

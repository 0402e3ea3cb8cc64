/** Reads the package's entry points with TypeDoc. */
import { readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { Application, type Context, Converter, type DeclarationReflection, OptionDefaults, type Reflection, ReflectionKind } from 'typedoc'
import ts from 'typescript'

export const root = resolve(import.meta.dirname, '../../..')

export interface EntryPoint {
  /** The name of its page, such as `checker`. */
  readonly name: string
  /** What users import, such as `counterpoint/races`. */
  readonly specifier: string
  readonly module: DeclarationReflection
  /** Its exports and the matchers that it adds. An export of an earlier entry point is a reference. */
  readonly exports: readonly DeclarationReflection[]
}

/** A declaration with several entry points is documented under the first. Those that are not listed here come last. */
const firstEntryPoints = ['checker', 'histories', 'properties', 'traces', 'assert']

export async function convertEntryPoints(): Promise<EntryPoint[]> {
  const sources = listSources()
  const program = createProgram(sources.map(({ file }) => file))
  const app = await Application.bootstrapWithPlugins(
    {
      plugin: ['typedoc-plugin-missing-exports'],
      modifierTags: [...OptionDefaults.modifierTags, '@opaque'],
      excludeExternals: true,
      readme: 'none',
      sort: ['source-order'],
      disableSources: true,
      logLevel: 'Warn',
    },
    [],
  )
  app.converter.on(Converter.EVENT_CREATE_DECLARATION, convertMatchers)
  const project = app.converter.convert(
    sources.map(({ name, file }) => ({ displayName: name, program, sourceFile: program.getSourceFile(file) as ts.SourceFile })),
  )
  // TypeDoc omits the dots of a rest parameter when it prints a function type.
  for (const parameter of project.getReflectionsByKind(ReflectionKind.Parameter))
    if (parameter.flags.isRest) parameter.name = `...${parameter.name}`
  return sources.map(({ name, specifier }) => {
    const module = project.getChildByName(name) as DeclarationReflection
    // The plugin collects the types that are referenced but not exported in a nested module.
    const exports = (module.children ?? []).filter((child) => !child.kindOf(ReflectionKind.Module))
    return { name, specifier, module, exports }
  })
}

function listSources(): { name: string; specifier: string; file: string }[] {
  const manifest: { name: string; exports: Record<string, string | { default: string }> } = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  )
  const sources = Object.entries(manifest.exports).flatMap(([path, target]) => {
    if (typeof target === 'string') return []
    const file = join(root, target.default.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'))
    return [{ name: path === '.' ? basename(file, '.ts') : basename(path), specifier: manifest.name + path.slice(1), file }]
  })
  const rankOf = (name: string): number => [...firstEntryPoints, name].indexOf(name)
  return sources.sort((a, b) => rankOf(a.name) - rankOf(b.name))
}

function createProgram(files: readonly string[]): ts.Program {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile)
  const { options } = ts.convertCompilerOptionsFromJson({ ...config.compilerOptions, typeRoots: ['node_modules/@types'] }, root)
  return ts.createProgram(files, options)
}

/** Documents the members that an entry point adds to the interfaces of another package, as `counterpoint/vitest` does. */
function convertMatchers(context: Context, reflection: Reflection): void {
  const source = reflection.kindOf(ReflectionKind.Module) && context.getSymbolFromReflection(reflection)?.valueDeclaration
  if (!source || !ts.isSourceFile(source)) return
  const members = source.statements
    .filter(ts.isModuleDeclaration)
    .flatMap(({ body }) => (body && ts.isModuleBlock(body) ? body.statements.filter(ts.isInterfaceDeclaration) : []))
    .flatMap((declaration) => [...declaration.members])
  for (const { name } of members) {
    const symbol = name && context.checker.getSymbolAtLocation(name)
    if (symbol) context.converter.convertSymbol(context.withScope(reflection), symbol)
  }
}

/**
 * Converts a module to the body of a function, because Node cannot evaluate an ES module again without keeping every instance in memory.
 * The body is CommonJS. Its static imports call `require`, and it has other names for what the source itself refers to: `__cjs__` for
 * `require`, `__load` for `import()` and `__meta` for `import.meta`.
 */
import type { SourceMapPayload } from 'node:module'
import { pathToFileURL } from 'node:url'
import { initSync, parse } from 'es-module-lexer'
import type { Message, TransformOptions, TransformResult } from 'esbuild'
import type { TsConfigJson } from 'get-tsconfig'
import { badOption } from '../../core/errors.ts'
import { loadCompiler } from '../../io/compiler.ts'
import { isDeclaredModule, isTypeScript, readText, realModule } from './resolve.ts'

type CompilerOptions = TsConfigJson.CompilerOptions

export interface TransformedModule {
  readonly code: string
  /** Returns the source map. It is absent if the file is plain CommonJS, whose positions do not change. */
  readonly readMap?: () => SourceMapPayload
  /** Whether the source has `import` or `export` declarations. */
  readonly hasModuleSyntax: boolean
  /** Whether the imports follow Node's rules, and not those of TypeScript that is compiled to CommonJS. */
  readonly importsAsNode: boolean
  readonly hasTopLevelAwait: boolean
  /** The specifiers of the static imports. */
  readonly imports: readonly string[]
}

/** A static import in esbuild's output. The groups are the start of the statement, the call, and the quoted specifier. */
const staticImportPattern = /^((?:var \S+ = |__reExport\(\w+, )(?:__toESM\()?)(require\((".*?")\))/gm
/** esbuild refuses top-level `await` in CommonJS, so it gets operators of the same length and precedence, and a label for `for await`. */
const disguises = { operator: '~-~-~', loop: '__fa: for' } as const

/** The settings of the folder of a module. */
export interface SourceSettings {
  readonly compilerOptions: CompilerOptions
  /** Whether package.json declares its files to be ES modules. */
  readonly isModuleFolder: boolean
}

type CompilerOutput = Pick<TransformResult, 'code' | 'map'> & { readonly hasTopLevelAwait?: boolean }

/** A module that needs the compiler. */
interface PendingModule {
  readonly source: string
  readonly options: TransformOptions
  finish(output: CompilerOutput): TransformedModule
}

/** @throws UserError `bad-option` if the file cannot be compiled */
export function transformModule(file: string, settings: SourceSettings): TransformedModule {
  const module = readModule(file, settings)
  return 'finish' in module ? module.finish(compile(file, module.source, module.options)) : module
}

/** The same as `transformModule`, except that it does not block while the compiler works. */
export async function transformModuleAsync(file: string, settings: SourceSettings): Promise<TransformedModule> {
  const module = readModule(file, settings)
  if (!('finish' in module)) return module
  const { transform } = loadCompiler(realModule.createRequire)
  const attempt = (source: string): Promise<CompilerOutput> =>
    transform(source, module.options).catch(async (error) => restoreAwaits(await attempt(disguiseOrThrow(file, source, error))))
  return module.finish(await attempt(module.source))
}

function readModule(file: string, { compilerOptions, isModuleFolder }: SourceSettings): TransformedModule | PendingModule {
  const source = readText(file).replace(/^#!/, '//')
  const plain = { hasModuleSyntax: false, importsAsNode: false, hasTopLevelAwait: false, imports: [] }
  if (file.endsWith('.json')) return { ...plain, code: `module.exports = JSON.parse(${JSON.stringify(source)})` }
  const isDeclared = isDeclaredModule(file, isModuleFolder)
  const needsCompiler = isTypeScript(file) || file.endsWith('.jsx')
  if (!isDeclared && !needsCompiler && !scanModule(source).hasModuleSyntax) return { ...plain, code: redirectDynamicImports(source) }

  const options: TransformOptions = {
    loader: `${isTypeScript(file) ? 'ts' : 'js'}${file.endsWith('x') ? 'x' : ''}`,
    format: 'cjs',
    target: `node${process.versions.node}`,
    define: { require: '__cjs__', 'import.meta': '__meta' },
    keepNames: true,
    sourcemap: 'external',
    sourcesContent: false,
    tsconfigRaw: { compilerOptions },
  }
  const finish = ({ code, map, hasTopLevelAwait = false }: CompilerOutput): TransformedModule => ({
    code: `${isDeclared || scanModule(source).hasModuleSyntax ? '"use strict";' : ''}${redirectDynamicImports(code)}`,
    readMap() {
      const payload: SourceMapPayload = JSON.parse(map)
      return { ...payload, sources: payload.sources.map((name) => new URL(name === '<stdin>' ? '' : name, pathToFileURL(file)).href) }
    },
    hasModuleSyntax: code.includes('\nmodule.exports = __toCommonJS(') || isDeclared,
    importsAsNode: isDeclared || !needsCompiler,
    hasTopLevelAwait,
    imports: [...code.matchAll(staticImportPattern)].map((match) => JSON.parse(match[3] as string)),
  })
  return { source: emitDecoratorMetadata(file, source, compilerOptions), options, finish }
}

/** Rewrites a body for an `async` function, in which `require` may return a promise. */
export function awaitImports(code: string): string {
  return code.replace(staticImportPattern, '$1await $2')
}

function compile(file: string, source: string, options: TransformOptions): CompilerOutput {
  try {
    return loadCompiler(realModule.createRequire).transformSync(source, options)
  } catch (error) {
    return restoreAwaits(compile(file, disguiseOrThrow(file, source, error), options))
  }
}

/** Returns the source to compile instead, if the compiler has refused a top-level `await`. */
function disguiseOrThrow(file: string, source: string, error: unknown): string {
  const { errors } = error as { errors?: Message[] }
  if (errors === undefined) throw error
  const isAwait = ({ text }: Message): boolean => text.startsWith('Top-level await')
  const disguised = disguiseAwaits(source, errors.filter(isAwait))
  if (disguised !== source) return disguised
  const { text, location } = errors[0] as Message
  throw badOption(`checkCluster: ${file}${location ? `:${location.line}:${location.column + 1}` : ''} cannot be compiled: ${text}`)
}

function restoreAwaits({ code, map }: CompilerOutput): CompilerOutput {
  return { code: code.replaceAll(disguises.operator, 'await ').replaceAll(disguises.loop, 'for await'), map, hasTopLevelAwait: true }
}

function disguiseAwaits(source: string, errors: readonly Message[]): string {
  const lines = source.split('\n')
  for (const { line, column } of errors.flatMap(({ location }) => location ?? [])) {
    const text = lines[line - 1] ?? ''
    const before = Buffer.from(text).subarray(0, column).toString()
    if (!text.startsWith('await', before.length)) continue
    const start = /\bfor $/.test(before) ? before.replace(/for $/, disguises.loop) : before + disguises.operator
    lines[line - 1] = start + text.slice(start.length)
  }
  return lines.join('\n')
}

/** esbuild knows no types, so the project's own TypeScript compiles the decorators whose metadata frameworks such as NestJS read. */
function emitDecoratorMetadata(file: string, source: string, compilerOptions: CompilerOptions): string {
  if (!compilerOptions.emitDecoratorMetadata || !isTypeScript(file) || !/^\s*@\w/m.test(source)) return source
  const overrides = { module: 'esnext', moduleResolution: 'bundler', sourceMap: false, inlineSourceMap: true }
  try {
    const typescript = realModule.createRequire(file)('typescript')
    return typescript.transpileModule(source, { fileName: file, compilerOptions: { ...compilerOptions, ...overrides } }).outputText
  } catch (cause) {
    const remedy = 'install typescript 5 or 6, or give the compiled program as the entry'
    throw Object.assign(badOption(`checkCluster: ${file} cannot be compiled with emitDecoratorMetadata; ${remedy}`), { cause })
  }
}

function redirectDynamicImports(code: string): string {
  const redirect = (text: string, offset: number): string => `${text.slice(0, offset)}__load${text.slice(offset + 'import'.length)}`
  return scanModule(code).dynamicImportOffsets.reduce(redirect, code)
}

function scanModule(code: string): { hasModuleSyntax: boolean; dynamicImportOffsets: number[] } {
  if (!/\b(im|ex)port\b/.test(code)) return { hasModuleSyntax: false, dynamicImportOffsets: [] }
  initSync()
  try {
    const [imports, , , hasModuleSyntax] = parse(code)
    return { hasModuleSyntax, dynamicImportOffsets: imports.flatMap(({ d: parenthesis, ss: start }) => (parenthesis >= 0 ? [start] : [])) }
  } catch {
    // The compiler accepts JSX, and locates syntax errors.
    return { hasModuleSyntax: true, dynamicImportOffsets: [] }
  }
}

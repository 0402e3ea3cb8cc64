/**
 * Module hooks for a user's model files: `counterpoint` resolves to this very package where the file's own folder has none installed, and a
 * file that imports and exports is an ES module whatever the package.json around it says. They run in the thread of the program where Node
 * can do that, and else in its loader thread.
 */
import { readFileSync } from 'node:fs'
import type { InitializeHook, ResolveFnOutput, ResolveHook, ResolveHookContext } from 'node:module'
import type { MessagePort } from 'node:worker_threads'

export interface HookData {
  /** Where this package is, by the names under which it is imported. */
  readonly ownModules: Readonly<Record<string, string>>
  /** Is told of every import. */
  readonly imports: MessagePort
}

/** That one module, which Node does not always name, imports another; both by their URLs. */
export interface Import {
  readonly from: string | undefined
  readonly to: string
}

type Next = (specifier: string, context: ResolveHookContext) => ResolveFnOutput

/** The hook in the thread of the program. */
export function resolveWith(ownModules: HookData['ownModules'], told: (made: Import) => void) {
  return (specifier: string, context: ResolveHookContext, next: Next): ResolveFnOutput => {
    try {
      return seen(next(specifier, context), context, told)
    } catch (error) {
      return seen(next(instead(specifier, ownModules, error), context), context, told)
    }
  }
}

let data: HookData | null = null

export const initialize: InitializeHook<HookData> = (given) => {
  data = given
}

const resolveScheme = 'counterpoint-resolve:'

/** Builds a specifier with which `import.meta.resolve` resolves an import on behalf of another module. */
export function resolveRequest(specifier: string, parentURL: string): string {
  return resolveScheme + Buffer.from(JSON.stringify([specifier, parentURL])).toString('hex')
}

export const resolve: ResolveHook = async (specifier, context, next) => {
  if (specifier.startsWith(resolveScheme)) {
    const [request, parentURL] = JSON.parse(Buffer.from(specifier.slice(resolveScheme.length), 'hex').toString()) as [string, string]
    return resolve(request, { ...context, parentURL }, next)
  }
  const told = (made: Import): void => data?.imports.postMessage(made)
  try {
    return seen(await next(specifier, context), context, told)
  } catch (error) {
    return seen(await next(instead(specifier, data?.ownModules ?? {}, error), context), context, told)
  }
}

/** Where a module of this package is that was not found. */
function instead(specifier: string, ownModules: HookData['ownModules'], error: unknown): string {
  const own = ownModules[specifier]
  if (own === undefined) throw error
  return own
}

function seen(resolved: ResolveFnOutput, { parentURL }: ResolveHookContext, told: (made: Import) => void): ResolveFnOutput {
  told({ from: parentURL, to: resolved.url })
  return isModule(resolved.url) ? { ...resolved, format: 'module' } : resolved
}

function isModule(url: string): boolean {
  if (/\.ts(\?|$)/.test(url)) return true
  // Packages say themselves what their files are.
  if (!/^file:.*\.(js|cts)$/.test(url) || url.includes('/node_modules/')) return false
  const text = readFileSync(new URL(url), 'utf8')
  return /^\s*(import\b(?!\s*[(.]|\s+\w+\s*=)|export\b(?!\s*=))/m.test(text) && !/^\s*(module\.)?exports\b/m.test(text)
}

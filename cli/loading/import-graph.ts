/** The files that make up a user's model or specification: its imports, and the data files that its code reads. */
import fs, { realpathSync, statSync } from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import { fileURLToPath } from 'node:url'
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { getOrMake } from '../../core/get-or-make.ts'
import type { ImportEdge } from './model-hooks.ts'

/** The directory of the running copy of this package, whose files are not part of any model. */
const packageRoot = fileURLToPath(new URL('../..', import.meta.url))
const { cache: commonJsModules } = createRequire(import.meta.url)

const channel = new MessageChannel()
/** Module hooks on the loader thread post each `ImportEdge` to this port. */
export const importPort: MessagePort = channel.port2

/** The key is '' where Node names no importer. */
const importsOf = new Map<string, Set<string>>()
const dataFilesOf = new Map<string, Set<string>>()

export function addImport(from: string, to: string): void {
  getOrMake(importsOf, from, () => new Set()).add(to)
}

export function addResolvedImport({ from = '', to }: ImportEdge): void {
  if (to.startsWith('file:')) addImport(from.startsWith('file:') ? fileURLToPath(from) : '', fileURLToPath(to))
}

/** Returns every file that user code has imported so far, directly or indirectly. */
export function importedFiles(): ReadonlySet<string> {
  receiveImports()
  return new Set([...importsOf.values()].flatMap((files) => [...files]))
}

/**
 * Returns the real path of a loaded file, followed by everything that it has imported or read so far, directly or indirectly.
 * Counterpoint's own modules are omitted.
 */
export function sourceFilesOf(file: string): readonly string[] {
  receiveImports()
  const parts = new Set([realpathSync(file)])
  // Iterating a set also visits the elements that are added meanwhile.
  for (const part of parts) {
    // `require` skips resolution, and with it our hook, when another file in the same directory has made the same request.
    const required = commonJsModules[part]?.children.map(({ filename }) => filename) ?? []
    const read = [...(dataFilesOf.get(part) ?? [])].filter(isRegularFile)
    for (const next of [...(importsOf.get(part) ?? []), ...required]) if (next && !next.startsWith(packageRoot)) parts.add(next)
    for (const next of read) parts.add(next)
  }
  return [...parts]
}

function receiveImports(): void {
  for (let next = receiveMessageOnPort(channel.port1); next !== undefined; next = receiveMessageOnPort(channel.port1))
    addResolvedImport(next.message as ImportEdge)
}

/** The content of /proc and /sys differs from read to read, and is not part of a model. */
function isRegularFile(path: string): boolean {
  return !/^\/(proc|sys)\//.test(path) && statSync(path, { throwIfNoEntry: false })?.isFile() === true
}

/** Records which module passes which path to `readFileSync` or `fs.promises.readFile`, the usual ways for a model to load its configuration. */
export function trackFileReads(): void {
  const track = <F extends (path: never, ...rest: never[]) => unknown>(read: F): F =>
    function tracked(this: unknown, path: unknown, ...rest: never[]): unknown {
      const caller = findCaller(tracked)
      if (caller !== null && (typeof path === 'string' || path instanceof URL) && fs.existsSync(path))
        getOrMake(dataFilesOf, caller, () => new Set()).add(realpathSync(path))
      return read.call(this, path as never, ...rest)
    } as unknown as F
  Object.assign(fs, { readFileSync: track(fs.readFileSync) })
  Object.assign(fs.promises, { readFile: track(fs.promises.readFile) })
  syncBuiltinESMExports()
}

/** Returns the file that called `callee`, or null if that is Node or this package. */
function findCaller(callee: (...args: never[]) => unknown): string | null {
  const { prepareStackTrace } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  // Raw call sites avoid formatting the stack, which applies source maps and may itself read files.
  Error.prepareStackTrace = (_, sites) => sites
  Error.captureStackTrace(holder, callee)
  const name = holder.stack?.map((site) => site.getFileName()).find(Boolean) ?? 'node:'
  Error.prepareStackTrace = prepareStackTrace
  const file = name.startsWith('file:') ? fileURLToPath(name) : name
  return name.startsWith('node:') || file.startsWith(packageRoot) ? null : file
}

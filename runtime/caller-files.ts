import { fileURLToPath } from 'node:url'
import { isPackageCode } from '../core/package-folders.ts'

/** Returns the frames that called `callee`, innermost first. It skips source maps, which are slow. */
export function listCallSites(callee: (...args: never[]) => unknown, limit: number): NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: NodeJS.CallSite[] | string } = {}
  Error.stackTraceLimit = limit
  Error.prepareStackTrace = (_, sites) => sites
  try {
    Error.captureStackTrace(holder, callee)
    // V8 ignores `prepareStackTrace` while it is formatting another stack.
    return Array.isArray(holder.stack) ? holder.stack : []
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  }
}

/** Returns the files of the frames that called `callee`, innermost first. */
export function listCallerFiles(callee: (...args: never[]) => unknown, limit: number): string[] {
  return listCallSites(callee, limit).flatMap((site) => site.getFileName() ?? [])
}

/** Returns whether the file or URL of a stack frame belongs neither to Node nor to Counterpoint. */
export function isForeignFile(file: string): boolean {
  return /[\\/]/.test(file) && !file.startsWith('node:') && !isPackageCode(file.startsWith('file:') ? fileURLToPath(file) : file)
}

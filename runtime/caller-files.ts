/** Returns the files of the frames that called `callee`, innermost first. It skips source maps, which are slow. */
export function listCallerFiles(callee: (...args: never[]) => unknown, limit: number): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: string[] } = {}
  Error.stackTraceLimit = limit
  Error.prepareStackTrace = (_, sites) => sites.flatMap((site) => site.getFileName() ?? [])
  try {
    Error.captureStackTrace(holder, callee)
    return holder.stack ?? []
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  }
}

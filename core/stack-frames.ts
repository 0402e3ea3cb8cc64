/** Parses V8's stack traces. */
import { fileURLToPath } from 'node:url'

export interface Frame {
  /** An absolute path. */
  readonly file: string
  readonly line: string
  readonly column: string
}

/** A file URL, a POSIX path or a Windows path, then line and column. Paths may contain spaces and parentheses. */
const position = String.raw`((?:file:\/\/|\/|[A-Za-z]:[\\/]|\\\\).*):(\d+):(\d+)`
const anonymousFrame = new RegExp(String.raw`^\s+at (?:async )?${position}$`)
/** Matches a stack frame with a function name. A frame of `eval` code has two positions, and does not match. */
const namedFrame = new RegExp(String.raw`^\s+at (?!.*\(eval at ).*? \(${position}\)$`)

/** Returns the stack frames that are in files, innermost first. */
export function framesOf(error: Pick<Error, 'stack'>): Frame[] {
  return (error.stack ?? '').split('\n').flatMap((text) => {
    const [, location, line = '', column = ''] = anonymousFrame.exec(text) ?? namedFrame.exec(text) ?? []
    if (location === undefined) return []
    // Loaders append a query to the path to defeat the module cache.
    return [{ file: location.startsWith('file:') ? fileURLToPath(location) : location.replace(/\?[\w-]+=[^\\/]*$/, ''), line, column }]
  })
}

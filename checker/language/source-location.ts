/** Where in a user's file something was thrown, as far as the stack tells it. */
import { relative } from 'node:path'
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
/** A frame of `eval` code has two positions, and does not match. */
const namedFrame = new RegExp(String.raw`^\s+at (?!.*\(eval at ).*? \(${position}\)$`)

/** The frames of a stack that are in files, innermost first. */
export function framesOf(error: Error): Frame[] {
  return (error.stack ?? '').split('\n').flatMap((text) => {
    const [, location, line = '', column = ''] = anonymousFrame.exec(text) ?? namedFrame.exec(text) ?? []
    if (location === undefined) return []
    // Loaders append a query to the path to defeat the module cache.
    return [{ file: location.startsWith('file:') ? fileURLToPath(location) : location.replace(/\?[\w-]+=[^\\/]*$/, ''), line, column }]
  })
}

/** Monitors of models run in `properties`, predicates that people type run in the explorer, and what implementations say of a model in `traces/fuzz`. */
const own = ['checker/', 'core/', 'properties/', 'tla/', 'reports/explorer/', 'traces/fuzz/'].map((folder) =>
  fileURLToPath(new URL(`../../${folder}`, import.meta.url)),
)

/** `file:line:column` of the model's code that an error was thrown in, or out of; '' where it came from elsewhere. */
export function modelPlace(error: unknown): string {
  if (!(error instanceof Error)) return ''
  const frames = framesOf(error)
  const isOwn = ({ file }: Frame): boolean => own.some((folder) => file.startsWith(folder))
  // Libraries call what they are given.
  const at = frames.findIndex((frame) => !isOwn(frame) && !/[\\/]node_modules[\\/]/.test(frame.file))
  // The engine calls the model: what has no engine below it has called the engine.
  const frame = frames.slice(at).some(isOwn) ? frames[at] : undefined
  if (frame === undefined) return ''
  const path = relative(process.cwd(), frame.file)
  return `${path.startsWith('..') ? frame.file : path}:${frame.line}:${frame.column}`
}

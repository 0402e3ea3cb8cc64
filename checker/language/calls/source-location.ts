/** Finds the source location of an error in a user's file from its stack trace. */

import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { locateFrameFolders } from '../../../core/package-folders.ts'
import { type Frame, framesOf } from '../../../core/stack-frames.ts'

/** The folders whose frames are not model code. */
const internalFolders = locateFrameFolders('checker').map((url) => fileURLToPath(url))

const isOwn = ({ file }: Frame): boolean => internalFolders.some((folder) => file.startsWith(folder))
const isModelCode = (frame: Frame): boolean => !isOwn(frame) && !/[\\/]node_modules[\\/]/.test(frame.file)

/** Returns the location of the innermost frame of an error if that is model code, and otherwise ''. */
export function directModelLocation(error: Error): string {
  const [first] = framesOf(error)
  return first !== undefined && isModelCode(first) ? modelLocation(error) : ''
}

/**
 * Finds the model code that called the function in which an error was created. Returns `null` if there is none, or if Node made the call
 * for its own purposes, as in `console.time`.
 */
export function modelCallSite(error: Error): { readonly location: string; readonly isThroughLibrary: boolean } | null {
  const location = modelLocation(error)
  if (location === '') return null
  let isThroughLibrary = false
  for (const line of (error.stack ?? '').split('\n')) {
    // `getRandomValues` of `node:crypto` only forwards the call.
    if (/[ (]node:(?!crypto:)/.test(line)) return null
    const [frame] = framesOf({ stack: line })
    if (frame === undefined || isOwn(frame)) continue
    if (isModelCode(frame)) break
    isThroughLibrary = true
  }
  return { location, isThroughLibrary }
}

/** Returns `file:line:column` of the innermost frame of model code in an error's stack, or '' if there is none. */
export function modelLocation(error: unknown): string {
  if (!(error instanceof Error)) return ''
  const frames = framesOf(error)
  // Skips libraries, which only run on behalf of the model.
  const at = frames.findIndex(isModelCode)
  // Model code is always called by the checker. A frame without one of ours below it belongs to the checker's caller.
  const frame = frames.slice(at).some(isOwn) ? frames[at] : undefined
  if (frame === undefined) return ''
  const path = relative(process.cwd(), frame.file)
  return `${path.startsWith('..') ? frame.file : path}:${frame.line}:${frame.column}`
}

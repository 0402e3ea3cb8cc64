/**
 * Sets the exit status when the process ends outside a command: after an uncaught error, or when a user's file calls `process.exit` or
 * never finishes loading. Node's own statuses for these cases would be mistaken for verdicts.
 */

import { relative, sep } from 'node:path'
import { setTimeout } from 'node:timers'
import { isUserError, UserError } from '../core/errors.ts'
import { sourceFolders } from '../core/package-folders.ts'
import { framesOf } from '../core/stack-frames.ts'
import { exitStatus, type Io } from './io.ts'
import { blameAddressSpace } from './jobs/address-space.ts'
import { describeUncaught } from './loading/load-failure.ts'
import { userFiles } from './loading/user-files.ts'
import { packageFolder } from './package.ts'
import { reportError } from './run.ts'

/** The time after a command in which a user's module can finish work that nothing awaits, such as writing a log. */
const exitGraceMs = 1000

/**
 * Installs the process handlers. Returns the function to call once the command has finished and cleaned up. It records the exit status,
 * which a later `process.exit` cannot change, and ends the process even if a user's module has left a connection or a timer open.
 */
export function guardExit(io: Io): (status: number) => void {
  let finalStatus: number | null = null
  let hasCrashed = false
  const setStatus = (status: number): void => {
    finalStatus = status
    process.exitCode = status
  }
  const crash = (error: unknown): void => {
    if (hasCrashed) return
    hasCrashed = true
    const isRunning = finalStatus === null
    setStatus(reportError(attributeToUserFile(error), io))
    // A command that is still running must not go on to print a verdict.
    if (isRunning) process.exit()
    void flushAndExit()
  }
  process.on('uncaughtException', crash)
  process.on('unhandledRejection', crash)
  process.on('exit', (status) => {
    if (status === exitStatus.interrupted) return
    if (finalStatus !== null) return setStatus(finalStatus)
    const file = userFiles.at(-1)
    const message =
      (file && blameAddressSpace(file.shown)) ??
      `${file?.shown}: exited the process, or awaits a promise that never settles; correct the file`
    setStatus(
      reportError(
        file === undefined ? new Error(`the process exited early with status ${status}`) : new UserError('bad-file', message),
        io,
      ),
    )
  })
  return (status) => {
    setStatus(status)
    // The timer fires only if something else keeps the process alive.
    setTimeout(flushAndExit, exitGraceMs).unref()
  }
}

/** Exits once the output so far has been written or has failed. `process.exit` alone would discard what a slow pipe has yet to accept. */
async function flushAndExit(): Promise<void> {
  const pending = [process.stdout, process.stderr].filter(({ writableLength }) => writableLength > 0)
  await Promise.all(pending.map((stream) => new Promise((resolve) => stream.write('', resolve))))
  process.exit()
}

/** Converts an error to a `UserError` about a user's file, unless this package threw it or no such file is loaded. */
function attributeToUserFile(error: unknown): unknown {
  const frames = error instanceof Error ? framesOf(error) : []
  const file = userFiles.findLast(({ path }) => frames.some((frame) => frame.file === path)) ?? userFiles.at(-1)
  if (file === undefined || isUserError(error) || isPackageFile(frames[0]?.file)) return error
  return new UserError('bad-file', describeUncaught(error, file.path, file.shown))
}

function isPackageFile(path: string | undefined): boolean {
  if (path === undefined) return false
  const [first, second] = relative(packageFolder(), path).split(sep)
  return sourceFolders.includes((first === 'dist' ? second : first) ?? '')
}

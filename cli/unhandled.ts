/**
 * Sets the exit status when the process ends outside a command: after an uncaught error, or when a user's file calls `process.exit` or
 * never finishes loading. Node's own statuses for these cases would be mistaken for verdicts.
 */

import { relative, sep } from 'node:path'
import { isUserError, UserError } from '../core/errors.ts'
import { sourceFolders } from '../core/package-folders.ts'
import { framesOf } from '../core/stack-frames.ts'
import { exitStatus, type Io } from './io.ts'
import { blameAddressSpace } from './jobs/address-space.ts'
import { describeUncaught } from './loading/load-failure.ts'
import { userFiles } from './loading/user-files.ts'
import { packageFolder } from './package.ts'
import { reportError } from './run.ts'

/** Installs the process handlers. Returns a function that records the command's exit status, which a later `process.exit` cannot change. */
export function guardExit(io: Io): (status: number) => void {
  let finalStatus: number | null = null
  const setStatus = (status: number): void => {
    finalStatus = status
    process.exitCode = status
  }
  const crash = (error: unknown): void => {
    setStatus(reportError(attributeToUserFile(error), io))
    process.exit()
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
  return setStatus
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

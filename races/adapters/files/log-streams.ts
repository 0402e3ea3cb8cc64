/** Recognizes the writes of loggers. No call waits for them, so the moment at which they finish cannot cause a race. */

import { WriteStream } from 'node:fs'
import { devNull } from 'node:os'
import { basename } from 'node:path'
import { listCallerFiles } from '../../../runtime/caller-files.ts'
import type { AnyFunction, Patches } from '../../../runtime/patches.ts'
import { isApplicationFile } from '../../scheduler/call-sites.ts'
import { currentContext } from '../../scheduler/context.ts'
import { hasRole } from '../../scheduler/libraries.ts'
import { hasLogName } from './changed-files.ts'

/** The number of stack frames to inspect: enough to get past the streams through which a logger pipes its lines. */
const maxCallerFrames = 24

/** Returns whether the running system call was made by a stream. */
export function isCalledByStream(): boolean {
  return listCallerFiles(isCalledByStream, 6).some((file) => hasRole(file, 'logStream'))
}

/** Reports the writes to a stream whose descriptor is not scheduled, if they may be the application's data rather than a log. */
export function reportDataWrites(patches: Patches, isUnscheduled: (descriptor: unknown) => boolean): void {
  for (const name of ['write', 'end'] as const)
    patches.replace(WriteStream.prototype as Record<typeof name, AnyFunction>, name, (original) => {
      return function write(this: { readonly fd: unknown; readonly path?: string | Buffer }, ...args: never[]): unknown {
        const context = currentContext()
        if (context === undefined || context.onRealIo !== undefined || !isUnscheduled(this.fd)) return original.apply(this, args)
        const { run } = context.call
        // Look past `promisify`, but not past a `Console`, which adds a callback of its own.
        const callers = listCallerFiles(write, maxCallerFrames).filter((file) => file !== 'node:internal/util')
        const isAwaited = typeof args.at(-1) === 'function' && isApplicationFile(callers[0] ?? '')
        const path = String(this.path ?? 'stream')
        if (isAwaited) run.addUncontrolled('file system calls')
        else if (!isLogDestination(path) && !callers.some((file) => hasRole(file, 'logger')))
          run.addUnseen(`file ${basename(path)}, which was opened before setup`)
        return original.apply(this, args)
      }
    })
}

function isLogDestination(path: string): boolean {
  return hasLogName(path) || path === devNull || /^\/dev\/std|(^|[\\/])logs?[\\/.][^\\/]*$/.test(path)
}

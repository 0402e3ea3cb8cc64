/** Recognizes the writes of loggers. No call waits for them, so the moment at which they finish cannot cause a race. */
import { WriteStream } from 'node:fs'
import { listCallerFiles } from '../../../runtime/caller-files.ts'
import type { AnyFunction, Patches } from '../../../runtime/patches.ts'
import { isApplicationFile } from '../../scheduler/call-sites.ts'
import { currentContext } from '../../scheduler/context.ts'

/** Node's file streams, and those of pino. */
const streamFiles = /^node:internal\/fs\/streams$|node_modules[\\/]sonic-boom[\\/]/

/** Returns whether the running system call was made by a stream. */
export function isCalledByStream(): boolean {
  return listCallerFiles(isCalledByStream, 6).some((file) => streamFiles.test(file))
}

/** Reports a write with a callback to a stream whose descriptor is not scheduled. The application waits for it, as for a journal. */
export function reportAwaitedWrites(patches: Patches, isUnscheduled: (descriptor: unknown) => boolean): void {
  for (const name of ['write', 'end'] as const)
    patches.replace(WriteStream.prototype as Record<typeof name, AnyFunction>, name, (original) => {
      return function write(this: { readonly fd: unknown }, ...args: never[]): unknown {
        const context = currentContext()
        if (context !== undefined && context.onRealIo === undefined && typeof args.at(-1) === 'function' && isUnscheduled(this.fd)) {
          // Look past `promisify`, but not past a `Console`, which adds a callback of its own.
          const caller = listCallerFiles(write, 4).find((file) => file !== 'node:internal/util') ?? ''
          if (isApplicationFile(caller)) context.call.run.uncontrolled.add('file system calls')
        }
        return original.apply(this, args)
      }
    })
}

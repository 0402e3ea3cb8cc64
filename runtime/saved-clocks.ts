/** Notices the real clock functions that an application has saved before a check, as in `const now = Date.now`. No patch reaches them. */
import { isUserFile } from '../core/package-folders.ts'
import { findPackageName, isForeignFile, listCallSites, locateCaller } from './caller-files.ts'
import { realDateNow } from './real-time.ts'
import { watchCalls } from './watch-calls.ts'

const realClocks = [realDateNow, process.hrtime, process.hrtime.bigint, performance.now]
/** Matches the packages that read a saved clock only to log or to measure themselves, such as test runners. */
const harmlessPackages = /^(@vitest\/|@jest\/|jest-|lodash)|^(vitest|mocha|fast-check|pino|debug)$/

/**
 * Calls `onReading` whenever the application or a library calls a real clock function, until the returned function is called. Such calls are slow
 * meanwhile.
 * @param findReader returns the simulated party whose code is running, if its readings matter
 * @param onReading also receives a clause that describes the reading
 */
export function watchRealClocks<Reader>(
  findReader: () => Reader | undefined,
  onReading: (reader: Reader, clause: string) => void,
): () => void {
  return watchCalls(realClocks, function observe(): void {
    const reader = findReader()
    if (reader === undefined) return
    // The first frames are those of the breakpoint's condition and of the clock function. In a bundle, all others are in this file.
    const caller = listCallSites(observe, 3)[2]?.getFileName() ?? ''
    if (!isForeignFile(caller) || caller === listCallSites(listCallSites, 1)[0]?.getFileName()) return
    const library = findPackageName(caller)
    if (library === undefined ? !isUserFile(caller) : harmlessPackages.test(library)) return
    const source = library === undefined ? locateCaller() : `the package ${library}`
    onReading(reader, `${source} reads the real time through a function that was saved before the check`)
  })
}

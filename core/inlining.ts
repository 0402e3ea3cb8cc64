/**
 * Has V8 compile less of the engine's functions into each other. Most of them are busy for a moment only, and a short check spends up to a fifth
 * less processor time like this.
 */
import { versions } from 'node:process'
import { setFlagsFromString } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

const less = '--max-inlined-bytecode-size-cumulative=300'
const usual = '--max-inlined-bytecode-size-cumulative=920'
/** A later version may not know the flag any more, and would say so in every run. */
const newestTried = 26
/** Flags hold for the whole process, so other threads and other copies of this module must know of them, too. */
const isLess = 'counterpoint.inlinesLess'

/** For a process of our own, not for one that only imports the checker. */
export function inlineLess(): void {
  if (Number.parseInt(versions.node, 10) > newestTried) return
  setFlagsFromString(less)
  setEnvironmentData(isLess, true)
}

/**
 * To be called before a thread starts. While a flag is changed, Node cannot use the compiled code of its own modules, and the start takes twice as long.
 * @returns the flags that the thread is to set once it runs, if any
 */
export function inlineAsUsual(): string | null {
  if (getEnvironmentData(isLess) !== true) return null
  setFlagsFromString(usual)
  return less
}

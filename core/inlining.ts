/** Reduces V8's inlining budget. Most engine functions are hot only briefly, so a short check uses up to a fifth less CPU time. */
import { versions } from 'node:process'
import { setFlagsFromString } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

const reducedFlags = '--max-inlined-bytecode-size-cumulative=300'
const defaultFlags = '--max-inlined-bytecode-size-cumulative=920'
/** The newest Node major version tested. A later one might not have the flag, and would print a warning on every run. */
const newestTestedNode = 26
/**
 * The key in the threads' environment data that records that inlining has been reduced. V8 flags are process-wide, so other threads and
 * other copies of this module must see the setting.
 */
const reducedInliningKey = 'counterpoint.inlinesLess'

/** Reduces inlining for the whole process. Call it only in our own processes, never from library code. */
export function inlineLess(): void {
  if (Number.parseInt(versions.node, 10) > newestTestedNode || getEnvironmentData(reducedInliningKey) === true) return
  setFlagsFromString(reducedFlags)
  setEnvironmentData(reducedInliningKey, true)
}

/**
 * Restores the default flags. Call it before starting a thread: while a flag is changed, Node cannot use the code cache for its built-in
 * modules, and start-up takes twice as long.
 * @returns the flags for the thread to set once it runs, or `null` if inlining was never reduced
 */
export function inlineAsUsual(): string | null {
  if (getEnvironmentData(reducedInliningKey) !== true) return null
  setFlagsFromString(defaultFlags)
  return reducedFlags
}

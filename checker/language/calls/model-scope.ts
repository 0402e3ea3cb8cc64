/**
 * The periods during which built-in functions are wrapped for model code. Installing the wrappers costs far more than a call of a model
 * function, so a search keeps them from one yield to the next.
 */
import { syncBuiltinESMExports } from 'node:module'
import timers, { setTimeout } from 'node:timers'
import type { Model } from '../model.ts'
import { DiagnosticLog, logMistakes, mistakeWrappers } from './mistakes.ts'
import { proxyWrappers } from './native-functions.ts'
import type { Wrappers } from './wrappers.ts'

/** Runs a check of a model with all wrappers, and records its mistakes for `Program.listCaveats`. */
export function watchCheck<Y, R>(model: Model, checksPurity: boolean, run: Generator<Y, R, void>): Generator<Y, R, void> {
  // A TLA+ specification has no JavaScript of its own. An invalid model is rejected by `run`.
  return model?.spec?.tlc === undefined ? iterateWithWrappers(run, new DiagnosticLog(checksPurity)) : run
}

/** Runs a search with the wrappers installed, except while it is suspended. Detects mistakes only if it has a log. */
export function* iterateWithWrappers<Y, R>(run: Generator<Y, R, void>, log: DiagnosticLog | null = null): Generator<Y, R, void> {
  const resume = (): IteratorResult<Y, R> => {
    const restore = install(log === null ? [proxyWrappers] : [proxyWrappers, mistakeWrappers])
    try {
      return logMistakes(log, () => run.next())
    } finally {
      restore()
    }
  }
  try {
    let step = resume()
    for (; !step.done; step = resume()) yield step.value
    return step.value
  } finally {
    run.return(undefined as R)
  }
}

/** Loads a model file with the wrappers installed, because it or its libraries may keep built-in functions in variables. */
export async function loadWithWrappers<T>(load: () => Promise<T>): Promise<T> {
  const restore = install([proxyWrappers, mistakeWrappers])
  try {
    return await load()
  } finally {
    restore()
  }
}

/**
 * Installs wrappers of built-in functions, also in named imports such as `randomUUID` from `node:crypto`. Returns a function that restores
 * the originals.
 */
function install(groups: readonly Wrappers[]): () => void {
  // Node updates the imports of all modules at once, so fake timers would outlive their test.
  const updatesImports = timers.setTimeout === setTimeout
  for (const group of groups) group.acquire()
  if (updatesImports) syncBuiltinESMExports()
  return () => {
    for (const group of groups) group.release()
    if (updatesImports) syncBuiltinESMExports()
  }
}

/** The models that need a slower way of evaluation, as an earlier search has shown. */
import type { Program } from './program.ts'

/**
 * The models that cannot run on proxies. A saved `structuredClone`, for example, recognizes a proxy without calling any of its traps. If its
 * error escapes, `callModel` repeats that call. If the model catches it, only the audit notices, and lists the model here.
 */
const specs: WeakSet<object> = new WeakSet()

/** The definitions of the models whose plain fields cannot be evaluated in place; see `InPlaceEvaluator`. */
export const specsNeedingCopies: WeakSet<object> = new WeakSet()

/** Whether every call of the program's functions must get real objects. */
export function needsRealObjects({ model }: Program): boolean {
  return specs.has(model.spec)
}

/** Applies to all programs of the same model, except in the machines that already exist. */
export function setRealObjects({ model }: Program, areNeeded: boolean): void {
  if (areNeeded) specs.add(model.spec)
  else specs.delete(model.spec)
}

/** The models that need a slower way of evaluation, as an earlier search has shown. */
import type { Program } from '../program.ts'

/**
 * The models that cannot run on proxies. A saved `structuredClone`, for example, recognizes a proxy without calling any of its traps. If its
 * error escapes, `callModel` repeats that call. If the model catches it, only the audit notices, and lists the model here.
 */
const specsNeedingRealObjects: WeakSet<object> = new WeakSet()

/** Whether every call of the compiled model's functions must get real objects. */
export function needsRealObjects({ model }: Program): boolean {
  return specsNeedingRealObjects.has(model.spec)
}

/** Sets `needsRealObjects` for all compilations of the same model. Machines that already exist are unaffected. */
export function setRealObjects({ model }: Program, areNeeded: boolean): void {
  if (areNeeded) specsNeedingRealObjects.add(model.spec)
  else specsNeedingRealObjects.delete(model.spec)
}

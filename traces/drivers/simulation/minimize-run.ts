import { type Program, simulation, type TraceStep } from '../../../checker/index.ts'
import { yieldToEventLoop } from '../../../core/timers.ts'
import type { TraceDocument } from '../../document/format.ts'
import { minimizing } from '../../document/minimize.ts'
import { type PathOrigin, pathDocument } from '../../document/path-document.ts'

/**
 * Returns the minimized trace of a run of a cluster model that ends in a violation.
 * @param mayContinue returns whether another candidate may be tried
 */
export async function minimizeRun(
  instance: Program,
  origin: Omit<PathOrigin, 'message'>,
  steps: readonly TraceStep[],
  mayContinue: () => boolean,
): Promise<TraceDocument> {
  const { record, initialStates } = simulation(instance)
  const attempts = minimizing(instance.model, pathDocument(instance, { ...origin, message: '' }, record(initialStates()[0] ?? []), steps))
  for (;;) {
    const attempt = attempts.next(mayContinue() ? undefined : 'stop')
    if (attempt.done) return attempt.value
    await yieldToEventLoop()
  }
}

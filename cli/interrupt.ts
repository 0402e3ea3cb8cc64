/** Graceful Ctrl-C handling for long-running work. */
import { clock, exitStatus, type Io } from './io.ts'
import type { ProgressLine } from './output/progress.ts'

// npx forwards a signal that the terminal has already sent to the whole process group. Signals within this interval count as one key press.
const duplicateSignalMs = 300

/**
 * Installs a Ctrl-C handler. The first Ctrl-C aborts the returned signal; the second exits the process. `end` removes the handler.
 * @param activity completes the notice "interrupted; stopping ..."
 */
export function handleInterrupts(io: Io, progress: ProgressLine, activity = 'the search'): { readonly signal: AbortSignal; end(): void } {
  const controller = new AbortController()
  const now = clock(io)
  let first = Number.POSITIVE_INFINITY
  const end = io.onInterrupt(() => {
    progress.clear()
    if (now() - first > duplicateSignalMs) return io.exitNow(exitStatus.interrupted)
    if (controller.signal.aborted) return
    first = now()
    controller.abort()
    io.stderr.write(`interrupted; stopping ${activity} (press Ctrl-C again to quit immediately)\n`)
  })
  return { signal: controller.signal, end }
}

/**
 * Runs a generator to completion, yielding to the event loop after each step so that signal handlers can run.
 * @param between receives each yielded value; its result is passed back to the generator
 */
export async function runInSlices<T, R, N>(run: Generator<T, R, N | undefined>, between: (value: T) => N | undefined): Promise<R> {
  let next = run.next(undefined)
  while (!next.done) {
    const answer = between(next.value)
    await new Promise((done) => setImmediate(done))
    next = run.next(answer)
  }
  return next.value
}

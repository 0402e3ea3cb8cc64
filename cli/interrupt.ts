/** Lets Ctrl-C end long work in order. */
import { clock, exitStatus, type Io } from './io.ts'
import type { ProgressLine } from './output/progress.ts'

// npx passes on the signal that the terminal has sent to everyone already: one key press, two signals.
const echoMs = 300

/** The first Ctrl-C asks the search to end; the second ends the process. */
export function interruptible(io: Io, progress: ProgressLine, what = 'the search'): { readonly signal: AbortSignal; end(): void } {
  const controller = new AbortController()
  const now = clock(io)
  let first = Number.POSITIVE_INFINITY
  const end = io.onInterrupt(() => {
    progress.clear()
    if (now() - first > echoMs) return io.exitNow(exitStatus.interrupted)
    if (controller.signal.aborted) return
    first = now()
    controller.abort()
    io.stderr.write(`interrupted; stopping ${what} (press Ctrl-C again to quit at once)\n`)
  })
  return { signal: controller.signal, end }
}

/** Runs a generator to its end, and lets the process hear signals between its slices. */
export async function inSlices<T, R, N>(run: Generator<T, R, N | undefined>, between: (value: T) => N | undefined): Promise<R> {
  let next = run.next(undefined)
  while (!next.done) {
    const answer = between(next.value)
    await new Promise((done) => setImmediate(done))
    next = run.next(answer)
  }
  return next.value
}

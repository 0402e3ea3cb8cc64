/** Runs a long operation with a progress line on stderr and graceful Ctrl-C handling. */

import { interruptible } from '../interrupt.ts'
import type { Io } from '../io.ts'
import { progressLine, silentProgress } from './progress.ts'

export interface Watching {
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal
  /** Updates the progress line. */
  readonly say: (text: string) => void
}

export async function watched<T>(io: Io, isSilent: boolean, run: (watching: Watching) => Promise<T>): Promise<T> {
  const progress = isSilent ? silentProgress() : progressLine(io.stderr, 'random', io.now ?? (() => performance.now()))
  const interruption = interruptible(io, progress, 'after this step')
  try {
    return await run({ signal: interruption.signal, say: (text) => progress.say(text) })
  } finally {
    progress.clear()
    interruption.end()
  }
}

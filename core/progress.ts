/** The progress that a check prints when it runs as a test. */
import type { SharedCheckOptions } from './check-options.ts'
import { clock } from './clock.ts'
import { visible } from './text/text.ts'

/** The time between two lines of progress in a log, and before the first. */
export const progressIntervalMs = 10_000

/**
 * Returns the options with an `onProgress` that prints to stderr, unless they have their own or `COUNTERPOINT_PROGRESS` is 0. It bypasses
 * the console, whose output some test runners hold back until the test ends.
 */
export function withPrintedProgress<Options extends Pick<SharedCheckOptions, 'onProgress'>>(subject: string, options: Options): Options {
  const print = createProgressPrinter(subject, options)
  if (print === undefined) return options
  let printedAt = clock.wall()
  const onProgress = (text: string): void => {
    const now = clock.wall()
    if (now - printedAt < progressIntervalMs) return
    printedAt = now
    print(text)
  }
  return Object.assign({}, options, { onProgress })
}

/** Returns the function with which `withPrintedProgress` would print, for a line that must not wait. */
export function createProgressPrinter(
  subject: string,
  options: Pick<SharedCheckOptions, 'onProgress'>,
): ((text: string) => void) | undefined {
  if (options.onProgress !== undefined || process.env['COUNTERPOINT_PROGRESS'] === '0') return undefined
  return (text) => void process.stderr.write(`${visible(`${subject}: ${text}`)}\n`)
}

/** The walk count that stands for "unlimited", so that only another limit ends the walks. The number of their batches fits into 32 bits. */
export const unlimitedWalks: number = 10 ** 12

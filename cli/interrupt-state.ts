/** The state that the main thread shares with the interrupt thread. */

export const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** npx forwards a signal that the terminal has already sent to the whole process group. Signals within this interval count as one key press. */
export const duplicateSignalMs = 300

/**
 * Indexes into the shared array. `received` counts the signals that the thread has received, `noticed` those that the main thread knows of,
 * and `applied` the subscriptions that the thread has carried out.
 */
export const field = { received: 0, noticed: 1, applied: 2 } as const

/** Tells the thread that the main thread has started or stopped listening to a signal. */
export interface Subscription {
  readonly signal: (typeof terminationSignals)[number]
  readonly isListening: boolean
}

/** Whether a thread can receive signals, which needs Node's own modules. If not, SIGTERM and SIGHUP must keep their default action. */
export const canThreadsListen: boolean = !('bun' in process.versions || 'deno' in process.versions)

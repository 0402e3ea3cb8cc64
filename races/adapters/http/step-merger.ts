/**
 * Decides when an HTTP request needs no send and reply steps of its own. Two more steps for each request would multiply the schedules of a
 * typical test by ten or more. They are left out where the test calls a handler that has operations of its own: the request goes out in the
 * call's start step, and the response arrives in the step that writes it. That loses a schedule only if both the client and the handler
 * access shared variables in that one step.
 *
 * A request is sent before its handler is known, so handlers are learned, and only in the first serial run, so that schedules repeat.
 */
import type { Run, RunCall } from '../../scheduler/run.ts'

export class StepMerger {
  #isLearning = true
  /** The requests that reached a handler with operations, each with the index of its call. */
  readonly #requests: Set<string> = new Set()
  /** The requests whose handlers certainly had operations. The steps during the others may have been concurrent work of the client. */
  readonly #applicationRequests: Set<string> = new Set()
  /**
   * The number of requests that each call created in its start step, indexed by call. A request is merged with that step only if it is the
   * only one, because several must be able to arrive in any order.
   */
  readonly #initialRequests: number[] = []

  /** Called when a call creates a request. */
  noteRequest(call: RunCall): void {
    if (this.#isLearning && isStarting(call)) this.#initialRequests[call.index] = (this.#initialRequests[call.index] ?? 0) + 1
  }

  /** Records that a request reaches a handler with operations. Call it when a handler has responded after operations of the same call. */
  learn(call: RunCall, request: string, isFromApplication: boolean): void {
    if (!this.#isLearning) return
    this.#requests.add(`${call.index} ${request}`)
    if (isFromApplication) this.#applicationRequests.add(request)
  }

  endRun({ settings }: Run): void {
    if (!settings.isFirstUse) this.#isLearning = false
    if (!this.#isLearning) return
    this.#requests.clear()
    this.#applicationRequests.clear()
    this.#initialRequests.length = 0
  }

  reachesApplication(request: string): boolean {
    return this.#applicationRequests.has(request)
  }

  mergesSteps(call: RunCall, request: string): boolean {
    return this.#requests.has(`${call.index} ${request}`)
  }

  canSendAtOnce(call: RunCall, request: string): boolean {
    return isStarting(call) && this.#initialRequests[call.index] === 1 && this.mergesSteps(call, request)
  }
}

function isStarting({ run, index }: RunCall): boolean {
  const step = run.trace.at(-1)
  return step?.kind === 'start' && step.call === index
}

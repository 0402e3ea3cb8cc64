/** Turns an asynchronous request into steps of a run. This is the interface on which all adapters are built. */
import { thrownText } from '../../core/errors.ts'
import { runInContext, runOutside } from './context.ts'
import { InjectedFault } from './faults.ts'
import { countRefusal, createEndedError } from './fence.ts'
import type { Footprint } from './footprint.ts'
import type { LockMonitor, RunCall, ServerOperation } from './run.ts'
import { describeError } from './step-facts.ts'
import type { RaceLogEntry, StepRequest, StepResult } from './types.ts'

export interface OperationSpec<T> {
  /** Returns the request as the report shows it. Called when the operation is sent. */
  readonly text: () => string
  /** Returns what the request with this text asks for. */
  readonly request?: (text: string) => StepRequest | undefined
  /** Called before every choice at which the operation is enabled, so it may depend on the current state, such as an open transaction. */
  readonly footprint: () => Footprint
  /** Performs the request. It runs outside the call, so its timers and I/O are real. */
  readonly send: (control: OperationControl) => Promise<T>
  /** Returns what the log says about the result, which may be nothing. */
  readonly describe: (result: T) => StepResult
  /** Operations on one connection are sent one at a time, and their replies keep their order. */
  readonly connection?: object
  /**
   * Detects whether the operation is waiting for a lock, and is required if it can. Without it, the run waits until the operation finishes.
   */
  readonly locks?: LockMonitor
  /**
   * Whether `send` is application code, which may wait for other calls or for timers. It then runs inside the call, and the run
   * continues without it unless it starts real I/O.
   */
  readonly isInProcess?: boolean
  /** Whether the server's clock runs at the real rate, as that of SQL's `now()` does. */
  readonly readsRealClock?: boolean
  /** Whether the request has already been made, so that only its reply is a step. */
  readonly isSent?: boolean
  /** Returns the description of the operation's send and reply steps; see `StepChoice.label`. */
  readonly label?: () => string
  /**
   * Whether the operation only gives up what the server would release if the process died, as a rollback does. A crash does not stop it.
   */
  readonly isRelease?: boolean
  /** Returns, after `send`, whether the connection would still be usable if the reply were lost. By default it would. */
  readonly canLoseReply?: () => boolean
  /** Called just before the call receives the result. */
  readonly onReply?: (() => void) | undefined
}

export interface OperationControl {
  /** The object that `LockMonitor.areAllBlocked` receives for this operation. */
  readonly operation: ServerOperation
  /** Splits the operation: resolves in a further step, before which other steps can run. The connection stays occupied. */
  pause(text: string, footprint: () => Footprint, request?: StepRequest): Promise<void>
}

/**
 * Schedules an operation of a call as two steps: the server performs it, and the call receives the result. With only one step, a late
 * reply could never overwrite a newer value in an in-memory cache.
 */
export function scheduleOperation<T>(call: RunCall, spec: OperationSpec<T>): Promise<T> {
  const { run } = call
  const { connection, locks, label, readsRealClock, isInProcess = false } = spec
  const location = run.settings.locate?.()
  return new Promise((resolve, reject) => {
    const step = run.addStep(call, {
      kind: 'send',
      connection,
      label,
      readsRealClock,
      footprint: spec.footprint,
      fire: () => void perform(),
    })
    const { id } = step
    // The call must unwind, or it would keep the application's mutexes from later tests.
    run.on('end', () => run.isFenced && reject(createEndedError()))
    if (spec.isSent) {
      run.removeStep(step)
      step.fire()
    }

    async function perform(): Promise<void> {
      const text = spec.text()
      run.markReached(call, isInProcess ? 'other' : 'server')
      if (!spec.isRelease && run.injectFault(call, 'crash', text)) run.record(call, `crashes before ${text}`, location, { kind: 'crash' })
      // The operations with which a crashed attempt unwinds are not part of the reported schedule.
      const first: RaceLogEntry = call.hasCrashed ? { call: call.name, text } : run.record(call, text, location)
      first.request = spec.request?.(text)
      if (run.settings.locate !== undefined) first.footprint = spec.footprint()
      const operation = { call, connection, locks, entry: first }
      let pauses = 0
      let isPending = true
      /** Returns the log entry that takes the operation's next result. */
      const resume = (): RaceLogEntry => {
        run.io.setInFlight(operation, false)
        if (operation.entry.isBlocked)
          operation.entry = Object.assign(run.record(call, 'stops waiting', undefined, { kind: 'wake' }), { call: first.call })
        return operation.entry
      }
      const pause: OperationControl['pause'] = (text, footprint, request) =>
        new Promise((proceed) => {
          resume()
          const fire = (): void => {
            operation.entry = Object.assign(run.record(call, text, location), { partOf: first, request })
            if (run.settings.locate !== undefined) operation.entry.footprint = footprint()
            run.io.setInFlight(operation, true)
            proceed()
          }
          run.addStep(call, { id: `${id}.${++pauses}`, kind: 'send', connection, isContinuation: true, readsRealClock, footprint, fire })
        })
      const send = async (): Promise<T> => {
        if (!call.hasCrashed || spec.isRelease) return spec.send({ operation, pause })
        if (countRefusal(run)) throw new InjectedFault('crash')
        run.io.setInFlight(operation, false)
        if (connection !== undefined) run.setBusy(connection, false)
        return new Promise(() => {})
      }
      const onRealIo = (): void => {
        if (isPending) run.io.setInFlight(operation, true)
      }

      if (connection !== undefined) run.setBusy(connection, true)
      if (!isInProcess) run.io.setInFlight(operation, true)
      const [settle, result] = await (isInProcess ? runInContext({ call, onRealIo }, send) : runOutside(send)).then(
        (value) => [() => resolve(value), spec.describe(value)] as const,
        (error: unknown) => {
          if (!isInProcess) run.addServerError(thrownText(error))
          return [() => reject(error), { ...describeError(thrownText(error)), isEmpty: Object(error).code === 'ENOENT' }] as const
        },
      )
      isPending = false
      if (connection !== undefined) run.setBusy(connection, false)
      const entry = Object.assign(resume(), result)
      // The run has given up on this call. Let its cleanup code run.
      if (run.phase !== 'running') return settle()
      const canLoseReply = run.mayInject('lostReply') && !spec.isRelease && spec.canLoseReply?.() !== false
      const fire = (): void => {
        if (canLoseReply && run.injectFault(call, 'lostReply', text)) {
          run.recordReply(call, 'loses', first)
          reject(new InjectedFault('lostReply'))
          return
        }
        if (run.log.at(-1) !== entry && !run.settings.areCallsSeparate && !call.hasCrashed) run.recordReply(call, 'gets', first)
        spec.onReply?.()
        settle()
      }
      run.addStep(call, { id: `${id}.reply`, kind: 'reply', connection, label, footprint: () => run.memoryOf(call), fire })
    }
  })
}

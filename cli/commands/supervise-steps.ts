/** Reports a step of a user's implementation that does not return, and makes it interruptible. Built-in targets have timeouts instead. */
import { visible } from '../../core/text/text.ts'
import type { Adapter } from '../../traces/replay/adapter.ts'
import { exitStatus, type Io } from '../io.ts'

const slowStepMs = 5000
/** After an interrupt, the time for the step to return, and then again for the implementation to stop. */
const graceMs = 1000
const advice = 'if it waits for a later step, start the call without awaiting it (docs/how-to/replay.md). Press Ctrl-C to stop.'

/** Wraps an adapter for one run. If `signal` aborts and the step does not return, it throws, and the process exits soon after. */
export function superviseSteps(adapter: Adapter, signal: AbortSignal, io: Io): Adapter {
  let count = 0
  const step: Adapter['step'] = (next) => {
    const label = `step ${++count}${next.kind === 'operation' ? ` (${visible(next.operation)})` : ''}`
    const notice = `${label} has not returned after ${slowStepMs / 1000} s; ${advice}\n`
    // A step of a cluster cannot wait for a later one. It is only slow.
    const timers = 'excuseDifference' in adapter ? [] : [setTimeout(() => io.stderr.write(notice), slowStepMs)]
    return new Promise((resolve, reject) => {
      const abandon = (): void => {
        reject(new Error(`the run was interrupted in ${label}, which had not returned`))
        // The pending call may hold a socket or timer that keeps the process alive.
        setTimeout(() => io.exitNow(exitStatus.interrupted), graceMs).unref()
      }
      const onAbort = (): void => void timers.push(setTimeout(abandon, graceMs))
      signal.addEventListener('abort', onAbort)
      void Promise.resolve()
        .then(() => adapter.step(next))
        .then(resolve, reject)
        .finally(() => {
          signal.removeEventListener('abort', onAbort)
          for (const timer of timers) clearTimeout(timer)
        })
    })
  }
  return new Proxy(adapter, {
    get: (target, name) => {
      const member: unknown = name === 'step' ? step : Reflect.get(target, name)
      // An adapter may have private fields, which the proxy lacks.
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
}

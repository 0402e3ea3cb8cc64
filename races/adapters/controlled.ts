import { badArgument, badOption } from '../../core/errors.ts'
import { validateOptions } from '../../core/options.ts'
import { formatValue } from '../../core/text/format-value.ts'
import { copyValue } from '../oracle/outcome.ts'
import { currentCall, rawContext } from '../scheduler/context.ts'
import { refuseIfFenced } from '../scheduler/fence.ts'
import { everything } from '../scheduler/footprint.ts'
import { scheduleOperation } from '../scheduler/operation.ts'
import { describeInvocation, describeValue } from '../scheduler/step-facts.ts'

/** The options of `controlled` and `fallible`. */
export interface ControlledOptions<Args extends unknown[]> {
  /** Marks a function that acts on the outside world, as by sending a mail. Its successful calls and their arguments join the outcome. */
  readonly effect?: boolean
  /** Returns a key for a call of an `effect`. Calls with equal keys count once. */
  readonly idempotencyKey?: (...args: Args) => string | number | undefined
}

/**
 * Makes an asynchronous function a scheduling point: during a search, other calls can run before it starts and before its caller gets
 * the result. Outside a search, it is called directly. Use it for clients that Counterpoint does not know, and for fakes.
 * @param name the function's name in reports
 * @example
 * const charge = controlled(async (cents: number) => payments.push(cents), 'charge', { effect: true })
 */
export function controlled<This, Args extends unknown[], Result>(
  operation: (this: This, ...args: Args) => Result,
  name: string = operation.name || 'operation',
  options: ControlledOptions<NoInfer<Args>> = {},
): (this: This, ...args: Args) => Promise<Awaited<Result>> {
  validateCallback('controlled', operation, options)
  return function (this: This, ...args: Args): Promise<Awaited<Result>> {
    const run = rawContext()?.call.run
    const delay = run?.phase === 'setup' ? run.settings.delaySetupCall?.() : undefined
    return delay === undefined ? perform.apply(this, args) : delay.then(() => perform.apply(this, args))
  }

  function perform(this: This, ...args: Args): Promise<Awaited<Result>> {
    const send = async (): Promise<Awaited<Result>> => await operation.apply(this, args)
    const call = currentCall()
    if (call === undefined) return refuseIfFenced() ?? send()
    const text = (): string => `${name}(${args.map(formatValue).join(', ')})`
    const sendEffect = async (): Promise<Awaited<Result>> => {
      const idempotencyKey = options.idempotencyKey?.(...args)?.toString()
      // An argument that cannot be copied must fail the search, and not the call.
      const sent = (async () => ({ payload: copyValue(args.map(omitSignal), [], `an argument of ${name}`), idempotencyKey }))()
      sent.catch(() => {})
      const result = await send()
      call.run.addEffect({ name, text: name, args, read: () => sent })
      return result
    }
    return scheduleOperation(call, {
      text,
      request: (shown) => describeInvocation(name, args, shown),
      describe: (result) => (result === undefined ? {} : describeValue(result)),
      send: options.effect ? sendEffect : send,
      footprint: () => everything,
      isInProcess: true,
      onReply: call.run.onInvocation?.({ owner: call, name, args, isEffect: Boolean(options.effect) }),
    })
  }
}

/** Removes an `AbortSignal` from an argument. Whether it is aborted depends on the schedule, and is no part of what is sent. */
function omitSignal(arg: unknown): unknown {
  if (arg instanceof AbortSignal) return undefined
  // If `signal` is a getter, the other members probably are too, and a copy would lose them.
  const signal: unknown = Object.getOwnPropertyDescriptor(Object(arg), 'signal')?.value
  return signal instanceof AbortSignal ? { ...(arg as object), signal: undefined } : arg
}

/** Throws if the arguments of `controlled` or `fallible` are invalid. */
export function validateCallback(caller: string, callback: unknown, options: ControlledOptions<never>): void {
  validateOptions(caller, options, { effect: true, idempotencyKey: true })
  if (typeof callback !== 'function') throw badArgument(`${caller}: expected a function; wrap each method of an object separately`)
  if (options.idempotencyKey !== undefined && (typeof options.idempotencyKey !== 'function' || !options.effect))
    throw badOption(`${caller}: idempotencyKey must be a function of the arguments, and needs effect: true`)
}

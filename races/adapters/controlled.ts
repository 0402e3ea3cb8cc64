import { formatValue } from '../format-value.ts'
import { currentCall } from '../scheduler/context.ts'
import { refuseIfFenced } from '../scheduler/fence.ts'
import { everything } from '../scheduler/footprint.ts'
import { scheduleOperation } from '../scheduler/operation.ts'

/**
 * Makes an asynchronous function a scheduling point: during a search, other calls can run before it starts and before its caller gets
 * the result. Outside a search, it is called directly. Use it for clients that Counterpoint does not know, and for fakes.
 * @param name the function's name in reports
 * @example
 * const charge = controlled(async (cents: number) => payments.push(cents), 'charge')
 */
export function controlled<This, Args extends unknown[], Result>(
  operation: (this: This, ...args: Args) => Result,
  name: string = operation.name || 'operation',
): (this: This, ...args: Args) => Promise<Awaited<Result>> {
  if (typeof operation !== 'function') throw new TypeError('controlled: expected a function; wrap each method of an object separately')
  return function (this: This, ...args: Args): Promise<Awaited<Result>> {
    const send = async (): Promise<Awaited<Result>> => await operation.apply(this, args)
    const call = currentCall()
    if (call === undefined) return refuseIfFenced() ?? send()
    const text = (): string => `${name}(${args.map(formatValue).join(', ')})`
    const describe = (result: unknown): string => (result === undefined ? '' : formatValue(result))
    return scheduleOperation(call, { text, describe, send, footprint: () => everything, isInProcess: true })
  }
}

/** Makes a function that the test has put in place of `fetch` a scheduling point. */
import { currentCall } from '../../scheduler/context.ts'
import { refuseIfFenced } from '../../scheduler/fence.ts'
import { everything } from '../../scheduler/footprint.ts'
import { scheduleOperation } from '../../scheduler/operation.ts'
import { describeRequest, redactTokens } from './describe-request.ts'
import { type SentRequest, toEffect } from './request-effect.ts'

/** By wrapper, the mock that it wraps. */
const mocks = new WeakMap<object, typeof fetch>()

/** Wraps the global `fetch`, unless it is Node's own, whose requests are scheduled at their sockets. */
export function wrapMockFetch(): void {
  const mock = globalThis.fetch
  if (typeof mock !== 'function' || mocks.has(mock) || /\b(fetchImpl|lazyUndici)\b/.test(String(mock))) return
  // A proxy keeps the mock's own members, such as its list of calls.
  globalThis.fetch = new Proxy(mock, { apply: callMock })
  mocks.set(globalThis.fetch, mock)
}

/** Leaves in place whichever function the test installed last. */
export function unwrapMockFetch(): void {
  const mock = mocks.get(globalThis.fetch)
  if (mock !== undefined) globalThis.fetch = mock
}

function callMock(mock: typeof fetch, receiver: unknown, args: Parameters<typeof fetch>): Promise<Response> {
  const call = currentCall()
  if (call === undefined) return refuseIfFenced() ?? mock.apply(receiver, args)
  const [input, init] = args
  const request = input instanceof Request ? input : { method: 'GET', url: String(input) }
  const method = init?.method ?? request.method
  const send = async (): Promise<Response> => {
    const effect = toEffect({ method, target: request.url, ...copyContent(input, init) })
    if (effect !== undefined) call.run.effects.add(effect)
    const response = await mock.apply(receiver, args)
    if (effect !== undefined && response?.status >= 400) call.run.effects.delete(effect)
    return response
  }
  return scheduleOperation(call, {
    text: () => redactTokens(describeRequest(method, request.url)),
    describe: (response) => String(response?.status ?? ''),
    send,
    footprint: () => everything,
    isInProcess: true,
  })
}

/** Leaves out a streamed body, which only the mock may read. */
function copyContent(...[input, init]: Parameters<typeof fetch>): Pick<SentRequest, 'headers' | 'readBody'> {
  const request = input instanceof Request && !input.bodyUsed ? input.clone() : undefined
  const body = Symbol.asyncIterator in Object(init?.body) ? null : init?.body
  const content = body === undefined ? request : new Response(body)
  return {
    headers: new Map([...(content?.headers ?? []), ...new Headers(init?.headers ?? request?.headers)]),
    readBody: async () => Buffer.from((await content?.arrayBuffer()) ?? new ArrayBuffer(0)),
  }
}

/** Makes a function that the test has put in place of `fetch` a scheduling point. */
import { currentCall } from '../../scheduler/context.ts'
import { refuseIfFenced } from '../../scheduler/fence.ts'
import { everything } from '../../scheduler/footprint.ts'
import { scheduleOperation } from '../../scheduler/operation.ts'
import { describeRequest, redactTokens } from './describe-request.ts'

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
  return scheduleOperation(call, {
    text: () => redactTokens(describeRequest(init?.method ?? request.method, request.url)),
    describe: (response) => String(response?.status ?? ''),
    send: async () => mock.apply(receiver, args),
    footprint: () => everything,
    isInProcess: true,
  })
}

import type { ClientRequest } from 'node:http'
import { type CallContext, runInContext } from '../../scheduler/context.ts'

/** Replaces the idle timeout of a request, which Node measures in real time on its socket, with a virtual timer of the call. */
export function virtualizeTimeout(request: ClientRequest & { timeout?: number | undefined }, context: CallContext): void {
  let timer: NodeJS.Timeout | undefined
  const restart = (): void => void timer?.refresh()
  const value: ClientRequest['setTimeout'] = (delayMs, listener) => {
    if (listener !== undefined) request.once('timeout', listener)
    clearTimeout(timer)
    const expire = (): void => {
      timer = undefined
      request.emit('timeout')
    }
    timer = delayMs > 0 ? runInContext(context, () => setTimeout(expire, delayMs)) : undefined
    return request
  }
  Object.defineProperty(request, 'setTimeout', { value, writable: true, configurable: true })
  request.setTimeout(request.timeout ?? 0)
  request.timeout = undefined
  request.once('response', (response) => {
    const { socket } = response
    restart()
    socket.on('data', restart)
    request.once('close', () => socket.off('data', restart))
  })
  request.once('close', () => clearTimeout(timer))
}

/** Diverts the bytes that a socket receives, however its owner reads them. */
import type { Socket } from 'node:net'
import type { Patches } from '../../../runtime/patches.ts'

type ReadCallback = (length: number, buffer: Uint8Array) => unknown

/**
 * Sends the bytes that a socket receives to `receive` instead of to the socket's owner.
 * @param receive gets each chunk, which is only valid during the call, and `null` at the end of the stream
 * @returns a function that gives a chunk, or the end, to the socket's owner
 */
export function divertReads(socket: Socket, patches: Patches, receive: (chunk: Uint8Array | null) => void): (chunk: Buffer | null) => void {
  const { push } = socket
  patches.replace(socket, 'push', () => (chunk: Uint8Array | null) => {
    receive(chunk)
    return true
  })
  // With the option `onread`, Node bypasses the stream. It keeps the option under private symbols.
  const fields = socket as unknown as Record<symbol, unknown>
  // Bun keeps a function that copies a chunk to the owner's buffer, and calls the owner.
  const deliverKey = findSymbol(socket, 'kOnreadDeliver')
  const deliver = deliverKey && fields[deliverKey]
  if (deliverKey !== undefined && typeof deliver === 'function') {
    patches.replace(fields, deliverKey, () => receive)
    return (chunk) => void (chunk === null ? push : deliver).call(socket, chunk)
  }
  const callbackKey = findSymbol(socket, 'kBufferCb')
  const bufferKey = findSymbol(socket, 'kBuffer')
  const onRead = callbackKey && (fields[callbackKey] as ReadCallback | null)
  if (!onRead || bufferKey === undefined) return (chunk) => void push.call(socket, chunk)
  const divert = (): ReadCallback => (length, buffer) => receive(buffer.subarray(0, length))
  patches.replace(fields, callbackKey, divert)
  // A mock of sockets copies the option to the socket that really connects, and then shares that one's handle.
  const divertRelay = (): void => {
    const handle = Object(Reflect.get(socket, '_handle'))
    const ownerKey = findSymbol(handle, 'owner_symbol')
    const owner: typeof fields | undefined = ownerKey && handle[ownerKey]
    if (owner?.[callbackKey] === onRead) patches.replace(owner, callbackKey, divert)
  }
  divertRelay()
  socket.on('ready', divertRelay)
  patches.onRestore(() => socket.off('ready', divertRelay))
  return (chunk) => {
    if (chunk === null) return void push.call(socket, null)
    // The owner may ignore the callback's second argument, and read the buffer that it has supplied.
    const buffer = fields[bufferKey] as Uint8Array
    for (let at = 0; at < chunk.length; at += buffer.length) onRead.call(socket, chunk.copy(buffer, 0, at), buffer)
  }
}

function findSymbol(target: object, name: string): symbol | undefined {
  return Object.getOwnPropertySymbols(target).find(({ description }) => description === name)
}

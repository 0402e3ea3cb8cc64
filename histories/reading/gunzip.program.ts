/** A thread that decompresses gzip data for a synchronous reader. */
import { type MessagePort, workerData } from 'node:worker_threads'
import { createGunzip } from 'node:zlib'

export interface GunzipData {
  readonly bytes: Uint8Array
  readonly port: MessagePort
  /** A shared counter, at index 0, of the messages that the reader has not taken yet. */
  readonly unread: Int32Array
}

/** A chunk, an error, or null at the end. */
export type GunzipMessage = Uint8Array | { readonly code: string | undefined; readonly message: string } | null

const unreadMax = 4
const { bytes, port, unread } = workerData as GunzipData

function send(message: GunzipMessage): void {
  while (Atomics.load(unread, 0) >= unreadMax) Atomics.wait(unread, 0, unreadMax)
  port.postMessage(message)
  Atomics.add(unread, 0, 1)
  Atomics.notify(unread, 0)
}

createGunzip({ chunkSize: 1 << 20 })
  .on('data', send)
  .on('end', () => send(null))
  .on('error', ({ code, message }: NodeJS.ErrnoException) => send({ code, message }))
  .end(bytes)

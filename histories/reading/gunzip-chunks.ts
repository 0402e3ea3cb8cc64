/** Decompresses gzip data in bounded memory, because a small file can expand a thousandfold. */

import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { gunzipSync } from 'node:zlib'
import { script } from './gunzip.embedded.ts'
import type { GunzipData, GunzipMessage } from './gunzip.program.ts'

/** The largest output, in bytes, that is decompressed in one call. That is faster than starting a thread. */
const wholeBytesMax = 16 * 2 ** 20

/**
 * Yields the decompressed data. Node decompresses incrementally only through an asynchronous stream, so a worker thread runs the stream.
 * @throws Error with zlib's `code` if the data is damaged
 */
export function* gunzipChunks(bytes: Uint8Array): Generator<Uint8Array, void, undefined> {
  const whole = gunzipIfSmall(bytes)
  if (whole !== null) return yield whole
  const { port1, port2: port } = new MessageChannel()
  const unread = new Int32Array(new SharedArrayBuffer(4))
  const workerData: GunzipData = { bytes, port, unread }
  const worker = new Worker(script, { eval: true, execArgv: [], env: {}, workerData, transferList: [port] })
  worker.unref()
  try {
    for (;;) {
      while (Atomics.load(unread, 0) === 0) Atomics.wait(unread, 0, 0)
      const message = receiveMessageOnPort(port1)?.message as GunzipMessage
      Atomics.sub(unread, 0, 1)
      Atomics.notify(unread, 0)
      if (message === null) return
      if ('code' in message) throw Object.assign(new Error(message.message), { code: message.code })
      yield message
    }
  } finally {
    port1.close()
    void worker.terminate()
  }
}

function gunzipIfSmall(bytes: Uint8Array): Uint8Array | null {
  try {
    return gunzipSync(bytes, { maxOutputLength: wholeBytesMax })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') return null
    throw error
  }
}

/** Decompresses gzip data in bounded memory, because a small file can expand a thousandfold. */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { gunzipSync } from 'node:zlib'

/** Data that expands to at most this many bytes is decompressed at once, which is faster than starting a thread. */
const wholeBytesMax = 16 * 2 ** 20

/** A message from the worker: a chunk, an error, or null at the end. */
type GunzipMessage = Uint8Array | { readonly code: string; readonly message: string } | null

/** `unread[0]` counts the messages that the reader has not taken yet. The worker pauses while there are four. */
const workerSource = `
const { bytes, port, unread } = require('node:worker_threads').workerData
function send(message) {
  while (Atomics.load(unread, 0) >= 4) Atomics.wait(unread, 0, 4)
  port.postMessage(message)
  Atomics.add(unread, 0, 1)
  Atomics.notify(unread, 0)
}
require('node:zlib')
  .createGunzip({ chunkSize: 1 << 20 })
  .on('data', send)
  .on('end', () => send(null))
  .on('error', ({ code, message }) => send({ code, message }))
  .end(bytes)
`

/**
 * Yields the decompressed data. Node decompresses incrementally only through an asynchronous stream, so a worker thread runs the stream.
 * @throws Error with zlib's `code` if the data is damaged
 */
export function* gunzipChunks(bytes: Uint8Array): Generator<Uint8Array, void, undefined> {
  const whole = gunzipIfSmall(bytes)
  if (whole !== null) return yield whole
  const { port1, port2: port } = new MessageChannel()
  const unread = new Int32Array(new SharedArrayBuffer(4))
  const worker = new Worker(workerSource, { eval: true, execArgv: [], env: {}, workerData: { bytes, port, unread }, transferList: [port] })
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

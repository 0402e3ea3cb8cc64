/** Reads files in chunks, and decompresses gzip. */
import { closeSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { HistoryError } from '../../core/history-error.ts'

const chunkBytes = 1 << 20

/**
 * Caches the contents of pipes and standard input by path, because they can be read only once and a history is opened several times. This
 * includes a regular file redirected to standard input, whose offset all readers share.
 */
const pipeCache = new Map<string, Buffer>()

/**
 * Yields the bytes of a file in chunks of 1 MiB. A gzip file or a pipe is read completely and yielded as one chunk.
 * @param displayName the file's name in error messages
 * @throws HistoryError `history-syntax` if the file cannot be read
 *
 * @example
 * const { events } = openHistory(fileChunks('history.edn'), { file: 'history.edn' })
 */
export function* fileChunks(path: string, displayName: string = path): Generator<Uint8Array, void, undefined> {
  const cached = pipeCache.get(path)
  if (cached !== undefined) return yield cached
  // Node cannot open standard input by name if it is a socket.
  const descriptor = withReadError(displayName, () => (path === '/dev/stdin' ? 0 : openSync(path, 'r')))
  try {
    const status = withReadError(displayName, () => fstatSync(descriptor))
    if (descriptor === 0 || (!status.isFile() && !status.isDirectory())) {
      const bytes = withReadError(displayName, () => gunzipIfCompressed(readPipe(descriptor)))
      pipeCache.set(path, bytes)
      return yield bytes
    }
    let first = true
    for (;;) {
      // Each chunk gets its own buffer, because the consumer may retain it.
      const buffer = Buffer.allocUnsafe(chunkBytes)
      const length = withReadError(displayName, () => readSync(descriptor, buffer, 0, chunkBytes, null))
      if (length === 0) return
      if (first && buffer[0] === 0x1f && length > 1 && buffer[1] === 0x8b) {
        const rest = withReadError(displayName, () => readFileSync(descriptor))
        yield withReadError(displayName, () => gunzipIfCompressed(Buffer.concat([buffer.subarray(0, length), rest])))
        return
      }
      first = false
      yield buffer.subarray(0, length)
    }
  } finally {
    if (descriptor !== 0) closeSync(descriptor)
  }
}

/** Reads a pipe to its end. A non-blocking pipe fails with EAGAIN while it is empty, so the read is retried. */
function readPipe(descriptor: number): Buffer {
  const chunks: Buffer[] = []
  for (;;) {
    const buffer = Buffer.allocUnsafe(chunkBytes)
    try {
      const length = readSync(descriptor, buffer, 0, chunkBytes, null)
      if (length === 0) return Buffer.concat(chunks)
      chunks.push(buffer.subarray(0, length))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    }
  }
}

function gunzipIfCompressed(bytes: Buffer): Buffer {
  return bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes
}

function withReadError<T>(displayName: string, action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw new HistoryError('history-syntax', `cannot read ${displayName}: ${describeReadError(error)}`)
  }
}

function describeReadError(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException
  switch (code) {
    case 'ENOENT':
      return 'no such file'
    case 'EISDIR':
      return 'it is a directory'
    case 'EACCES':
      return 'permission denied'
    default:
      return code?.startsWith('Z_') ? `its gzip data is damaged or truncated (${message})` : message
  }
}

/** The bytes of a file, a mebibyte at a time; what gzip has packed is unpacked. */
import { closeSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { HistoryError } from '../../core/history-error.ts'

const chunkBytes = 1 << 20

/**
 * Standard input and pipes, by path: they can be read only once, and a history is opened again to tell what it is and to explain it. A file
 * that the shell gives as standard input is one of them, since all who read it go on where another stopped.
 */
const piped = new Map<string, Buffer>()

/**
 * @param shown what errors call the file
 * @throws HistoryError `history-syntax` for a file that cannot be read
 */
export function* fileChunks(path: string, shown: string = path): Generator<Uint8Array, void, undefined> {
  const kept = piped.get(path)
  if (kept !== undefined) return yield kept
  // Node cannot open standard input by its name where it is a socket.
  const descriptor = attempt(shown, () => (path === '/dev/stdin' ? 0 : openSync(path, 'r')))
  try {
    const status = attempt(shown, () => fstatSync(descriptor))
    if (descriptor === 0 || (!status.isFile() && !status.isDirectory())) {
      const bytes = attempt(shown, () => unpacked(pipeBytes(descriptor)))
      piped.set(path, bytes)
      return yield bytes
    }
    let first = true
    for (;;) {
      // A fresh buffer a chunk: whoever is given one may keep it.
      const buffer = Buffer.allocUnsafe(chunkBytes)
      const length = attempt(shown, () => readSync(descriptor, buffer, 0, chunkBytes, null))
      if (length === 0) return
      if (first && buffer[0] === 0x1f && length > 1 && buffer[1] === 0x8b) {
        const rest = attempt(shown, () => readFileSync(descriptor))
        yield attempt(shown, () => unpacked(Buffer.concat([buffer.subarray(0, length), rest])))
        return
      }
      first = false
      yield buffer.subarray(0, length)
    }
  } finally {
    if (descriptor !== 0) closeSync(descriptor)
  }
}

/** Everything that comes through a pipe. One that does not block says EAGAIN while its writer is busy. */
function pipeBytes(descriptor: number): Buffer {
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

function unpacked(bytes: Buffer): Buffer {
  return bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes
}

function attempt<T>(shown: string, action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw new HistoryError('history-syntax', `cannot read ${shown}: ${reason(error)}`)
  }
}

function reason(error: unknown): string {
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

/** Reads files in chunks, and decompresses gzip. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { HistoryError } from '../../core/history-error.ts'
import { gunzipChunks } from './gunzip-chunks.ts'

const chunkBytes = 1 << 20

/** The part of a pipe that has been read. */
interface PipeContents {
  readonly chunks: Uint8Array[]
  /** The pipe's file descriptor, or null after the pipe has ended. */
  descriptor: number | null
}

/**
 * Caches the contents of pipes and standard input by path, because they can be read only once and a history is opened several times. This
 * includes a regular file redirected to standard input, whose offset all readers share.
 */
const pipeCache = new Map<string, PipeContents>()

/**
 * Yields the bytes of a file or pipe in chunks, reading only as far as the consumer does. Gzip data is decompressed.
 * @param displayName the file's name in error messages
 * @throws HistoryError `history-syntax` if the file cannot be read
 *
 * @example
 * const { events } = openHistory(fileChunks('history.edn'), { file: 'history.edn' })
 */
export function* fileChunks(path: string, displayName: string = path): Generator<Uint8Array, void, undefined> {
  try {
    const chunks = storedChunks(path)
    let isFirst = true
    for (const chunk of chunks) {
      if (isFirst && chunk[0] === 0x1f && chunk[1] === 0x8b) return yield* gunzipChunks(Buffer.concat([chunk, ...chunks]))
      isFirst = false
      yield chunk
    }
  } catch (error) {
    throw new HistoryError('history-syntax', `cannot read ${displayName}: ${describeReadError(error)}`)
  }
}

/** Yields the bytes as they are stored. */
function* storedChunks(path: string): Generator<Uint8Array, void, undefined> {
  const cached = pipeCache.get(path)
  if (cached !== undefined) return yield* pipeChunks(cached)
  // Node cannot open standard input by name if it is a socket.
  const descriptor = path === '/dev/stdin' ? 0 : openSync(path, 'r')
  const status = fstatSync(descriptor)
  if (descriptor === 0 || (!status.isFile() && !status.isDirectory())) {
    const pipe: PipeContents = { chunks: [], descriptor }
    pipeCache.set(path, pipe)
    return yield* pipeChunks(pipe)
  }
  try {
    for (let chunk = readChunk(descriptor); chunk.length > 0; chunk = readChunk(descriptor)) yield chunk
  } finally {
    closeSync(descriptor)
  }
}

/** Yields the cached chunks of a pipe, and then reads and caches further ones. */
function* pipeChunks(pipe: PipeContents): Generator<Uint8Array, void, undefined> {
  for (let i = 0; ; i++) {
    if (i === pipe.chunks.length && pipe.descriptor !== null) {
      const chunk = readChunk(pipe.descriptor)
      if (chunk.length > 0) pipe.chunks.push(chunk)
      if (chunk.length < chunkBytes) {
        if (pipe.descriptor !== 0) closeSync(pipe.descriptor)
        pipe.descriptor = null
      }
    }
    if (i === pipe.chunks.length) return
    yield pipe.chunks[i] as Uint8Array
  }
}

/** The buffer for the next read. A short chunk is copied out of it, so that small files do not allocate `chunkBytes` for every read. */
let readBuffer: Buffer | undefined

/** Reads `chunkBytes` bytes, or fewer at the end of the file. Each chunk gets its own buffer, because the consumer may retain it. */
function readChunk(descriptor: number): Uint8Array {
  readBuffer ??= Buffer.allocUnsafe(chunkBytes)
  const buffer = readBuffer
  let length = 0
  while (length < chunkBytes) {
    try {
      const added = readSync(descriptor, buffer, length, chunkBytes - length, null)
      if (added === 0) break
      length += added
    } catch (error) {
      // A non-blocking pipe fails with EAGAIN while it is empty.
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    }
  }
  if (length < chunkBytes) return Buffer.from(buffer.subarray(0, length))
  readBuffer = undefined
  return buffer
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

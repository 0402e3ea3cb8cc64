/** The `FileHandle` of `node:fs/promises` for a simulated file. Node's own class cannot wrap a descriptor that is not real. */
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import { createInterface, type Interface } from 'node:readline'
import { Readable } from 'node:stream'
import { callbackify } from 'node:util'
import type { Untyped } from '../disk.ts'
import type { Mount } from './mount.ts'
import { runAsPromise, toOptions } from './operations.ts'

const defaultReadBytes = 16_384

/** Converts the arguments that follow the descriptor in any asynchronous form of `read` to those of `readSync`. */
export function normalizeRead(...args: Untyped[]): [buffer: ArrayBufferView, offset: number, length: number, position: unknown] {
  const [first, second] = args
  const range = typeof second === 'object' && second !== null ? second : { offset: second, length: args[2], position: args[3] }
  const options = ArrayBuffer.isView(first) ? { ...range, buffer: first } : { ...first }
  const buffer = options.buffer ?? Buffer.alloc(defaultReadBytes)
  const offset = options.offset ?? 0
  return [buffer, offset, options.length ?? buffer.byteLength - offset, options.position ?? null]
}

/** Returns whether the data of `writeFile` is a stream or another sequence of chunks. */
export function isChunked(data: unknown): data is AsyncIterable<unknown> {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data)) return false
  return Symbol.iterator in data || Symbol.asyncIterator in data
}

export class FileHandle extends EventEmitter {
  /** -1 once the handle is closed. */
  fd: number
  readonly #mount: Mount
  /** The operations that `close` waits for. */
  readonly #pending: Set<Promise<unknown>> = new Set()
  #closing: Promise<void> | undefined

  constructor(mount: Mount, fd: number) {
    super()
    this.#mount = mount
    this.fd = fd
  }

  async read(...args: unknown[]): Promise<object> {
    const normalized = normalizeRead(...args)
    return { bytesRead: await this.#run('read', ...normalized), buffer: normalized[0] }
  }

  async readv(buffers: unknown, position?: number): Promise<object> {
    return { bytesRead: await this.#run('readv', buffers, position), buffers }
  }

  async write(buffer: unknown, ...rest: unknown[]): Promise<object> {
    return { bytesWritten: await this.#run('write', buffer, ...rest), buffer }
  }

  async writev(buffers: unknown, position?: number): Promise<object> {
    return { bytesWritten: await this.#run('writev', buffers, position), buffers }
  }

  readFile(options?: unknown): Promise<unknown> {
    return this.#run('readFile', options)
  }

  async writeFile(data: unknown, options?: unknown): Promise<void> {
    // Node ignores `flush` for a handle.
    const unflushed = { ...toOptions(options), flush: false }
    if (isChunked(data)) for await (const chunk of data) await this.#run('writeFile', chunk, unflushed)
    else await this.#run('writeFile', data, unflushed)
  }

  appendFile(data: unknown, options?: unknown): Promise<void> {
    return this.writeFile(data, options)
  }

  truncate(size?: number): Promise<unknown> {
    return this.#run('ftruncate', size)
  }

  sync(): Promise<unknown> {
    return this.#run('fsync')
  }

  datasync(): Promise<unknown> {
    return this.#run('fdatasync')
  }

  stat(options?: unknown): Promise<unknown> {
    return this.#run('fstat', options)
  }

  chmod(mode: fs.Mode): Promise<unknown> {
    return this.#run('fchmod', mode)
  }

  chown(uid: number, gid: number): Promise<unknown> {
    return this.#run('fchown', uid, gid)
  }

  utimes(atime: fs.TimeLike, mtime: fs.TimeLike): Promise<unknown> {
    return this.#run('futimes', atime, mtime)
  }

  createReadStream(options?: object): fs.ReadStream {
    return this.#createStream(fs.ReadStream, options)
  }

  createWriteStream(options?: object): fs.WriteStream {
    return this.#createStream(fs.WriteStream, options)
  }

  readLines(options?: object): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Number.POSITIVE_INFINITY })
  }

  readableWebStream(options?: object): unknown {
    return Readable.toWeb(this.createReadStream({ autoClose: false, ...options }))
  }

  close(): Promise<void> {
    this.#closing ??= Promise.allSettled(this.#pending).then(async () => {
      const closed = this.#run('close')
      this.fd = -1
      this.emit('close')
      await closed
    })
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #createStream<Stream extends fs.ReadStream | fs.WriteStream>(type: new () => Stream, options?: object): Stream {
    const { read, write, writev, fsync } = fs
    const close = callbackify((_fd: number) => this.close())
    const stream: Stream = Reflect.construct(type, [undefined, { ...options, fd: this.fd, fs: { read, write, writev, fsync, close } }])
    this.once('close', () => stream.close())
    return stream
  }

  #run(name: string, ...args: unknown[]): Promise<unknown> {
    if (this.fd < 0) return Promise.reject(Object.assign(new Error('file closed'), { code: 'EBADF', syscall: name }))
    const result = runAsPromise(this.#mount, name, [this.fd, ...args])
    this.#pending.add(result)
    return result.finally(() => this.#pending.delete(result))
  }
}

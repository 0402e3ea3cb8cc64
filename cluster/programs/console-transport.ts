import { EventEmitter } from 'node:events'

/** Stands in for thread-stream, which runs pino's transports in a worker thread. It writes each line to the node's console instead. */
export class ConsoleTransport extends EventEmitter {
  readonly ready: boolean = true
  closed = false

  constructor() {
    super()
    process.nextTick(() => this.emit('ready'))
  }

  get writable(): boolean {
    return !this.closed
  }

  write(line: string): boolean {
    return process.stdout.write(line)
  }

  flush(callback?: () => void): void {
    if (callback !== undefined) process.nextTick(callback)
  }

  end(): void {
    if (this.closed) return
    this.closed = true
    for (const event of ['finish', 'close']) process.nextTick(() => this.emit(event))
  }

  flushSync(): void {}
  ref(): void {}
  unref(): void {}
}

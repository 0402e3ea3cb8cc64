/**
 * Holds blocking commands back, and tries them again whenever their keys may have changed. A command that blocked at the server would wake
 * at a moment that no run controls, and only another connection could end it.
 */

import { startRealTimer } from '../../../core/timers.ts'
import { elapsedMs } from '../../../runtime/real-time.ts'
import { findTimeout } from '../../../servers/redis/redis-commands.ts'
import { runOutside } from '../../scheduler/context.ts'
import type { LockMonitor, ServerOperation } from '../../scheduler/run.ts'
import { keyBytes, type RedisRequest } from './commands.ts'
import type { RawRedisConnection } from './database.ts'

export interface BlockedCommand {
  /** The scheduled operation, if a call sent the command. Any other command outlives runs, and times out in real time between them. */
  readonly operation?: ServerOperation
  readonly timeoutMs: number
  /** Resolves to the reply, or to `null` if the command would block. */
  readonly attempt: () => Promise<unknown>
  /** Gets the reply, which is `null` after a timeout. */
  readonly settle: (reply: unknown) => void
  /** Sends the command to the server, because the search has ended. */
  readonly release?: () => void
}

/** The real time between attempts while no run is scheduled. */
const pollMs = 5

export class BlockedCommands implements LockMonitor {
  /**
   * The blocked commands, each with a function that stops its polling. The oldest is first, which is the order in which Redis serves them.
   */
  readonly #commands: Map<BlockedCommand, () => void> = new Map()
  readonly #isScheduling: () => boolean
  /** A promise that settles when the latest round of attempts has ended. */
  #tail: Promise<unknown> = Promise.resolve()

  /** @param isScheduling returns whether a run is being scheduled, which then calls `retry` itself */
  constructor(isScheduling: () => boolean) {
    this.#isScheduling = isScheduling
  }

  /** Whether a call is waiting. */
  get hasOperations(): boolean {
    return [...this.#commands.keys()].some(({ operation }) => operation !== undefined)
  }

  /** Adds a blocking command and tries it once. Resolves when that attempt has ended. */
  add(command: BlockedCommand): Promise<void> {
    const deadline = elapsedMs() + (command.timeoutMs || Number.POSITIVE_INFINITY)
    const poll = async (): Promise<void> => {
      if (!this.#isScheduling()) await this.#enqueue(() => this.#attempt(command, elapsedMs() > deadline))
      if (this.#commands.has(command)) this.#commands.set(command, pollLater())
    }
    const pollLater = (): (() => void) => startRealTimer(pollMs, () => void poll())
    return this.#enqueue(() => {
      this.#commands.set(command, command.operation === undefined ? pollLater() : () => {})
      return this.#attempt(command)
    })
  }

  /** Tries all commands until none succeeds, since one that moves an element can wake another. */
  retry(): Promise<void> {
    return this.#enqueue(async () => {
      for (let count = 0; count !== this.#commands.size; ) {
        count = this.#commands.size
        for (const command of [...this.#commands.keys()]) await this.#attempt(command)
      }
    })
  }

  /**
   * Returns whether all the operations are still blocked. It retries them first, because another process may have written to their keys.
   */
  async areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
    const areListed = (): boolean => operations.every((one) => [...this.#commands.keys()].some(({ operation }) => operation === one))
    if (areListed()) await this.retry()
    return areListed()
  }

  /** Gives a command a reply, unless it has one. */
  end(command: BlockedCommand, reply: unknown): Promise<void> {
    return this.#enqueue(async () => this.#remove(command) && command.settle(reply))
  }

  /** Gives a reply to the commands of all calls. */
  async endOperations(reply: unknown): Promise<void> {
    await this.#tail
    for (const command of [...this.#commands.keys()]) if (command.operation !== undefined) await this.end(command, reply)
  }

  close(): Promise<void> {
    return this.#enqueue(async () => {
      for (const command of [...this.#commands.keys()]) if (this.#remove(command)) command.release?.()
    })
  }

  async #attempt(command: BlockedCommand, isLast = false): Promise<void> {
    const reply = this.#commands.has(command) ? await command.attempt().catch((error: unknown) => error) : null
    if ((reply !== null || isLast) && this.#remove(command)) command.settle(reply)
  }

  #remove(command: BlockedCommand): boolean {
    this.#commands.get(command)?.()
    return this.#commands.delete(command)
  }

  #enqueue(body: () => Promise<unknown>): Promise<void> {
    this.#tail = runOutside(() => this.#tail.then(body))
    return this.#tail as Promise<void>
  }
}

/** Returns a function that performs a blocking command if it would not block, and otherwise resolves to `null`. */
export function createAttempt(connection: RawRedisConnection, request: RedisRequest): () => Promise<unknown> {
  const { name, keys } = request
  if (!name.startsWith('xread')) {
    const sources = (/^(blmove|brpoplpush)$/.test(name) ? keys.slice(0, 1) : keys).map(keyBytes)
    return async () => {
      const count = await connection.send('exists', sources)
      return count instanceof Error ? count : Number(count) === 0 ? null : connection.send(name, request.args)
    }
  }
  const args = request.args.toSpliced((findTimeout(request)?.index as number) - 1, 2)
  return async () => {
    // `$` stands for the stream's last ID at the first attempt.
    for (const [i, key] of keys.entries()) {
      const at = args.length - keys.length + i
      if (String(args[at]) === '$') args[at] = await readLastId(connection, key)
    }
    return connection.send(name, args)
  }
}

export async function readLastId(connection: Pick<RawRedisConnection, 'send'>, stream: string): Promise<string> {
  const entries = await connection.send('xrevrange', [keyBytes(stream), '+', '-', 'count', '1'])
  return String((entries as unknown[][])[0]?.[0] ?? '0-0')
}

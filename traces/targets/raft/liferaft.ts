/**
 * The library `@markwylde/liferaft`. A node receives messages as `data` events and responds through a callback. Its log is in an
 * abstract-leveldown store, here an in-memory one that outlives the node. The library does not persist its term or its vote.
 */
import { createRequire } from 'node:module'
import { withVersion } from '../../../servers/versions.ts'
import {
  addressOf,
  type EntryCommand,
  type ObservedNode,
  type Packet,
  parseAddress,
  type RaftLibrary,
  type RaftNode,
} from '../../replay/raft/raft-library.ts'

/** Loads liferaft and its storage on demand, because those packages are optional. */
const require = createRequire(import.meta.url)

export const liferaftRemedy = 'run: npm install @markwylde/liferaft memdown'

export function hasLiferaft(): boolean {
  try {
    return require.resolve('@markwylde/liferaft') !== '' && require.resolve('memdown') !== ''
  } catch {
    return false
  }
}

export function liferaft(): RaftLibrary {
  const raft = require('@markwylde/liferaft') as RaftClass
  const log = require('@markwylde/liferaft/log') as LogClass
  const memdown = require('memdown') as () => object
  const { version } = require('@markwylde/liferaft/package.json') as { readonly version: string }
  return {
    name: withVersion('@markwylde/liferaft', version),
    createStorage: () => memdown(),
    start: (self, servers, storage, send) => new LiferaftNode(self, servers, { raft, log, storage, send }),
  }
}

interface NodeDependencies {
  readonly raft: RaftClass
  readonly log: LogClass
  readonly storage: unknown
  readonly send: (packet: Packet) => void
}

class LiferaftNode implements RaftNode {
  readonly #self: number
  readonly #raft: Raft
  readonly #send: (packet: Packet) => void
  readonly #io: LogActivity

  constructor(self: number, servers: number, { raft: Liferaft, log: BaseLog, storage, send }: NodeDependencies) {
    this.#self = self
    this.#send = send
    const io: LogActivity = { holdsReads: false, heldReads: [], closed: Promise.resolve(), writes: new Set() }
    this.#io = io
    /**
     * Records a pending write to the log, and suppresses its rejection. The library does not await these writes, so a rejection would end
     * the process. `receive` reports it instead.
     */
    const trackWrite = (write: Promise<unknown>): Promise<unknown> => {
      io.writes.add(write)
      return write.catch(() => {})
    }
    /** The package's log, extended to suspend reads and to track writes. */
    class Log extends BaseLog {
      override async getLastInfo(): Promise<unknown> {
        if (io.holdsReads) await new Promise<void>((resolve) => io.heldReads.push(resolve))
        return super.getLastInfo()
      }

      override commit(index: number): Promise<unknown> {
        return trackWrite(super.commit(index))
      }

      override removeEntriesAfter(index: number): Promise<unknown> {
        return trackWrite(super.removeEntriesAfter(index))
      }

      override end(): Promise<void> {
        io.closed = super.end()
        return io.closed
      }
    }
    this.#raft = new Liferaft(addressOf(self), { ...disabledTimers, Log, adapter: () => storage })
    // The library emits an error for every message with a stale term.
    this.#raft.on('error', () => {})
    for (let other = 0; other < servers; other++)
      if (other !== self) this.#raft.join(addressOf(other), (packet) => this.#emit(other, packet))
  }

  async fireElectionTimer(): Promise<void> {
    await this.#raft.promote()
  }

  async fireHeartbeatTimer(): Promise<void> {
    this.#raft.message(this.#raft.constructor.FOLLOWER, await this.#raft.packet('append'))
  }

  async propose(request: number): Promise<void> {
    await this.#raft.command({ request } satisfies EntryCommand)
  }

  receive({ from, content }: Packet): () => Promise<void> {
    const [handle] = this.#raft.listeners('data')
    const responses: Promise<void>[] = []
    const respond = (packet: unknown): void => {
      responses.push(Promise.resolve(packet).then((one) => (one === undefined ? undefined : this.#emit(from, one as LiferaftPacket))))
    }
    const io = this.#io
    // The handler's first asynchronous call is a read of the log, so it has issued that read by the time it returns.
    io.holdsReads = true
    const handled = Promise.resolve(handle?.call(this.#raft, content, respond))
    io.holdsReads = false
    const heldReads = io.heldReads.splice(0)
    // An early failure is reported when the handling resumes.
    handled.catch(() => {})
    return async () => {
      for (const release of heldReads) release()
      try {
        await handled
        await Promise.all(responses)
      } finally {
        await this.#awaitWrites()
      }
    }
  }

  async observe(): Promise<ObservedNode> {
    const { state, term, votes, constructor: raft, log } = this.#raft
    const role = raft.states[state]?.toLowerCase()
    const entries = await log.getEntriesAfter(0)
    return {
      role: role === 'leader' || role === 'candidate' ? role : 'follower',
      term,
      votedFor: votes.for === null ? null : parseAddress(votes.for),
      log: entries.map((entry) => entry.term),
      committed: log.committedIndex,
      requests: entries.map(({ command }) => command.request),
    }
  }

  async crash(): Promise<void> {
    this.#raft.end()
    await this.#io.closed
  }

  /** Waits for every pending write, then throws if any of them failed. */
  async #awaitWrites(): Promise<void> {
    const { writes } = this.#io
    const failures: unknown[] = []
    // Iteration also visits the writes that begin in the meantime.
    for (const write of writes) await write.catch((error: unknown) => failures.push(error))
    writes.clear()
    if (failures.length > 0) throw failures[0]
  }

  #emit(to: number, packet: LiferaftPacket): void {
    const content = structuredClone(packet)
    const { type, term, data } = content
    this.#send({
      from: this.#self,
      to,
      kind: packetKinds[type] ?? 'other',
      term,
      granted: type === 'voted' ? (data as { granted: boolean }).granted : (responseResults[type] ?? null),
      entries: type === 'append' && Array.isArray(data) ? data.length : 0,
      content,
    })
  }
}

/** The pending operations of a node's log. */
interface LogActivity {
  holdsReads: boolean
  /** The functions that resume the suspended reads. */
  readonly heldReads: (() => void)[]
  closed: Promise<void>
  /** The writes that `receive` has not awaited yet. */
  readonly writes: Set<Promise<unknown>>
}

const packetKinds: Readonly<Record<string, Packet['kind']>> = {
  vote: 'requestVote',
  voted: 'requestVoteResult',
  append: 'appendEntries',
  'append ack': 'appendEntriesResult',
  'append fail': 'appendEntriesResult',
  error: 'rejection',
}

const responseResults: Readonly<Record<string, boolean>> = { 'append ack': true, 'append fail': false, error: false }

/**
 * The options that keep liferaft's timers from firing. Only steps fire timers, so the library's own timeouts exceed the length of any run.
 */
const disabledTimers = { 'election min': '5 days', 'election max': '6 days', heartbeat: '5 days' }

interface LiferaftPacket {
  readonly type: string
  readonly term: number
  readonly data?: unknown
}

interface LiferaftLog {
  readonly committedIndex: number
  getLastInfo(): Promise<unknown>
  getEntriesAfter(index: number): Promise<readonly { readonly term: number; readonly command: EntryCommand }[]>
  removeEntriesAfter(index: number): Promise<unknown>
  commit(index: number): Promise<unknown>
  end(): Promise<void>
}

type LogClass = new (node: unknown, options: unknown) => LiferaftLog

interface Raft {
  readonly constructor: RaftClass
  readonly state: number
  readonly term: number
  readonly votes: { readonly for: string | null }
  readonly log: LiferaftLog
  on(event: 'error', listener: (error: Error) => void): void
  listeners(event: 'data'): readonly ((packet: unknown, respond: (packet: unknown) => void) => unknown)[]
  join(name: string, write: (packet: LiferaftPacket) => void): void
  promote(): Promise<unknown>
  packet(type: string): Promise<LiferaftPacket>
  message(to: unknown, packet: LiferaftPacket): void
  command(command: unknown): Promise<void>
  end(): void
}

interface RaftClass {
  readonly states: readonly string[]
  readonly FOLLOWER: unknown
  new (name: string, options: object): Raft
}

/**
 * Recognizes the commands that wait for another member of a replica set, such as a causal read on a secondary that is cut off, or a write
 * that needs a majority. Such a command asks for a position in the oplog that its server has not reached. A command that is merely slow
 * does not count.
 */

import type { Timestamp } from 'bson'
import { settlesWithin, startRealTimer } from '../../../core/timers.ts'
import type { ServerOperation } from '../../scheduler/run.ts'
import type { Wire } from '../wire/protocol.ts'
import type { MongoCommand } from './commands.ts'
import { type MongoDocument, pick, pickAll, runCommand } from './messages.ts'
import type { MongoRequest } from './transactions.ts'

/** The real time between looks at the server of an unanswered command. Healthy replication catches up before the first. */
const pollMs = 1000
/** The real time for which a server may take to describe its replica set. */
const helloTimeoutMs = 3000

export class ReplicationWaits {
  /** Maps each waiting command to its connection. */
  readonly #waiting: Map<ServerOperation, Wire> = new Map()

  isWaiting(operation: ServerOperation): boolean {
    return this.#waiting.has(operation)
  }

  /** Watches a command that has been sent, and returns its reply. */
  watch(operation: ServerOperation, { wire, command }: MongoRequest, reply: Promise<Buffer>): Promise<Buffer> {
    const { run } = operation.call
    // A run with calls of its own belongs to a search for races. That cuts no links, so replication catches up without a further step.
    if (run.calls.length > 0) return reply
    let isAnswered = false
    const poll = async (): Promise<void> => {
      const hello = await describeServer(wire)
      if (isAnswered) return
      // A server that does not answer at all is itself cut off or paused.
      if (hello === null || awaitsReplication(command, hello)) {
        this.#waiting.set(operation, wire)
        run.addUnknownIo('the replication between servers')
      } else cancel = startRealTimer(pollMs, () => void poll())
    }
    let cancel = startRealTimer(pollMs, () => void poll())
    return reply.finally(() => {
      isAnswered = true
      cancel()
      this.#waiting.delete(operation)
    })
  }

  /** Fails the waiting commands by closing their connections, on which any later command would wait too. */
  abort(): void {
    for (const wire of this.#waiting.values()) wire.close()
  }
}

/** Returns the server's reply to `hello`, or null if there is none. Unlike `currentOp`, that command needs no authentication. */
async function describeServer(wire: Wire): Promise<MongoDocument | null> {
  if (wire.address === undefined) return null
  const sibling = wire.openSibling()
  const answer = runCommand(sibling, { hello: 1, $db: 'admin' }).catch(() => null)
  const isAnswered = await settlesWithin(answer, helloTimeoutMs)
  sibling.close()
  return isAnswered ? answer : null
}

/** Returns whether a command needs another member to make progress. If `hello` does not show that progress, the command alone decides. */
function awaitsReplication({ name, kind, body }: MongoCommand, hello: MongoDocument): boolean {
  const members = pickAll(hello, 'hosts').length + pickAll(hello, 'passives').length
  if (members <= 1 && !hello['secondary'] && hello['msg'] !== 'isdbgrid') return false
  const [applied, committed] = ['opTime', 'majorityOpTime'].map((field) => pick(hello, 'lastWrite', field, 'ts') as Timestamp | undefined)
  const isBehind = (reached?: Timestamp, wanted?: Timestamp): boolean => !reached || !wanted || reached.lessThan(wanted)
  const level = pick(body, 'readConcern', 'level')
  const readTime = (pick(body, 'readConcern', 'afterClusterTime') ?? pick(body, 'readConcern', 'atClusterTime')) as Timestamp | undefined
  // Without a level, the server's default applies, which may be `majority`.
  if (readTime !== undefined && isBehind(level === 'local' ? applied : committed, readTime)) return true
  if (kind === 'read') return level === 'linearizable' && isBehind(committed, applied)
  // An index build waits for every voting member.
  if (name === 'createIndexes') return true
  const w = pick(body, 'writeConcern', 'w') ?? 'majority'
  return w === 'majority' ? isBehind(committed, applied) : w !== 0 && w !== 1
}

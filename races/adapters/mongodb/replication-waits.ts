/**
 * Recognizes the commands that wait for another member of a replica set, such as a causal read on a secondary that is cut off, or a write
 * that needs a majority. Only a privileged connection could see such a wait, so any long silence of a replicated server counts as one, and
 * the run continues in real time.
 */
import { startTimer } from '../../../runtime/real-time.ts'
import { settlesWithin } from '../../scheduler/cancellation.ts'
import type { ServerOperation } from '../../scheduler/run.ts'
import type { Wire } from '../wire/protocol.ts'
import { pickAll, runCommand } from './messages.ts'

/** The real time without a reply after which a command may be waiting. */
const silenceMs = 1000
/** The real time for which a server may take to describe its replica set. */
const helloTimeoutMs = 3000

export class ReplicationWaits {
  /** Maps each waiting command to its connection. */
  readonly #waiting: Map<ServerOperation, Wire> = new Map()

  isWaiting(operation: ServerOperation): boolean {
    return this.#waiting.has(operation)
  }

  /** Watches a command that has been sent, and returns its reply. */
  watch(operation: ServerOperation, wire: Wire, reply: Promise<Buffer>): Promise<Buffer> {
    const { run } = operation.call
    // A run with calls of its own belongs to a search for races. That cuts no links, so replication catches up without a further step.
    if (run.calls.length > 0) return reply
    let isAnswered = false
    const onSilence = async (): Promise<void> => {
      if ((await isOnlyServer(wire)) || isAnswered) return
      this.#waiting.set(operation, wire)
      run.addUnknownIo('the replication between servers')
    }
    const cancel = startTimer(silenceMs, () => void onSilence())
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

/** Returns whether a server confirms that there is no other for which it could wait. `hello` needs no authentication. */
async function isOnlyServer(wire: Wire): Promise<boolean> {
  if (wire.address === undefined) return false
  const sibling = wire.openSibling()
  const answer = runCommand(sibling, { hello: 1, $db: 'admin' }).then(
    (reply) =>
      !reply['secondary'] && reply['msg'] !== 'isdbgrid' && pickAll(reply, 'hosts').length + pickAll(reply, 'passives').length <= 1,
    () => false,
  )
  const isAnswered = await settlesWithin(answer, helloTimeoutMs)
  sibling.close()
  return isAnswered && answer
}

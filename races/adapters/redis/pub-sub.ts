/** Treats published messages as outgoing effects, since a channel has subscribers in production even if it has none in a test. */
import type { Run } from '../../scheduler/run.ts'
import { parseString } from './key-values.ts'
import type { PublishedMessage } from './scripts.ts'

export const pubSubIo = 'Redis pub/sub messages'

/**
 * Records published messages as outgoing effects of a run.
 * @param isLockRelease whether the messages only wake the waiters for a lock, so that their number depends on contention and retries
 */
export function recordMessages(run: Run, messages: readonly PublishedMessage[], isLockRelease: boolean): void {
  for (const [channel, content, receivers] of messages) {
    if (Number(receivers) > 0) run.addUnknownIo(pubSubIo)
    if (isLockRelease) {
      run.addAssumption('A Redis script that deletes an expiring key was taken to release a lock, so its messages were not compared.')
      continue
    }
    const payload = { channel: String(channel), message: parseString(Buffer.isBuffer(content) ? content : Buffer.from(String(content))) }
    // The name must be equal in all runs, and a channel may contain a generated ID.
    run.addEffect({ name: 'PUBLISH', text: `PUBLISH ${channel}`, read: async () => ({ payload }) })
  }
}

/**
 * A replica has no keys of its own. Each of its requests runs in a transaction that first moves aside the keys that it sees differently, and
 * gives their names the images of its position. The transaction ends by bringing them back, so no other client notices, even if the check dies.
 */
import type { RelayReplica } from '../relay.ts'
import type { ClaimedDatabase } from './claimed-database.ts'
import { ledgerHeader } from './ledger.ts'
import { type Batch, sendBatch } from './plan.ts'
import type { RedisPrimary } from './primary.ts'
import { type NodeOptions, RedisNode } from './redis-node.ts'
import { ReplicationStatus } from './replication-status.ts'
import type { Functions } from './scripts.ts'
import { expiryFunctions } from './virtual-script.ts'

/** Takes the date, and pairs of a key and an image. It leaves out what has expired, and returns the next deadline of the rest. */
const enterScript = `${ledgerHeader} ${expiryFunctions}
  local now, due = tonumber(ARGV[1]), 2 ^ 52
  for i = 2, #ARGV, 2 do
    stash(ARGV[i])
    putImage(ARGV[i], ARGV[i + 1])
    expire(ARGV[i], now, call, function(_, at) due = math.min(due, at) end)
  end
  return due`

const leaveScript = `${ledgerHeader} unstash()`

export class RedisReplica extends RedisNode implements RelayReplica {
  position = 0
  readonly status: ReplicationStatus
  readonly #primary: RedisPrimary

  constructor(options: NodeOptions, database: ClaimedDatabase, primary: RedisPrimary) {
    super(options, database)
    this.#primary = primary
    this.status = new ReplicationStatus(this, primary, [])
  }

  get functions(): Functions {
    return this.#primary.log.getEntry(this.position).functions
  }

  override async reset(seed: number): Promise<void> {
    await super.reset(seed)
    this.position = 0
  }

  override async start(...args: Parameters<RedisNode['start']>): Promise<void> {
    await super.start(...args)
    await this.#primary.answerWaits()
  }

  async apply(position: number): Promise<void> {
    while (this.position < position) await this.moveTo(this.position + 1)
    await this.#primary.answerWaits()
  }

  /** Takes the data of a position, and delivers the messages of its commit. */
  async moveTo(position: number): Promise<void> {
    const { images, messages } = this.#primary.log.getEntry(position)
    this.position = position
    this.noteWrite([...images.keys()])
    if (!this.isRunning) return
    for (const words of this.listSubscriptions().length > 0 ? messages : []) await this.scripts.perform(['0', ...words])
    await this.settle()
  }

  protected async send(batch: Batch): Promise<Buffer> {
    const { log, deadlines } = this.#primary
    const isRead = (key: string): boolean =>
      batch.plans.some(({ request, words }) => request !== undefined && (words?.includes(key) !== false || key === this.database.stampsKey))
    const keys = new Set(log.listChangedKeys(this.position).filter(isRead))
    for (const [key, dateMs] of deadlines) {
      if (dateMs >= this.nowMs) this.limitObservation(dateMs)
      else if (isRead(key)) keys.add(key)
    }
    if (keys.size === 0) return sendBatch(batch)
    const args = [String(this.nowMs), ...[...keys].flatMap((key) => [key, log.findImage(key, this.position)])]
    const enter = this.database.planScript(enterScript, args, (dueMs) => this.limitObservation(dueMs as number))
    return this.#primary.shieldWatches(keys, () => sendBatch(batch, [enter], [this.database.planScript(leaveScript, [])]))
  }
}

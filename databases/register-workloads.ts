/** The workloads of single operations. */
import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../core/clock.ts'
import { type RecordingClient, recorder } from '../histories/recording/recorder.ts'
import type { History } from '../properties/index.ts'
import { targetTimeoutMs } from '../servers/timeout.ts'
import { clientCount, DatabaseClient, listValues, runClients, type WorkloadContext, withClient } from './clients.ts'
import type { DatabaseConnection } from './database.ts'

/** Runs a workload in which clients read and write two registers, or read and increment two counters of Redis. */
export async function runOperations(context: WorkloadContext, update: 'write' | 'add'): Promise<History> {
  const { statements, createKeys } = context.database
  const [keys, record] = [await createKeys(2), recorder()]
  const processes = Array.from({ length: clientCount }, () => record.client())
  await runClients(context, (client, index) => {
    const process = processes[client.id] as RecordingClient
    // The first draws from consecutive seeds are correlated, so that chance would read one key and update the other.
    const key = keys[index % keys.length] as string
    if (Math.floor(index / keys.length) % 2 === 1)
      return process.call('read', null, async () => (await readNumber(context, client, key)) ?? (update === 'add' ? 0 : null), { key })
    return update === 'write'
      ? process.call('write', index + 1, async () => void (await client.send(statements.write(key, index + 1))), { key })
      : process.call('add', 1, async () => Number(await client.send(`INCR ${key}`)), { key })
  })
  return record.history
}

export interface ReplicaRun {
  readonly history: History
  /** The longest time between the acknowledgement of a write and the start of a read that missed it, in milliseconds. */
  readonly stalenessMs: number
  /** Whether every client finally read the last value of every key. */
  readonly hasConverged: boolean
}

interface ReplicaClient {
  readonly key: string
  readonly process: RecordingClient
  readonly replica: DatabaseClient
  /** Element n is the time at which the write of n + 1 was acknowledged. */
  readonly writtenAt: number[]
}

/**
 * Runs the workload for replicas. Each client writes increasing numbers to its own key at the primary, and reads its own and another key at
 * the replica.
 * @throws Error if the replica does not catch up, before or afterwards
 */
export async function runReplicaReads(context: WorkloadContext, connect: () => Promise<DatabaseConnection>): Promise<ReplicaRun> {
  const { statements, createKeys } = context.database
  const [keys, record] = [await createKeys(clientCount), recorder()]
  const clients = keys.map(
    (key, id): ReplicaClient => ({ key, process: record.client(), replica: new DatabaseClient(id, connect), writtenAt: [] }),
  )
  let stalenessMs = 0
  let hasConverged = true
  const read = async ({ process, replica }: ReplicaClient, { key, writtenAt }: ReplicaClient): Promise<boolean> => {
    const startedAt = clock.wall()
    const value = await process.call('read', null, () => readNumber(context, replica, key), { key })
    stalenessMs = Math.max(stalenessMs, startedAt - (writtenAt[value ?? 0] ?? startedAt))
    return (value ?? 0) === writtenAt.length
  }
  try {
    await waitForReplica(context, connect)
    await runClients(context, async (client, index) => {
      const [own, other] = [clients[client.id], clients[index % clientCount]] as [ReplicaClient, ReplicaClient]
      const { key, process, writtenAt } = own
      const value = writtenAt.length + 1
      await process.call('write', value, async () => void (await client.send(statements.write(key, value))), { key })
      writtenAt.push(clock.wall())
      for (const owner of [own, other]) await read(own, owner)
    })
    await waitForReplica(context, connect)
    for (const reader of clients) for (const owner of clients) hasConverged = (await read(reader, owner)) && hasConverged
  } finally {
    for (const { replica } of clients) await replica.disconnect()
  }
  return { history: record.history, stalenessMs, hasConverged }
}

/** Writes a new key, and waits until the replica has it. Until the replica has the table, its reads fail. */
async function waitForReplica(context: WorkloadContext, connect: () => Promise<DatabaseConnection>): Promise<void> {
  const { database, onStart } = context
  const [key = ''] = await database.createKeys(1)
  await withClient(0, database.connect, (client) => client.send(database.statements.write(key, 1)))
  await withClient(0, connect, async (client) => {
    const deadline = clock.wall() + targetTimeoutMs
    for (;;) {
      const answer = await readNumber(context, client, key).catch((error: Error) => error)
      if (answer === 1) return
      const cause = answer instanceof Error ? ` (${answer.message})` : ''
      if (clock.wall() > deadline)
        throw new Error(`the replica did not show a write within ${targetTimeoutMs / 1000} s${cause}; check that it follows this server`)
      onStart(0)
      await sleep(20)
    }
  })
}

/** Reads the number that a key holds. Resolves to null if the key was never written. */
async function readNumber({ database }: WorkloadContext, client: DatabaseClient, key: string): Promise<number | null> {
  return Number(listValues(await client.send(database.statements.read(key)))[0]) || null
}

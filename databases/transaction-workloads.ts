/**
 * The workloads of transactions. Each transaction writes its keys in ascending order, because a server may take a second to detect a
 * deadlock.
 */

import type { Json } from '../core/json.ts'
import { type Random, seeded } from '../core/random.ts'
import { settlesWithin } from '../core/timers.ts'
import type { RecordedTransaction } from '../histories/recording/transaction-recorder.ts'
import type { SqlTables } from '../servers/sql/scratch-schema.ts'
import { awaitResponse, ResponseTimeoutError, targetTimeoutMs } from '../servers/timeout.ts'
import { clientCount, DatabaseClient, listValues, runClients, type WorkloadContext, withClient } from './clients.ts'
import type { UpsertStatement } from './database.ts'
import type { TransactionBody, TransactionEnding, TransactionLog } from './transaction-log.ts'

/** The number of transactions after which a workload moves on to new keys, which keeps lists short and proofs small. */
const transactionsPerGroup = 20
/**
 * The number of keys that a group of transactions shares. With fewer keys, most transactions conflict and abort. With more, few of them
 * meet.
 */
const keysPerGroup = 6
const accountCount = 3
/** How long a transaction waits for others until transactions are known to overlap. Behind a pool of one connection, the others cannot start. */
const initialWaitMs = 2000

/** Runs the list-append workload. Transactions read and append to lists, whose contents reveal the order of the writes. Some roll back. */
export async function runAppends(context: WorkloadContext, log: TransactionLog): Promise<void> {
  const { append, readLists } = context.database.statements
  const groups = await createKeyGroups(context)
  let element = 0
  await runClients(context, (client, index) =>
    log.transact(client, async (recorded, send) => {
      const [random, keys] = [seeded(index), groups.at(index)]
      const written = chooseKeys(random, keys, 1 + random(2))
      const read = async (): Promise<void> => {
        const chosen = random(4) > 0 ? keys : chooseKeys(random, keys, 1)
        recordLists(recorded, chosen, await send(readLists(chosen)))
      }
      for (const key of written) {
        if (random(2) === 0) await read()
        recorded.append(key, ++element)
        await send(append(key, element))
      }
      await read()
      return random(10) === 0 ? 'rollback' : 'commit'
    }),
  )
  await readAllLists(context, log, groups.all)
}

/**
 * Runs the workload of bank transfers. Transfers read two balances and write both, and audits read all. The column `was` identifies the
 * write, as the checker requires.
 */
export async function runTransfers(context: WorkloadContext, log: TransactionLog, { item }: SqlTables): Promise<void> {
  const groups = await createKeyGroups(context)
  await runClients(context, (client, index) =>
    log.transact(client, async (recorded, send) => {
      const [random, accounts] = [seeded(index), groups.at(index).slice(0, accountCount)]
      const read = async (key: string): Promise<number> => {
        const [balance, transfer] = listValues(await send(`select v, was from ${item} where k = '${key}'`)).map(Number)
        if (balance === undefined || transfer === undefined) throw new Error(`the row ${key} of ${item} has disappeared`)
        recorded.read(key, balance === 0 && transfer === 0 ? null : { balance, transfer })
        return balance
      }
      const isAudit = random(3) === 0
      const keys = isAudit ? accounts : accounts.toSpliced(random(accountCount), 1)
      const balances: number[] = []
      for (const key of keys) balances.push(await read(key))
      const amount = (1 + random(9)) * (random(2) === 0 ? 1 : -1)
      for (const [i, key] of isAudit ? [] : keys.entries()) {
        const balance = (balances[i] as number) + (i === 0 ? -amount : amount)
        recorded.write(key, { balance, transfer: index + 1 })
        await send(`update ${item} set v = ${balance}, was = ${index + 1} where k = '${key}'`)
      }
      return 'commit'
    }),
  )
}

/** The number of transactions that end the workload of bookings on a fixed schedule. */
const rivalCount = 2

/**
 * Runs a workload whose transactions book a room if a query finds it free, or repeat the query. Whether clients that run freely book a room
 * twice depends on timing, above all at read uncommitted, where a query sees an uncommitted booking. The workload therefore ends with two
 * rivals that both query one room before either books it, which shows G2 at every level that allows it.
 */
export async function runBookings(context: WorkloadContext, log: TransactionLog, { rows }: SqlTables): Promise<void> {
  // Keys are never reused, so their numbers can also serve as rooms.
  const keys = await context.database.createKeys(context.count)
  const freeCount = context.count - rivalCount

  /**
   * @param roomIndex the index of the key that numbers the room
   * @param decide called after the first query, and returns whether to book the room if it is free
   */
  function visitRoom(client: DatabaseClient, index: number, roomIndex: number, decide: () => Promise<boolean>): Promise<void> {
    return log.transact(client, async (recorded, send) => {
      const [key = '', room] = [keys[index], Number(keys[roomIndex]?.slice(1))]
      const scan = async (): Promise<number> => {
        const found = (await send(`select k, v from ${rows} where v = ${room}`)) as readonly (readonly [string, number])[]
        recorded.scan(['=', room], found)
        return found.length
      }
      const isFree = (await scan()) === 0
      if ((await decide()) && isFree) {
        recorded.write(key, room)
        await send(`insert into ${rows} (k, v) values ('${key}', ${room})`)
      } else for (let repetition = 0; repetition < 2; repetition++) await scan()
      return 'commit'
    })
  }

  await runClients({ ...context, count: freeCount }, (client, index) =>
    visitRoom(client, index, index - (index % clientCount), async () => seeded(index)(2) === 0),
  )

  // Once transactions are known to overlap, a slow server must not change the schedule.
  const waitMs = log.overlapCount > 0 ? targetTimeoutMs : initialWaitMs
  const arrivals: (() => void)[] = []
  const haveQueried = Promise.all(Array.from({ length: rivalCount }, () => new Promise<void>((resolve) => arrivals.push(resolve))))
  const onStart = (started: number): void => context.onStart(freeCount + started)
  await runClients({ ...context, count: rivalCount, onStart }, (client, rival) => {
    const arrive = arrivals[rival] as () => void
    const waitForRival = async (): Promise<boolean> => {
      arrive()
      // After a timeout, the booking goes ahead alone, which frees the connection for which the rival may be waiting.
      await settlesWithin(haveQueried, waitMs)
      return true
    }
    // A transaction that fails before its query must not keep its rival waiting.
    return visitRoom(client, freeCount + rival, freeCount, waitForRival).finally(arrive)
  })
}

/** The steps of a transaction on the rows `x` and `y`. */
type UpsertProgram = readonly `${'read' | 'upsert'} ${'x' | 'y'}`[]

const longPrograms: readonly UpsertProgram[] = [
  ['read y', 'upsert x'],
  ['upsert x', 'read y'],
  ['read x', 'upsert x'],
  ['read x', 'read y'],
]
const shortPrograms: readonly UpsertProgram[] = [['read x', 'upsert y'], ['upsert y'], ['read x', 'read y'], ['upsert x', 'upsert y']]
/** Every combination of one long transaction and two short ones. */
const rounds = longPrograms.flatMap((long) => shortPrograms.flatMap((first) => shortPrograms.map((second) => ({ long, first, second }))))
const transactionsPerRound = 3

/**
 * Runs the workload of concurrent upserts. In each round, a long transaction takes its snapshot, waits while two short ones run, and then
 * uses the same rows, which did not exist when it began. Clients that run freely seldom fall two versions behind. PostgreSQL 12.3 misses a
 * conflict in that case (Jepsen, 2020).
 */
export async function runUpserts(
  { database, count, onStart }: WorkloadContext,
  log: TransactionLog,
  upsert: UpsertStatement,
): Promise<void> {
  const { readLists } = database.statements
  // The new rows sort between existing ones, because at InnoDB's serializable level `begin` locks the gap after the last row.
  const prefixes = (await database.createKeys(Math.ceil(count / transactionsPerRound) + 1)).slice(0, -1)
  const longClient = new DatabaseClient(0, database.connect)
  const shortClient = new DatabaseClient(1, database.connect)
  let element = 0
  let waitMs = initialWaitMs

  function createBody(program: UpsertProgram, prefix: string): TransactionBody {
    return async (recorded, send) => {
      for (const step of program) {
        const [action, row] = step.split(' ')
        const key = `${prefix}${row}`
        if (action === 'read') {
          recordLists(recorded, [key], await send(readLists([key])))
        } else {
          recorded.append(key, ++element)
          await send(upsert(key, element))
        }
      }
      return 'commit'
    }
  }

  async function runRound(index: number, prefix: string): Promise<void> {
    const { long, first, second } = rounds[index % rounds.length] as (typeof rounds)[number]
    const runShort = (program: UpsertProgram): Promise<void> => log.transact(shortClient, createBody(program, prefix))
    let shortTransactions: Promise<void> | undefined
    let mayBlockOthers = true
    try {
      await log.transact(longClient, async (recorded, send) => {
        shortTransactions = runShort(first).then(() => runShort(second))
        try {
          await awaitResponse(shortTransactions, waitMs)
          mayBlockOthers = false
        } catch (error) {
          if (!(error instanceof ResponseTimeoutError)) throw error
          // The later rounds are likely to wait in vain too.
          waitMs /= 2
        }
        return createBody(long, prefix)(recorded, send)
      })
    } finally {
      // A pool in session mode frees a connection only when its client leaves.
      if (mayBlockOthers) await longClient.disconnect()
      await shortTransactions
    }
    for (const key of [`${prefix}x`, `${prefix}y`])
      await log.query(shortClient, readLists([key]), (recorded, reply) => recordLists(recorded, [key], reply))
    if (mayBlockOthers) await shortClient.disconnect()
  }

  try {
    for (const [index, prefix] of prefixes.entries()) {
      onStart(index * transactionsPerRound)
      await runRound(index, prefix)
      // Once transactions are known to overlap, a slow server must not change the schedule.
      if (index === 0 && log.overlapCount > 0) waitMs = targetTimeoutMs
    }
  } finally {
    await Promise.all([longClient.disconnect(), shortClient.disconnect()])
  }
}

/** Runs transactions that append to two lists, and disconnects half of them. A final read must see each whole or not at all. */
export function runDisconnections(context: WorkloadContext, log: TransactionLog): Promise<void> {
  const endings: readonly TransactionEnding[] = ['commit', 'disconnect', 'commit', 'commit and disconnect']
  return appendPairs(context, log, (index) => endings[index % endings.length] as TransactionEnding)
}

/** Runs transactions that append to two lists, and kills the server halfway through. A final read must see every acknowledged commit. */
export function runCrash(context: WorkloadContext, log: TransactionLog, crash: () => Promise<void>): Promise<void> {
  return appendPairs(context, log, (index) => {
    if (index === Math.floor(context.count / 2)) log.recovery = crash()
    return 'commit'
  })
}

async function appendPairs(
  context: WorkloadContext,
  log: TransactionLog,
  chooseEnding: (index: number) => TransactionEnding,
): Promise<void> {
  const groups = await createKeyGroups(context)
  try {
    await runClients(context, (client, index) =>
      log.transact(client, async (recorded, send) => {
        for (const key of groups.at(index).filter((_, i) => (i + index) % (keysPerGroup / 2) === 0)) {
          recorded.append(key, index + 1)
          await send(context.database.statements.append(key, index + 1))
        }
        return chooseEnding(index)
      }),
    )
  } finally {
    await log.recovery
  }
  await readAllLists(context, log, groups.all)
}

function readAllLists({ database }: WorkloadContext, log: TransactionLog, keys: readonly string[]): Promise<void> {
  return withClient(clientCount, database.connect, (client) =>
    log.query(client, database.statements.readLists(keys), (recorded, reply) => recordLists(recorded, keys, reply)),
  )
}

function recordLists(recorded: RecordedTransaction, keys: readonly string[], reply: Json): void {
  const lists = listValues(reply)
  // All rows were created by one statement, so a crash that loses any of them loses all.
  if (lists.length !== keys.length && lists.length > 0) throw new Error(`a read of ${keys.length} rows returned ${lists.length}`)
  for (const [i, key] of keys.entries())
    recorded.read(
      key,
      String(lists[i] ?? '')
        .split(',')
        .slice(1)
        .map(Number),
    )
}

interface KeyGroups {
  readonly all: readonly string[]
  /** Returns the keys of the transaction with this index. */
  at(index: number): readonly string[]
}

async function createKeyGroups({ database, count }: WorkloadContext): Promise<KeyGroups> {
  const all = await database.createKeys(keysPerGroup * Math.ceil(count / transactionsPerGroup))
  const findFirst = (index: number): number => keysPerGroup * Math.floor(index / transactionsPerGroup)
  return { all, at: (index) => all.slice(findFirst(index), findFirst(index) + keysPerGroup) }
}

/** Returns sorted keys, which may repeat. */
function chooseKeys(random: Random, keys: readonly string[], count: number): string[] {
  return Array.from({ length: count }, () => keys[random(keys.length)] as string).sort()
}

/** Records double-booked rooms on real databases. */
import mysql from 'mysql2/promise'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { seeded } from '../core/random.ts'
import { type RecordedTransaction, type TransactionRecorder, transactionRecorder } from '../histories/recording/transaction-recorder.ts'
import { type IsolationLevel, tableOf, transactionsOf, verifyIsolation } from '../properties/index.ts'
import { mariadbSkipNote, startTestMariadb } from '../races/testing/mariadb.ts'
import { postgresSkipNote, startTestPostgres } from '../races/testing/postgres.ts'
import type { TestServer } from '../races/testing/twin.ts'

interface Booking {
  readonly id: number
  readonly room: number
}

interface Connection {
  query(text: string): Promise<readonly Booking[]>
  end(): Promise<void>
}

const schema = 'create table bookings (id int primary key, room int not null)'

async function connectToPostgres(url: string): Promise<Connection> {
  const client = new pg.Client(url)
  await client.connect()
  await client.query("set deadlock_timeout = '20ms'")
  return { query: async (text) => (await client.query(text)).rows, end: () => client.end() }
}

async function connectToMariadb(url: string): Promise<Connection> {
  const client = await mysql.createConnection(url)
  return { query: async (text) => (await client.query(text))[0] as Booking[], end: () => client.end() }
}

/** Serialization failures and deadlocks roll the transaction back. */
function isAbort(error: unknown): boolean {
  const { code } = error as { readonly code?: string }
  return ['40001', '40P01', 'ER_LOCK_DEADLOCK', 'ER_CHECKREAD'].includes(code ?? '')
}

async function findBookings(db: Connection, t: RecordedTransaction, room: number): Promise<readonly Booking[]> {
  const rows = await db.query(`select id, room from bookings where room = ${room}`)
  t.scan(
    ['field', 'room', ['=', room]],
    rows.map((row) => [row.id, { room: row.room }]),
  )
  return rows
}

async function book(db: Connection, t: RecordedTransaction, { id, room }: Booking): Promise<void> {
  t.write(id, { room })
  await db.query(`insert into bookings values (${id}, ${room})`)
}

describe.each([
  { name: 'PostgreSQL', skipNote: postgresSkipNote, start: startTestPostgres, connect: connectToPostgres, begin: 'begin isolation level' },
  { name: 'MariaDB', skipNote: mariadbSkipNote, start: startTestMariadb, connect: connectToMariadb, begin: null },
])('scans on $name', ({ skipNote, start, connect, begin }) => {
  describe.skipIf(skipNote !== '')(`with four clients${skipNote}`, () => {
    let server: TestServer
    let clients: Connection[]

    beforeAll(async () => {
      server = await start(schema)
      clients = await Promise.all([0, 1, 2, 3].map(() => connect(server.url)))
    })
    afterAll(async () => {
      await Promise.all(clients.map((client) => client.end()))
      await server.stop()
    })

    async function startRecording(): Promise<TransactionRecorder> {
      await clients[0]?.query('delete from bookings')
      return transactionRecorder({ isAbort })
    }

    async function transact(
      record: TransactionRecorder,
      client: number,
      level: string,
      body: (db: Connection, t: RecordedTransaction) => Promise<unknown>,
    ): Promise<void> {
      const db = clients[client] as Connection
      try {
        await record.run(client, async (t) => {
          for (const text of begin === null ? [`set transaction isolation level ${level}`, 'begin'] : [`${begin} ${level}`])
            await db.query(text)
          await body(db, t)
          await db.query('commit')
        })
      } catch (error) {
        if (!isAbort(error)) throw error
        await db.query('rollback')
      }
    }

    /** Returns, per level, the name of the anomaly that violates it, or else its verdict. */
    function verify({ history }: TransactionRecorder, levels: readonly IsolationLevel[]): string[] {
      const table = tableOf(transactionsOf(history))
      return levels
        .flatMap((level) => verifyIsolation(table, { levels: [level] }).levels)
        .map(({ verdict, because }) => (because.kind === 'anomaly' ? because.anomaly.name : verdict))
    }

    it.each([
      { level: 'read committed', bookings: 2, serializable: 'G2' },
      { level: 'repeatable read', bookings: 2, serializable: 'G2' },
      { level: 'serializable', bookings: 1, serializable: 'holds' },
    ])('report G2 exactly if $level lets two clients book a room', async ({ level, bookings, serializable }) => {
      const record = await startRecording()
      const waiting: (() => void)[] = []
      const waitForBoth = (): Promise<void> =>
        new Promise((resolve) => {
          if (waiting.push(resolve) === 2) for (const resume of waiting) resume()
        })
      const bookIfFree = (id: number): Promise<void> =>
        transact(record, id, level, async (db, t) => {
          const rows = await findBookings(db, t, 7)
          await waitForBoth()
          if (rows.length === 0) await book(db, t, { id, room: 7 })
        })
      await Promise.all([bookIfFree(0), bookIfFree(1)])
      expect(await clients[0]?.query('select * from bookings')).toHaveLength(bookings)
      expect(verify(record, ['serializable', 'repeatable-read', 'snapshot-isolation'])).toEqual([serializable, 'holds', 'holds'])
    })

    it.each([
      { level: 'read committed', verdict: 'phantom' },
      { level: 'repeatable read', verdict: 'holds' },
    ])('report a phantom exactly if a repeated query sees a new row at $level', async ({ level, verdict }) => {
      const record = await startRecording()
      await transact(record, 0, level, async (db, t) => {
        await findBookings(db, t, 7)
        await transact(record, 1, level, (other, u) => book(other, u, { id: 1, room: 7 }))
        await findBookings(db, t, 7)
      })
      expect(verify(record, ['snapshot-isolation', 'repeatable-read', 'read-committed'])).toEqual([verdict, 'holds', 'holds'])
    })

    it('raise no alarm if clients book and cancel at random in serializable transactions', async () => {
      const record = await startRecording()
      await Promise.all(
        clients.map(async (_, client) => {
          const random = seeded(client)
          for (let i = 0; i < 15; i++)
            await transact(record, client, 'serializable', async (db, t) => {
              const room = random(4)
              const [booking] = await findBookings(db, t, room)
              if (booking === undefined) return book(db, t, { id: 4 * i + client, room })
              t.write(booking.id, null)
              await db.query(`delete from bookings where id = ${booking.id}`)
            })
        }),
      )
      expect(verify(record, ['serializable', 'repeatable-read', 'snapshot-isolation'])).toEqual(['holds', 'holds', 'holds'])
    })
  })
})

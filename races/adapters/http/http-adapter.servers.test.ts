import { once } from 'node:events'
import { createRequire } from 'node:module'
import pg from 'pg'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'

const express = createRequire(import.meta.url)('express')

type Handler = (req: { body: { amount: number } }, res: { json(body: unknown): void }) => Promise<void>

describe.skipIf(postgresSkipNote !== '')(`an Express handler on PostgreSQL${postgresSkipNote}`, () => {
  it('has its queries attributed to the call that sent the request, and is told from its fix', async () => {
    const postgres = await startTestPostgres('create table stock (quantity int); insert into stock values (7)')
    const pool = new pg.Pool({ connectionString: postgres.url })
    const racy: Handler = async (req, res) => {
      const quantity = (await pool.query('select quantity from stock')).rows[0].quantity + req.body.amount
      await pool.query('update stock set quantity = $1', [quantity])
      res.json({ quantity })
    }
    const fixed: Handler = async (req, res) =>
      res.json((await pool.query('update stock set quantity = quantity + $1 returning quantity', [req.body.amount])).rows[0])
    const server = express().use(express.json()).post('/racy', racy).post('/fixed', fixed).listen(0, '127.0.0.1')
    onTestFinished(async () => {
      server.close()
      await pool.end()
      await postgres.stop()
    })
    await once(server, 'listening')
    const search = (path: string) => {
      const url = `http://127.0.0.1:${server.address().port}${path}`
      const adjust = (amount: number) => () =>
        fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ amount }) })
      const setup = () => pool.query('delete from stock; insert into stock values (10)')
      return checkRaces({ setup, calls: { restock: adjust(5), sell: adjust(-1) } })
    }
    await expect(search('/racy')).rejects.toThrow(/no serial order.*sell +POST \/racy.*sell +update stock set quantity = 9/s)
    expect(await search('/fixed')).toMatchObject({ exhausted: true, uncontrolled: [] })
  })
})

import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import Database from 'libsql'
import { describe, expect, it } from 'vitest'
import { check, defineModel } from '../../checker/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { fuzz } from './fuzz.ts'
import { implementation } from './implementation.ts'
import { replayOnTarget } from './walked-target.ts'

const sqlite3 = await (async () => createRequire(import.meta.url)('sqlite3'))().catch(() => undefined)
const hourMs = 3_600_000

const skipNote = sqlite3 === undefined ? ' (skipped: the package sqlite3 is not built; run .ci/run)' : ''

describe.skipIf(sqlite3 === undefined)(`a lease that expires by SQLite's clock${skipNote}`, () => {
  const model = defineModel({
    name: 'lease',
    about: 'A lease is taken, and expires',
    bugs: { eternal: 'The lease never expires' },
    state: () => ({ phase: 0, isHeld: false }),
    actions: (on, _, bug) => ({
      take: on.action({ when: (s) => s.phase === 0, then: (s) => void Object.assign(s, { phase: 1 }) }),
      expire: on.action({ when: (s) => s.phase === 1, then: (s) => void Object.assign(s, { phase: 2, isHeld: bug('eternal') }) }),
    }),
    properties: (on) => ({ expires: on.always('the lease expires', (s) => !s.isHeld) }),
  })
  const trace = check(model, { bugs: ['eternal'] }).violations[0]?.trace as TraceDocument
  type Query = (sql: string) => Promise<Record<string, number>[]>
  const clients: Record<string, () => Query> = {
    libsql: () => {
      const database = new Database(':memory:')
      return async (sql) => database.prepare(sql).all() as never
    },
    sqlite3: () => {
      const database = new sqlite3.Database(':memory:')
      return (sql) =>
        new Promise((resolve, reject) =>
          database.all(sql, (error: unknown, rows: unknown) => (error ? reject(error) : resolve(rows as never))),
        )
    },
  }
  const now = "(julianday('now') * 86400000)"
  const compareInSql = async (query: Query) => (await query(`select * from lease where until > ${now}`)).length > 0
  const compareInCode = async (query: Query) =>
    (await query(`select until, ${now} as now from lease`)).some(({ until = 0, now = 0 }) => until > now)

  function createTarget(client: string, leaseMs: number, waitMs: number, isHeld = compareInSql) {
    return implementation<Query, unknown>({
      name: client,
      model,
      start: async () => {
        const query = clients[client]?.() as Query
        await query('create table lease (until real)')
        return query
      },
      actions: {
        take: { do: (query) => query(`insert into lease values (${now} + ${leaseMs})`) },
        expire: { do: (query) => sleep(waitMs).then(() => isHeld(query)), returns: ({ after }) => (after as { isHeld: boolean }).isHeld },
      },
    })
  }

  it.each(Object.keys(clients))('is tested in real time on %s if it is short', async (client) => {
    for (const isHeld of [compareInSql, compareInCode]) {
      const target = createTarget(client, 200, 220, isHeld)
      expect(await fuzz(model, target, { runs: 1 })).toMatchObject({ verdict: 'conforms', gaps: [] })
      expect((await replayOnTarget(model, trace, target)).verdict).not.toBe('reproduced')
    }
  })

  it.each([compareInSql, compareInCode])('is a violation if it does not expire in real time either', async (isHeld) => {
    const target = createTarget('libsql', hourMs, 5, isHeld)
    expect(await fuzz(model, target, { runs: 1 })).toMatchObject({ verdict: 'diverged', gaps: [] })
    expect((await replayOnTarget(model, trace, target)).verdict).toBe('reproduced')
  })

  it('is a gap if it is long, and the code compares the times itself', async () => {
    const { verdict, gaps } = await fuzz(model, createTarget('libsql', hourMs, 2 * hourMs, compareInCode), { runs: 2 })
    expect([verdict, gaps.map(({ name }) => name)]).toEqual(['inconclusive', expect.arrayContaining(['real-clock'])])
  })

  it.each(Object.keys(clients))('is a gap on %s if it is long, and a violation only if that is accepted', async (client) => {
    const target = createTarget(client, hourMs, 2 * hourMs)
    const open = { verdict: 'inconclusive', gaps: expect.arrayContaining([expect.objectContaining({ name: 'real-clock' })]) }
    expect(await fuzz(model, target, { runs: 2 })).toMatchObject(open)
    expect(await replayOnTarget(model, trace, target)).toMatchObject(open)
    expect((await fuzz(model, target, { accept: ['real-clock'] })).verdict).toBe('diverged')
    expect((await replayOnTarget(model, trace, target, { accept: ['real-clock'] })).verdict).toBe('reproduced')
  })
})

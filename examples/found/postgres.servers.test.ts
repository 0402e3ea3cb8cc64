/** Queues, session stores and rate limiters on PostgreSQL. Each race is found by `checkRaces`, and then confirmed without it. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import { checkRaces } from 'counterpoint/races'
import pg from 'pg'
import type PgBoss from 'pg-boss'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { postgresSkipNote, startTestPostgres } from '../../races/testing/postgres.ts'
import { reportViolation, skipped, withVersion } from './found.ts'

const reason = skipped || postgresSkipNote

describe.skipIf(reason !== '')(`on PostgreSQL${reason}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let pool: pg.Pool

  beforeAll(async () => {
    server = await startTestPostgres()
    // graphile-worker warns unless the pool has an error listener.
    pool = new pg.Pool({ connectionString: server.url }).on('error', console.error)
  })
  afterAll(async () => {
    await pool.end()
    await server.stop()
  })

  /** Makes calls overlap without a scheduler: each starts in turn and waits for the lock that `statement` takes, which is then released. */
  async function overlap<T>(statement: string, calls: readonly (() => Promise<T>)[]): Promise<PromiseSettledResult<T>[]> {
    const countWaiters = async () => (await pool.query('select distinct pid from pg_locks where not granted')).rowCount
    const holder = await pool.connect()
    const results: Promise<T>[] = []
    try {
      await holder.query(`begin; ${statement}`)
      for (const call of calls) {
        results.push(call())
        await expect.poll(countWaiters, { interval: 5 }).toBe(results.length)
      }
    } finally {
      holder.release(true)
    }
    return Promise.allSettled(results)
  }

  async function createSessionStore() {
    const [{ default: session }, { default: connect }] = await Promise.all([import('express-session'), import('connect-pg-simple')])
    return new (connect(session))({ pool, createTableIfMissing: true, pruneSessionInterval: false })
  }

  describe(withVersion('pg-boss'), () => {
    let boss: PgBoss

    beforeAll(async () => {
      const { default: PgBoss } = await import('pg-boss')
      boss = new PgBoss({ connectionString: server.url, supervise: false, schedule: false })
      await boss.start()
      await boss.createQueue('mail')
    })
    afterAll(() => boss.stop({ graceful: false }))

    async function startJob(): Promise<string> {
      await pool.query('delete from pgboss.job')
      const id = await boss.send('mail', {})
      await boss.fetch('mail')
      return id as string
    }
    const readState = async (id: string) => (await boss.getJobById('mail', id))?.state
    const fail = (id: string) => boss.fail('mail', id)
    const cancel = (id: string) => boss.cancel('mail', id)

    it('loses a cancel that overlaps a fail', async (context) => {
      const search = checkRaces({ signal: context.signal, setup: startJob, calls: { fail, cancel }, observe: readState })
      expect(await reportViolation(search, context)).toMatch(/this schedule:.*'retry'/)
    })

    it('delivers the cancelled job again, without Counterpoint', async () => {
      const id = await startJob()
      await overlap('select from pgboss.job for update', [() => fail(id), () => cancel(id)])
      expect(await boss.fetch('mail')).toMatchObject([{ id }])
    })
  })

  describe(withVersion('graphile-worker'), () => {
    let graphile: typeof import('graphile-worker')
    let options: import('graphile-worker').RunnerOptions
    let utils: import('graphile-worker').WorkerUtils

    beforeAll(async () => {
      graphile = await import('graphile-worker')
      options = { pgPool: pool, logger: new graphile.Logger(() => () => {}), noHandleSignals: true }
      utils = await graphile.makeWorkerUtils(options)
      await utils.migrate()
    })
    afterAll(async () => {
      await utils.release()
      // @acpr/rate-limit-postgresql mistakes a table `migrations` in any schema for its own.
      await pool.query('drop schema graphile_worker cascade')
    })

    const add = (payload: string) => utils.addJob('index', payload, { jobKey: 'page' })
    /** Runs the queued jobs, and appends their payloads to `done`. */
    const work = (done: unknown[]) => graphile.runOnce({ ...options, taskList: { index: (payload) => void done.push(payload) } })
    async function queueOldJob(): Promise<unknown[]> {
      await pool.query('delete from graphile_worker._private_jobs')
      await add('old')
      return []
    }

    it('drops a job that is added while a worker takes the job with the same key', async (context) => {
      const search = checkRaces({
        signal: context.signal,
        setup: queueOldJob,
        calls: { work, add: () => add('new') },
        async check(done) {
          await work(done)
          expect(done).toContain('new')
        },
      })
      expect(await reportViolation(search, context)).toContain("expected [ 'old' ] to include 'new'")
    })

    it('never runs the added job, without Counterpoint', async ({ onTestFinished }) => {
      const done = await queueOldJob()
      // Workers skip locked rows, so a trigger pauses the worker's update instead.
      await pool.query(`
        create function pause() returns trigger language plpgsql as 'begin perform pg_advisory_xact_lock(1); return null; end';
        create trigger pause after update on graphile_worker._private_jobs for each row execute function pause()`)
      onTestFinished(async () => void (await pool.query('drop function pause cascade')))
      let adding: Promise<unknown> | undefined
      // The old job outlasts `addJob`. If it were deleted first, its key would be free again.
      const index = async (payload: unknown) => {
        done.push(payload)
        await adding
      }
      const startAdding = () => {
        adding = add('new')
        return adding
      }
      const startWorker = () => graphile.runOnce({ ...options, taskList: { index } })
      const results = await overlap('select pg_advisory_xact_lock(1)', [startWorker, startAdding])
      expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled'])
      await work(done)
      expect(done).toEqual(['old'])
    })
  })

  describe(withVersion('@platformatic/job-queue'), () => {
    let storage: import('@platformatic/job-queue').PgStorage

    beforeAll(async () => {
      const { PgStorage } = await import('@platformatic/job-queue')
      storage = new PgStorage({ connectionString: server.url })
      await storage.connect()
    })
    afterAll(() => storage.disconnect())

    const clear = () => pool.query('delete from jq_jobs; delete from jq_queue')
    const enqueue = () => storage.enqueue('mail', Buffer.from('{}'), 1)

    it('throws if two calls enqueue the same ID', async (context) => {
      const search = checkRaces({ signal: context.signal, setup: clear, calls: { first: enqueue, second: enqueue } })
      expect(await reportViolation(search, context)).toMatch(/throws "duplicate key value violates unique constraint "jq_jobs_pkey"/)
    })

    it('deduplicates calls in turn, but rejects one of two that overlap, without Counterpoint', async () => {
      await clear()
      expect([await enqueue(), await enqueue()]).toEqual([null, 'queued:1'])
      await clear()
      // This lock lets both calls look for the job, and stops their inserts.
      const results = await overlap('lock jq_jobs in share mode', [enqueue, enqueue])
      expect(results.flatMap((result) => (result.status === 'rejected' ? result.reason.code : []))).toEqual(['23505'])
    })
  })

  describe(withVersion('@acpr/rate-limit-postgresql'), () => {
    let store: import('@acpr/rate-limit-postgresql').PostgresStoreIndividualIP

    beforeAll(async () => {
      const { PostgresStoreIndividualIP } = await import('@acpr/rate-limit-postgresql')
      store = new PostgresStoreIndividualIP({ connectionString: server.url }, 'api')
      store.init({ windowMs: 3_600_000 } as never)
      // The constructor starts the migrations and offers no way to await them.
      await vi.waitFor(async () => expect((await pool.query('select from migrations where id = 7')).rowCount).toBe(1), 120_000)
    })
    afterAll(() => store.pool.end())

    async function countTwoHits(): Promise<void> {
      await store.resetKey('ann')
      await store.increment('ann')
      await store.increment('ann')
    }
    const readHits = async () => (await pool.query('select from rate_limit.individual_records')).rowCount
    const decrement = () => store.decrement('ann')

    it('loses one of two overlapping decrements', async (context) => {
      const search = checkRaces({
        signal: context.signal,
        setup: countTwoHits,
        calls: { first: decrement, second: decrement },
        observe: readHits,
      })
      expect(await reportViolation(search, context)).toMatch(/this schedule:.*observed = 1/)
    })

    it('keeps one of two hits after two decrements, without Counterpoint', async () => {
      await countTwoHits()
      await overlap('select from rate_limit.individual_records for update', [decrement, decrement])
      expect(await readHits()).toBe(1)
    })
  })

  describe(withVersion('connect-pg-simple'), () => {
    /** Returns a function that reads a session, for each of two stores whose table is missing. */
    async function startTwoStores() {
      await pool.query('drop table if exists session')
      const start = async () => {
        const store = await createSessionStore()
        return () => promisify(store.get.bind(store))('id')
      }
      return [await start(), await start()] as const
    }

    it('fails if two stores create the missing table', async (context) => {
      const search = checkRaces({
        signal: context.signal,
        setup: startTwoStores,
        calls: { first: ([read]) => read(), second: ([, read]) => read() },
      })
      expect(await reportViolation(search, context)).toMatch(/already exists|duplicate key/)
    })

    it('keeps failing in one store after the table exists, without Counterpoint', async () => {
      const reads = await startTwoStores()
      await overlap('create table session ()', reads)
      const later = await Promise.allSettled(reads.map((read) => read()))
      expect(later.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
    })
  })

  describe(withVersion('express-session'), () => {
    let listener: import('node:http').Server
    /** Runs in `/visit`, after the session has been loaded. */
    let duringVisit: (() => Promise<unknown>) | undefined

    beforeAll(async () => {
      const [{ default: express }, { default: session }] = await Promise.all([import('express'), import('express-session')])
      listener = express()
        .use(session({ store: await createSessionStore(), secret: 'test', resave: false, saveUninitialized: false }))
        .get('/login', (request, response) => {
          Object.assign(request.session, { user: 'ann' })
          response.end()
        })
        .get('/visit', async (request, response) => {
          await duringVisit?.()
          if ('user' in request.session) Object.assign(request.session, { hasVisited: true })
          response.end()
        })
        .get('/logout', (request, response) => void request.session.destroy(() => response.end()))
        .get('/user', (request, response) => void response.end('user' in request.session ? request.session.user : 'nobody'))
        .listen(0, '127.0.0.1')
      await once(listener, 'listening')
    })
    afterAll(() => void listener.close().closeAllConnections())

    const urlOf = (path: string) => `http://127.0.0.1:${(listener.address() as AddressInfo).port}${path}`
    const get = (path: string) => async (cookie: string) => (await fetch(urlOf(path), { headers: { cookie } })).text()
    async function logIn(): Promise<string> {
      const response = await fetch(urlOf('/login'))
      await response.text()
      return response.headers.get('set-cookie')?.split(';')[0] ?? ''
    }

    it('undoes a logout that overlaps a request that changes the session', async (context) => {
      const search = checkRaces({
        signal: context.signal,
        setup: logIn,
        calls: { visit: get('/visit'), logout: get('/logout') },
        observe: get('/user'),
      })
      expect(await reportViolation(search, context)).toMatch(/this schedule:.*'ann'/)
    })

    it('accepts the cookie after the logout, without Counterpoint', async ({ onTestFinished }) => {
      const cookie = await logIn()
      duringVisit = () => get('/logout')(cookie)
      onTestFinished(() => {
        duringVisit = undefined
      })
      await get('/visit')(cookie)
      expect(await get('/user')(cookie)).toBe('ann')
    })
  })
})

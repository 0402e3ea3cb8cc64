import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import pg from 'pg'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import type { Untyped } from '../disk.ts'
import { createProject } from '../testing/project.ts'
import { describeVersions, evaluate, poolHeader, runSql } from './testing/postgres-servers.ts'

/** Forwards connections to a server until it is cut. */
async function createTunnel(url: string) {
  const sockets: Socket[] = []
  const tunnel = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: Number(new URL(url).port), host: '127.0.0.1', noDelay: true })
    sockets.push(near, far)
    near
      .on('error', () => {})
      .pipe(far.on('error', () => {}))
      .pipe(near)
  })
  await once(tunnel.listen(0, '127.0.0.1'), 'listening')
  const cut = () => {
    tunnel.close()
    for (const socket of sockets) socket.destroy()
  }
  onTestFinished(cut)
  return { url: url.replace(/:\d+\//, `:${(tunnel.address() as AddressInfo).port}/`), cut }
}

function checkProgram(source: string, db: object, more: object = {}) {
  const entry = createProject({ 'app.mjs': `${poolHeader}\n${source}` })('app.mjs')
  return checkCluster({ programs: { app: { entry }, db }, faults: [], runs: 3, quiet: true, ...more })
}

describeVersions((locate) => {
  const listLeftovers = async () =>
    (
      await runSql(
        locate(),
        "select datname from pg_database where datname ~ '^counterpoint' union select rolname from pg_roles where rolname ~ '^app'",
      )
    ).flatMap(Object.values)
  const migration = 'create role app login; create table job (id int); grant select on job to app'
  const readUser = "return (await query('select current_user from (select count(*) from job) c'))[0].current_user"

  describe('the roles that prepare creates', () => {
    it('are dropped, so the check can be repeated', async () => {
      for (const prepare of [migration, (url: string) => runSql(url, migration)])
        expect(await evaluate(readUser, { server: locate(), prepare })).toBe('app')
      expect(await listLeftovers()).toEqual([])
    })

    it('are dropped if a child process creates them while it blocks the test', async () => {
      const script = `const client = new (require('pg').Client)(process.argv[1]); client.connect().then(() => client.query(process.argv[2])).then(() => client.end())`
      const prepare = (url: string) => spawnSync(process.execPath, ['-e', script, url, migration], { timeout: 60_000 })
      expect(await evaluate(readUser, { server: locate(), prepare })).toBe('app')
      expect(await listLeftovers()).toEqual([])
    })

    it("do not include another client's", async () => {
      const prepare = (url: string) => runSql(url, migration).then(() => runSql(locate(), 'create role appraiser'))
      await evaluate(readUser, { server: locate(), prepare })
      expect(await listLeftovers()).toEqual(['appraiser'])
      await runSql(locate(), 'drop role appraiser')
    })

    it('wait for the turn of another check', async () => {
      const rival = new pg.Client(locate())
      await rival.connect()
      await rival.query(`select pg_advisory_lock(${0x636f756e}, 0); create role app`)
      const result = evaluate(readUser, { server: locate(), prepare: migration })
      const claims = "select from pg_stat_activity where query ~ '^select pg_try_advisory_lock'"
      await expect.poll(async () => (await rival.query(claims)).rowCount, { timeout: 60_000 }).toBe(1)
      await rival.query("comment on role app is 'counterpoint_0123456789abcdef'").then(() => rival.end())
      expect(await result).toBe('app')
    })

    it('are shared with another check if the migration skips those that exist, and the last check drops them', async () => {
      const prepare = `do $$ begin create role app login; exception when duplicate_object then end $$; create table job (); grant select on job to app`
      const rival = new pg.Client(locate())
      await rival.connect()
      await rival.query(`select pg_advisory_lock_shared(${0x636f756e}, 0)`)
      expect(await evaluate(readUser, { server: locate(), prepare })).toBe('app')
      expect(await listLeftovers()).toEqual(['app'])
      const endRival = () => rival.query('select pg_advisory_unlock_all()')
      await evaluate('', { server: locate(), prepare: endRival }).finally(() => rival.end())
      expect(await listLeftovers()).toEqual([])
    })

    it('are dropped if two databases of one check share them', async () => {
      const prepare = `do $$ begin create role app login; exception when duplicate_object then end $$; create table job (); grant select on job to app`
      const db = { server: locate(), prepare }
      const entry = createProject({ 'app.mjs': `${poolHeader}\nawait query('table job')` })('app.mjs')
      await checkCluster({ programs: { app: { entry }, db, other: db }, faults: [], runs: 1, quiet: true })
      expect(await listLeftovers()).toEqual([])
    })
  })

  it('says that its server is lost, and leaves its databases and roles to the next check', async () => {
    const { url, cut } = await createTunnel(locate())
    let runs = 0
    const check = checkProgram("await query('table job')", { server: url, prepare: migration }, { beforeRun: () => ++runs === 2 && cut() })
    await expect(check).rejects.toThrow(/^checkCluster: programs.db.server: the connection to postgres:\S+ was lost during the check; /)
    expect(await listLeftovers()).toHaveLength(3)
    await expect.poll(() => runSql(locate(), "select from pg_stat_activity where application_name ~ '^counterpoint'")).toEqual([])
    expect(await evaluate(readUser, { server: locate(), prepare: migration })).toBe('app')
    expect(await listLeftovers()).toEqual([])
  })

  describe('a private server', () => {
    const readBackend = "(await query('select real_pg_backend_pid() pid'))[0].pid"
    const isRunning = (pid: number) =>
      spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout.match(/^[^Z]/) !== null

    it('gives one error if it ends', async () => {
      const endServer = async (url: string) => {
        const [{ pid }] = await runSql(url, "select split_part(pg_read_file('postmaster.pid'), chr(10), 1)::int pid")
        process.kill(pid, 'SIGQUIT')
        await expect.poll(() => isRunning(pid)).toBe(false)
      }
      await expect(evaluate('', { server: 'postgres', prepare: endServer })).rejects.toThrow('db.server: the private server has ended')
    })

    it('leaves no suspended backend behind if the check is killed', async () => {
      const locate = createProject({
        'app.mjs': `${poolHeader}
          await (await pool.connect()).query('select pg_advisory_lock(1)')
          const pid = ${readBackend}
          query('select pg_advisory_lock(1)')
          await sleep(500)
          export const waiter = pid`,
        'main.mjs': `import { checkCluster } from '${join(import.meta.dirname, '../../api/cluster.ts')}'
          const hang = ([{ waiter }]) => { process._rawDebug(String(waiter)); for (;;); }
          await checkCluster({ programs: { app: { entry: './app.mjs' }, db: { server: 'postgres' } }, faults: [], eventually: { hangs: ({ app }) => hang(app) } })`,
      })
      const child = spawn(process.execPath, ['--import=tsx', locate('main.mjs')], { stdio: ['ignore', 'ignore', 'pipe'] })
      onTestFinished(() => void child.kill('SIGKILL'))
      const pid = Number(String(await once(child.stderr, 'data')))
      expect(spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout).toMatch(/^T/)
      child.kill('SIGKILL')
      await expect.poll(() => isRunning(pid), { timeout: 60_000 }).toBe(false)
    })
  })

  it('lists a database under the name that a session uses', async () => {
    const body = `const client = await pool.connect()
      const count = async () => (await client.query("select from pg_catalog.pg_database where pg_database.datname in ('app', 'other', current_database())")).rowCount
      return [await count(), await client.query('discard all').then(count)]`
    expect(await evaluate(body, { server: locate() })).toEqual([2, 2])
  })

  it('leaves the databases of a running check alone', async () => {
    const prepare = async (url: string) => {
      await evaluate('', { server: locate() })
      await runSql(url, 'create table job ()')
    }
    expect(await evaluate("return query('table job')", { server: locate(), prepare })).toEqual([])
  })

  it('restores each kind of change, although it truncates only the changed tables', async () => {
    const prepare = `create table parent (id serial primary key); create table child (id int references parent on delete cascade);
      create table sibling (id int references parent); create table parts (id int) partition by list (id); create table part partition of parts default;
      insert into parent values (1), (2); insert into child values (1); insert into sibling values (2); insert into parts values (1)`
    const state = `select (select string_agg(ctid::text || id, '') from (select ctid, id from parent union all select ctid, id from child
      union all select ctid, id from sibling union all select ctid, id from parts) t) || nextval('parent_id_seq') || (select count(*) from pg_largeobject_metadata) state`
    const changes = [
      'delete from parent where id = 1',
      'update parts set id = 2',
      'truncate child',
      'insert into parent values (3), (3)',
      'select lo_create(7)',
    ]
    const source = `export const seen = [(await query(${JSON.stringify(state)}))[0].state, await query('insert into child values (9)').catch(({ code }) => code)]
      for (const sql of ${JSON.stringify(changes)}) if (Math.random() < 0.4) await query(sql).catch(() => {})`
    const isFresh = ({ app }: Untyped) =>
      app.every(({ seen }: Untyped) => String(seen) === '(0,1)1(0,2)2(0,1)1(0,1)2(0,1)110,23503' || String(seen))
    expect(await checkProgram(source, { server: locate(), prepare }, { always: { isFresh }, runs: 20 })).toMatchObject({ warnings: [] })
  })

  describe('observe, with two databases', () => {
    const check = (other: string) => {
      const source = `await new pg.Pool({ connectionString: 'postgres://app@db/other' }).query('${other}'); await query('insert into job values (1)')`
      const db = { server: locate(), prepare: 'create table job (id int)', observe: 'table job' }
      return checkProgram(source, db, { eventually: { hasJob: ({ db }: Untyped) => db[0].state[0]?.id === 1 } })
    }

    it('reads the one that has changed', async () => expect((await check('table job')).warnings).toEqual([]))
    it('is refused if both have', () =>
      expect(check('insert into job values (2)')).rejects.toThrow('db.observe has different results in the databases app and other'))
  })
})

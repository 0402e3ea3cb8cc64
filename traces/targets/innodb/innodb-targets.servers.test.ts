/** Replays on a user's MariaDB and MySQL, through both targets. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { connectTo, type InnodbPrograms, mariadbPrograms, mariadbRemedy, startInnodb } from '../../../servers/innodb/innodb-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { addedRemedy } from '../../../servers/testing/added-servers.ts'
import { replayOn } from '../../replay/replayer.ts'
import { testedMysql } from '../../replay/transactions/testing/databases.ts'
import { targetNamed } from '../targets.ts'
import { replayOnUrl, transactionTraces } from '../testing/user-servers.ts'

const { lostUpdate: replayed, dirtyWrite, deadlock } = transactionTraces()

const unusualDefaults = ['--default-storage-engine=MyISAM', '--autocommit=0', '--completion-type=CHAIN', '--innodb-lock-wait-timeout=1']

function on(product: string, programs: InnodbPrograms | null, remedy: string, tests: (run: Run) => void): void {
  describe.skipIf(programs === null)(`a user's ${product}${programs === null ? ` (skipped: ${remedy})` : ''}`, () => {
    const sandbox = new ServerSandbox('innodb-test')
    const target = product.toLowerCase()
    let port = 0
    beforeAll(async () => {
      port = (await startInnodb(sandbox, programs as InnodbPrograms, unusualDefaults)).port
      const admin = await connectTo({ port })
      for (const user of ['app', 'limited'])
        await admin.query(`create user ${user}@127.0.0.1 identified by 'p@ss'; grant all on \`counterpoint%\`.* to ${user}@127.0.0.1`)
      await admin.query('grant process on *.* to app@127.0.0.1')
      await admin.end()
    })
    afterAll(() => sandbox.close())

    tests(async (name, level) => {
      const options = { url: `mysql://root@127.0.0.1:${port}`, level }
      const target = targetNamed(name, options)
      const scenario = target.plan(replayed)
      const { adapter, close } = await target.open(options, scenario, replayed)
      const { verdict, reason } = await replayOn(adapter, scenario)
      await close()
      return `${adapter.name}: ${verdict}: ${reason}`
    })

    it('logs in as the user of the URL, and uses InnoDB whatever the defaults are', async () => {
      for (const url of [`mysql://app:p%40ss@127.0.0.1:${port}`, `mysql://127.0.0.1:${port}?user=app&password=p@ss`]) {
        expect(await replayOnUrl(target, replayed, { url, level: 'read committed', runs: 2 })).toMatch(/^reproduced: [^|]*$/)
        expect(await replayOnUrl(target, dirtyWrite, { url, runs: 2 })).toBe('prevented: T2: write x := 2: waits for a lock')
        expect(await replayOnUrl(target, deadlock, { url })).toMatch(/^reproduced: deadlock: /)
      }
    })

    it.each([
      ['app:wrong', '', /Access denied for user 'app'/],
      ['limited:p%40ss', '', /needs the PROCESS privilege/],
      ['app:p%40ss', '?ssl-mode=VERIFY_IDENTITY', /secure connection|certificate/],
    ])('refuses %s@HOST%s', async (login, query, message) => {
      await expect(replayOnUrl(target, replayed, { url: `mysql://${login}@127.0.0.1:${port}${query}` })).rejects.toThrow(message)
    })

    it('leaves no databases behind', async () => {
      const connection = await connectTo({ port })
      const [databases] = await connection.query("show databases like 'counterpoint%'")
      await connection.end()
      expect(databases).toEqual([])
    })
  })
}

type Run = (target: string, level: string) => Promise<string>

on('MySQL', testedMysql, addedRemedy, (run) => {
  it('is accepted by the mysql target, and rejected by the mariadb target', async () => {
    expect(await run('mysql', 'repeatable read')).toMatch(/^MySQL [\d.]+, repeatable read: reproduced: /)
    await expect(run('mariadb', 'repeatable read')).rejects.toThrow(/^--on mariadb: this server is MySQL [\d.]+; use --on mysql$/)
  })
})

on('MariaDB', mariadbPrograms(), mariadbRemedy, (run) => {
  it('is rejected by the mysql target', async () => {
    await expect(run('mysql', 'repeatable read')).rejects.toThrow(/^--on mysql: this server is MariaDB [\d.]+; use --on mariadb$/)
  })

  it('prevents a lost update only with innodb_snapshot_isolation', async () => {
    const [on, off] = ['repeatable read with innodb_snapshot_isolation', 'repeatable read without innodb_snapshot_isolation']
    expect(await run('mariadb', on)).toMatch(new RegExp(`^MariaDB [\\d.]+, ${on}: prevented: T2: write x := 2: error 1020: `))
    expect(await run('mariadb', off)).toMatch(new RegExp(`^MariaDB [\\d.]+, ${off}: reproduced: `))
    expect([on, off]).toContain(/, (repeatable .*?): /.exec(await run('mariadb', 'repeatable read'))?.[1])
  })
})

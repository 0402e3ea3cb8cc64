import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createGap } from '../../core/gaps.ts'
import { formatProductReport } from '../output/product-text.ts'
import { runCli } from '../testing/io.ts'
import { runPrinted } from '../testing/negative-cells.ts'
import { reportProduct, toCheckArguments } from '../testing/products.ts'
import * as tables from './run-tables.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-products-'))
afterAll(() => rmSync(cwd, { recursive: true }))

it('a product is inconclusive if a search of its table has a gap, unless that is accepted', async () => {
  // No bundled model has a gap, so one is added to the real result.
  const { runTables } = tables
  const gaps = [createGap('unhandled-message', { subject: 'net.ack', cause: 'Nothing handles it.' })]
  const spy = vi
    .spyOn(tables, 'runTables')
    .mockImplementation(async (...args) => (await runTables(...args)).map((table) => ({ ...table, gaps })))
  onTestFinished(() => spy.mockRestore())
  const argv = [...toCheckArguments(['mongo']), '--property', 'durable']
  expect(await runCli(argv)).toMatchObject({ status: 3, stdout: expect.stringContaining('gap: Nothing handles it.') })
  expect(await runCli([...argv, '--accept', 'unhandled-message:net.ack'])).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('accepted gap'),
  })
})

describe('another name of a model', () => {
  it.each([
    ['2PL', 'transactions', { control: 'two-phase-locking' }],
    ['mvcc', 'transactions', { control: 'snapshot-first-updater-wins' }],
    ['Master-Slave', 'replication', {}],
  ])('%s checks the model %s', { tags: 'slow' }, async (name, model, constants) => {
    const { stdout } = await runCli(['check', name, '--json', '--no-probe-bounds'])
    expect(JSON.parse(stdout)).toMatchObject({ model, constants, verdict: 'holds' })
  })

  it('names the real model in commands and traces', { tags: 'slow' }, async () => {
    const { status, stdout } = await runCli(['check', 'mvcc', '--property', 'A5B', '--out', 'skew.json'], { cwd })
    expect(status).toBe(1)
    expect(stdout).toContain('counterpoint check transactions --set control=snapshot-first-updater-wins --property A5B')
    expect(JSON.parse(readFileSync(join(cwd, 'skew.json'), 'utf8'))).toMatchObject({ model: 'transactions' })
  })

  it('lets --set replace the constant that the name implies, without a warning', async () => {
    const { stdout } = await runCli(['check', 'mvcc', '--set', 'control=mvcc-read-committed', '--property', 'P4', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'violated', warnings: [] })
  })

  it.each(['2pc', 'etcd'])("does not hide the user's specification %s.tla", async (name) => {
    writeFileSync(join(cwd, `${name}.tla`), '')
    expect((await runCli(['check', name], { cwd })).stderr).toContain(`give the specification with its extension: ${name}.tla`)
  })

  it.each([
    [['check', 'casandra'], 'did you mean "cassandra"?'],
    [['list', 'master-salve'], 'did you mean "master-slave"?'],
    [['explore', 'mvcc'], 'use transactions --set control=snapshot-first-updater-wins'],
    [['explore', 'redis'], 'it is a product: "counterpoint check redis" prints its guarantees'],
    [['check', 'ZooKeeper'], 'it is related to the model leaders: see "counterpoint list ZooKeeper"'],
    [['compare', 'zookeeper'], 'it is related to the model leaders: see "counterpoint list zookeeper"'],
    [['check', 'raft', '--set', 'servers=5', '--set', 'down=2'], 'try counterpoint check raft-leadership --set servers=5 --set down=2\n'],
  ])('suggests a remedy for %j', async (args, remedy) => {
    expect((await runCli(args)).stderr).toContain(remedy)
  })

  it('appears in the list of models, as do the products and their settings', async () => {
    expect((await runCli(['list'])).stdout).toMatch(
      /postgresql, mysql, redis, mongodb, cassandra, etcd\n.*2pl, two-phase-locking: transactions/s,
    )
    expect((await runCli(['list', 'master-slave'])).stdout).toMatch(/^replication: /)
    expect((await runCli(['list', 'Mongo'])).stdout).toMatch(/^mongodb: .*readConcern +local \(local \| available/s)
  })
})

describe('a product', () => {
  it('draws the counterexample of each "no" that --property names, with a command that finds it', { tags: 'slow' }, async () => {
    const check = toCheckArguments(['mysql', 'rpl_semi_sync_source_enabled=ON', 'replicas=1'])
    const { status, stdout: table } = await runCli(check)
    expect(status).toBe(0)
    const names = [...table.matchAll(/^ {2}(\w+) +no {3}/gm)].map(([, name = '']) => name)
    expect(names).toContain('durable')
    expect(table).toContain(`add its name: --property ${names[0]}\n`)
    const { stdout } = await runCli([...check, ...names.flatMap((name) => ['--property', name])])
    const shown = [...stdout.matchAll(/^counterexample to (\w+) .*?^✗ .*?^reproduce: ([^\n]+)/gms)]
    expect(shown.map(([, name]) => name)).toEqual(names)
    for (const [, name, command = ''] of shown) expect((await runPrinted(command)).status, name).toBe(1)
  })

  it('fails if a guarantee that --property names does not always hold, and saves its trace', async () => {
    mkdirSync(join(cwd, 'traces'))
    const run = (property: string) => runCli([...toCheckArguments(['mongo']), '--property', property, '--out', 'traces'], { cwd })
    expect(await run('durable')).toMatchObject({ status: 0 })
    expect(await run('readYourWrites')).toMatchObject({ status: 1, stdout: expect.stringContaining('holds only without a failover') })
    expect(readdirSync(join(cwd, 'traces'))).toEqual(['readYourWrites.json'])
    expect((await runCli(['show', 'traces/readYourWrites.json'], { cwd })).stdout).toContain('replication')
  })

  it('aligns the sentences of all rows, and their continuations, if a guarantee is undecided', () => {
    const row = { sentence: 'word '.repeat(20), condition: null, command: null, model: '', property: '', checks: [] }
    const guarantees = (['yes', 'undecided', 'no'] as const).map((answer) => ({ ...row, name: 'row', answer }))
    const report = {
      product: '',
      title: '',
      source: '',
      settings: {},
      guarantees,
      assumptions: [],
      limits: [],
      gaps: [],
      untested: [],
      warnings: [],
    }
    const text = formatProductReport({ ...report, verdict: 'inconclusive', searches: 1, distinct: 1 }, { width: 80, colour: false })
    expect(text.split('\n').flatMap((line) => (line.includes('word') ? line.indexOf('word') : []))).toEqual(Array(6).fill(18))
  })

  it('leaves a guarantee undecided if a limit stops its search', async () => {
    const { status, stdout } = await runCli([...toCheckArguments(['etcd']), '--property', 'linearizable', '--max-states', '50'])
    expect(status).toBe(3)
    expect(stdout).toMatch(/linearizable +undecided/)
  })

  it.each([
    [['postgresql', 'synchronous_commit=remote_apply'], 'waits for no standby while synchronous_standby_names is empty'],
    [['mysql', 'rpl_semi_sync_master_wait_point=after_sync'], 'has no effect without rpl_semi_sync_source_enabled=ON'],
    [['redis', 'appendfsync=always'], 'has no effect without appendonly=yes'],
  ])('warns about %j', { tags: 'slow' }, async (configuration, warning) => {
    expect((await reportProduct(configuration, '--property', 'crashSafe')).warnings).toEqual([expect.stringContaining(warning)])
  })

  it('states that several datacenters are not tested', { tags: 'slow' }, async () => {
    const report = await reportProduct(['cassandra', 'consistency=LOCAL_QUORUM'], '--property', 'crashSafe')
    expect(report).toMatchObject({ untested: ['LOCAL_QUORUM with clients in different datacenters'], warnings: [] })
  })

  it('lists its gaps, and warns once of an accepted gap that it does not have', async () => {
    const report = await reportProduct(['mongodb'], '--property', 'crashSafe', '--property', 'durable', '--accept', 'no-properties')
    expect(report).toMatchObject({ verdict: 'holds', gaps: [], warnings: [expect.stringContaining('no-properties has no effect')] })
  })

  it.each([
    ['durable', ['synchronous_commit=remote_write'], 'if the standbys keep their power'],
    ['readYourWrites', ['failover=unfenced'], 'if a promoted standby also waits for standbys'],
    [
      'readYourWrites',
      ['failover=unfenced', 'synchronous_commit=remote_write'],
      'if a promoted standby also waits for standbys, and the standbys keep their power',
    ],
  ])('answers that %s with a synchronous standby and %j holds only %s', async (name, settings, condition) => {
    const { guarantees } = await reportProduct(['postgresql', 'synchronous_standby_names=s1', ...settings], '--property', name)
    expect(guarantees).toMatchObject([{ answer: 'only', condition }])
  })

  it('states that reads at Redis replicas can be fresher than WAIT promises', { tags: 'slow' }, async () => {
    const { limits } = await reportProduct(['redis', 'WAIT=2', 'reads=replica'], '--property', 'readYourWrites')
    expect(limits).toContainEqual(expect.stringContaining('reads at replicas can be fresher'))
  })

  it.each([
    [['redis', 'maxmemory=1'], 'the setting "maxmemory" is unknown or not modelled'],
    [['redis', 'WAIT=3'], 'WAIT: it exceeds replicas=2'],
    [['cassandra', 'read=SERIAL'], 'SERIAL is not modelled, because lightweight transactions use Paxos'],
    [['cassandra', 'RF=2', 'CL=THREE'], 'THREE always fails with replication_factor=2'],
    [['cassandra', 'CL=ONE', 'read=ALL'], 'read_consistency: it is set to both ONE and ALL'],
    [['mongodb', 'readConcern=linearizable', 'readPreference=nearest'], 'only with readPreference=primary'],
    [['mongodb', 'readConcern=linearizable', 'w=2'], 'and w=majority'],
    [['mysql', 'innodb_flush_log_at_trx_commit=-1'], '"-1" is unknown or not modelled; use one of 0, 1, 2'],
    [['postgresql', 'synchronous_standby_names=ANY 1'], 'cannot parse "ANY 1"'],
    [['postgresql', 'synchronous_standby_names=ANY 3 (a, b)'], 'would wait forever for 3 of 2 standbys'],
    [['postgresql', 'workload=r[a] w'], 'postgresql: workload, character 6'],
  ])('rejects %j', async (configuration, message) => {
    expect(await runCli(toCheckArguments(configuration))).toMatchObject({ status: 2, stderr: expect.stringContaining(message) })
  })

  it.each([['--bug', 'x'], ['--table'], ['--strategy', 'dfs'], ['--watch']])('rejects the option %s', async (...flags) => {
    const { status, stderr } = await runCli(['check', 'redis', ...flags])
    expect(status).toBe(2)
    expect(stderr).toContain(`${flags[0]} cannot be combined with a product`)
  })

  it('rejects a guarantee that it cannot check with the given settings', async () => {
    const args = [...toCheckArguments(['mongodb', 'w=1', 'readConcern=majority']), '--property', 'readYourWrites']
    expect(await runCli(args)).toMatchObject({ status: 2, stderr: expect.stringContaining('no guarantee "readYourWrites"') })
  })
})

it.each([
  ['postgresql', 'serializable', 'r[a] w[b] c | r[c] w[d] c', 'noRetry', 'undecided', 3, /false serialization failures/],
  ['mysql', 'repeatable read', 'u[p] w[p] c | u[q] w[q] c', 'noDeadlock', 'undecided', 3, /gap locks/],
  ['mysql', 'repeatable read', 'u[p] w[p] c | u[p] w[p] c', 'serializable', 'undecided', 3, /gap locks/],
  ['mysql', 'repeatable read', 'r[a] w[b] c | r[c] w[d] c', 'noDeadlock', 'yes', 0, /never deadlock$/],
  ['mysql', 'serializable', 'r[a] w[a] c | r[a] w[a] c', 'noDeadlock', 'no', 1, /never deadlock$/],
])('%s at %s answers for %s that %s is %s', { tags: 'slow' }, async (product, level, workload, name, answer, status, sentence) => {
  const settings = ['--set', `transaction_isolation=${level}`, '--set', `workload=${workload}`]
  const run = await runCli(['check', product, ...settings, '--property', name, '--json'])
  expect(JSON.parse(run.stdout).guarantees).toMatchObject([{ answer, sentence: expect.stringMatching(sentence) }])
  expect(run.status).toBe(status)
})

describe('the HTML report of a product', { tags: 'slow' }, () => {
  async function generatePage(...flags: readonly string[]): Promise<{ readonly status: number; readonly data: unknown }> {
    const { status, stdout } = await runCli(['check', 'postgres', ...flags, '--html', '-'], { cwd })
    expect(stdout).toMatch(/^<!doctype html>/)
    return { status, data: JSON.parse(/id="data"[^>]*>(.*?)<\/script>/s.exec(stdout)?.[1] ?? '') }
  }

  it('is the counterexample of one row, with its settings and its cycle', async () => {
    const about = [expect.stringContaining('noWriteSkew'), expect.stringContaining("transaction_isolation='read committed'")]
    expect(await generatePage('--property', 'noWriteSkew')).toMatchObject({
      status: 1,
      data: { header: { title: 'postgresql', opening: { about } }, views: [{ kind: 'trace' }, { kind: 'transactions' }] },
    })
  })

  it('is a table for several rows, in which each "no" links to its counterexample', async () => {
    const { data } = await generatePage('--property', 'noDirtyRead', '--property', 'noLostUpdate')
    expect(data).toMatchObject({
      cells: [
        { row: 'noDirtyRead', word: 'yes', report: null },
        { row: 'noLostUpdate', word: 'no; holds only if one UPDATE both reads and writes the row', report: 0 },
      ],
      reports: [{ views: [{ kind: 'trace' }, { happened: expect.stringContaining('lost update') }] }],
    })
  })

  it('is a table for a row that holds', async () => {
    expect(await generatePage('--property', 'noDirtyRead')).toMatchObject({ status: 0, data: { cells: [{ word: 'yes' }], reports: [] } })
  })
})

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { casRegister, type IsolationOptions, register, tableOf, transactionsOf, verify, verifyIsolation } from '../../properties/index.ts'
import { showConsistency } from '../drawing/show-history.ts'
import { readHistoryFile } from '../reading/read.ts'
import { checkRecordedConsistency } from '../verdicts/consistency.ts'
import { checkRecordedIsolation } from '../verdicts/isolation.ts'
import { type FileVerdict, verifyFile } from '../verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../verdicts/verify-transactions.ts'
import { verifyWorkloadFile } from '../verdicts/verify-workload.ts'
import { type Recorder, recorder } from './recorder.ts'
import { type TransactionRecorder, transactionRecorder } from './transaction-recorder.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-'))
afterAll(() => rmSync(folder, { recursive: true }))
afterEach(() => void vi.useRealTimers())

let files = 0
const ignore = (): void => {}

describe.each(['jepsen-edn', 'jepsen-json', 'counterpoint'] as const)('a recording in %s', (format) => {
  function save(record: Pick<Recorder, 'save'>, edit = (text: string): string => text): string {
    const path = join(folder, `history-${files++}`)
    record.save(path, format)
    writeFileSync(path, edit(readFileSync(path, 'utf8')))
    return path
  }
  const merging = (path: string): { merge: { path: string; file: string }[] } => ({ merge: [{ path, file: 'other' }] })
  const summarize = ({ results, gaps, warnings }: FileVerdict): unknown[] => [
    results[0]?.verdict,
    ...gaps.map(({ name }) => name),
    ...warnings,
  ]

  /** The second recorder starts after 1 and 2 have been written. Both have a client 0. */
  async function recordTwice(result: number): Promise<[Recorder, Recorder]> {
    const first = recorder()
    const writer = first.client()
    for (let i = 0; i < 100; i++) await writer.call('write', 1, ignore)
    await writer.call('write', 2, ignore)
    const second = recorder()
    second.fault('kill', 'n1')
    await second.client().call('read', null, () => result)
    return [first, second]
  }

  describe('is merged with that of another recorder', () => {
    it.each([false, true])('in their true order, without a warning (fake timers: %s)', async (isFaked) => {
      if (isFaked) vi.useFakeTimers()
      const [stale, fresh] = [await recordTwice(1), await recordTwice(2)]
      expect(summarize(verifyFile(save(stale[0]), merging(save(stale[1]))))).toEqual(['violated'])
      const found = verifyFile(save(fresh[1]), merging(save(fresh[0])))
      expect(summarize(found)).toEqual(['holds'])
      expect(found.faults).toMatchObject([{ f: 'kill', index: 202 }])
    })

    it('by date on another host, and a violation then mentions the clocks', async () => {
      const [first, second] = await recordTwice(1)
      const moved = save(second, (text) => text.replace(/--clock \w+:\d+:(\d+)/, (_, date) => `--clock other:5:${Number(date) + 1e7}`))
      expect(summarize(verifyFile(save(first), merging(moved)))).toEqual(['violated', expect.stringContaining('Clock skew')])
    })

    it('without a pass if the files are of an earlier version, which states no origin', async () => {
      const [first, second] = await recordTwice(1)
      const age = (text: string): string => text.replace(/ --clock [\w:]+/, '')
      const reader = save(second, (text) =>
        age(text)
          .replace(/(process"?:? ?)0/g, '$17')
          .replace(/(time"?:? ?)\d+/g, '$10'),
      )
      expect(readHistoryFile(save(first, age)).history).toEqual(readHistoryFile(save(first)).history)
      expect(summarize(verifyFile(save(first, age), { ...merging(reader), initial: 1 }))).toEqual([
        'unknown',
        'unread-updates',
        'unordered-calls',
      ])
    })

    it('but not with itself', async () => {
      const [first] = await recordTwice(1)
      expect(() => verifyFile(save(first), merging(save(first)))).toThrow('process 0 also occurs in')
    })

    it('so that their clock orders the writes of transactions', async () => {
      const first = transactionRecorder()
      for (const value of [1, 2]) await first.run(value, (t) => ['x', 'y'].map((key) => t.write(key, value)))
      const second = transactionRecorder()
      await second.run(1, (t) => t.read('x', 1))
      const { result, reading } = verifyTransactionsFile(save(first), merging(save(second)))
      expect([result.weakest, reading.versions]).toEqual([['strict-serializable'], 'real-time'])
    })
  })

  it('names neither the host nor the password in an error', async () => {
    const record = recorder()
    await record
      .client()
      .call('read', null, () => Promise.reject(new Error('no route to redis://ada:s3cret@db/0')))
      .catch(ignore)
    const text = readFileSync(save(record), 'utf8')
    expect(text).toMatch(/--clock [\da-f]{12}:\d+:\d+/)
    expect(text).toContain('Error: no route to redis://ada@db/0')
    expect(text.split(/[^\w.-]+/)).not.toContain(hostname())
  })

  it('keeps its faults, nodes and errors, even beside a client called nemesis', async () => {
    let time = 0
    const record = recorder({ clock: () => time++, errors: () => 'fail' })
    const client = record.client('nemesis')
    record.fault('partition', [['n1'], ['n2']])
    await client.call('write', 1, () => Promise.reject(new Error('"x" not found')), { key: 'x', node: 'n1' }).catch(ignore)
    record.fault('heal')
    expect(readHistoryFile(save(record))).toMatchObject({ history: record.history, annotations: record.faults, warnings: [] })
  })

  it('has the gaps that it had in memory, with the commonest error', async () => {
    const record = recorder({ errors: () => 'fail' })
    const client = record.client()
    await client.call('write', 1, ignore)
    await client.call('read', null, () => 1)
    for (let i = 0; i < 10; i++)
      await client.call('cas', [1, 2], () => Promise.reject(new TypeError('swap is not a function'))).catch(ignore)
    const { gaps } = verify(record.history, casRegister)
    expect(gaps).toMatchObject([{ name: 'never-answered:cas', cause: expect.stringContaining('TypeError: swap is not a function') }])
    for (const stream of [false, true]) expect(verifyFile(save(record), { stream }).gaps).toEqual(gaps)
  })

  it('shows the commonest error of transactions and of workloads', async () => {
    const [transactions, counter] = [transactionRecorder(), recorder()]
    const fail = (): Promise<never> => Promise.reject(new Error('closed'))
    await transactions.run(0, fail).catch(ignore)
    await counter.client().call('add', 1, fail).catch(ignore)
    await counter.client().call('get', null, () => 0)
    const explained = expect.objectContaining({ cause: expect.stringContaining('"Error: closed"') })
    expect(verifyTransactionsFile(save(transactions), { model: 'rw-register' }).gaps).toContainEqual(explained)
    expect(verifyWorkloadFile(save(counter), { model: 'counter' }).gaps).toContainEqual(explained)
  })

  it('does not take a mistake in the test for a refusal or a rollback', async () => {
    const [record, transactions] = [recorder({ errors: () => 'fail' }), transactionRecorder({ isAbort: () => true })]
    const mistake = (): Promise<never> => Promise.reject(new TypeError('db.insert is not a function'))
    await record.client().call('put', 1, ignore)
    await record.client().call('get', null, () => 1)
    await transactions.run(0, (t) => t.write('x', 1))
    await transactions.run(0, (t) => t.read('x', 1))
    for (let i = 0; i < 10; i++) await record.client().call('put-if-absent', 2, mistake).catch(ignore)
    for (let i = 0; i < 30; i++) await transactions.run(0, mistake).catch(ignore)
    expect(summarize(verifyFile(save(record)))).toEqual(['unknown', 'never-answered:put-if-absent'])
    const { gaps } = checkRecordedIsolation(transactions, 'serializable').caveats
    expect([gaps, verifyTransactionsFile(save(transactions)).gaps]).toMatchObject([[{ name: 'mostly-unanswered' }], gaps])
  })

  it('is unknown if no transaction reads a key that was written', async () => {
    const record = transactionRecorder()
    for (let i = 0; i < 20; i++) await record.run(0, (t) => t.write(i, t.read(`key ${i}`, null) ?? 1))
    const { gaps } = checkRecordedIsolation(record, 'serializable').caveats
    expect([gaps, verifyTransactionsFile(save(record)).gaps]).toMatchObject([[{ name: 'unread-updates' }], gaps])
  })

  it('is unknown if most calls were still pending', async () => {
    const record = recorder()
    await record.client().call('write', 1, ignore)
    await record.client().call('read', null, () => 1)
    for (let i = 0; i < 3; i++) void record.client().call('read', null, () => new Promise(ignore))
    expect(summarize(verifyFile(save(record)))).toEqual(['unknown', 'mostly-unanswered'])
  })
})

describe('verifyIsolation on the table of a recorder', () => {
  const check = ({ history }: TransactionRecorder, options: IsolationOptions = {}): ReturnType<typeof verifyIsolation> =>
    verifyIsolation(tableOf(transactionsOf(history)), { levels: ['serializable'], ...options })

  it('orders the writes by its clock, unless versions is any', async () => {
    const record = transactionRecorder()
    await record.run(0, (t) => t.write('x', 1))
    await record.run(1, (t) => [t.write('x', 2), t.write('y', 2)])
    await record.run(2, (t) => [t.read('x', 1), t.read('y', 2)])
    expect(check(record).levels).toMatchObject([{ verdict: 'violated' }])
    expect(check(record, { versions: 'any' }).levels).toMatchObject([{ verdict: 'holds' }])
  })

  it('sees pending transactions and errors', async () => {
    const record = transactionRecorder()
    await record.run(0, (t) => t.write('x', 1))
    await record.run(0, (t) => t.read('x', 1))
    await record.run(0, () => Promise.reject(new Error('closed'))).catch(ignore)
    for (let i = 1; i < 5; i++) void record.run(i, () => new Promise(ignore))
    expect(check(record).gaps).toMatchObject([
      { name: 'mostly-unanswered', cause: expect.stringMatching(/4 pending calls.*Error: closed/) },
    ])
  })
})

it('draws the faults and nodes of a recording, and those of a Jepsen test', async () => {
  const record = recorder()
  const client = record.client()
  await client.call('write', 1, ignore, { node: 'n1' })
  record.fault('kill', 'n1')
  await client.call('read', null, () => null, { node: 'n2' })
  record.fault('restart', 'n1')
  const timeline = `process  time →
      0  ├─ write 1 @n1 ─┤         ├─ ✗ read → null @n2 ─┤
 faults                   ▼ kill n1

✗ cannot be explained   ▼ fault   @ node
`
  expect(checkRecordedConsistency(record, 'linearizable', register).text()).toContain(timeline)
  const path = join(folder, 'jepsen.edn')
  writeFileSync(
    path,
    `{:process 0, :type :invoke, :f :write, :value 1, :node "n1"} {:process 0, :type :ok, :f :write, :value 1}
    {:process :nemesis, :type :info, :f :kill, :value "n1"}
    {:process 0, :type :invoke, :f :read, :value nil} {:process 0, :type :ok, :f :read, :value nil, :node "n2"}`,
  )
  const { results, faults = [] } = verifyFile(path, { reading: { nil: 'value' } })
  expect(results.map((result) => showConsistency(result, { faults })).join()).toContain(timeline)
})

/**
 * Sends the same histories through every entry point, and requires equal verdicts and caveats. The entry points that sample histories get
 * the systems that produced them. The last suite lists the deliberate exceptions.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import fc from 'fast-check'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { assertConsistency, assertInvariant, assertLinearizable, assertSerializable } from '../api/assert.ts'
import { checkCluster } from '../api/cluster.ts'
import { defineSystem } from '../api/drivers.ts'
import { linearizable } from '../api/fast-check.ts'
import {
  recorder,
  saveHistory,
  transactionRecorder,
  verifyFile,
  verifyTransactionsFile,
  verifyWorkloadFile,
  writeHistory,
} from '../api/histories.ts'
import '../api/vitest.ts'
import { type Caveats, formatCaveats } from '../core/caveats.ts'
import { checkOperations, checkTransactions } from '../databases/findings.ts'
import type { TransactionLog } from '../databases/transaction-log.ts'
import { checkRecordedConsistency, type RecordingVerdict } from '../histories/verdicts/consistency.ts'
import { checkRecordedInvariant } from '../histories/verdicts/invariant.ts'
import { checkRecordedIsolation } from '../histories/verdicts/isolation.ts'
import { linKv } from '../maelstrom/workloads/lin-kv.ts'
import { txnRwRegister } from '../maelstrom/workloads/transactions.ts'
import type { ObservedRun, Workload } from '../maelstrom/workloads/workload.ts'
import type { Completion, History } from '../properties/history.ts'
import {
  type LevelName,
  LinearizabilityStream,
  operationsOf,
  register,
  type Spec,
  specs,
  tableOf,
  transactionsOf,
  type Value,
  verify,
  verifyIsolation,
  verifyOperations,
  type WorkloadName,
} from '../properties/index.ts'
import { workloads } from '../properties/isolation/workloads/index.ts'
import { checkRegister } from '../traces/replay/registers/register-plan.ts'
import type { HistoryFinding } from '../traces/replay/scenario.ts'
import { checkIsolationLevel } from '../traces/replay/transactions/plan.ts'
import { type CheckedHistory, parseHistoryJobOptions, runHistoryJob } from './commands/verify/remote-job.ts'
import type { Io } from './io.ts'
import { runCli } from './testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-agreement-'))
afterAll(() => rmSync(folder, { recursive: true }))

type Call = readonly [f: string, input: Value, completion: Completion, output?: Value]
type Verdict = RecordingVerdict['verdict']

/** Returns the history of one client that makes the calls in sequence. */
function createHistory(...calls: readonly Call[]): History<Value> {
  let process = 0
  return calls.flatMap(
    ([f, input, type, output = input], i): History<Value> => [
      { index: 2 * i, process, type: 'invoke', f, value: input, ...(process > 0 && { clientProcess: 0 }) },
      { index: 2 * i + 1, process: type === 'info' ? process++ : process, type, f, value: output },
    ],
  )
}

const read = (output: Value, completion: Completion = 'ok'): Call => ['read', null, completion, output]
const write = (input: Value, completion: Completion = 'ok', output: Value = null): Call => ['write', input, completion, output]
const transact = (completion: Completion, ...steps: Value[]): Call => ['txn', steps, completion]

/** Runs a test of a user, and returns whether it passed, the caveats that it printed, and its error. */
async function runTest(test: () => unknown): Promise<{ passes: boolean; printed: string[]; message: string }> {
  const printed: string[] = []
  const warn = vi.spyOn(console, 'warn').mockImplementation((line: string) => void printed.push(line.replace(/^.*?: /, '')))
  try {
    await test()
    return { passes: true, printed, message: '' }
  } catch (error) {
    return { passes: false, printed, message: `${error}\n${(error as Error).cause}` }
  } finally {
    warn.mockRestore()
  }
}

/** The verdict and caveats of one history, with a method for each way in which an entry point reports them. */
class Agreement {
  readonly #checked: RecordingVerdict
  readonly #lines: readonly string[]
  /** The verdict after the gaps. */
  readonly #verdict: Verdict

  /** @param names the names of the gaps, followed by `untested` or `warning` for each other caveat */
  constructor(checked: RecordingVerdict, verdict: Verdict, names: readonly string[]) {
    const { gaps, untested, warnings } = checked.caveats
    const found = [...gaps.map(({ name }) => name), ...untested.map(() => 'untested'), ...warnings.map(() => 'warning')]
    expect([checked.verdict, found]).toEqual([verdict, names])
    this.#checked = checked
    this.#lines = formatCaveats(checked.caveats)
    this.#verdict = verdict === 'holds' && gaps.length > 0 ? 'unknown' : verdict
  }

  /** The options that accept every gap. */
  get accepting(): { accept: string[] } {
    return { accept: this.#checked.caveats.gaps.map(({ name }) => name) }
  }

  expectResult({ verdict, untested = [], ...caveats }: Caveats & { verdict?: string | undefined }): void {
    // An undecided level is listed by its name.
    const lines = formatCaveats({ ...caveats, untested: untested.filter((text) => text.includes(' ')) })
    expect({ verdict, lines }).toEqual({ verdict: this.#verdict, lines: this.#lines })
  }

  async expectTest(test: () => unknown, wanted: Verdict = 'holds'): Promise<void> {
    const { passes, printed, message } = await runTest(test)
    expect(passes, message).toBe(this.#verdict === wanted)
    if (passes) expect(printed).toEqual(this.#lines)
    else for (const name of this.accepting.accept) expect(message).toContain(name)
  }

  /** @param test accepts the gaps */
  async expectAccepted(test: () => unknown): Promise<void> {
    const { passes, printed } = await runTest(test)
    expect(passes).toBe(this.#checked.verdict === 'holds')
    if (passes) for (const name of this.accepting.accept) expect(printed.join()).toContain(`accepted gap: ${name}`)
  }

  expectCluster({ gaps, summary }: Caveats & { summary: string }): void {
    expect(gaps).toEqual([])
    for (const text of this.#checked.caveats.untested) expect(summary).toContain(text)
  }

  /** Checks a file with the command, and as a job of a queue worker. */
  async expectCommand(path: string, flags: Readonly<Record<string, string>>): Promise<void> {
    const argv = ['verify', path, '--json', ...Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value])]
    const { status, stdout } = await runCli(argv)
    this.expectResult(JSON.parse(stdout))
    expect(status).toBe({ holds: 0, violated: 1, unknown: 3, inapplicable: 3 }[this.#verdict])
    if (this.#verdict !== this.#checked.verdict)
      expect((await runCli([...argv, ...this.accepting.accept.flatMap((name) => ['--accept', name])])).status).toBe(0)
    const options = parseHistoryJobOptions({ ...flags, algorithm: 'auto', time: 60_000 })
    const task = { parts: [{ path, file: path }], flags: options, printing: null, isBrief: false, edition: {} }
    this.expectResult(((await runHistoryJob(task, { cwd: folder } as Io)) as CheckedHistory).document)
  }

  expectDatabase({ verdicts, caveats }: ReturnType<typeof checkOperations>): void {
    expect(Object.values(verdicts)).toEqual([this.#verdict === 'inapplicable' ? 'unknown' : this.#verdict])
    expect(formatCaveats(caveats)).toEqual(this.#lines)
  }

  expectMaelstrom(workload: Workload, history: History<Value>): void {
    const { verdict, checked, review } = workload.check({ history } as ObservedRun, { level: 'serializable' })
    const { gaps, untested } = this.#checked.caveats
    expect({ verdict, ...review }).toMatchObject({ verdict: this.#checked.verdict, gaps, untested })
    if (verdict === 'holds') expect(checked === 0).toBe(gaps.length > 0)
  }

  expectReplay({ violated, text }: HistoryFinding): void {
    expect(violated).toBe(this.#checked.verdict === 'violated')
    for (const scope of this.#checked.caveats.untested) expect(text).toContain(scope)
    for (const { cause } of this.#checked.caveats.gaps) expect(text).not.toContain(cause)
  }
}

interface ObjectCase {
  readonly model?: string
  readonly level?: LevelName
  readonly initial?: Value
}

it.each<[string, Call[], Verdict, string[], ObjectCase?]>([
  ['a read sees a write', [write(1), read(1)], 'holds', []],
  ['a read misses a write', [write(1), read(null)], 'violated', []],
  ['every write fails', [write(1, 'fail'), read(null)], 'holds', ['no-updates']],
  ['every write fails at a weak level', [write(1, 'fail'), read(null), read(null)], 'holds', ['no-updates'], { level: 'monotonic-reads' }],
  ['every write times out unseen', [write(1, 'info'), read(5)], 'holds', ['no-updates'], { initial: 5 }],
  ['a read sees a write that timed out', [write(1, 'info'), read(1)], 'holds', []],
  ['a read sees a write that failed', [write(1, 'fail'), read(1)], 'violated', []],
  ['every read fails', [write(1), read(null, 'fail')], 'holds', ['no-reads']],
  ['every call fails', [write(1, 'fail'), read(null, 'info')], 'unknown', ['no-reads', 'no-updates']],
  ['a session has one successful call', [write(1, 'fail'), read(null)], 'inapplicable', ['no-updates'], { level: 'read-your-writes' }],
  [
    'every enqueue is refused',
    [
      ['enqueue', 1, 'ok', false],
      ['dequeue', null, 'ok'],
    ],
    'holds',
    ['no-updates'],
    { model: 'queue' },
  ],
  [
    'a dequeue sees an enqueue that timed out',
    [
      ['enqueue', 1, 'info'],
      ['dequeue', null, 'ok', 1],
    ],
    'holds',
    [],
    { model: 'queue' },
  ],
  [
    'a set stays empty',
    [
      ['add', 1, 'info'],
      ['contains', 1, 'ok', false],
    ],
    'holds',
    ['no-updates'],
    { model: 'set' },
  ],
  ['a counter shows an add that timed out', [['add', 2, 'info'], read(2)], 'holds', [], { model: 'counter' }],
  ['a write returns a version', [write(1, 'ok', { version: 1 }), read(1)], 'holds', ['untested']],
  ['an add echoes its argument', [['add', 2, 'ok'], read(2)], 'holds', ['untested'], { model: 'counter' }],
  ['a read returns an error', [write(1), read({ error: 'busy' })], 'violated', ['warning']],
  ['there is one final read', [write(1), read(1)], 'holds', ['untested'], { level: 'eventual' }],
  ['a deleted key reads as 0', [write(1), ['delete', null, 'ok'], read(0)], 'violated', ['warning'], { model: 'key-value', initial: 0 }],
])(
  'the entry points for objects agree if %s',
  async (_, calls, verdict, kinds, { model = 'register', level = 'linearizable', ...options } = {}) => {
    const [history, spec] = [createHistory(...calls), specs.get(model) as Spec]
    const agreement = new Agreement(checkRecordedConsistency(history, level, spec, options), verdict, kinds)
    agreement.expectResult(verify(history, spec, { level, ...options }))
    await agreement.expectTest(() => assertConsistency(history, level, spec, options))
    await agreement.expectAccepted(() => assertConsistency(history, level, spec, { ...options, ...agreement.accepting }))
    await agreement.expectTest(() => expect(history).toSatisfy(level, spec, options))
    await agreement.expectTest(() => expect(history).not.toSatisfy(level, spec, options), 'violated')
    for (const save of [join(folder, 'objects.jsonl'), join(folder, 'objects.edn')]) {
      checkRecordedConsistency(history, level, spec, { ...options, save }).save()
      for (const stream of level === 'linearizable' ? [false, true] : [false]) {
        const { results, ...caveats } = verifyFile(save, { levels: [level], stream })
        agreement.expectResult({ verdict: results[0]?.verdict, ...caveats })
      }
      await agreement.expectCommand(save, { level })
    }
    if ('initial' in options) return
    agreement.expectDatabase(checkOperations(model, history, spec, [level]))
    if (spec === register) agreement.expectReplay(checkRegister(history, level))
    if (spec === register && level === 'linearizable') agreement.expectMaelstrom(linKv, history)
  },
)

const [readNothing, readOne, writeOne] = [
  ['r', 'x', null],
  ['r', 'x', 1],
  ['w', 'x', 1],
]

it.each<[string, Call[], Verdict, string[]]>([
  ['a read sees a write', [transact('ok', writeOne), transact('ok', readOne)], 'holds', []],
  ['a read sees an aborted write', [transact('fail', writeOne), transact('ok', readOne)], 'violated', []],
  ['every writer aborts', [transact('fail', readNothing, writeOne), transact('ok', readNothing)], 'holds', ['no-updates']],
  ['every write throws before it is recorded', [transact('fail', readNothing), transact('ok', readNothing)], 'holds', ['no-updates']],
  ['every writer times out unseen', [transact('info', writeOne), transact('ok', readNothing)], 'holds', ['no-updates']],
  ['a read sees a write that timed out', [transact('info', writeOne), transact('ok', readOne)], 'holds', []],
  ['a read sees an append that timed out', [transact('info', ['append', 'x', 1]), transact('ok', ['r', 'x', [1]])], 'holds', []],
  [
    'only the initial rows are written',
    [['init', { x: 1 }, 'ok'], transact('fail', ['w', 'x', 2]), transact('ok', readOne)],
    'holds',
    ['no-updates'],
  ],
  ['every reader aborts', [transact('ok', writeOne), transact('fail')], 'holds', ['no-reads']],
  ['nothing commits', [transact('fail', readNothing, writeOne)], 'unknown', ['no-reads', 'no-updates']],
])('the entry points for transactions agree if %s', async (_, calls, verdict, kinds) => {
  const [history, save, level] = [createHistory(...calls), join(folder, 'transactions.edn'), 'serializable'] as const
  const checked = checkRecordedIsolation(history, level, { save })
  const agreement = new Agreement(checked, verdict, kinds)
  const direct = verifyIsolation(tableOf(transactionsOf(history)), { levels: [level] })
  agreement.expectResult({ verdict: direct.levels[0]?.verdict, ...direct })
  await agreement.expectAccepted(() => assertSerializable(history, agreement.accepting))
  await agreement.expectTest(() => assertSerializable(history))
  await agreement.expectTest(() => expect(history).toBeSerializable())
  await agreement.expectTest(() => expect(history).not.toBeSerializable(), 'violated')
  checked.save()
  const { result, ...caveats } = verifyTransactionsFile(save, { levels: [level] })
  agreement.expectResult({ verdict: result.levels[0]?.verdict, ...caveats })
  await agreement.expectCommand(save, { level })
  // Generated workloads never declare initial rows.
  if (history[0]?.f === 'init') return
  agreement.expectDatabase(checkTransactions('test', { history, listStatements: () => [] } as unknown as TransactionLog, [level], level))
  agreement.expectMaelstrom(txnRwRegister, history)
  agreement.expectReplay(checkIsolationLevel(history, level))
})

const transfer: Call = ['transfer', { from: 0, to: 1, amount: 1 }, 'info']
const readGroup = (x: Value): Call => transact('ok', ['r', 'x', x], ['r', 'y', null])

it.each<[WorkloadName, string, Call[], Verdict, string[]]>([
  ['counter', 'an add is lost', [['add', 1, 'ok'], read(0)], 'violated', []],
  ['counter', 'nothing is read', [['add', 1, 'ok']], 'holds', ['no-reads']],
  ['counter', 'every add fails', [['add', 1, 'fail'], read(0)], 'holds', ['no-updates']],
  ['counter', 'a read sees an add that timed out', [['add', 1, 'info'], read(1)], 'holds', []],
  ['counter', 'a read returns nil after an add', [['add', 1, 'ok'], read(null), read(1)], 'holds', ['unclear-meaning:nil']],
  ['counter', 'a read returns nil before any add', [read(null), ['add', 1, 'ok'], read(1)], 'holds', ['untested']],
  ['bank', 'every transfer times out unseen', [read([5, 5]), transfer, read([5, 5])], 'holds', ['no-updates']],
  ['bank', 'a read sees a transfer that timed out', [read([5, 5]), transfer, read([4, 6])], 'holds', []],
  ['long-fork', 'every write fails', [transact('fail', writeOne), readGroup(null), readGroup(null)], 'holds', ['no-updates']],
  ['long-fork', 'a read sees a write that timed out', [transact('info', writeOne), readGroup(null), readGroup(1)], 'holds', []],
  ['set', 'every add fails', [['add', 1, 'fail'], read([])], 'unknown', []],
])('the entry points for the workload %s agree if %s', async (model, _, calls, verdict, kinds) => {
  const [history, save] = [createHistory(...calls), join(folder, 'workload.edn')]
  const checked = checkRecordedInvariant(history, model, { save })
  const agreement = new Agreement(checked, verdict, kinds)
  agreement.expectResult(workloads[model](history))
  await agreement.expectTest(() => assertInvariant(history, model))
  await agreement.expectTest(() => expect(history).toKeepInvariant(model))
  await agreement.expectAccepted(() => assertInvariant(history, model, agreement.accepting))
  checked.save()
  const { decision, ...caveats } = verifyWorkloadFile(save, { model })
  agreement.expectResult({ verdict: decision.verdict, ...caveats })
  await agreement.expectCommand(save, { model, level: 'invariant' })
})

/** The update of a system whose state is one value. */
type Update = (cell: { value: number | null }, input: number) => unknown

const store: Update = (cell, input) => void Object.assign(cell, { value: input })
const refuse = (): never => {
  throw new Error('read-only')
}

describe.each<[string, string, Update, Verdict, string[]]>([
  ['is correct', 'register', store, 'holds', []],
  ['loses writes', 'register', () => {}, 'violated', []],
  ['refuses some writes', 'register', (cell, input) => (input % 2 === 0 ? refuse() : store(cell, input)), 'holds', []],
  ['refuses every write', 'register', refuse, 'holds', ['no-updates']],
  ['returns versions', 'register', (cell, input) => store(cell, input) ?? { version: 1 }, 'holds', ['untested']],
  ['returns the argument of add', 'counter', (cell, input) => store(cell, Number(cell.value) + input) ?? input, 'violated', []],
])('a system that %s', (_, model, update, verdict, kinds) => {
  const spec = specs.get(model) as Spec
  const f = spec === register ? 'write' : 'add'
  const start = () => ({ value: spec.initial as number | null })
  const errors = () => 'fail' as const

  // `eventual` does not check the results of updates.
  const verdictAt = (level: LevelName): Verdict => (level === 'eventual' && model === 'counter' ? 'holds' : verdict)

  async function recordAgreement(level: LevelName = 'linearizable'): Promise<Agreement> {
    const [record, cell] = [recorder({ errors }), start()]
    const client = record.client()
    for (const input of [1, 2, 5]) await client.call(f, input, () => update(cell, input)).catch(() => {})
    for (const reader of [client, record.client()]) await reader.call('read', null, () => cell.value, { final: true })
    return new Agreement(checkRecordedConsistency(record, level, spec), verdictAt(level), kinds)
  }

  it('gets the verdict of its recorded history from fast-check', async () => {
    const property = linearizable(spec, {
      commands: { read: fc.constant(null), [f]: fc.integer({ min: 1, max: 9 }) },
      system: (schedule) => {
        const cell = start()
        return schedule({ read: async () => cell.value, [f]: async (input: number) => update(cell, input) }) as never
      },
      interleavings: 2,
      errors,
    })
    await (await recordAgreement()).expectTest(() => fc.assert(property, { numRuns: 25, seed: 1, endOnFailure: true }))
  })

  it.each(['linearizable', 'sequential', 'eventual'] as const)(
    'gets the verdict of its recorded history from checkCluster at %s',
    async (level) => {
      const agreement = await recordAgreement(level)
      const calls = { read: (cell: ReturnType<typeof start>) => cell.value, [f]: update }
      const check = () =>
        checkCluster({ nodes: 1, runs: 10, faults: [], start, calls, errors, consistency: { spec, levels: [level] }, quiet: true })
      if (update === refuse) await expect(check()).rejects.toThrow('write never succeeded')
      else if (verdictAt(level) === 'violated') await expect(check()).rejects.toThrow(`${level} is violated`)
      else agreement.expectCluster(await check())
    },
  )

  it('gets the verdict of its recorded history from the short form of checkCluster', async () => {
    const agreement = await recordAgreement()
    const calls = { read: (cell: ReturnType<typeof start>) => cell.value, [f]: update }
    const check = () => checkCluster({ nodes: 1, runs: 10, faults: [], start, calls, errors, linearizable: spec, quiet: true })
    // The search is stricter than the review: it rejects any call that never succeeds, and reports its error.
    if (update === refuse) await expect(check()).rejects.toThrow('write never succeeded')
    else if (verdict === 'violated') await expect(check()).rejects.toThrow('not linearizable')
    else agreement.expectCluster(await check())
  })

  if (spec === register && !kinds.includes('untested'))
    it('passes defineSystem only if its writes succeed and are visible', async () => {
      const system = defineSystem({
        model: 'transactions',
        guarantee: 'read-uncommitted',
        start: () => new Map<string, ReturnType<typeof start>>(),
        begin: () => new Map<string, ReturnType<typeof start>>(),
        read: (own, key, cells) => (own.get(key) ?? cells.get(key))?.value,
        write: (own, key, value) => update(own.set(key, start()).get(key) as ReturnType<typeof start>, value),
        commit: (own, cells) => {
          for (const [key, cell] of own) cells.set(key, cell)
        },
        rollback: () => {},
      })
      const result = await system.check({ schedules: 1 })
      expect([result.verdict === 'holds', result.warnings]).toEqual([update === store, []])
    })
})

describe('a recorder', () => {
  it('has a gap if most of its calls are pending', async () => {
    const record = recorder()
    await record.client().call('write', 1, () => {})
    await record.client().call('read', null, () => 1)
    for (const _ of [1, 2, 3]) void record.client().call('read', null, () => new Promise(() => {}))
    expect(() => assertLinearizable(record, register)).toThrow('mostly-unanswered')
    expect(verify(record.history, register).gaps).toMatchObject([{ remedy: 'Await the calls.' }])
  })

  it('of transactions orders writes by its clock, in memory and in its files', async () => {
    const [record, path] = [transactionRecorder(), join(folder, 'skew.edn')]
    for (const key of ['x', 'y']) await record.run('setup', (t) => t.write(key, 50))
    const audit = record.begin('audit')
    audit.read('x', 50)
    await record.run('transfer', (t) => [t.write('x', 10), t.write('y', 90)])
    audit.read('y', 90)
    audit.commit()
    for (const recorded of [record, record.history]) expect(() => assertSerializable(recorded)).toThrow("versions: 'any'")
    assertSerializable(record, { versions: 'any' })
    record.save(path)
    const argv = ['verify', path, '--level', 'serializable']
    expect([(await runCli(argv)).status, (await runCli([...argv, '--versions', 'any'])).status]).toEqual([1, 0])
  })
})

describe('a session guarantee that was not tested', () => {
  it('blames the clients only if none has two calls', () => {
    const history = createHistory(read(null), read(null, 'fail'))
    const separate = history.map((event) => ({ ...event, process: event.index >> 1 }))
    expect(verify(separate, register, { level: 'monotonic-reads' }).summary).toContain('no client has two operations')
    expect(verify(history, register, { level: 'monotonic-reads' }).summary).toContain('one failed')
  })

  it('has a gap if the skipped reads of nil violate it', () => {
    const path = join(folder, 'vanishing.edn')
    const events = createHistory(write(1), read(1), read(null)).map((event) => ({ ...event, process: Number(event.f === 'read') }))
    writeFileSync(path, writeHistory(events, 'jepsen-edn').replace(/^;.*/, ''))
    expect(verifyFile(path, { levels: ['monotonic-reads'] }).gaps).toMatchObject([{ name: 'unclear-meaning:nil' }])
  })
})

describe('the deliberate exceptions', () => {
  const unwritten = createHistory(write(1, 'fail'), read(null))

  it('verifyOperations and LinearizabilityStream give the formal verdict', () => {
    expect(verifyOperations(operationsOf(unwritten, register), register)).toMatchObject({ verdict: 'holds', warnings: [] })
    const stream = new LinearizabilityStream(register)
    for (const event of unwritten) stream.push(event)
    expect(stream.end().verdict).toBe('holds')
  })

  it('a file that does not state its initial value may have started with another', () => {
    const [history, path] = [createHistory(read(5)), join(folder, 'unstated.edn')]
    saveHistory(history, path)
    expect(verify(history, register).verdict).toBe('violated')
    for (const stream of [false, true]) expect(verifyFile(path, { stream }).results[0]?.decision).toMatchObject({ limit: 'initial' })
  })

  it('verifyIsolation assumes no earlier rows, and does not say what a pass reorders', () => {
    const existing = createHistory(transact('ok', readOne))
    expect(verifyIsolation(tableOf(transactionsOf(existing))).levels[0]?.verdict).toBe('violated')
    expect(checkRecordedIsolation(existing, 'serializable').verdict).toBe('unknown')
    const stale = createHistory(transact('ok', writeOne), transact('ok', readNothing))
    expect(verifyIsolation(tableOf(transactionsOf(stale)), { levels: ['serializable'] }).untested).toEqual([])
    expect(checkRecordedIsolation(stale, 'serializable').caveats.untested).toEqual([expect.stringContaining('one client')])
  })

  it('a fast-check property only mentions vacuity before its 20th program, since it learns too late which is the last', async () => {
    const check = async (numRuns: number, refusedRuns = numRuns): Promise<void> => {
      let runs = 0
      const property = linearizable(register, {
        commands: { read: fc.constant(null), write: fc.constant(1) },
        system: (schedule) => {
          let value: number | null = null
          const store = (): void => {
            value = 1
          }
          return schedule({ read: async () => value, write: async () => (runs < refusedRuns ? refuse() : store()) })
        },
        interleavings: 1,
        errors: () => 'fail',
      })
      property.beforeEach(() => setImmediate()).afterEach(() => setImmediate(void runs++))
      await fc.assert(property, { numRuns, seed: 1, endOnFailure: true })
      await setImmediate()
    }
    expect(await runTest(() => check(19))).toMatchObject({ passes: true, printed: [expect.stringContaining('No update succeeded')] })
    expect(await runTest(() => check(19, 5))).toMatchObject({ passes: true, printed: [] })
    expect((await runTest(() => check(20))).message).toContain('No update succeeded')
  })

  it('a generated workload is vacuous even if it has tried no update', () => {
    const history = createHistory(read(null))
    expect(verify(history, register)).toMatchObject({ verdict: 'holds', warnings: [] })
    expect(checkOperations('reads', history, register, ['linearizable']).verdicts).toEqual({ linearizable: 'unknown' })
    expect(linKv.check({ history } as ObservedRun, {}).checked).toBe(0)
  })

  it('a replay may prevent an anomaly by refusing every write', () => {
    expect(checkRegister(unwritten, 'linearizable')).toEqual({ violated: false, text: 'linearizable holds' })
  })

  it('checkCluster has a gap if no read is ever tried, however short its histories are', async () => {
    const options = { nodes: 1, runs: 2, faults: [], start: () => ({}), calls: { write: () => {} }, linearizable: register, quiet: true }
    await expect(checkCluster(options)).rejects.toThrow('untested-property:linearizable')
  })

  it('a fast-check property fails if no result of any of its programs depends on an update', async () => {
    const property = linearizable(register, {
      commands: { write: fc.constant(1) },
      system: (schedule) => schedule({ write: async () => {} }),
      interleavings: 1,
    })
    expect((await runTest(() => fc.assert(property, { numRuns: 100, seed: 1, endOnFailure: true }))).message).toContain(
      'No result depends on an update',
    )
  })

  it('checkCluster requires the final reads to agree about a write whose outcome is unknown', async () => {
    const history = createHistory(write(1, 'info'), read(1), read(null)).map((event) => ({ ...event, final: true }))
    expect(verify(history, register, { level: 'eventual' }).verdict).toBe('holds')
    const calls = {
      write: (cell: { value: number | null }, input: number) => store(cell, input) ?? refuse(),
      read: ({ value = null }) => value,
    }
    const consistency = { spec: register, levels: ['eventual'] } as const
    await expect(checkCluster({ start: () => ({ value: null }), calls, consistency, faults: [], quiet: true })).rejects.toThrow(
      'divergent reads',
    )
  })

  it('only a recorder shows that a call is still pending', async () => {
    const record = recorder()
    const client = record.client()
    await client.call('write', 1, () => null)
    await client.call('read', null, () => 1)
    void client.call('read', null, () => new Promise(() => {}))
    expect((await runTest(() => assertLinearizable(record, register))).printed).toEqual([expect.stringContaining('pending')])
    expect((await runTest(() => assertLinearizable([...record.history], register))).printed).toEqual([])
  })
})

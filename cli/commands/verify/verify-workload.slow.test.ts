import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { hasClones, locateUpstream, skipNote } from '../../../core/testing/upstream.ts'
import { runCli } from '../../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'verify-workload-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes a history and returns its name. Each event has the form `process type f value`. */
function file(name: string, ...events: readonly string[]): string {
  const lines = events.map((event) => {
    const [process, type, f, ...value] = event.split(' ')
    return `{:process ${process}, :type :${type}, :f :${f}, :value ${value.length === 0 ? 'nil' : value.join(' ')}}\n`
  })
  writeFileSync(join(folder, name), lines.join(''))
  return name
}

const verify = (...argv: readonly string[]) => runCli(['verify', ...argv], { cwd: folder })
const documentOf = async (...argv: readonly string[]) => JSON.parse((await verify(...argv, '--json')).stdout)
const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ')

const opening = ['0 invoke read', '0 ok read {0 50, 1 50}']
const moved = ['1 invoke transfer {:from 0, :to 1, :amount 5}', '1 ok transfer {:from 0, :to 1, :amount 5}']
const shows = (balances: string): string[] => ['0 invoke read', `0 ok read {${balances}}`]
const added = (process: number, value: number): string[] => [`${process} invoke add ${value}`, `${process} ok add ${value}`]
const sees = (process: number, value: string): string[] => [`${process} invoke read`, `${process} ok read ${value}`]
const txn = (process: number, steps: string): string[] => [
  `${process} invoke txn ${steps.replaceAll(/(\[:r \S+) [^\]]+/g, '$1 nil')}`,
  `${process} ok txn ${steps}`,
]
const sent = (process: number, message: number, offset: number): string[] => [
  `${process} invoke send [[:send 1 ${message}]]`,
  `${process} ok send [[:send 1 [${offset} ${message}]]]`,
]
const polled = (process: number, messages: string): string[] => [
  `${process} invoke poll [[:poll]]`,
  `${process} ok poll [[:poll {1 [${messages}]}]]`,
]

const good = {
  bank: file('bank-good.edn', ...opening, ...moved, ...shows('0 45, 1 55')),
  counter: file('counter-good.edn', ...added(0, 2), ...sees(1, '2')),
  set: file('set-good.edn', ...added(0, 2), ...sees(1, '[2]')),
  'long-fork': file(
    'fork-good.edn',
    ...txn(0, '[[:w 0 1]]'),
    ...txn(1, '[[:w 1 1]]'),
    ...txn(2, '[[:r 0 1] [:r 1 nil]]'),
    ...txn(3, '[[:r 0 1] [:r 1 1]]'),
  ),
  kafka: file('kafka-good.edn', ...sent(0, 7, 0), ...sent(1, 8, 3), ...polled(2, '[0 7] [3 8]')),
}

const planted = [
  [
    'a lost transfer',
    'bank',
    [...opening, ...moved, ...shows('0 45, 1 50')],
    'wrong-total',
    'account 0 reflects the transfer of 5 from 0 to 1 (event 2), but account 1 does not',
  ],
  [
    'a doubled transfer',
    'bank',
    [...opening, ...moved, ...shows('0 45, 1 60')],
    'wrong-total',
    'account 1 reflects the transfer of 5 from 0 to 1 (event 2) twice, account 0 once',
  ],
  [
    'a read skew',
    'bank',
    [...opening, ...moved, ...shows('0 45, 1 50'), ...shows('0 45, 1 55')],
    'wrong-total',
    'totals 100 again, which indicates read skew',
  ],
  ['an overdraft', 'bank', [...opening, ...shows('0 101, 1 -1')], 'negative-balance', 'returned -1 in account 1'],
  [
    'an unknown account',
    'bank',
    [...opening, ...shows('0 50, 1 40, 2 10')],
    'wrong-accounts',
    'returned account 2, which no earlier event mentions',
  ],
  [
    'a lost add',
    'counter',
    [...added(0, 2), ...added(0, 3), ...sees(1, '3')],
    'read-too-low',
    'was at least 5 throughout the read, which began at event 4: 2 too low',
  ],
  ['a duplicated add', 'counter', [...added(0, 2), ...sees(1, '4')], 'read-too-high', 'was at most 2 throughout the read: 2 too high'],
  [
    'a lost element',
    'set',
    [...added(0, 2), ...added(0, 3), ...sees(1, '[3]')],
    'lost-element',
    '2 was added by process 0 (acknowledged at event 1)',
  ],
  [
    'a failed element',
    'set',
    ['0 invoke add 2', '0 fail add 2', ...added(1, 3), ...sees(1, '[3 2]')],
    'G1a',
    'but its add by process 0 (event 0) failed',
  ],
  [
    'a duplicate element',
    'set',
    [...added(0, 2), ...sees(1, '[2 2]')],
    'duplicate-elements',
    'returned 2 more than once; it was added once',
  ],
  [
    'a long fork',
    'long-fork',
    [...txn(0, '[[:w 0 1]]'), ...txn(1, '[[:w 1 1]]'), ...txn(2, '[[:r 0 1] [:r 1 nil]]'), ...txn(3, '[[:r 0 nil] [:r 1 1]]')],
    'long-fork',
    'no order of the two writes explains both',
  ],
  [
    'a lost message',
    'kafka',
    [...sent(0, 7, 0), ...sent(1, 8, 3), ...polled(2, '[3 8]')],
    'lost-write',
    'process 0 sent 7 at offset 0 of 1, but it was never polled',
  ],
] as const

describe('verify of workloads', () => {
  it.each(Object.entries(good))('exits with 0 when the %s invariant holds', async (model, name) => {
    const { status, stdout, stderr } = await verify(name, '--model', model, '--level', 'invariant')
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    expect(stdout).toMatch(new RegExp(`^✓ the ${model} invariant holds: ${name}\n`))
  })

  it.each(planted)('reports %s in a %s with its events, and exits with 1', async (what, model, events, name, sentence) => {
    const planted = file(`${what.replaceAll(' ', '-')}.edn`, ...events)
    const { status, stdout } = await verify(planted, '--model', model, '--level', 'invariant')
    expect(status).toBe(1)
    expect(stdout).toMatch(new RegExp(`^✗ the ${model} invariant is violated: ${planted}\n`))
    expect(stdout).toMatch(new RegExp(`^${name}(,|$)`, 'm'))
    expect(oneLine(stdout)).toContain(sentence)
    expect(stdout).toContain(`event ${events.length - 1}  process `)
    for (const line of stdout.split('\n')) expect(line.length).toBeLessThanOrEqual(80)
    const { verdict, level, evidence } = await documentOf(planted, '--model', model, '--level', 'invariant')
    expect({ verdict, level }).toEqual({ verdict: 'violated', level: 'invariant' })
    expect(evidence.sentence).toContain(sentence)
    expect(evidence.counts).toEqual({ [name]: 1 })
    const [finding] = evidence.findings
    expect(finding.name).toBe(name)
    const shown = finding.events.map(({ index, type }: { index: number; type: string }) => [index, type])
    expect(shown).toContainEqual([events.length - 1, 'ok'])
  })

  it.each(Object.entries(good))('detects the %s workload from its operations and read values', async (model, name) => {
    expect((await documentOf(name, '--level', 'invariant')).model).toBe(model)
  })

  it('checks linearizability of set and bank unless --level invariant is given', async () => {
    // Stale: the second read began after the first, which saw more, had ended.
    const stale = file('stale.edn', ...added(0, 2), ...sees(1, '[]'), ...sees(1, '[2]'))
    expect(await documentOf(stale, '--model', 'set')).toMatchObject({ level: 'linearizable', verdict: 'violated' })
    expect(await documentOf(stale, '--model', 'set', '--level', 'invariant')).toMatchObject({ verdict: 'holds' })
    expect(await documentOf(good.bank, '--model', 'bank')).toMatchObject({ level: 'linearizable', verdict: 'holds' })
    expect(await documentOf(good['long-fork'], '--model', 'long-fork')).toMatchObject({ level: 'invariant', verdict: 'holds' })
    expect(await documentOf(good['long-fork'])).toMatchObject({ model: 'rw-register', level: 'strict-serializable' })
  })

  it('is unknown for a counter or a set without reads', async () => {
    const adds = file('adds.edn', ...added(0, 2))
    const counter = await verify(adds, '--model', 'counter', '--level', 'invariant')
    expect(counter.status).toBe(3)
    expect(counter.stdout).toContain('no read of the counter completed, so its 1 add could not be checked')
    const set = await verify(adds, '--model', 'set', '--level', 'invariant')
    expect(set.status).toBe(3)
    expect(set.stdout).toContain('? unknown whether the set invariant holds: adds.edn')
    expect(set.stdout).toContain('no completed read of a set with 1 acknowledged element')
  })

  it('applies --negative-balances and --initial', async () => {
    const overdrawn = file('overdrawn.edn', ...opening, ...shows('0 101, 1 -1'))
    const bank = (...argv: string[]) => documentOf(...argv, '--model', 'bank', '--level', 'invariant')
    expect((await bank(overdrawn, '--negative-balances')).verdict).toBe('holds')
    expect((await bank(good.bank, '--initial', '100')).verdict).toBe('holds')
    expect((await bank(good.bank, '--initial', '101')).verdict).toBe('violated')
    expect((await bank(good.bank, '--initial', '{"0": 100, "1": 0}')).verdict).toBe('holds')
    expect((await bank(good.bank, '--initial', '{"0": 100}')).evidence.counts).toEqual({ 'wrong-accounts': 1 })
    expect((await documentOf(good.counter, '--level', 'invariant', '--initial', '1')).verdict).toBe('violated')
    const filled = file('filled.edn', ...added(0, 2), ...sees(1, '[2 7]'), ...sees(1, '[2]'))
    expect((await documentOf(filled, '--level', 'invariant')).evidence.counts).toEqual({ 'unexpected-element': 1 })
    expect((await documentOf(filled, '--level', 'invariant', '--initial', '[7]')).evidence.sentence).toContain('7 was in the initial set')
    const { stdout } = await verify(overdrawn, '--model', 'bank', '--level', 'invariant', '--negative-balances', '--initial', '100')
    expect(stdout).toContain('parsed 4 events; using --initial 100, --negative-balances')
  })

  it('lists three findings of a kind in text and ten in JSON, with the total count', async () => {
    const lost = file('lost.edn', ...Array.from({ length: 12 }, (_, i) => added(0, i)).flat(), ...sees(1, '[]'))
    const { stdout } = await verify(lost, '--model', 'set', '--level', 'invariant')
    expect(stdout).toContain('lost-element (12)\n')
    expect(stdout.match(/was added by process 0/g)).toHaveLength(3)
    expect(stdout).toContain('7 more are listed by --json')
    const { evidence } = await documentOf(lost, '--model', 'set', '--level', 'invariant')
    expect([evidence.findings.length, evidence.counts['lost-element']]).toEqual([10, 12])
  })

  it('counts stale set elements without reporting a violation', async () => {
    const late = file('late.edn', ...added(0, 2), ...sees(1, '[]'), ...sees(1, '[2]'))
    const { status, stdout } = await verify(late, '--model', 'set', '--level', 'invariant')
    expect(status).toBe(0)
    expect(stdout).toContain('also counted, but not violations: stale-element 1')
  })

  it('prints one line for each of several files', async () => {
    const lost = file('one-lost.edn', ...added(0, 2), ...sees(1, '[]'))
    const never = file('never.edn', ...added(0, 2), '1 invoke add 3', '1 info add 3')
    const { status, stdout } = await verify(good.set, lost, never, '--model', 'set', '--level', 'invariant')
    expect(status).toBe(1)
    expect(stdout).toMatch(/^✓ set-good\.edn: the set invariant holds, 2 operations, \d+\.\d+ s$/m)
    expect(stdout).toMatch(
      /^✗ one-lost\.edn: the set invariant is violated, 2 operations, \d+\.\d+ s: lost element: 2 was added by process 0/m,
    )
    expect(stdout).toMatch(/^\? never\.edn: unknown whether the set invariant holds, 2 operations, \d+\.\d+ s: no completed read/m)
    expect(stdout).toMatch(/3 files: 1 hold, 1 violated, 1 unknown/)
  })

  it('honours FORCE_COLOR and NO_COLOR', async () => {
    const argv = ['verify', good.set, '--model', 'set', '--level', 'invariant']
    expect((await runCli(argv, { cwd: folder, env: { FORCE_COLOR: '1' } })).stdout).toContain('\x1b[')
    expect((await runCli(argv, { cwd: folder, outputTerminal: 80, env: { NO_COLOR: '1' } })).stdout).not.toContain('\x1b[')
  })

  it('checks each key separately with --independent', async () => {
    const keys = file('keys.edn', '0 invoke add [:x 2]', '0 ok add [:x 2]', '1 invoke read [:y nil]', '1 ok read [:y 0]')
    const { stdout, status } = await verify(keys, '--model', 'counter', '--level', 'invariant', '--independent')
    expect(status).toBe(0)
    expect(stdout).toContain('parsed 4 events, split by key')
  })

  writeFileSync(join(folder, 'plume.txt'), 'w(1,1,0,0)\nr(1,1,1,0)\n')
  const adds = file('only-adds.edn', ...added(0, 2))
  const torn = file('torn.edn', ...opening, '1 invoke transfer {:from 0}', '1 ok transfer {:from 0}')
  const words = file('words.edn', ...sees(0, '"a"'))
  writeFileSync(join(folder, 'evil.edn'), '{:process 0, :type :invoke, :f "a\\u001b[31mb", :value 1}\n')

  it.each([
    [
      [adds],
      'only-adds.edn: cannot infer the workload (its operations are add); choose one with --model: bank, counter, set, long-fork, kafka, broadcast',
    ],
    [[torn], 'torn.edn: event 2: transfer {from: 0}, expected {from, to, amount} with an integer amount, in the smallest unit'],
    [[words, '--model', 'counter'], 'words.edn: event 1: a read of a counter returned a, expected an integer'],
    [[good.bank, '--model', 'set'], 'error: bank-good.edn: event 2: set workload: unknown operation "transfer"; expected one of add, read'],
    [
      [good.bank, '--model', 'queue'],
      '--level invariant: applies only to --model bank, counter, set, long-fork, kafka, broadcast, not to queue',
    ],
    [[good.counter, '--initial', '0.5'], '--initial 0.5: the initial value of a counter must be an integer'],
    [
      [good.bank, '--initial', '"a"'],
      '--initial \'"a"\': the initial value of a bank must be balances such as {"0": 50, "1": 50}, or their total as an integer',
    ],
    [[good.bank, '--initial', '{"a": "b"}'], 'bank-good.edn: the initial balances of a bank must be a map of integers by account'],
    [[good.set, '--initial', '1'], '--initial 1: the initial value of a set must be a list of elements, such as [1, 2]'],
    [[good['long-fork'], '--initial', '1'], '--initial: does not apply to long-fork, whose keys start empty; remove it'],
    [[good.set, '--negative-balances'], '--negative-balances: applies only to the bank workload, not to set; remove it'],
    [[good.set, '--never-written', 'ignored'], '--never-written: applies only to levels other than invariant; remove it'],
    [[good['long-fork'], '--graph', 'fork.dot'], '--graph: applies only to levels other than invariant; remove it'],
    [
      ['plume.txt', '--model', 'long-fork'],
      'error: plume.txt: its transactions have no times; choose an isolation level, such as --level serializable',
    ],
    [['evil.edn', '--model', 'set'], 'evil.edn: event 0: '],
  ])('rejects %j with a one-line error', async (argv, message) => {
    const { status, stderr } = await verify(...argv, '--level', 'invariant')
    expect(status).toBe(2)
    expect(stderr).toContain(message)
    expect(stderr).not.toContain('\u001b')
    expect(stderr.trim().split('\n')).toHaveLength(1)
  })

  it.each([
    [
      ['--model', 'long-fork', '--level', 'linearizable'],
      'error: --level linearizable: long-fork supports only --level invariant; for isolation levels, use --model rw-register',
    ],
    [['--model', 'bank', '--negative-balances'], '--negative-balances: applies only to --level invariant; remove it'],
    [['--level', 'serializable', '--negative-balances'], '--negative-balances: applies only to --level invariant; remove it'],
    [['--level', 'invariants'], 'did you mean "invariant"?'],
  ])('rejects the combination %j', async (argv, message) => {
    const { status, stderr } = await verify(good.bank, ...argv)
    expect(status).toBe(2)
    expect(stderr).toContain(message)
  })

  it.skipIf(!hasClones).each([
    ['bank', 'bank.edn', 0],
    ['bank', 'bank.json', 0],
    ['bank', 'bank-negative-balances.json', 1],
    ['counter', 'counter.edn', 0],
    ['counter', 'counter.json', 0],
    ['set', 'set.edn', 0],
    ['long-fork', 'long-fork.edn', 1],
  ])(`checks the published %s history %s and exits with %i${skipNote}`, async (model, name, expected) => {
    const path = locateUpstream('elle-cli', `histories/jepsen/${name}`)
    // The histories of counters have no read.
    const accept = model === 'counter' ? ['--accept', 'no-reads'] : []
    const { status, stdout } = await verify(path, '--model', model, '--level', 'invariant', ...accept)
    expect(status).toBe(expected)
    expect(stdout).toContain(`the ${model} invariant ${expected === 0 ? 'holds' : 'is violated'}:`)
  })

  it('documents the workloads in the help', async () => {
    const { stdout } = await verify('--help')
    expect(oneLine(stdout)).toContain('with an invariant: bank, counter, set, long-fork, kafka, broadcast.')
    expect(stdout).toMatch(/^ {2}invariant {12}bank: every read/m)
  })
})

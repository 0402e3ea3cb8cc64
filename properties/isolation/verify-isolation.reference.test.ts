import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { useSteppingClock } from '../../core/testing/clock.ts'
import { effort } from '../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../core/testing/examples.ts'
import type { Value } from '../../core/value.ts'
import { collectLevelEvidence } from './evidence/level-evidence.ts'
import type { InferOptions } from './inference/inference.ts'
import { isolationLevels, meaningOf, strongest, weakest } from './lattice.ts'
import type { IsolationLevel } from './level.ts'
import type { LevelResult } from './result.ts'
import { tableOf } from './table/table-builder.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from './table/transaction.ts'
import { unconstrainedHistories } from './testing/arbitrary-reads.ts'
import { transactionsArb } from './testing/generate.ts'
import { generateTransactions } from './testing/generate-large.ts'
import { referenceLevels } from './testing/reference.ts'
import { parseTransactions } from './testing/written-transactions.ts'
import { decideIsolation } from './verify-isolation.ts'

const runs = effort(300)

const histories = {
  lists: transactionsArb({ kind: 'list', transactionsMax: 6, faults: true }),
  registers: transactionsArb({ kind: 'register', transactionsMax: 6, faults: true }),
  both: transactionsArb({ kind: 'mixed', transactionsMax: 6, faults: true }),
  nonsense: unconstrainedHistories,
} as const

/** Partial histories, from which some transactions have been removed. */
const parts = fc
  .tuple(fc.oneof(histories.lists, histories.registers, histories.both), fc.array(fc.nat(2), { minLength: 6, maxLength: 6 }))
  .map(([transactions, draws]) => transactions.filter((_, t) => draws[t] !== 0))

/** Returns whether any step has a known value. */
function hasKnownValue(steps: Transaction['steps']): boolean {
  return steps.some(({ value }) => value !== undefined)
}

/** Asserts that every applicable level matches the reference, and that every violation has an explanation. */
function expectAgreement(transactions: readonly Transaction[], versions?: NonNullable<InferOptions['versions']>): Set<string> {
  const expected = referenceLevels(transactions, versions)
  const result = decideIsolation(tableOf(transactions), { levels: isolationLevels, ...(versions && { versions }) })
  const checked = result.levels.filter(({ verdict }) => verdict !== 'inapplicable')
  const isKnown = transactions.some(({ status, steps }) => status === 'committed' && hasKnownValue(steps))
  const verdictOf = (level: IsolationLevel): string => (!isKnown ? 'unknown' : expected[level] ? 'holds' : 'violated')
  expect(checked.map(({ level, verdict }) => `${level} ${verdict}`)).toEqual(checked.map(({ level }) => `${level} ${verdictOf(level)}`))
  for (const one of checked) if (one.verdict === 'violated') expect(collectLevelEvidence(one, result), one.level).not.toBeNull()
  const having = (verdict: string): IsolationLevel[] => checked.flatMap(({ level }) => (verdictOf(level) === verdict ? [level] : []))
  expect(result.strongest).toEqual(strongest(having('holds')))
  expect(result.weakest).toEqual(weakest(having('violated')))
  return new Set(checked.map(({ level, verdict }) => `${level} ${verdict}`))
}

/** A step, with the transaction that it belongs to. */
type OwnedStep = TransactionOperation & { readonly owner: Transaction }

/**
 * Returns the written values that a register may also have held before the history, given its steps with known values. A value did exist
 * before if it was read before its write began. If no value proves that the register existed, but no transaction created it either, it
 * may have held any value that was read before its first write committed.
 */
function listRewrittenValues(steps: readonly OwnedStep[]): (Value | undefined)[] {
  const writes = steps.filter(({ f }) => f === 'write')
  const reads = steps.filter(({ f, owner }) => f === 'read' && owner.began !== null)
  const writeOf = (read: OwnedStep): OwnedStep | undefined => writes.find(({ value }) => value === read.value)
  const unexplained = reads.filter((read) => {
    const write = writeOf(read)
    return write === undefined ? read.value !== null : endsBefore(read.owner, write.owner)
  })
  const isCreated =
    reads.some(({ value }) => value === null) || writes.some((write) => steps.find(({ owner }) => owner === write.owner) === write)
  const isEarly = (read: OwnedStep): boolean => !writes.some(({ owner }) => owner.status === 'committed' && endsBefore(owner, read.owner))
  const witnesses = unexplained.length > 0 || isCreated ? unexplained : reads.filter(isEarly)
  return witnesses.filter(writeOf).map(({ value }) => value)
}

function endsBefore({ ended }: Transaction, { began }: Transaction): boolean {
  return ended !== null && began !== null && ended < began
}

/**
 * Lists the completions of a partial history with unique writes. If a value existed before the history and was written again, a read that
 * did not end before that write began may have observed either version, and there is a completion for each choice.
 */
function listCompletions(transactions: readonly Transaction[]): Transaction[][] {
  const known = transactions.flatMap((owner) => owner.steps.flatMap((step) => (step.value === undefined ? [] : [{ ...step, owner }])))
  const listSources = (reader: Transaction, step: TransactionOperation): TransactionOperation[] => {
    const ofKey = known.filter(({ key }) => key === step.key)
    const write = ofKey.find(({ f, value }) => f === 'write' && value === step.value)
    if (step.f !== 'read' || write === undefined || !listRewrittenValues(ofKey).includes(step.value)) return [step]
    const earlier = { ...step, value: `${step.value} earlier` }
    return endsBefore(reader, write.owner) ? [earlier] : [earlier, step]
  }
  const readings = transactions.map((reader) =>
    listCombinations(reader.steps.map((step) => listSources(reader, step))).map((steps) => ({ ...reader, steps })),
  )
  // The number of completions is exponential in the number of ambiguous reads.
  fc.pre(readings.reduce((count, { length }) => count * length, 1) <= 1024)
  return listCombinations(readings).map(withMissingWrites)
}

/** Lists every way to take one item from each list. */
function listCombinations<T>(lists: readonly (readonly T[])[]): T[][] {
  return lists.reduce<T[][]>((prefixes, list) => prefixes.flatMap((prefix) => list.map((item) => [...prefix, item])), [[]])
}

/** Adds a synthetic writer for each value that was read but never written. */
function withMissingWrites(transactions: readonly Transaction[]): Transaction[] {
  const steps = transactions.flatMap((one) => one.steps)
  const written = new Set(steps.flatMap(({ f, key, value }) => (f === 'read' ? [] : [`${key} ${value}`])))
  const missing = new Map<string, TransactionOperation>()
  for (const { f, key, value } of steps) {
    if (f !== 'read' || value === null || value === undefined) continue
    const isList = Array.isArray(value)
    for (const one of isList ? (value as Value[]) : [value])
      if (!written.has(`${key} ${one}`)) missing.set(`${key} ${one}`, { f: isList ? 'append' : 'write', key, value: one })
  }
  const isTimed = transactions.every(({ began }) => began !== null)
  const hidden = [...missing.values()].map(
    (step): Transaction => ({ process: null, status: 'unknown', steps: [step], began: isTimed ? 0 : null, ended: null }),
  )
  return [...transactions, ...hidden]
}

/**
 * Asserts that a level holds on a partial history exactly if it holds on one of its completions. Returns whether any write was missing.
 */
function expectVerdictsOfCompletions(transactions: readonly Transaction[]): boolean {
  const check = (some: readonly Transaction[], neverWritten: 'violation' | 'ignored'): readonly LevelResult[] =>
    decideIsolation(tableOf(some), { levels: isolationLevels, neverWritten }).levels
  const format = ({ level, verdict }: LevelResult): string => `${level} ${verdict}`
  const completions = listCompletions(transactions)
  const expected = completions
    .map((whole) => check(whole, 'violation'))
    .reduce((best, next) => next.map((one, i) => (best[i]?.verdict === 'holds' ? best[i] : one)))
  expect(check(transactions, 'ignored').map(format)).toEqual(expected.map(format))
  return completions.some(({ length }) => length > transactions.length)
}

describe('isolation levels', () => {
  const seen = new Set<string>()
  // This violates even read uncommitted, which few random histories do.
  const writeCycle = parseTransactions('s1 0-3: a x 1, a y 1\n s2 1-2: a x 2, a y 2\n s3 4-5: r x [1 2], r y [2 1]')

  it.each(Object.keys(histories) as (keyof typeof histories)[])('match the reference on histories of %s', (kind) => {
    fc.assert(
      fc.property(histories[kind], (transactions) => {
        for (const one of expectAgreement(transactions)) seen.add(one)
      }),
      withExamples(kind === 'nonsense' ? 3 * runs : runs, kind === 'lists' ? [[writeCycle]] : []),
    )
  })

  it.each([undefined, 'sequential'] as const)(
    'match the reference if the transactions of a client overlap, with versions %s',
    (versions) => {
      const draws = fc.array(fc.record({ client: fc.constantFrom(0, 0, 1), overlaps: fc.nat(2) }), { minLength: 8, maxLength: 8 })
      fc.assert(
        fc.property(fc.oneof(histories.lists, histories.registers), draws, (transactions, drawn) => {
          const overlapping = transactions.map((transaction, t): Transaction => {
            const { client = 0, overlaps = 0 } = drawn[t] ?? {}
            const span = { began: 10 * (t + 2 - overlaps) + overlaps, ended: transaction.status === 'unknown' ? null : 10 * (t + 2) + 5 }
            return { ...transaction, process: client, ...span, sessionSpan: span }
          })
          expectAgreement(overlapping, versions)
        }),
        { numRuns: runs },
      )
    },
  )

  it('each both held and were violated in the preceding runs', () => {
    expect(isolationLevels.filter((level) => !seen.has(`${level} holds`) || !seen.has(`${level} violated`))).toEqual([])
  })

  it.each(['sequential', 'real-time', 'linearizable'] as const)('match the reference when registers are assumed to be %s', (versions) => {
    const changed = { refuted: 0, stricter: 0 }
    const classify = (transactions: readonly Transaction[]): keyof typeof changed | null => {
      const [plain, assumed] = [referenceLevels(transactions), referenceLevels(transactions, versions)]
      if (plain['read-uncommitted'] && !assumed['read-uncommitted']) return 'refuted'
      return isolationLevels.some((level) => plain[level] && !assumed[level]) ? 'stricter' : null
    }
    const find = (change: keyof typeof changed, count: number) =>
      findExamples(fc.tuple(histories.registers, histories.both), count, ([registers]) => classify(registers) === change)
    const examples = [...find('stricter', 1), ...(versions === 'real-time' ? [] : find('refuted', 6))]
    fc.assert(
      fc.property(histories.registers, histories.both, (registers, both) => {
        for (const transactions of [registers, both]) {
          expectAgreement(transactions, versions)
          const change = classify(transactions)
          if (change !== null) changed[change]++
        }
      }),
      withExamples(runs, examples),
    )
    // Only a read of a future write can refute the order of real time.
    expect([changed.refuted > 5 || versions === 'real-time', changed.stricter > 0]).toEqual([true, true])
  })

  it('are inapplicable exactly when they need real time and the history has no times', () => {
    fc.assert(
      fc.property(histories.both, (transactions) => {
        const untimed = transactions.map((transaction) => ({ ...transaction, began: null, ended: null }))
        const { levels } = decideIsolation(tableOf(untimed), { levels: isolationLevels })
        const inapplicable = levels.filter(({ verdict }) => verdict === 'inapplicable').map(({ level }) => level)
        const inRealTime = isolationLevels.filter((level) => /^strong-(?!session)|^strict-/.test(level))
        expect(inapplicable).toEqual(untimed.length === 0 ? inapplicable : inRealTime)
        expectAgreement(untimed)
      }),
      { numRuns: Math.ceil(runs / 6) },
    )
  })

  it('get the same verdict alone as with all other levels, under any options', () => {
    const options = fc.record({
      neverWritten: fc.constantFrom('violation' as const, 'ignored' as const),
      versions: fc.constantFrom({}, { versions: 'sequential' as const }, { versions: 'linearizable' as const }),
      initial: fc.constantFrom(null, 1),
    })
    fc.assert(
      fc.property(parts, fc.constantFrom(...isolationLevels), options, (transactions, level, { neverWritten, versions, initial }) => {
        const table = tableOf(transactions, transactions.some(({ steps }) => steps.some(({ f }) => f === 'append')) ? {} : { initial })
        const [alone] = decideIsolation(table, { levels: [level], neverWritten, ...versions }).levels
        const all = decideIsolation(table, { levels: isolationLevels, neverWritten, ...versions }).levels
        expect(alone?.verdict).toBe(all.find((one) => one.level === level)?.verdict)
      }),
      { numRuns: effort(2) * runs },
    )
  })

  it('get the same verdict on a partial history as on one completed with synthetic writers', () => {
    let ignored = 0
    fc.assert(
      fc.property(parts, (drawn) => {
        const transactions = drawn.map((one) => ({ ...one, began: one.began && one.began + 1, ended: one.ended && one.ended + 1 }))
        fc.pre(transactions.some(({ status, steps }) => status === 'committed' && steps.some(({ f }) => f !== 'read')))
        if (expectVerdictsOfCompletions(transactions)) ignored++
      }),
      { numRuns: 2 * runs },
    )
    expect(ignored).toBeGreaterThan(runs / 20)
  })

  it.each([
    [
      'a read overlaps the write of a value that existed before',
      's2 1-3: r x 2\n s1 2-6: r x 2\n s1 7-8: w x 1\n s2 4-9: r x 1, r x 2\n s0 5-10: w x 2',
    ],
    ['no transaction created the register', 's1 1-3: r x 1, w x 2\n s2 2-4: r x 2, w x 1'],
  ])('hold on a partial history if they hold with some synthetic writers, when %s', (_, text) => {
    const transactions = parseTransactions(text)
    expectVerdictsOfCompletions(transactions)
    const { levels } = decideIsolation(tableOf(transactions), { levels: ['strong-monotonic-atomic-view'], neverWritten: 'ignored' })
    expect(levels[0]?.verdict).toBe('holds')
  })

  it('reject reads of two different unwritten values, except for the three weakest levels', () => {
    const table = tableOf(parseTransactions('s1 0-1: r x 7, r x 8, w y 1'))
    const holding = isolationLevels.filter(
      (level) => decideIsolation(table, { levels: [level], neverWritten: 'ignored' }).levels[0]?.verdict === 'holds',
    )
    const bases = new Set(holding.map((level) => meaningOf(level).base))
    expect([...bases]).toEqual(['read-uncommitted', 'read-committed', 'monotonic-atomic-view'])
  })
})

describe('item cut isolation', () => {
  const holds = (transactions: readonly Transaction[]): [boolean, string | undefined] => [
    referenceLevels(transactions)['item-cut-isolation'],
    decideIsolation(tableOf(transactions), { levels: ['item-cut-isolation'] }).levels[0]?.verdict,
  ]
  const read = (value: number | number[] | null): Transaction['steps'][number] => ({ f: 'read', key: 'x', value })
  const history = (steps: Transaction['steps'], f: 'write' | 'append'): Transaction[] =>
    [steps, ...[1, 2, 3].map((value): Transaction['steps'] => [{ f, key: 'x', value }])].map((each) => ({
      process: null,
      status: 'committed',
      steps: each,
      began: null,
      ended: null,
    }))

  it.each<[string, Transaction['steps'], 'write' | 'append', boolean]>([
    ['two versions before an own write', [read(1), read(2)], 'write', false],
    ['two versions, then an own write that is read back', [read(1), read(2), { f: 'write', key: 'x', value: 9 }, read(9)], 'write', false],
    ['another version after an own write', [read(1), { f: 'write', key: 'x', value: 9 }, read(2)], 'write', true],
    ['two versions of others after an own write', [{ f: 'write', key: 'x', value: 9 }, read(1), read(2)], 'write', true],
    ['two lists before an own append', [read([1]), read([1, 2])], 'append', false],
    ['a list without an own append', [read([1]), { f: 'append', key: 'x', value: 9 }, read([])], 'append', true],
    ['a list that has grown before an own append', [read([1]), { f: 'append', key: 'x', value: 9 }, read([1, 2, 9])], 'append', true],
    ['two lists after own appends', [{ f: 'append', key: 'x', value: 9 }, read([9]), read([1, 9])], 'append', true],
  ])("considers only reads before the transaction's own writes: %s", (_, steps, f, expected) => {
    expect(holds(history(steps, f))).toEqual([expected, expected ? 'holds' : 'violated'])
  })
})

it.each([
  ['no transaction', '', 'no transaction committed'],
  ['only aborted transactions', 's1 aborted 0-1: w x 1, r x 2', 'no transaction committed'],
  ['only an indeterminate transaction', 's1 unknown 0-: w x 1', 'no transaction committed'],
  [
    'only a read with an unknown result',
    's1 0-1: r x ?\n s2 aborted 2-3: w x 1',
    'every operation of a committed transaction is ignored or has an unknown result',
  ],
  ['a read that is ignored', 's1 0-1: r x 7', 'every operation of a committed transaction is ignored or has an unknown result'],
])('every level is unknown for a history with %s', (_, text, why) => {
  const result = decideIsolation(tableOf(parseTransactions(text)), { levels: isolationLevels, neverWritten: 'ignored' })
  const applicable = result.levels.filter(({ verdict }) => verdict !== 'inapplicable')
  expect(new Set(applicable.map(({ verdict }) => verdict))).toEqual(new Set(['unknown']))
  for (const { because } of applicable) expect(because).toMatchObject({ reason: expect.stringContaining(why) })
  expect(result.strongest).toEqual([])
})

it.each([
  ['registers with initial values', 's1 0-1: r x 5, r y 70, w x 6\n s2 2-3: r x 6, r y 70'],
  ['a register that is given its first value again', 's1 0-1: r x 5, w x 6\n s2 2-3: r x 6, w x 5\n s1 4-5: r x 5'],
  ['lists that are not empty', 's1 0-1: r x [1 2], a x 6\n s2 2-3: r x [1 2 6], r y [3], a x 7\n s1 4-5: r x [1 2 6 7]'],
])('pre-existing data violates no level when unwritten values are ignored: %s', (_, text) => {
  const verdicts = (neverWritten: 'ignored' | 'violation'): unknown =>
    decideIsolation(tableOf(parseTransactions(text)), { levels: ['strict-serializable'], neverWritten }).levels[0]?.verdict
  expect([verdicts('ignored'), verdicts('violation')]).toEqual(['holds', 'violated'])
})

it('an indeterminate transaction precedes nothing in real time, even if it has an end position', () => {
  const [first, ...others] = parseTransactions('s1 0-1: w x 1\n s2 2-3: r x nil\n s3 4-5: r x 1')
  const verdicts = (status: TransactionStatus): string[] =>
    decideIsolation(tableOf([{ ...(first as Transaction), status }, ...others]), {
      levels: ['strong-read-atomic', 'strong-causal', 'strong-prefix', 'strict-serializable'],
      anomalies: true,
    }).levels.map(({ verdict }) => verdict)
  expect(new Set(verdicts('unknown'))).toEqual(new Set(['holds']))
  expect(new Set(verdicts('committed'))).toEqual(new Set(['violated']))
})

it('rejects an unknown level and suggests a spelling', () => {
  expect(() => decideIsolation(tableOf([]), { levels: ['serialisable' as IsolationLevel] })).toThrow(
    'unknown isolation level "serialisable"; did you mean "serializable"?',
  )
})

describe('limits', () => {
  const registers = tableOf([...generateTransactions({ kind: 'register', count: 4_000, isolation: 'stale', keys: 200, stepsMax: 8 })])
  const applicable = isolationLevels.length

  it('every level is unknown at the least time limit', () => {
    const result = decideIsolation(registers, { levels: isolationLevels, timeMs: Number.MIN_VALUE })
    const limits = result.levels.map(({ verdict, because }) => because.kind === 'limit' && `${verdict}: ${because.limit}`)
    expect(limits).toEqual(Array.from({ length: applicable }, () => 'unknown: time'))
    expect(result).toMatchObject({ strongest: [], weakest: [], anomalies: [], anomaliesLimit: 'time' })
  })

  it.each([0.02, 0.2, 0.6])('verdicts reached within %s seconds agree with an unlimited check', (seconds) => {
    const result = decideIsolation(registers, { levels: isolationLevels, timeMs: 1000 * seconds })
    const known = decideIsolation(registers, { levels: ['snapshot-isolation', 'strict-serializable'] })
    for (const { level, verdict } of known.levels) {
      const found = result.levels.find((one) => one.level === level)?.verdict
      expect(found === verdict || found === 'unknown').toBe(true)
    }
  })

  it.each([0.1, 0.5])('a limit of %s MB gives unknown verdicts instead of an error', (megabytes) => {
    const result = decideIsolation(registers, { levels: isolationLevels, memoryBytes: megabytes * 2 ** 20 })
    const limits = new Set(result.levels.flatMap(({ because }) => (because.kind === 'limit' ? [because.limit] : [])))
    expect([...limits]).toEqual(['memory'])
  })

  it('a slow search leaves time for the easy levels', () => {
    const hard = tableOf(
      [...generateTransactions({ kind: 'register', count: 8000, isolation: 'snapshot', keys: 10, stepsMax: 6 })].map(blind),
    )
    useSteppingClock(8)
    const { levels } = decideIsolation(hard, {
      levels: ['read-uncommitted', 'strong-session-snapshot-isolation'],
      timeMs: 500,
    })
    expect(levels.map(({ verdict }) => verdict)).toEqual(['holds', 'unknown'])
  })

  it('onStage reports each stage', () => {
    const stages = new Set<string>()
    decideIsolation(registers, { levels: ['causal', 'read-atomic'], anomalies: true, onStage: (stage) => stages.add(stage) })
    expect([...stages].map((stage) => stage.replace(/:.*/, ''))).toEqual(
      expect.arrayContaining(['dependency inference', 'search for dependency cycles', 'read-atomic']),
    )
  })
})

/** Removes times and reads of keys that the transaction writes, so that the version order must be searched for. */
function blind(transaction: Transaction): Transaction {
  const written = new Set(transaction.steps.flatMap(({ f, key }) => (f === 'write' ? [key] : [])))
  const steps = transaction.steps.filter(({ f, key }) => f === 'write' || !written.has(key))
  return { ...transaction, steps, began: null, ended: null }
}

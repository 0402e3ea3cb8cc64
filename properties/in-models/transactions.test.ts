/**
 * Differential tests of the transactions monitor against `verifyIsolation`. EFFORT scales the number of runs, and FUZZ_SEED selects them.
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { withExamples } from '../../core/testing/examples.ts'
import { keyOf, type Value } from '../../core/value.ts'
import type { HistoryEvent } from '../history.ts'
import type { IsolationLevel } from '../isolation/level.ts'
import { tableOf } from '../isolation/table/table-builder.ts'
import { transactionsOf } from '../isolation/table/transactions-of.ts'
import { verifyIsolation } from '../isolation/verify-isolation.ts'
import type { Plain } from './monitor.ts'
import { type TransactionsValue, transactions } from './transactions.ts'

const numRuns = effort(150)

const levels: readonly IsolationLevel[] = [
  'serializable',
  'snapshot-isolation',
  'read-committed',
  'read-atomic',
  'causal',
  'strong-session-serializable',
  'strong-snapshot-isolation',
  'strict-serializable',
]

describe('the transactions monitor', () => {
  it.each(levels)('agrees with the isolation checker on %s after every transaction', { tags: 'slow' }, (level) => {
    const monitor = transactions(level)
    const verdicts = { holds: 0, violated: 0 }
    // Random runs seldom violate the weakest levels, so these begin with a read of an aborted write.
    const prefix: TransactionEvent[] = [
      begin(0),
      write(0, 'z', 1),
      { is: 'abort', process: 0 },
      begin(1),
      read(1, 'z', 1),
      write(1, 'z', 2),
      commit(1),
    ]
    const abortedReads = fc.sample(runs, Math.floor(numRuns / 20) + 1).map((run): [TransactionEvent[]] => [[...prefix, ...run]])
    fc.assert(
      fc.property(runs, (run) => {
        let value = monitor.initial
        for (const [i, step] of run.entries()) {
          value = applyStep(level, value, step)
          if (step.is !== 'commit' && step.is !== 'abort' && step.is !== 'info') continue
          const table = tableOf(transactionsOf(eventsOf(run.slice(0, i + 1))), { initial })
          const { verdict } = verifyIsolation(table, { levels: [level] }).levels[0] ?? {}
          const expected = verdict === 'violated' ? verdict : 'holds'
          const answer = monitor.queries.isolated(value)
          expect(answer === true ? 'holds' : 'violated').toBe(expected)
          if (answer !== true) expect(answer).toMatch(/\w+ \w+/)
          verdicts[expected]++
        }
      }),
      withExamples(numRuns, abortedReads),
    )
    expect(verdicts.holds).toBeGreaterThan(numRuns / 10)
    expect(verdicts.violated).toBeGreaterThan(numRuns / 20)
  })

  it('ignores processes and timing at a level without session or real-time order', () => {
    const first = valueAfter('serializable', [begin(0), write(0, 'x', 1), commit(0), begin(1), read(1, 'x', 1), commit(1)])
    const second = valueAfter('serializable', [begin(2), begin(1), write(1, 'x', 1), commit(1), read(2, 'x', 1), commit(2)])
    expect(keyOf(first)).toBe(keyOf(second))
  })

  it('distinguishes runs only by their real-time order at a strict level', () => {
    const apart = valueAfter('strict-serializable', [begin(0), commit(0), begin(1), commit(1)])
    const together = valueAfter('strict-serializable', [begin(0), begin(1), commit(0), commit(1)])
    const crossed = valueAfter('strict-serializable', [begin(1), begin(0), commit(1), commit(0)])
    expect(keyOf(apart)).not.toBe(keyOf(together))
    expect(keyOf(crossed)).toBe(keyOf(together))
  })

  it('explains write skew, which snapshot isolation allows', () => {
    const skew = [begin(0), begin(1), read(0, 'x', null), read(0, 'y', null), read(1, 'x', null), read(1, 'y', null)]
    const writes = [write(0, 'x', 1), write(1, 'y', 2), commit(0), commit(1)]
    const value = valueAfter('serializable', [...skew, ...writes])
    expect(transactions('serializable').queries.isolated(value)).toBe(
      'write-skew (A5B). Let T1 = a transaction: read x (initial), read y (initial), write y 2; T2 = a transaction: read x (initial), read y (initial), write x 1. T1 < T2, because T1 read x before anything was written to it, and T2 wrote 1. However, T2 < T1, because T2 read y before anything was written to it, and T1 wrote 2: a contradiction.',
    )
    expect(transactions('snapshot-isolation').queries.isolated(valueAfter('snapshot-isolation', [...skew, ...writes]))).toBe(true)
  })

  it.each(levels)('reports that %s holds before any transaction has ended', (level) => {
    const { initial, queries } = transactions(level)
    expect(queries.isolated(initial)).toBe(true)
    expect(queries.isolated(valueAfter(level, [begin(0)]))).toBe(true)
  })

  it('rejects a nested begin, and a commit without a begin', () => {
    expect(() => valueAfter('serializable', [begin(0), begin(0)])).toThrow('process 0 begins a transaction while another is running')
    expect(() => valueAfter('serializable', [commit(0)])).toThrow('process 0 has no transaction running')
  })
})

type TransactionEvent =
  | { readonly is: 'begin' | 'commit' | 'abort' | 'info'; readonly process: number }
  | { readonly is: 'read' | 'write'; readonly process: number; readonly key: string; readonly value: Plain }

const begin = (process: number): TransactionEvent => ({ is: 'begin', process })
const commit = (process: number): TransactionEvent => ({ is: 'commit', process })
const read = (process: number, key: string, value: Plain): TransactionEvent => ({ is: 'read', process, key, value })
const write = (process: number, key: string, value: Plain): TransactionEvent => ({ is: 'write', process, key, value })

function applyStep(level: IsolationLevel, value: TransactionsValue, step: TransactionEvent): TransactionsValue {
  const { events } = transactions(level)
  if (step.is === 'read' || step.is === 'write') return events[step.is](value, step.process, step.key, step.value)
  return events[step.is](value, step.process)
}

function valueAfter(level: IsolationLevel, steps: readonly TransactionEvent[]): TransactionsValue {
  return steps.reduce((value, step) => applyStep(level, value, step), transactions(level).initial)
}

/** Generates runs of three processes with unique writes. A read returns one of the key's last three values, which may be null. */
const runs = fc
  .array(fc.tuple(fc.nat({ max: 2 }), fc.nat({ max: 11 }), fc.constantFrom('x', 'y'), fc.nat({ max: 99 })), { minLength: 8, maxLength: 26 })
  .map((choices): TransactionEvent[] => {
    const run: TransactionEvent[] = []
    const isRunning = [false, false, false]
    const written: Record<string, number[]> = { x: [], y: [] }
    for (const [process, what, key, which] of choices) {
      if (!isRunning[process]) {
        isRunning[process] = true
        run.push(begin(process))
      } else if (what < 4) {
        const values = [null, ...(written[key] ?? [])]
        run.push(read(process, key, values[Math.max(0, values.length - 1 - (which % 3))] ?? null))
      } else if (what < 8) {
        const value = run.length + 1
        written[key]?.push(value)
        run.push(write(process, key, value))
      } else {
        isRunning[process] = false
        run.push(what === 8 ? { is: 'abort', process } : what === 9 && which % 3 === 0 ? { is: 'info', process } : commit(process))
      }
    }
    return run
  })

/** Stands in for a null read in the recorded events, because null in an `info` event would mean an unknown result. */
const initial = 0

/** Converts a run to Jepsen events, in which both the invocation and the completion list the transaction's steps. */
function eventsOf(run: readonly TransactionEvent[]): HistoryEvent<Value>[] {
  const events: { -readonly [K in keyof HistoryEvent<Value>]: HistoryEvent<Value>[K] }[] = []
  const names = [0, 1, 2]
  const open = new Map<number, { at: number; steps: Value[] }>()
  for (const step of run) {
    const name = names[step.process] as number
    const transaction = open.get(step.process)
    if (step.is === 'begin') {
      open.set(step.process, { at: events.length, steps: [] })
      events.push({ index: events.length, process: name, type: 'invoke', f: 'txn', value: [] })
    } else if (step.is === 'read' || step.is === 'write') {
      transaction?.steps.push([step.is === 'read' ? 'r' : 'w', step.key, step.value ?? initial])
    } else {
      const type = step.is === 'commit' ? 'ok' : step.is === 'abort' ? 'fail' : 'info'
      events.push({ index: events.length, process: name, type, f: 'txn', value: transaction?.steps ?? [] })
      if (type === 'info') names[step.process] = name + 3
    }
    const call = events[transaction?.at ?? -1]
    if (call && transaction) call.value = [...transaction.steps]
    if (step.is === 'commit' || step.is === 'abort' || step.is === 'info') open.delete(step.process)
  }
  return events
}

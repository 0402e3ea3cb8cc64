import { describe, expect, it } from 'vitest'
import { seeded } from '../../../core/random.ts'
import { effort } from '../../../core/testing/effort.ts'
import type { Value } from '../../../core/value.ts'
import { drawnEdges } from '../evidence/draw-cycle-edges.ts'
import { explanationText } from '../evidence/explain.ts'
import { collectLevelEvidence } from '../evidence/level-evidence.ts'
import { subHistory } from '../evidence/sub-history.ts'
import { impliesWithScans, isolationLevels, levelNamed } from '../lattice.ts'
import type { IsolationLevel } from '../level.ts'
import { tableOf } from '../table/table-builder.ts'
import type { Transaction, TransactionOperation } from '../table/transaction.ts'
import { transactionsOf } from '../table/transactions-of.ts'
import {
  generateScanHistory,
  type ScanCondition,
  type ScanHistory,
  type ScanReferenceLevel,
  satisfiesByBruteForce,
} from '../testing/scans-reference.ts'
import { decideIsolation } from '../verify-isolation.ts'

const predicates: Readonly<Record<ScanCondition, Value>> = {
  all: true,
  even: ['mod', 2, 0],
  odd: ['mod', 2, 1],
  'low keys': ['key', ['<', 2]],
}

const bases: readonly ScanReferenceLevel[] = [
  'read-committed',
  'read-atomic',
  'causal',
  'prefix',
  'parallel-snapshot-isolation',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
]

function convertHistory({ initial, transactions }: ScanHistory): Transaction[] {
  const writes = [...initial].map(([key, value]): TransactionOperation => ({ f: 'write', key, value }))
  const setup: Transaction = { process: 'init', status: 'committed', steps: writes, began: 0, ended: 1, isInitial: true }
  const others = transactions.map(({ status, steps, began, ended }, process): Transaction => {
    const recorded = steps.map((step): TransactionOperation => {
      const whole = step.f === 'scan' ? { f: step.f, key: predicates[step.condition], value: step.rows } : step
      return whole.f === 'write' || status === 'committed' ? whole : { f: whole.f, key: whole.key, value: undefined }
    })
    return { process, status, steps: recorded, began, ended }
  })
  return initial.size === 0 ? others : [setup, ...others]
}

function generateHistories(seed: number, count: number): ScanHistory[] {
  const random = seeded(seed + Number(process.env['FUZZ_SEED'] ?? 0))
  return Array.from({ length: Math.max(count / 2, effort(count)) }, () => generateScanHistory(random)).filter(({ transactions }) =>
    transactions.some(({ status, steps }) => status === 'committed' && steps.some(({ f }) => f === 'write')),
  )
}

/** A scan returns an aborted write. This violates even read committed, which few random histories do. */
const abortedScan: ScanHistory = {
  initial: new Map(),
  transactions: [
    { status: 'aborted', steps: [{ f: 'write', key: 0, value: 1 }], began: 2, ended: 3 },
    { status: 'committed', steps: [{ f: 'scan', condition: 'all', rows: [[0, 1]] }], began: 4, ended: 5 },
    { status: 'committed', steps: [{ f: 'write', key: 1, value: 2 }], began: 6, ended: 7 },
  ],
}

describe('histories with scans', () => {
  it('get the verdicts of a brute-force search over executions', () => {
    const seen = new Set<string>()
    for (const history of [abortedScan, ...generateHistories(1, 300)]) {
      const transactions = convertHistory(history)
      const table = tableOf(transactions)
      for (const base of bases)
        for (const order of ['none', 'real-time'] as const) {
          const level = levelNamed(base, order) as IsolationLevel
          const { verdict } = decideIsolation(table, { levels: [level] }).levels[0] ?? {}
          if (verdict === 'unknown' && base === 'repeatable-read' && history.initial.size > 0) continue
          const expected = satisfiesByBruteForce(history, base, order === 'real-time') ? 'holds' : 'violated'
          if (verdict !== expected) expect.fail(`${level} is ${verdict}, expected ${expected}: ${JSON.stringify(transactions)}`)
          seen.add(`${level} ${verdict}`)
        }
    }
    expect(seen.size).toBe(4 * bases.length)
  })

  it('get consistent verdicts if all levels are checked together, and a proof of each violation', () => {
    for (const history of generateHistories(2, 100)) {
      const transactions = convertHistory(history)
      const table = tableOf(transactions)
      const checked = decideIsolation(table, { levels: isolationLevels })
      for (const result of checked.levels) {
        const { level, verdict } = result
        const context = `${level}: ${JSON.stringify(transactions)}`
        const alone = decideIsolation(table, { levels: [level] }).levels[0]?.verdict
        if (alone !== 'unknown') expect(verdict, context).toBe(alone)
        if (verdict !== 'violated') continue
        const stronger = checked.levels.filter((other) => impliesWithScans(other.level, level) && other.verdict !== 'violated')
        expect(
          stronger.map((other) => other.level),
          context,
        ).toEqual([])
        const evidence = collectLevelEvidence(result, checked) ?? expect.fail(`no proof for ${context}`)
        const text = [...explanationText(evidence.explanation), ...drawnEdges(evidence).map((edge) => edge.text)].join('\n')
        expect(text, context).not.toMatch(/undefined|\(initial\),? which| as \?|This is a/)
        for (const { from, fromStep } of drawnEdges(evidence).filter((edge) => edge.fromStep !== -1))
          expect(
            evidence.labels.steps(from).map(({ step }) => step),
            context,
          ).toContain(fromStep)
        expect(tableOf(transactionsOf(subHistory(evidence))).count).toBeGreaterThan(0)
      }
    }
  })
})

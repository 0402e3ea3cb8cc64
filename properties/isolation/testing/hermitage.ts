/**
 * The ten Hermitage scenarios (Kleppmann, Hermitage: Testing the I in ACID, 2014; after Adya, Weak Consistency, MIT 1999, and Bailis et
 * al., Highly Available Transactions, VLDB 2013). Each has a script, the modes that allow its anomaly, and the expected verdicts.
 *
 * They differ from the original in two ways. Hermitage detects a dirty write from the final state; here T2 also overtakes T1 on the second
 * key, because overwriting uncommitted writes in a consistent order leaves no trace in a history. Predicate reads are modelled as reads of
 * all keys, including empty ones. PMP and G2 therefore appear as G-single and G2-item, and also violate repeatable read.
 */
import { isList } from '../../../core/value.ts'
import type { AnomalyName } from '../anomaly.ts'
import { type LevelBase, levelBases } from '../level.ts'
import type { Transaction, TransactionOperation } from '../table/transaction.ts'
import { type Mode, runScript, type ScriptStep } from './hermitage-database.ts'

export interface Scenario {
  readonly name: string
  readonly script: readonly ScriptStep[]
  /** The modes that allow the anomaly. `transactions` comes from the last of them. */
  readonly happensIn: readonly Mode[]
  readonly transactions: readonly Transaction[]
  /** An anomaly that the checker must report. */
  readonly anomaly: AnomalyName
  readonly violates: readonly LevelBase[]
  /** The base levels that hold: all except `violates`. */
  readonly allows: readonly LevelBase[]
}

const start: readonly ScriptStep[] = [
  ['T0', 'append', 'x', 10],
  ['T0', 'append', 'y', 20],
  ['T0', 'commit'],
]

const belowReadCommitted: readonly LevelBase[] = ['read-uncommitted', 'item-cut-isolation']
const belowReadAtomic: readonly LevelBase[] = ['read-uncommitted', 'read-committed', 'monotonic-atomic-view', 'item-cut-isolation']

export const hermitage: readonly Scenario[] = [
  scenario({
    name: 'G0: write cycles',
    script: [
      ['T1', 'append', 'x', 11],
      ['T2', 'append', 'x', 12],
      ['T2', 'append', 'y', 22],
      ['T1', 'append', 'y', 21],
      ['T1', 'commit'],
      ['T2', 'commit'],
      ['T3', 'read', 'x', 'y'],
      ['T3', 'commit'],
    ],
    happensIn: ['none'],
    anomaly: 'G0',
    allows: ['item-cut-isolation'],
  }),
  scenario({
    name: 'G1a: aborted reads',
    script: [
      ['T1', 'append', 'x', 101],
      ['T2', 'read', 'x'],
      ['T1', 'abort'],
      ['T2', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted'],
    anomaly: 'G1a',
    allows: belowReadCommitted,
  }),
  scenario({
    name: 'G1b: intermediate reads',
    script: [
      ['T1', 'append', 'x', 101],
      ['T2', 'read', 'x'],
      ['T1', 'append', 'x', 11],
      ['T1', 'commit'],
      ['T2', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted'],
    anomaly: 'G1b',
    allows: belowReadCommitted,
  }),
  scenario({
    name: 'G1c: circular information flow',
    script: [
      ['T1', 'append', 'x', 11],
      ['T2', 'append', 'y', 22],
      ['T1', 'read', 'y'],
      ['T2', 'read', 'x'],
      ['T1', 'commit'],
      ['T2', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted'],
    anomaly: 'G1c',
    allows: belowReadCommitted,
  }),
  scenario({
    name: 'OTV: observed transaction vanishes',
    script: [
      ['T1', 'append', 'x', 11],
      ['T1', 'append', 'y', 19],
      ['T2', 'append', 'x', 12],
      ['T1', 'commit'],
      ['T2', 'append', 'y', 18],
      ['T2', 'commit', 'y'],
      ['T3', 'read', 'x'],
      ['T3', 'read', 'y'],
      ['T2', 'publish'],
      ['T3', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted', 'read-committed'],
    anomaly: 'fractured-read',
    allows: ['read-uncommitted', 'read-committed', 'item-cut-isolation'],
  }),
  scenario({
    // T1 repeats a predicate read, and z appears only the second time.
    name: 'PMP: predicate-many-preceders',
    script: [
      ['T1', 'read', 'x', 'y', 'z'],
      ['T2', 'append', 'z', 30],
      ['T2', 'commit'],
      ['T1', 'read', 'x', 'y', 'z'],
      ['T1', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted', 'read-committed', 'monotonic-atomic-view', 'item-locks'],
    anomaly: 'non-repeatable-read',
    allows: ['read-uncommitted', 'read-committed', 'monotonic-atomic-view'],
  }),
  scenario({
    name: 'P4: lost update',
    script: [
      ['T1', 'read', 'x'],
      ['T2', 'read', 'x'],
      ['T1', 'append', 'x', 11],
      ['T2', 'append', 'x', 12],
      ['T1', 'commit'],
      ['T2', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted', 'read-committed', 'monotonic-atomic-view'],
    anomaly: 'lost-update',
    allows: [...belowReadAtomic, 'read-atomic', 'causal', 'prefix'],
  }),
  scenario({
    name: 'G-single: read skew',
    script: [
      ['T1', 'read', 'x'],
      ['T2', 'read', 'x'],
      ['T2', 'read', 'y'],
      ['T2', 'append', 'x', 12],
      ['T2', 'append', 'y', 18],
      ['T2', 'commit'],
      ['T1', 'read', 'y'],
      ['T1', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted', 'read-committed', 'monotonic-atomic-view'],
    anomaly: 'G-single',
    allows: belowReadAtomic,
  }),
  scenario({
    name: 'G2-item: write skew',
    script: [
      ['T1', 'read', 'x', 'y'],
      ['T2', 'read', 'x', 'y'],
      ['T1', 'append', 'x', 11],
      ['T2', 'append', 'y', 21],
      ['T1', 'commit'],
      ['T2', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted', 'read-committed', 'monotonic-atomic-view', 'snapshot-isolation'],
    anomaly: 'write-skew',
    allows: levelBases.filter((base) => base !== 'update-serializable' && base !== 'repeatable-read' && base !== 'serializable'),
  }),
  scenario({
    // Both transactions find no rows for a predicate, and then insert a matching one.
    name: 'G2: anti-dependency cycles',
    script: [
      ['T1', 'read', 'x', 'y', 'z', 'w'],
      ['T2', 'read', 'x', 'y', 'z', 'w'],
      ['T1', 'append', 'z', 30],
      ['T2', 'append', 'w', 42],
      ['T1', 'commit'],
      ['T2', 'commit'],
    ],
    happensIn: ['none', 'read-uncommitted', 'read-committed', 'monotonic-atomic-view', 'item-locks', 'snapshot-isolation'],
    anomaly: 'G2-item',
    allows: levelBases.filter((base) => base !== 'update-serializable' && base !== 'repeatable-read' && base !== 'serializable'),
  }),
]

/** Runs a scenario in a mode, after a setup transaction. */
export function runScenario({ script }: Pick<Scenario, 'script'>, mode: Mode): Transaction[] {
  return runScript(mode, [...start, ...script])
}

/**
 * Converts a list history to registers, in which a read returns the last element. Anomalies that only the version order reveals, such as
 * dirty writes, become invisible.
 */
export function asRegisters(transactions: readonly Transaction[]): Transaction[] {
  return transactions.map((transaction) => ({
    ...transaction,
    steps: transaction.steps.map((step): TransactionOperation => {
      if (step.f === 'append') return { ...step, f: 'write' }
      return step.f === 'read' && isList(step.value) ? { ...step, value: step.value.at(-1) ?? null } : step
    }),
  }))
}

function scenario(described: Omit<Scenario, 'transactions' | 'violates'>): Scenario {
  const strongest = described.happensIn.at(-1) ?? 'none'
  return {
    ...described,
    transactions: runScenario(described, strongest),
    violates: levelBases.filter((base) => !described.allows.includes(base)),
  }
}

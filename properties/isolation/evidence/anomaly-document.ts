/** Exports an explained violation as JSON-compatible data. */
import type { Value } from '../../../core/value.ts'
import { type EdgeKind, rt, rw, so, wr, ww } from '../edge.ts'
import { transactionOf } from '../table/table-builder.ts'
import type { Transaction, TransactionOperation } from '../table/transaction.ts'
import { explanationText, type IsolationEvidence } from './explain.ts'

/** An anomaly with its transactions and its explanation, as JSON data. */
export interface AnomalyDocument {
  /** The name of the anomaly or of the violated level. */
  readonly name: string
  readonly transactions: readonly TransactionDocument[]
  /** The edges of the dependency cycle. Empty for a non-cycle anomaly. */
  readonly cycle: readonly EdgeDocument[]
  /** The explanation as lines of text, without wrapping. */
  readonly explanation: readonly string[]
}

export interface TransactionDocument extends Omit<Transaction, 'steps'> {
  /** The transaction's label in the explanation, such as `T1`. */
  readonly id: string
  /** Every step, as `[f, key, value]`, or as `[f, key]` for a read with an unknown result. */
  readonly steps: readonly (readonly Value[])[]
}

export interface EdgeDocument {
  readonly from: string
  readonly to: string
  readonly kind: 'ww' | 'wr' | 'rw' | 'session' | 'real-time'
  /** The key on which the two transactions depend. Only ww, wr and rw edges have one. */
  readonly key?: Value
  readonly because: string
}

/** Converts an explained violation to plain data, with the same transaction labels as its text. */
export function anomalyDocument({ name, explanation, facts, labels, edges }: IsolationEvidence): AnomalyDocument {
  const { table } = facts
  return {
    name,
    transactions: labels.transactions.map((transaction) => {
      const { steps, ...rest } = transactionOf(table, transaction)
      return { id: labels.name(transaction), ...rest, steps: steps.map(stepDocument) }
    }),
    cycle: edges.map(({ from, to, kind, key, text }) => ({
      from: labels.name(from),
      to: labels.name(to),
      kind: kindNames[kind],
      ...(key === -1 ? {} : { key: table.keys[key] as Value }),
      because: text,
    })),
    explanation: explanationText(explanation, Number.POSITIVE_INFINITY),
  }
}

const kindNames: Readonly<Record<EdgeKind, EdgeDocument['kind']>> = {
  [ww]: 'ww',
  [wr]: 'wr',
  [rw]: 'rw',
  [so]: 'session',
  [rt]: 'real-time',
}

function stepDocument({ f, key, value }: TransactionOperation): Value[] {
  return value === undefined ? [f, key] : [f, key, value]
}

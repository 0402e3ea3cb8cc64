import type { Edge } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { infer } from '../inference/infer.ts'
import type { InferOptions } from '../inference/inference.ts'
import { tableOf } from '../table/table-builder.ts'
import type { TransactionTable } from '../table/transaction-table.ts'
import { transactionOfStep } from '../table/transaction-table.ts'
import { parseTransactions } from './written-transactions.ts'

/** Infers the anomalies of a textual history, formatted as `name key: transactions | steps`. Each step is `transaction.step`. */
export function anomaliesIn(text: string, options: InferOptions = {}): string[] {
  const table = tableOf(parseTransactions(text))
  return infer(table, options).anomalies.map(
    ({ name, key, transactions, steps = [] }) =>
      `${name} ${table.keys[key]}: ${transactions.join(' ')} | ${steps.map((step) => formatStep(table, step)).join(' ')}`,
  )
}

export function factsIn(text: string, options: InferOptions = {}): Facts {
  return infer(tableOf(parseTransactions(text)), options).facts
}

/** Formats a key's writers in version order, followed by the unordered ones in parentheses. */
export function writersOf({ table, slotsFrom, writer, place }: Facts, key: string): string {
  const k = table.keys.indexOf(key)
  const shown: string[] = []
  for (let slot = slotsFrom[k] as number; slot < (slotsFrom[k + 1] as number); slot++)
    shown.push(place[slot] === -1 ? `(${writer[slot]})` : `${writer[slot]}`)
  return shown.join(' ')
}

/** Formats each read as `reader key writer`, with `-` for the initial version. */
export function readsOf({ table, readsFrom, readSlot, readKey, writer }: Facts): string[] {
  return Array.from({ length: table.count }, (_, t) =>
    Array.from(readSlot.subarray(readsFrom[t], readsFrom[t + 1]), (slot, i) => {
      const key = table.keys[readKey[(readsFrom[t] as number) + i] as number]
      return `${t} ${key} ${slot === initialSlot ? '-' : writer[slot]}`
    }),
  ).flat()
}

export function extraOf({ table, extra }: Facts): string[] {
  const names: Readonly<Record<Edge['kind'], string>> = { 1: 'ww', 2: 'wr', 4: 'rw', 8: 'so', 16: 'rt' }
  return extra.map(({ from, to, kind, key }) => `${from} ${names[kind]} ${table.keys[key]} ${to}`)
}

function formatStep(table: TransactionTable, step: number): string {
  const transaction = transactionOfStep(table, step)
  return `${transaction}.${step - (table.stepsFrom[transaction] as number)}`
}

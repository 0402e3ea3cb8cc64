import { HistoryError } from '../../../core/history-error.ts'
import { showValue, type Value } from '../../../core/value.ts'
import type { Transaction } from './transaction.ts'

const statuses: readonly string[] = ['committed', 'aborted', 'unknown'] satisfies readonly Transaction['status'][]
const kinds: readonly string[] = ['read', 'write', 'append', 'scan'] satisfies readonly Transaction['steps'][number]['f'][]
const positionMax = 2 ** 31 - 1

/**
 * Validates a transaction's status, step kinds and positions at run time, since it may come from JSON.
 * @param number the transaction's 0-based index, for error messages
 * @throws HistoryError `history-events` or `history-operation`
 */
export function requireTransaction({ status, steps, began, ended, isInitial }: Transaction, number: number): void {
  const where = began === null ? `transaction ${number}` : `the transaction that began at ${began}`
  if (!statuses.includes(status))
    throwInvalid('history-operation', where, `its status is ${formatValue(status)}, expected ${statuses.join(', ')}`)
  for (const { f } of steps)
    if (!kinds.includes(f)) throwInvalid('history-operation', where, `it has a step ${formatValue(f)}, expected ${kinds.join(', ')}`)
  if (isInitial && steps.some(({ f }) => f !== 'write')) throwInvalid('history-operation', where, 'an initial transaction may only write')
  for (const position of [began, ended])
    if (position !== null && !(Number.isInteger(position) && position >= 0 && position <= positionMax))
      throwInvalid(
        'history-events',
        where,
        `${position} is not a valid position in a history; number the starts and ends from 0, in time order`,
      )
  if (began !== null && ended !== null && ended <= began)
    throwInvalid('history-events', where, `it ended at ${ended}; a transaction must end after it begins`)
}

function throwInvalid(code: 'history-events' | 'history-operation', where: string, what: string): never {
  throw new HistoryError(code, `${where}: ${what}`)
}

function formatValue(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : showValue((value ?? null) as Value)
}

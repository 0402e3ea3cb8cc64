/** Formats keys, values and steps for explanations. Control characters are escaped, so the output is safe for a terminal. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { truncateDistinctly } from '../../../core/truncate.ts'
import { showValue, type Value } from '../../../core/value.ts'
import { scanOfStep } from '../table/scans.ts'
import {
  appendStep,
  initialVersion,
  readListStep,
  type TableScan,
  type TransactionTable,
  unknownVersion,
  writeStep,
} from '../table/transaction-table.ts'

/** The default maximum width of a value, in characters. */
const valueWidth = 30

/** The length of the longest list that is shown in full. */
const wholeListMax = 8

export function printableValue(value: Value, width: number = valueWidth): string {
  return printable(showValue(value, width))
}

/** Escapes control, bidirectional and invisible characters. */
function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`)
}

/** Caches the key labels of each table, shortened so that they remain distinct. */
const keyTexts = new WeakMap<TransactionTable, readonly string[]>()

export function keyText(table: TransactionTable, key: number): string {
  const texts = getOrMake(keyTexts, table, () => {
    const whole = Array.from(table.keys, (name) => showValue(name as Value, Number.POSITIVE_INFINITY))
    return truncateDistinctly(whole, valueWidth).map(printable)
  })
  return texts[key] as string
}

export function versionText({ versions }: TransactionTable, version: number, width?: number): string {
  return printableValue(versions.value(version), width)
}

/** Formats a list. A long one is reduced to its first element, its last two, and those for which `matters` returns true. */
export function listText(table: TransactionTable, list: number, matters: (version: number) => boolean): string {
  const elements = table.lists.elements(list)
  const isShown = (i: number): boolean =>
    elements.length <= wholeListMax || i === 0 || i >= elements.length - 2 || matters(elements[i] as number)
  return `[${withGaps(elements, { isShown, show: (version) => versionText(table, version), gap: '…' }).join(' ')}]`
}

/** Formats the result of a read. */
export function resultText(table: TransactionTable, step: number, matters: (version: number) => boolean): string {
  const version = table.version[step] as number
  if (table.kind[step] === readListStep) return listText(table, version, matters)
  if (version === initialVersion) return '(initial)'
  return version === unknownVersion ? '?' : versionText(table, version)
}

/** Returns a phrase such as `scan for room = 7` for the scan that a step is part of. */
export function scanPhrase(table: TransactionTable, step: number): string {
  return `scan for ${conditionText(scanOfStep(table, step) as TableScan)}`
}

function conditionText({ predicate: { text } }: TableScan): string {
  return text === 'true' ? 'all rows' : printable(text)
}

/** Formats a scan, such as `scan value = 7 {x 7}`. A long result is reduced to its first row and the steps that `matters` selects. */
export function scanText(table: TransactionTable, scan: TableScan, matters: (step: number) => boolean, width?: number): string {
  const { hasResult, rowsFrom, to } = scan
  const rows = withGaps(
    table.key.subarray(rowsFrom, to).map((_, i) => rowsFrom + i),
    {
      isShown: (i) => to - rowsFrom <= wholeListMax || i === 0 || matters(rowsFrom + i),
      show: (step) => `${keyText(table, table.key[step] as number)} ${versionText(table, table.version[step] as number, width)}`,
      gap: '…',
    },
  )
  return `scan ${conditionText(scan)} ${hasResult ? `{${rows.join(', ')}}` : '?'}`
}

/** Formats a step or scan without omitting list elements or rows. The key and each value are limited to `width` characters. */
export function wholeStepText(table: TransactionTable, step: number | TableScan, width: number): string {
  if (typeof step !== 'number') return scanText(table, step, () => true, width)
  const kind = table.kind[step]
  const version = table.version[step] as number
  const name = kind === appendStep ? 'append' : kind === writeStep ? 'write' : 'read'
  const list = (): string => `[${Array.from(table.lists.elements(version), (element) => versionText(table, element, width)).join(' ')}]`
  const value = kind === readListStep ? list() : version < 0 ? resultText(table, step, () => false) : versionText(table, version, width)
  return `${name} ${printableValue(table.keys[table.key[step] as number] as Value, width)} ${value}`
}

/** Formats a step, such as `append x 4` or `read y [1 2]`. */
export function stepText(table: TransactionTable, step: number | TableScan, matters: (version: number) => boolean): string {
  if (typeof step !== 'number') return scanText(table, step, () => false)
  const key = keyText(table, table.key[step] as number)
  const kind = table.kind[step]
  if (kind === appendStep || kind === writeStep)
    return `${kind === appendStep ? 'append' : 'write'} ${key} ${versionText(table, table.version[step] as number)}`
  return `read ${key} ${resultText(table, step, matters)}`
}

/** Maps the items selected by `isShown`, and replaces each run of other items with one `gap`. */
export function withGaps<T, R>(
  all: ArrayLike<T>,
  { isShown, show, gap }: { readonly isShown: (index: number) => boolean; readonly show: (one: T) => R; readonly gap: R },
): R[] {
  const found: R[] = []
  for (let i = 0; i < all.length; i++) {
    if (isShown(i)) found.push(show(all[i] as T))
    else if (found.at(-1) !== gap) found.push(gap)
  }
  return found
}

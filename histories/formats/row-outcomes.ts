/** Derives the type of a row's completion from its status and error columns. */
import { showValue, type Value } from '../../core/value.ts'
import type { Completion } from '../../properties/index.ts'
import { classifyField, isLookupName, type OutcomeField, selectDecisive } from '../../properties/outcome-fields.ts'
import { type FieldMap, findCode, formatMapOption } from './field-map.ts'
import type { ReadNotes } from './read-notes.ts'
import { nullText, parseCanonicalNumber } from './row-cells.ts'
import type { RowLayout } from './row-layout.ts'
import { type HistoryRow, isBlank, type RowTable, readCell } from './row-table.ts'

export interface RowOutcome {
  /** Null if the row reports nothing. */
  readonly type: Completion | null
  /** The fields that `CompletionOutcomes` still has to interpret, such as `found`. */
  readonly fields: readonly (readonly [name: string, value: Value])[]
}

export class RowOutcomes {
  readonly #table: RowTable
  readonly #layout: RowLayout
  readonly #map: FieldMap
  readonly #notes: ReadNotes

  constructor(table: RowTable, layout: RowLayout, map: FieldMap, notes: ReadNotes) {
    this.#table = table
    this.#layout = layout
    this.#map = map
    this.#notes = notes
  }

  /** @param failure a result that reports a failure, such as `"timeout"` */
  read(row: HistoryRow, f: string, failure: Value = null): RowOutcome {
    const fields: OutcomeField[] = []
    let stated: Completion | undefined
    const cells = this.#layout.outcomes.map(([name, path]) => [name, readCell(row, path)] as const)
    for (const [name, cell] of [...cells, ['error', failure] as const]) {
      if (isBlank(cell) || (typeof cell === 'string' && (nullText.test(cell) || cell === '-'))) continue
      const code = findCode(this.#map, 'status', String(cell)) ?? (/^:?info$/i.test(String(cell)) ? 'info' : undefined)
      if (code !== undefined) {
        if (stated === undefined || stated === 'ok') stated = code as Completion
        continue
      }
      const value = typeof cell === 'string' ? (flagWords.get(cell.toLowerCase()) ?? parseCanonicalNumber(cell)) : cell
      // If 1 means success, then 0 does not.
      const isInverted = value === 0 && name !== 'error' && this.#map['status.1'] === 'ok'
      const signal = isInverted ? 'unrecognized' : classifyField(name, value)
      if (signal === 'unrecognized' || (signal === null && typeof value === 'string'))
        fields.push({ name, value: cell, signal: 'unrecognized' })
      else if (signal === null) this.#notes.ignoreField(name)
      else fields.push({ name, value, signal })
    }
    if (stated === 'fail' || stated === 'info') return { type: stated, fields: [] }
    const decisive = selectDecisive(fields)
    if (decisive === null) return { type: stated ?? null, fields: [] }
    const { name, value, signal } = decisive
    if (signal === 'unrecognized') {
      const option = formatMapOption({ [`status.${String(value)}`]: 'ok' })
      const remedy = `add ${option}, or the same with fail (it had no effect) or info (it may have)`
      throw this.#table.source.refuse(row.line, row.column, `the meaning of the ${name} ${showValue(value, 40)} is unknown; ${remedy}`)
    }
    if (signal === 'success') return { type: /err|exception|time/i.test(name) ? (stated ?? null) : 'ok', fields: [] }
    if (signal === 'timeout') return { type: 'info', fields: [] }
    const isRefused = typeof value !== 'boolean' && value !== 0 && /^(?:cas|put|write|append)$/.test(f)
    if (signal === 'present' || (signal === 'missing' && !isRefused)) return { type: 'ok', fields: [[name, value]] }
    return this.#readFailure(row, f, decisive)
  }

  #readFailure({ line }: HistoryRow, f: string, { name, value, signal }: OutcomeField): RowOutcome {
    const place = `${this.#table.source.file}:${line}`
    const shown = `${name}: ${showValue(value, 40)}`
    if (isLookupName(f) && signal === 'negative') {
      const isMissing = this.#notes.raise('row without a result', () => ({
        place,
        question: `whether a ${f} with ${shown} failed or found no value`,
        remedy: `add ${formatMapOption({ [`status.${String(value)}`]: 'fail' })} or ${formatMapOption({ found: name })}`,
        threatens: 'holds',
      }))
      if (isMissing) return { type: 'ok', fields: [['found', false]] }
    }
    const { failures } = this.#map
    if (signal === 'conflict' || signal === 'missing' || /swapped/i.test(name) || /^(?:get|read)$/.test(f))
      return { type: 'fail', fields: [] }
    const mayHaveHappened =
      failures === undefined
        ? this.#notes.raise('failed row', () => ({
            place,
            question: `whether a ${f} with ${shown} may have taken effect`,
            remedy: 'add --map failures=info if it may have, otherwise --map failures=fail',
            threatens: 'violated',
          }))
        : failures === 'info'
    return { type: mayHaveHappened ? 'info' : 'fail', fields: [[name, value]] }
  }
}

const flagWords: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['yes', true],
  ['false', false],
  ['no', false],
])

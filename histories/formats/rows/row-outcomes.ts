/** Derives the type of a row's completion from its status and error columns. */
import { showValue, type Value } from '../../../core/value.ts'
import type { Completion } from '../../../properties/index.ts'
import { classifyField, isFailure, isLookupName, type OutcomeField, selectDecisive } from '../../../properties/outcome-fields.ts'
import { type FieldMap, findCode, formatMapOption } from '../field-map.ts'
import type { ReadNotes } from '../read-notes.ts'
import { nullText, parseCanonicalNumber } from './row-cells.ts'
import type { RowLayout } from './row-layout.ts'
import { isBlank, type RowIndex, type RowTable } from './row-table.ts'

export interface RowOutcome {
  /** The way in which the operation completed, or null if the row does not say. */
  readonly type: Completion | null
  /** The fields that `CompletionOutcomes` still has to interpret, such as `found`. */
  readonly fields: readonly (readonly [name: string, value: Value])[]
}

/** A cell that reports an outcome. */
interface OutcomeCell extends OutcomeField {
  readonly path: string
}

export class RowOutcomes {
  readonly #table: RowTable
  readonly #layout: RowLayout
  readonly #map: FieldMap
  readonly #notes: ReadNotes
  readonly #names: readonly string[]
  readonly #distinctNames: readonly string[]
  /** Maps each flag column to the names of the operations in which it is true at least once. */
  readonly #flagged = new Map<string, ReadonlySet<string>>()
  #writesHaveFlags: boolean | undefined

  /** @param names the operation of each row */
  constructor(table: RowTable, layout: RowLayout, map: FieldMap, notes: ReadNotes, names: readonly string[]) {
    this.#names = names
    this.#distinctNames = [...new Set(names)]
    for (const name of Object.keys(map))
      if (name.startsWith('flag.') && !layout.outcomes.some(([, path]) => `flag.${path}`.toLowerCase() === name.toLowerCase()))
        notes.warn(name, () => `The entry ${name} of --map has no effect: no such column reports an outcome.`)
    this.#table = table
    this.#layout = layout
    this.#map = map
    this.#notes = notes
  }

  /**
   * Returns the outcome that a row's status and error columns report.
   * @param failure a result that reports a failure, such as `"timeout"`
   */
  read(row: RowIndex, f: string, failure: Value = null): RowOutcome {
    const found: OutcomeCell[] = []
    let stated: Completion | undefined
    for (const [name, path] of failure === null ? this.#layout.outcomes : [...this.#layout.outcomes, ['error', ''] as const]) {
      if (findCode(this.#map, 'flag', path)?.split('+').includes(f) === false) continue
      const cell = path === '' ? failure : this.#table.read(row, path)
      if (isBlank(cell) || (typeof cell === 'string' && (nullText.test(cell) || cell === '-'))) continue
      const code = findCode(this.#map, 'status', String(cell)) ?? (/^:?info$/i.test(String(cell)) ? 'info' : undefined)
      if (code !== undefined) {
        if (stated === undefined || stated === 'ok') stated = code === 'refused' ? 'fail' : (code as Completion)
        continue
      }
      const value = parseOutcome(cell)
      // If 1 means success, then 0 does not.
      const isInverted = value === 0 && name !== 'error' && this.#map['status.1'] === 'ok'
      const signal = isInverted ? 'unrecognized' : classifyField(name, value)
      if (signal === 'unrecognized' || (signal === null && typeof value === 'string'))
        found.push({ name, path, value: cell, signal: 'unrecognized' })
      else if (signal === null) this.#notes.ignoreField(name)
      else found.push({ name, path, value, signal })
    }
    if (stated === 'fail' || stated === 'info') return { type: stated, fields: [] }
    const applicable = found.filter((field) =>
      field.signal === 'negative' ? this.#appliesTo(field, f, row, found) : !this.#isUnusedPresenceFlag(field, f, found),
    )
    const decisive = selectDecisive(applicable)
    if (decisive === null) return { type: stated ?? null, fields: [] }
    const { name, value, signal } = decisive
    if (signal === 'unrecognized') {
      const option = formatMapOption({ [`status.${String(value)}`]: 'ok' })
      const remedy = `add ${option}, or the same with fail (it had no effect) or info (it may have)`
      throw this.#table.refuse(row, `the meaning of the ${name} ${showValue(value, 40)} is unknown; ${remedy}`)
    }
    if (signal === 'success') return { type: /err|exception|time/i.test(name) ? (stated ?? null) : 'ok', fields: [] }
    if (signal === 'timeout') return { type: 'info', fields: [] }
    const isRefused = typeof value !== 'boolean' && value !== 0 && /^(?:cas|put|write|append)$/.test(f)
    if (signal === 'present' || (signal === 'missing' && !isRefused)) return { type: 'ok', fields: [[name, value]] }
    return this.#readFailure(row, f, decisive)
  }

  /**
   * Whether a flag that is false reports a failure. If it is false in every row of an operation, it may instead be the zero value of a
   * field that only other operations use.
   */
  #appliesTo({ name, path }: OutcomeCell, f: string, row: RowIndex, fields: readonly OutcomeField[]): boolean {
    if (f === 'cas' || f === 'put-if-absent' || findCode(this.#map, 'flag', path) !== undefined) return true
    const flagged = this.#findFlagged(name, path)
    if (flagged.has(f) || fields.some(({ signal }) => signal !== 'negative' && isFailure(signal))) return true
    const isDone = fields.some(({ signal, value }) => signal === 'present' || (signal === 'success' && value !== false && value !== 0))
    if ((isLookupName(f) && isDone) || (/swapped/i.test(name) && (isLookupName(f) || this.#distinctNames.includes('cas')))) return false
    // A custom specification that can refuse the operation checks the failure instead.
    if (this.#notes.context.usesField?.('completes', f)) return true
    return this.#notes.raise(`flag ${path}`, () => {
      const all = this.#distinctNames
      const some = all.filter((other) => other === 'cas' || flagged.has(other))
      const updates = all.filter((other) => !isLookupName(other))
      const formatScope = (names: readonly string[]): string =>
        formatMapOption(names.length === 0 ? { ignore: path } : { [`flag.${path}`]: names.join('+') })
      // Every update may have failed, although the flag is false in lookups only because they do not use it.
      const mayExcludeLookups = flagged.size === 0 && updates.length > some.length && updates.length < all.length
      const forUpdates = mayExcludeLookups ? ` ${formatScope(updates)} if it applies only to updates,` : ''
      return {
        place: this.#table.placeOf(row),
        question: `whether every ${f} failed, or the field ${path} does not apply to it`,
        remedy: `add ${formatScope(some)} if it does not apply,${forUpdates} otherwise ${formatScope(all)}`,
        threatens: 'both',
        isRoutine: true,
      }
    })
  }

  /**
   * Returns whether a flag such as `found` is false only because the operation does not use it. Go leaves `found` false in updates. There
   * it must neither hide a flag that reports a failure, nor pass for a delete's result.
   */
  #isUnusedPresenceFlag({ name, path, signal, value }: OutcomeCell, f: string, fields: readonly OutcomeField[]): boolean {
    if (signal !== 'missing' || (value !== false && value !== 0) || isLookupName(f)) return false
    if (fields.some((field) => field.signal === 'negative')) return true
    this.#writesHaveFlags ??= this.#names.some((other, row) => /^(?:put|write|append)$/.test(other) && this.#table.isFilled(row, path))
    return this.#writesHaveFlags && !this.#findFlagged(name, path).has(f)
  }

  #findFlagged(name: string, path: string): ReadonlySet<string> {
    const isSet = (cell: Value): boolean => !isBlank(cell) && /^(?:success|present)$/.test(classifyField(name, parseOutcome(cell)) ?? '')
    const flagged = this.#flagged.get(path) ?? new Set(this.#names.filter((_, row) => isSet(this.#table.read(row, path))))
    this.#flagged.set(path, flagged)
    return flagged
  }

  #readFailure(row: RowIndex, f: string, { name, value, signal }: OutcomeField): RowOutcome {
    const place = this.#table.placeOf(row)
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

function parseOutcome(cell: Value): Value {
  return typeof cell === 'string' ? (flagWords.get(cell.toLowerCase()) ?? parseCanonicalNumber(cell)) : cell
}

const flagWords: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['yes', true],
  ['false', false],
  ['no', false],
])

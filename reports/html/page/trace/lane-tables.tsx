/** Shows the state as tables with a column per process, for comparison across nodes. */
import type { JSX } from 'preact'
import type { Json } from '../../../../core/json.ts'
import {
  fieldValue,
  isSameField,
  type LaneField,
  type LaneTable,
  laneTables,
  laneTitle,
  sameValue,
} from '../../../../traces/drawing/lane-state.ts'
import { literal, wordOf } from '../../../../traces/drawing/literal.ts'
import type { Lane } from '../../document.ts'
import { Folded } from '../folded.tsx'
import { type RecordTable, tabulateRecords } from './records.ts'
import type { StateRecord } from './states.ts'

interface Properties {
  readonly lanes: readonly Lane[]
  /** The values that are collapsed while they last, or null to show everything. */
  readonly initial: StateRecord | null
  readonly before: StateRecord
  readonly after: StateRecord
}

/** Returns the slots that `LaneTables` shows. It skips those of networks, whose messages the diagram already shows. */
export function listTabulatedSlots(lanes: readonly Lane[], state: StateRecord): string[] {
  return Object.keys(state).filter((slot) => !slot.includes('.') || lanes.some(({ slots }) => slots.includes(slot)))
}

export function LaneTables({ lanes, initial, before, after }: Properties): JSX.Element {
  const tables = laneTables(lanes, [initial ?? after, before, after])
  const owned = new Set(lanes.flatMap(({ slots }) => slots))
  const others = listTabulatedSlots(lanes, after).filter((slot) => !owned.has(slot))
  const isUnchanged = (slot: string): boolean => initial !== null && [initial, before].every((one) => sameValue(after[slot], one[slot]))
  const isUnchangedField = (field: LaneField): boolean =>
    initial !== null && [initial, before].every((one) => isSameField(field, after, one))
  const draw = (fieldsOf: (table: LaneTable) => readonly LaneField[], slots: readonly string[]): JSX.Element => (
    <>
      {tables.map((table) => (
        <Table key={table.lanes.join()} lanes={lanes} table={{ ...table, fields: fieldsOf(table) }} before={before} after={after} />
      ))}
      <SlotList slots={slots} before={before} after={after} />
    </>
  )
  const still = others.filter(isUnchanged)
  const count = tables.reduce((sum, { fields }) => sum + fields.filter(isUnchangedField).length, still.length)
  return (
    <>
      {draw(
        ({ fields }) => fields.filter((field) => !isUnchangedField(field)),
        others.filter((slot) => !isUnchanged(slot)),
      )}
      {count > 0 && (
        <Folded summary={`${count} more, at ${count === 1 ? 'its initial value' : 'their initial values'}`}>
          {draw(({ fields }) => fields.filter(isUnchangedField), still)}
        </Folded>
      )}
    </>
  )
}

function Table({
  table: { lanes: columns, fields },
  lanes,
  before,
  after,
}: Omit<Properties, 'initial'> & { readonly table: LaneTable }): JSX.Element | null {
  if (fields.length === 0) return null
  return (
    <div class="lane-table">
      <table>
        <thead>
          <tr>
            <td />
            {columns.map((lane) => (
              <th key={lane} scope="col">
                <bdi>{lanes[lane] && laneTitle(lanes[lane])}</bdi>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {fields.map((field) => (
            <tr key={field.name}>
              <th scope="row">
                <bdi>{field.name}</bdi>
              </th>
              {columns.map((lane, column) => (
                <Cell key={lane} before={fieldValue(before, field, column)} after={fieldValue(after, field, column)} />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Cell({ before, after }: { readonly before: Json | undefined; readonly after: Json | undefined }): JSX.Element {
  return (
    <td class={sameValue(before, after) ? undefined : 'changed'}>
      <Value before={before} after={after} />
    </td>
  )
}

function SlotList({
  slots,
  before,
  after,
}: Pick<Properties, 'before' | 'after'> & { readonly slots: readonly string[] }): JSX.Element | null {
  if (slots.length === 0) return null
  return (
    <ul class="slots">
      {slots.map((slot) => (
        <li key={slot}>
          <bdi class="faint">{slot}</bdi>{' '}
          <span class={sameValue(before[slot], after[slot]) ? undefined : 'changed'}>
            <Value before={before[slot]} after={after[slot]} />
          </span>
        </li>
      ))}
    </ul>
  )
}

/** The most characters of a previous value that is shown beside the new one. */
const beforeMax = 24

function Value({ before, after }: { readonly before: Json | undefined; readonly after: Json | undefined }): JSX.Element {
  const records = tabulateRecords(after)
  if (records !== null) return <Records table={records} />
  const was = shortText(before)
  return (
    <>
      {!sameValue(before, after) && was.length <= beforeMax && was !== shortText(after) && (
        <>
          <del>{was}</del>{' '}
        </>
      )}
      {linesOf(after).map((line, i) => (
        <bdi key={i} class="line">
          {line}
        </bdi>
      ))}
    </>
  )
}

/** The most rows of a table of records. The last ones are shown, because most arrays grow at their end. */
const recordsMax = 12

function Records({ table: { keys, rows } }: { readonly table: RecordTable }): JSX.Element {
  const first = Math.max(0, rows.length - recordsMax)
  return (
    <table class="records">
      {first > 0 && <caption>… {first} earlier</caption>}
      <thead>
        <tr>
          <td />
          {keys.map((key) => (
            <th key={key} scope="col">
              <bdi>{literal(key)}</bdi>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.slice(first).map((row, i) => (
          <tr key={i}>
            <th scope="row">{first + i}</th>
            {row.map((value, column) => (
              <td key={column}>
                <bdi>{value === undefined ? '—' : cut(literal(value))}</bdi>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

function shortText(value: Json | undefined): string {
  return value === undefined ? '—' : (wordOf(value) ?? literal(value))
}

const [linesMax, lineMax] = [3, 90]

/** Formats a value as lines. A list of lists or of dissimilar records gets one line per element. */
function linesOf(value: Json | undefined): readonly string[] {
  const isList = Array.isArray(value) && value.length > 1 && value.every((one) => typeof one === 'object' && one !== null)
  if (!isList) return [cut(shortText(value))]
  const lines = (value as readonly Json[]).map((one) => cut(literal(one)))
  return lines.length <= linesMax + 1 ? lines : [`… ${lines.length - linesMax} earlier`, ...lines.slice(-linesMax)]
}

function cut(text: string): string {
  return text.length > lineMax ? `${text.slice(0, lineMax - 1)}…` : text
}

/** Applies the entries `input.NAME=SOURCE` of `--map`, which name the members of an argument that is a record. */
import { equal, isRecord, type Value } from '../../../core/value.ts'
import { type FieldMap, findName, formatMapOption } from '../field-map.ts'
import type { RawEvent } from '../raw-event.ts'
import type { ReadNotes } from '../read-notes.ts'

/** Returns each member's name with its source: a column of a table, or a member of the recorded argument. */
export function listMemberEntries(map: FieldMap): (readonly [name: string, source: string])[] {
  return Object.entries(map).flatMap(([entry, source]) => (entry.startsWith('input.') ? [[entry.slice('input.'.length), source]] : []))
}

/** Renames the members of each argument, also where a completion repeats it. Results keep their names. */
export function* renameMembers(events: Iterable<RawEvent>, map: FieldMap, notes: ReadNotes): Generator<RawEvent, void, undefined> {
  const entries = listMemberEntries(map)
  const unused = new Map(entries)
  const open = new Map<RawEvent['process'], Value | undefined>()
  for (const event of events) {
    const { process, type, value } = event
    const isArgument = type === 'invoke' || equal(value ?? null, open.get(process) ?? null)
    if (type === 'invoke') open.set(process, value)
    else open.delete(process)
    if (isArgument && value !== undefined && isRecord(value)) {
      const names = Object.keys(value)
      const renamed = new Map(Object.entries(value))
      const found = entries.flatMap(([name, source]) => {
        const recorded = findName(names, source)
        return recorded === undefined ? [] : [[name, recorded] as const]
      })
      for (const [, recorded] of found) renamed.delete(recorded)
      for (const [name, recorded] of found) {
        if (renamed.has(name)) notes.ignoreField(name)
        renamed.set(name, value[recorded] as Value)
        unused.delete(name)
      }
      event.value = Object.fromEntries(renamed)
    }
    yield event
  }
  for (const [name, source] of unused)
    notes.warn(`input.${name}`, () => `The entry input.${name} of --map has no effect: no argument has ${source}.`)
}

/** Returns the remedy for an error that asks for the members of a transfer; null for other errors. */
export function suggestTransferMapping(message: string): string | null {
  if (!/\{from, to, amount\}|a transfer without a value/.test(message)) return null
  const option = formatMapOption({ 'input.from': 'NAME', 'input.to': 'NAME', 'input.amount': 'NAME' })
  return `if its accounts and amount are columns or have other names, add ${option}`
}

/** Arranges the participants of a model's `display` in tables. This module also runs in browsers and must not import Node APIs. */

import { groupsOf } from '../../core/groups.ts'
import type { Participant } from '../../core/participant.ts'
import { laneWords, type WordRun } from './lane-state.ts'

/** A table with one row for each participant. */
export interface ParticipantTable {
  readonly headings: readonly string[]
  readonly rows: readonly Participant[]
}

/**
 * Returns one table for each kind of participant. Participants are of one kind if their names differ only in a final number. Blank columns
 * are left out, unless they had a value in `earlier`.
 */
export function tabulateParticipants(participants: readonly Participant[], earlier: readonly Participant[] = []): ParticipantTable[] {
  return [...groupsOf(participants, ({ name }) => name.replace(/\d+$/, '')).values()].flatMap((rows) => {
    const all = [...rows, ...earlier.filter((one) => rows.some(({ name }) => name === one.name))]
    const headings = [...new Set(all.flatMap(({ fields }) => Object.keys(fields)))].filter((heading) =>
      all.some(({ fields }) => formatField(fields[heading]) !== ''),
    )
    return headings.length === 0 ? [] : [{ headings, rows }]
  })
}

/** Like `laneWords`, but takes the status of each lane from the participant that has its title. */
export function findDisplayedStatuses(
  titles: readonly string[],
  displays: readonly (readonly Participant[])[],
): readonly (readonly WordRun[])[] {
  const toSlotName = (name: string): string => name.replace(/\d+$/, '[$&]')
  return laneWords(
    titles.map((title) => ({ slots: [toSlotName(title)] })),
    displays.map((participants) => Object.fromEntries(participants.map(({ name, fields }) => [toSlotName(name), fields]))),
  )
}

/** Formats a field as plain text. A list becomes a row of boxes, such as `[1][1][2]`. */
export function formatField(value: Participant['fields'][string] = ''): string {
  return typeof value === 'string' ? value : value.map((element) => `[${element}]`).join('')
}

/** Formats the fields that are not blank on one line, such as `role leader, log [1][2]`. */
export function formatFields({ fields }: Participant): string {
  return Object.entries(fields)
    .flatMap(([heading, value]) => (value.length === 0 ? [] : [`${heading} ${formatField(value)}`]))
    .join(', ')
}

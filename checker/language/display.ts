/** The compact view of a state that a model's `display` returns. It does not affect the search. */
import { badModel } from '../../core/errors.ts'
import type { Participant } from '../../core/participant.ts'
import { kindOf } from './actions.ts'
import { requireRecord } from './calls/blame.ts'

/**
 * The fields of one participant, by column heading. A list is drawn as a row of boxes, like a log. `null` and an empty list leave the column
 * blank.
 */
export type DisplayFields = Readonly<Record<string, string | number | boolean | null | undefined | readonly (string | number)[]>>

/** The participants of a state, by name. The elements of a list are numbered, so `server: [a, b]` stands for server 0 and server 1. */
export type Display = Readonly<Record<string, DisplayFields | readonly DisplayFields[]>>

/**
 * Validates the result of a model's `display`, and lists its participants.
 * @throws UserError `bad-model`
 */
export function listParticipants(display: Display): Participant[] {
  return Object.entries(requireRecord(display)).flatMap(([name, given]) =>
    Array.isArray(given) ? given.map((fields, i) => createParticipant(`${name} ${i}`, fields)) : [createParticipant(name, given)],
  )
}

function createParticipant(name: string, fields: object): Participant {
  if (kindOf(fields) !== 'an object' || Symbol.iterator in fields)
    throw badModel(`${name} is not a record of fields; use one such as { term: 1 }, or an array of them`)
  const formatField = ([heading, value]: [string, unknown]): [string, string | string[]] => {
    const format = (one: unknown): string => {
      if (Object(one) !== one) return String(one ?? '')
      throw badModel(`${heading} of ${name} contains ${kindOf(one)}; use a primitive value, or an array of strings or numbers`)
    }
    return [heading, Array.isArray(value) ? Array.from(value, format) : format(value)]
  }
  return { name, fields: Object.fromEntries(Object.entries(fields).map(formatField)) }
}

/** Encodes a failing schedule of a system as a string, with everything that is needed to run it alone. */
import { deflateSync, inflateSync } from 'node:zlib'
import { badOption } from '../../core/errors.ts'
import type { SystemProfile } from './execution.ts'
import type { SystemSchedule } from './schedule.ts'

/** The contents of a replay string. */
export interface SavedSchedule {
  readonly model: string
  readonly anomaly: string
  /** The guarantee that the schedule has violated, if that is a trace's, which the system need not claim. */
  readonly guarantee?: string | undefined
  readonly schedule: SystemSchedule
  /** The measurements of the control runs, which a replay uses instead of repeating those runs. */
  readonly profile: SystemProfile
  readonly kindProfile: object | undefined
  /** Whether the client libraries were under the scheduler's control. */
  readonly hasAdapters: boolean
}

/** The prefix of a replay string, which names the version of its format. */
const prefix = 's1.'
const maxBytes = 1_000_000

export function encodeSchedule(saved: SavedSchedule): string {
  return prefix + deflateSync(JSON.stringify(saved)).toString('base64url')
}

/**
 * Decodes a replay string into the schedule that it saved.
 * @throws UserError `bad-option` if the text is damaged, or belongs to another kind of system
 */
export function decodeSchedule(text: string, model: string): SavedSchedule {
  const saved = parse(String(text).replace(/\s/g, ''))
  if (!Array.isArray(saved?.schedule?.steps))
    throw badOption(`"replay" is not a replay string; copy all of it from the report, starting with ${prefix}`)
  if (saved.model !== model)
    throw badOption(`the replay string is from a system of ${saved.model}, but this is one of ${model}; use its adapter`)
  return saved
}

function parse(text: string): SavedSchedule | undefined {
  if (!text.startsWith(prefix)) return undefined
  try {
    return JSON.parse(inflateSync(Buffer.from(text.slice(prefix.length), 'base64url'), { maxOutputLength: maxBytes }).toString())
  } catch {
    return undefined
  }
}

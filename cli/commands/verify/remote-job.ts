/** The worker's side of `verify --queue`: validates the options of a history job and runs it. */
import { resolve } from 'node:path'
import { z } from 'zod'
import { isUserError, UserError } from '../../../core/errors.ts'
import { isHistoryError } from '../../../core/history-error.ts'
import { jsonText } from '../../../histories/verdicts/verdict-document.ts'
import type { Io, Printing } from '../../io.ts'
import { digestLateFiles, type WithLateFiles } from '../../jobs/snapshot.ts'
import { partsOf } from '../../loading/import-graph.ts'
import { looksLikeFile } from '../../loading/load-model.ts'
import { differences, type Edition, editionOf } from '../../loading/source-digests.ts'
import { checkHistory, specOf } from './check-history.ts'
import type { VerifyFlags } from './options.ts'
import { type JudgedFile, judgedFile, textOf } from './report.ts'

/** The options of `verify` that are sent to a worker. Output options stay with the submitter. */
export type AskedOfHistory = Omit<VerifyFlags, 'json' | 'out' | 'graph' | 'html' | 'queue'>

const flags = z
  .strictObject({
    model: z.string().refine((name) => !looksLikeFile(name), 'only the command line of a worker names files'),
    level: z.string(),
    format: z.string(),
    initial: z.json(),
    fail: z.union([z.string(), z.record(z.string(), z.string())]),
    nil: z.string(),
    neverWritten: z.string(),
    ties: z.string(),
    timeUnit: z.string(),
    versions: z.string(),
    independent: z.boolean(),
    renumber: z.boolean(),
    stream: z.boolean(),
    merge: z.literal(true),
    anomalies: z.boolean(),
    negativeBalances: z.boolean(),
    k: z.number(),
    delta: z.number(),
    quiet: z.number(),
    algorithm: z.string(),
    time: z.number(),
    memory: z.number(),
  } satisfies Record<keyof AskedOfHistory, z.ZodType>)
  .partial()

/** @throws UserError for an unknown option, which would otherwise be ignored, or for a specification given as a file path */
export function flagsIn(data: unknown): AskedOfHistory {
  const { data: asked, error } = flags.safeParse(data)
  if (asked !== undefined) return asked as AskedOfHistory
  throw new UserError('bad-option', `a worker does not know what is asked of it: ${error.issues.map(({ message }) => message).join('; ')}`)
}

/** A history job whose files the worker has written to a temporary folder. */
export interface HistoryTask {
  /** Several parts are merged into one history. `file` is the submitter's name for the part. */
  readonly parts: readonly { readonly path: string; readonly file: string }[]
  readonly flags: AskedOfHistory
  /** The format for the full report; `null` if only the summary line is needed. */
  readonly printing: Printing | null
  /** The expected digests of the specification's files. */
  readonly edition: Edition
}

export interface JudgedHistory extends JudgedFile {
  /** The full report, if the task requested it. */
  readonly text: string | null
}

export type HistoryOutcome =
  | JudgedHistory
  /** The history cannot be read. */
  | { readonly unread: string }
  /** The options do not apply to this history. */
  | { readonly refused: string }
  | { readonly failed: string }

/** Checks the history of a task. Returns user errors as outcomes instead of throwing them. */
export async function judgeAway({ parts, flags, printing, edition }: HistoryTask, { cwd }: Io): Promise<WithLateFiles<HistoryOutcome>> {
  const [first = { path: '', file: '' }, ...merge] = parts
  try {
    const spec = await specOf(flags, cwd)
    const { model = '' } = flags
    const specFiles = looksLikeFile(model) ? partsOf(resolve(cwd, model)) : []
    const other = differences(edition, editionOf(specFiles))
    if (other.length > 0) return { failed: `a worker has another version of the specification (${other.join(', ')}); copy the files to it` }
    const found = await checkHistory({ ...first, merge, onProgress: () => {}, onStage: () => {} }, flags, spec)
    const { summary, document } = judgedFile(found)
    // The round trip encodes bigints as the JSON output does, so that the document can be stored in Redis.
    return {
      summary,
      document: JSON.parse(jsonText(document)),
      text: printing && textOf(found, flags, printing),
      lateFiles: digestLateFiles(specFiles),
    }
  } catch (error) {
    if (isHistoryError(error)) return { unread: error.message }
    if (isUserError(error)) return { refused: error.message }
    throw error
  }
}

/** `counterpoint verify --queue`: sends the histories to workers, and prints the same output as a local run. */
import { resolve } from 'node:path'
import { gzipSync } from 'node:zlib'
import { UserError } from '../../../core/errors.ts'
import { HistoryError, isHistoryError } from '../../../core/history-error.ts'
import { plural } from '../../../core/text/quantities.ts'
import { visible } from '../../../core/text/text.ts'
import { fileChunks } from '../../../histories/reading/file-chunks.ts'
import type { Spec } from '../../../properties/index.ts'
import { handleInterrupts } from '../../interrupt.ts'
import { exitStatus, type Io, type TextOutputOptions } from '../../io.ts'
import { openQueue, QueueOutageError } from '../../jobs/connection.ts'
import type { Topic } from '../../jobs/queue.ts'
import { takeSnapshot } from '../../jobs/snapshot.ts'
import { type Submission, submit } from '../../jobs/submit.ts'
import { looksLikeFile } from '../../loading/default-export.ts'
import { sourceFilesOf } from '../../loading/import-graph.ts'
import { commandText } from '../../output/command-text.ts'
import { inputPath } from '../../output/files.ts'
import { createCommandProgress } from '../../output/progress.ts'
import { packageBuild } from '../../package.ts'
import { loadSpec } from './load-spec.ts'
import type { HistoryFlags, VerifyFlags } from './options.ts'
import type { CheckedHistory, HistoryOutcome } from './remote-job.ts'
import { describeFiles, isReportBrief, reportFiles, toUncheckedFile } from './report.ts'
import { formatFileLine } from './verdicts.ts'

/** The payload of a queue job: a history's files and the options for checking it. */
export interface HistoryJob {
  readonly parts: readonly PackedFile[]
  readonly flags: HistoryFlags
  readonly printing: TextOutputOptions | null
  /** See `HistorySource`. */
  readonly isBrief?: boolean
}

interface PackedFile {
  /** The path as the user wrote it. */
  readonly file: string
  /** Gzipped and base64-encoded. */
  readonly content: string
}

/** The maximum uncompressed size of a file in a job. */
const maxMegabytes = 32

/** @param spec a user's specification, which only workers started with its module accept; `null` for the bundled ones */
export function historyTopic(spec: Spec | null): Topic {
  return { name: `counterpoint.histories${spec === null ? '' : `-${encodeURIComponent(spec.name)}`}`, noun: 'specification' }
}

export async function verifyQueued(
  histories: readonly (readonly string[])[],
  flags: VerifyFlags & { readonly queue: string },
  printing: TextOutputOptions,
  io: Io,
): Promise<number> {
  const { queue, json = false, out: _, graph: __, html: ___, failOnWarning: ____, ...jobOptions } = flags
  const { model = '', ...withoutModel } = jobOptions
  const spec = looksLikeFile(model) ? await loadSpec(model, io.cwd) : null
  const snapshot = takeSnapshot(spec === null ? [] : sourceFilesOf(resolve(io.cwd, model)))
  const connection = await openQueue(queue, io)
  const isSingle = histories.length === 1
  const job = {
    flags: spec === null ? jobOptions : withoutModel,
    printing: isSingle ? printing : null,
    isBrief: isReportBrief(histories.length, flags),
  }

  const checked: CheckedHistory[] = []
  const errors: string[] = []
  const progress = createCommandProgress(json, io)
  const reportOutcome = (outcome: HistoryOutcome, files: readonly string[]): void => {
    if ('refused' in outcome) throw new UserError('bad-option', outcome.refused)
    if ('unread' in outcome) {
      errors.push(outcome.unread)
      io.stderr.write(`error: ${visible(outcome.unread)}\n`)
      return
    }
    const one = 'failed' in outcome ? { ...toUncheckedFile(files.join(' + '), outcome.failed), text: null } : outcome
    checked.push(one)
    if (!json && !isSingle) io.stdout.write(formatFileLine(one.summary, printing, io.stdout.isTTY))
  }
  // Buffer the outcomes, to print them in command-line order as a local run does.
  const outcomes: HistoryOutcome[] = []
  let [settled, reported] = [0, 0]
  const settle = (index: number, outcome: HistoryOutcome): void => {
    outcomes[index] = outcome
    progress.clear()
    for (let next = outcomes[reported]; next !== undefined; next = outcomes[++reported]) reportOutcome(next, histories[reported] ?? [])
    progress.show(`${++settled} of ${plural(histories.length, 'history', 'histories')} checked`)
  }

  const submittedIndexes: number[] = []
  function* jobs(): Generator<HistoryJob> {
    for (const [index, files] of histories.entries())
      try {
        const parts = files.map((file) => packFile(file, io.cwd))
        submittedIndexes.push(index)
        yield { ...job, parts }
      } catch (error) {
        if (!isHistoryError(error)) throw error
        settle(index, { unread: error.message })
      }
  }
  const interruption = handleInterrupts(io, progress)
  let outage: QueueOutageError | undefined
  try {
    const submission: Submission<HistoryOutcome> = {
      topic: historyTopic(spec),
      build: packageBuild(),
      snapshot,
      payloads: jobs(),
      signal: interruption.signal,
      done: (i, outcome) => settle(submittedIndexes[i] as number, outcome),
      noWorkerHint: `no worker is available for these histories yet; start one: ${commandText('worker', [spec === null ? '--histories' : model], [])} --queue <url>`,
    }
    await submit(connection, submission, io)
  } catch (error) {
    if (!(error instanceof QueueOutageError) || settled === 0) throw error
    outage = error
    for (const index of histories.keys()) if (outcomes[index] === undefined) settle(index, { failed: error.message })
  } finally {
    connection.close()
    progress.clear()
    interruption.end()
  }
  if (interruption.signal.aborted) return exitStatus.interrupted
  if (!isSingle) return reportFiles(checked, errors, { ...describeFiles(checked, errors), failure: outage }, flags, io)
  const [only] = checked
  if (only === undefined) return exitStatus.badInput
  const formatText = (): string => only.text ?? formatFileLine(only.summary, printing, false)
  return reportFiles(checked, errors, { document: only.document, formatText, failure: outage }, flags, io)
}

/** @throws HistoryError if the file cannot be read or exceeds `maxMegabytes` */
function packFile(file: string, cwd: string): PackedFile {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for (const chunk of fileChunks(inputPath(file, cwd), file)) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > maxMegabytes * 2 ** 20)
      throw new HistoryError('option', `${file}: exceeds the queue's size limit of ${maxMegabytes} MB; check it without --queue`)
  }
  return { file, content: gzipSync(Buffer.concat(chunks)).toString('base64') }
}

/** `check --graph`: writes the state graph of a finished check to a file. */
import { resolve } from 'node:path'
import type { CheckResult, Program } from '../../checker/index.ts'
import { type GraphSummary, traverseGraph, watchCheck } from '../../checker/internal.ts'
import { escapeInvisible } from '../../core/text/characters.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { streamFileAtomically } from '../../io/whole-file.ts'
import { handleInterrupts, runInSlices } from '../interrupt.ts'
import type { Io } from '../io.ts'
import { createWriteError } from '../output/files.ts'
import { createCommandProgress } from '../output/progress.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { createDotFormat } from './dot.ts'
import { describeGraph } from './graph-format.ts'
import { createJsonFormat } from './json.ts'

interface ExportedCheck {
  readonly instance: Program
  readonly result: CheckResult
  readonly request: CheckRequest
  readonly json: boolean
  /** Throws if an output would overwrite a file that the model has read. */
  readonly protectInputs: () => Promise<void>
}

export interface SavedGraph {
  /** The field `graph` of the JSON result; `null` if an interruption or a failure left the file as it was. */
  readonly graph: (GraphSummary & { readonly file: string; readonly isComplete: boolean }) | null
  /** The error to throw once the result of the check has been printed. */
  readonly failure?: unknown
}

/** Writes the graph in the format of the file's extension, and reports the outcome. */
export async function saveGraph(file: string, check: ExportedCheck, io: Io): Promise<SavedGraph> {
  try {
    const summary = check.result.limit === 'interrupted' ? null : await writeGraph(file, check, io)
    if (summary === null) io.stderr.write(`interrupted, so nothing was written to ${shellQuote(file)}\n`)
    else if (!check.json) io.stdout.write(`wrote ${shellQuote(file)}, a ${describeGraph(summary).map(escapeInvisible).join('\n  ')}\n`)
    return { graph: summary && { file, isComplete: summary.partial.length === 0, ...summary } }
  } catch (error) {
    return { graph: null, failure: error instanceof Error && 'syscall' in error ? createWriteError('--graph', file, error) : error }
  }
}

async function writeGraph(file: string, check: ExportedCheck, io: Io): Promise<GraphSummary | null> {
  const { instance, result, request, json } = check
  const format = /\.json$/i.test(file) ? createJsonFormat(instance) : createDotFormat(instance)
  const progress = createCommandProgress(json, io)
  const { signal, end } = handleInterrupts(io, progress, 'the export')
  try {
    return await streamFileAtomically(resolve(io.cwd, file), async (write) => {
      write(format.header)
      const run = traverseGraph(instance, result, { ...request, signal }, (state) => write(format.formatState(state)))
      const summary = await runInSlices(watchCheck(instance.model, false, run), (written) => {
        progress.show(`writing the graph: ${formatCount(written)} of ${plural(result.distinct, 'state')}`)
      })
      // A step may have read the file since the check began.
      await check.protectInputs()
      if (summary !== null) write(format.formatFooter(summary))
      return summary
    })
  } finally {
    progress.clear()
    end()
  }
}

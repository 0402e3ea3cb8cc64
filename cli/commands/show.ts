/** `counterpoint show`: draws a trace. */
import { dirname, join } from 'node:path'
import type { Drawable, Replay, TraceReportOptions } from '../../api/traces.ts'
import { escapeInvisible } from '../../core/text/characters.ts'
import type { NextCommand } from '../../reports/html/document.ts'
import { reportHtml } from '../../reports/html/report.ts'
import { traceReport } from '../../reports/html/trace-report.ts'
import { traceItf } from '../../traces/document/itf.ts'
import { traceMermaid } from '../../traces/document/mermaid.ts'
import { traceTlc } from '../../traces/document/tlc.ts'
import { showReplay } from '../../traces/drawing/show.ts'
import { exitStatus, textOptionsFor } from '../io.ts'
import { type OutputFile, redirectForOutputs, saveText, validateOutputs } from '../output/files.ts'
import { commandLines, commandsAfterShow } from '../output/next-commands.ts'
import { reproduceCommand, shellQuote } from '../output/reproduce.ts'
import { integerAtLeast } from '../quantities.ts'
import type { Command } from './command.ts'
import { addConfigOption } from './configuration.ts'
import { openDrawing } from './trace-file.ts'

interface Flags {
  readonly model?: string
  readonly width?: number
  readonly html?: string
  readonly mermaid?: string
  readonly itf?: string
  readonly tlc?: string
}

/** The export formats, by option name. */
const exporters = {
  html: (replayed: Replay | Drawable, options: TraceReportOptions): string => reportHtml(traceReport(replayed, options)),
  mermaid: traceMermaid,
  itf: traceItf,
  tlc: traceTlc,
} as const

export const defineShow: Command = (command, io, end) => {
  addConfigOption(command, 'option')
    .option('--model <model>', 'model name or file (default: the model named in the trace)')
    .option('--width <columns>', 'width of the diagram (default: the terminal width, or 80)', integerAtLeast(40))
    .option('--html <file>', 'export a self-contained HTML report')
    .option('--mermaid <file>', 'export a Mermaid sequence diagram')
    .option('--itf <file>', 'export the states as ITF, the trace format of Apalache and Quint')
    .option('--tlc <file>', 'export the trace of a TLA+ specification for `tlc -loadTrace json`')
    .addHelpText(
      'after',
      '\nExamples:\n  counterpoint show trace.json\n  counterpoint show trace.json --width 100 > report.txt\n  counterpoint show trace.json --html report.html',
    )
    .action(async (file: string, { model, width, ...flags }: Flags) => {
      const requested = (['html', 'mermaid', 'itf', 'tlc'] as const).flatMap((form) =>
        flags[form] === undefined ? [] : [{ form, to: flags[form] }],
      )
      const writes = requested.map(({ form, to }): OutputFile => [`--${form}`, to])
      const replayed = await openDrawing(file, io.cwd, model)
      validateOutputs(writes, replayed.reads, io.cwd)
      const { stdout } = redirectForOutputs(io, writes)
      for (const { form, to } of requested) {
        const options = { command: commandOf(replayed, file, model), next: suggestNextCommands(replayed, file, model, to) }
        saveText(exporters[form](replayed, options), to, io, `--${form}`)
        if (to !== '-') stdout.write(form === 'html' ? `open ${shellQuote(to)} in a browser\n` : `wrote ${escapeInvisible(to)}\n`)
      }
      if (requested.length === 0) {
        const next = suggestNextCommands(replayed, file, model, 'report.html').slice(1)
        io.stdout.write(`${showReplay(replayed, { ...textOptionsFor(io), ...(width !== undefined && { width }) })}\n${commandLines(next)}`)
      }
      end(exitStatus.holds)
    })
}

function suggestNextCommands(replayed: Replay | Drawable, file: string, model: string | undefined, html: string): readonly NextCommand[] {
  const check = replayed.trace.kind === 'path' ? null : commandOf(replayed, file, model)
  return commandsAfterShow({ file, model, html, isAllowed: !('outdated' in replayed), check })
}

/** Returns a command that finds this trace, or an equivalent one. */
function commandOf({ trace }: Pick<Replay, 'trace'>, file: string, model: string | undefined): string {
  const { constants, bugs, property, kind, strategy, seed, fairness } = trace
  // A plain path violates and witnesses nothing, so no search would report it.
  if (kind === 'path') return `counterpoint replay ${shellQuote(file)}`
  return reproduceCommand({
    model: model ?? (trace.file === undefined ? trace.model : file === '-' ? trace.file : join(dirname(file), trace.file)),
    constants,
    bugs,
    ...(kind === 'sometimes' ? { witness: property } : { properties: [property] }),
    // BFS can also find a violation that a user reached by hand in the explorer.
    strategy: strategy === 'by-hand' ? 'bfs' : strategy,
    ...(seed !== null && { seed }),
    ...(fairness === false && { fairness }),
  })
}

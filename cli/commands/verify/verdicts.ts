/** The text output of `verify`: a full report for one file, a table for several levels, and one line each for several files. */

import type { AnyVerdict, FileVerdict, TransactionsVerdict, WorkloadVerdict } from '../../../api/histories.ts'
import { type Caveats, labelCaveats } from '../../../core/caveats.ts'
import { formatCount, plural } from '../../../core/text/quantities.ts'
import { shellQuote } from '../../../core/text/shell-quote.ts'
import { clip, renderLines, type StyledText, span, visible, wrap } from '../../../core/text/text.ts'
import { keyOf } from '../../../core/value.ts'
import { showConsistency } from '../../../histories/drawing/show-history.ts'
import { isolationReason, showAnomalies, showIsolation } from '../../../histories/drawing/show-isolation.ts'
import { showWorkload, workloadLevel } from '../../../histories/drawing/show-workload.ts'
import { verdictText as verdictOf } from '../../../histories/drawing/verdict-text.ts'
import { levelVerdicts } from '../../../histories/verdicts/any-verdict.ts'
import { worstVerdict } from '../../../histories/verdicts/verdict-document.ts'
import type { ConsistencyResult, OracleVerdict, Reading } from '../../../properties/index.ts'
import type { TextOutputOptions } from '../../io.ts'
import { formatSeconds } from '../../quantities.ts'

/** Formats the full report for a history of any kind. */
export function formatVerdictReport(
  found: AnyVerdict,
  printing: TextOutputOptions,
  { hint, anomalies }: { readonly hint: string; readonly anomalies: boolean },
): string {
  if ('kind' in found) return found.kind === 'workload' ? workloadText(found, printing) : transactionsText(found, printing, hint, anomalies)
  return found.results.length === 1 ? verdictText(found, printing, hint) : levelsText(found, printing)
}

function transactionsText(found: TransactionsVerdict, { width, colour }: TextOutputOptions, hint: string, anomalies: boolean): string {
  const { file, model, result, reading } = found
  const options = { file, model, width, colours: colour, hint }
  const choices = [
    `--never-written ${reading.neverWritten}`,
    ...(reading.versions === undefined ? [] : [`--versions ${reading.versions}`]),
    ...initialText(reading),
  ]
  const read = formatReadingFooter(found, found.events, choices, width)
  return `${showIsolation(result, options)}${anomalies ? showAnomalies(result, options) : ''}${renderLines(read, colour)}`
}

function workloadText(found: WorkloadVerdict, { width, colour }: TextOutputOptions): string {
  const { file, history, independent, options } = found
  const choices = [
    ...(independent ? ['split by key'] : []),
    ...initialText(options),
    ...(options.negativeBalances ? ['--negative-balances'] : []),
    ...(options.nil === undefined ? [] : [`--nil ${options.nil}`]),
  ]
  return `${showWorkload(found, { file, width, colours: colour })}${renderLines(formatReadingFooter(found, history.length, choices, width), colour)}`
}

/** Formats the report for a history that was checked at one level. */
export function verdictText(found: FileVerdict, { width, colour }: TextOutputOptions, hint: string): string {
  const [result] = found.results
  if (result === undefined) return ''
  const { file, operations, faults } = found
  const shown = showConsistency(result, {
    file,
    width,
    colours: colour,
    hint,
    ...(operations && { operations }),
    ...(faults && { faults }),
  })
  return `${shown}${renderLines(formatReadingFooter(found, found.events, describeReadingChoices(found), width), colour)}`
}

/** Formats a table with one row for each checked level. */
export function levelsText(found: FileVerdict, { width, colour }: TextOutputOptions): string {
  const { results, file, model } = found
  const nameWidth = Math.max(...results.map(({ level }) => level.length))
  const title = wrap([span(visible(file), 'bold'), span(` · ${model} · ${plural(results[0]?.operations ?? 0, 'operation')}`)], { width })
  const table = results.flatMap((result): StyledText[] => {
    const { sign, style } = verdictOf(result)
    const { decision } = result
    const why =
      decision.verdict === 'violated'
        ? decision.sentence
        : decision.verdict === 'inapplicable'
          ? `not applicable: ${decision.reason}`
          : decision.verdict === 'unknown'
            ? `unknown: ${decision.reached}`
            : (decision.note ?? 'holds')
    const text = [span(`${sign} ${result.level.padEnd(nameWidth)}  `, style), span(visible(why))]
    return wrap(text, { width, indent: nameWidth + 4 })
  })
  return renderLines([...title, [], ...table, ...formatReadingFooter(found, found.events, describeReadingChoices(found), width)], colour)
}

/** The data for a file's line in a multi-file summary. It is plain data, because it may come from a queue worker. */
export interface FileSummary extends Caveats {
  readonly file: string
  readonly verdict: OracleVerdict
  /** The level with the worst verdict, which the line shows. */
  readonly result: Parameters<typeof verdictOf>[0]
  readonly extent: string
  /** The time for that level. `allSeconds` covers all levels. */
  readonly seconds: number
  readonly allSeconds: number
  /** The number of lines that contain no event. */
  readonly skippedLines: number
  readonly why: string
}

export function summaryOf(found: AnyVerdict): FileSummary {
  const [{ level, verdict }, extent, seconds, why = ''] = toBriefVerdict(found)
  return {
    file: found.file,
    verdict: worstVerdict(levelVerdicts(found)),
    result: { level, verdict },
    extent,
    seconds,
    allSeconds: secondsOf(found),
    skippedLines: found.setAside?.lines ?? 0,
    why,
    gaps: found.gaps,
    untested: found.untested,
    warnings: found.warnings,
  }
}

/** The line for one of several files, clipped to the width of a terminal, followed by its caveats. */
export function formatFileLine(summary: FileSummary, { width, colour }: TextOutputOptions, isTerminal: boolean): string {
  const { file, result, extent, seconds, skippedLines, why } = summary
  const { sign, text: verdict, style } = verdictOf(result)
  const skippedNote = skippedLines > 0 ? `, ${plural(skippedLines, 'line')} skipped` : ''
  const text = ` ${visible(file)}: ${verdict}, ${extent}${skippedNote}, ${formatSeconds(seconds)}${why === '' ? '' : `: ${visible(why)}`}`
  const line = [span(sign, style), span(isTerminal ? clip(text, width - 1) : text)]
  return renderLines([line, ...formatCaveatLines(summary, '  ')], colour)
}

function formatCaveatLines(caveats: Caveats, margin: string): StyledText[] {
  return labelCaveats(caveats, 'command').map(({ label, text }) => [span(`${margin}${label}: ${text}`, 'yellow')])
}

type BriefVerdict = readonly [result: Parameters<typeof verdictOf>[0], extent: string, seconds: number, why?: string | undefined]

function toBriefVerdict(found: AnyVerdict): BriefVerdict {
  if (!('kind' in found)) {
    const worst = findWorst(found.results)
    const { decision, operations, seconds } = worst
    return [worst, plural(operations, 'operation'), seconds, decision.verdict === 'violated' ? decision.sentence : '']
  }
  if (found.kind === 'workload') {
    const { verdict, operations, note, findings } = found.decision
    const why = verdict === 'unknown' ? note : findings[0]?.sentence
    return [{ level: workloadLevel(found.model), verdict }, plural(operations, 'operation'), found.seconds, why]
  }
  const { levels, transactions, seconds } = found.result
  const count = Object.values(transactions).reduce((sum, some) => sum + some, 0)
  const reason = isolationReason(found.result)
  return [findWorst(levels), plural(count, 'transaction'), seconds, reason.endsWith(' is violated') ? '' : reason]
}

/** Returns the first entry with the worst verdict, or the first entry if no level applies. */
function findWorst<T extends Pick<ConsistencyResult, 'verdict'>>(results: readonly T[]): T {
  const worst = worstVerdict(results.map(({ verdict }) => verdict))
  return (results.find(({ verdict }) => verdict === worst) ?? results[0]) as T
}

/** Formats the totals line for several files. */
export function formatTotals(summaries: readonly FileSummary[], unread: number, { colour }: TextOutputOptions): string {
  const count = (verdict: string): number => summaries.filter((one) => one.verdict === verdict).length
  const seconds = summaries.reduce((sum, { allSeconds }) => sum + allSeconds, 0)
  const parts = [
    `${formatCount(count('holds'))} hold`,
    `${formatCount(count('violated'))} violated`,
    `${formatCount(count('unknown'))} unknown`,
    ...(unread === 0 ? [] : [`${formatCount(unread)} could not be read`]),
  ]
  return renderLines(
    [[], [span(`${plural(summaries.length + unread, 'file')}: ${parts.join(', ')} (checked in ${formatSeconds(seconds)})`)]],
    colour,
  )
}

function secondsOf(found: AnyVerdict): number {
  if ('kind' in found) return found.kind === 'workload' ? found.seconds : found.result.seconds
  return found.results.reduce((sum, { seconds }) => sum + seconds, 0)
}

/** Lists how the ambiguities of the history were resolved. Each choice can change the verdict. */
function describeReadingChoices(found: FileVerdict): string[] {
  const { reading, ties, independent, timeUnit = 'ns', isSorted, isOneClient } = found
  const { failedOperations = 0, unknownReads = 0, unwrittenReads = 0 } = found
  const { fail } = reading
  const failures = typeof fail === 'object' ? Object.entries(fail).map(([f, meaning]) => `${f}=${meaning}`) : fail
  return [
    ...(failedOperations === 0 ? [] : [`${plural(failedOperations, 'failed operation')} ignored`]),
    ...(unknownReads === 0 ? [] : [`${plural(unknownReads, 'read')} of nil ignored`]),
    ...(unwrittenReads === 0 ? [] : [`${plural(unwrittenReads, 'read')} of unwritten values ignored`]),
    ...(isSorted ? ['sorted by time'] : []),
    ...(isOneClient ? ['no process IDs (one client assumed)'] : []),
    ...(timeUnit === 'ns' ? [] : [`--time-unit ${timeUnit}`]),
    ...(independent ? ['split by key'] : []),
    ...(failures === undefined ? [] : [failures].flat().map((failure) => `--fail ${shellQuote(failure)}`)),
    ...(reading.nil === undefined ? [] : [`--nil ${reading.nil}`]),
    ...(reading.neverWritten === undefined ? [] : [`--never-written ${reading.neverWritten}`]),
    ...(reading.deleted === undefined ? [] : [`--deleted ${reading.deleted}`]),
    ...initialText(reading),
    ...(ties === null ? [] : [`--ties ${ties}`]),
  ]
}

function initialText({ initial }: Pick<Reading, 'initial'>): string[] {
  return initial === undefined ? [] : [`--initial ${shellQuote(keyOf(initial))}`]
}

/** Formats the footer: skipped lines, caveats, event counts and reading options. */
function formatReadingFooter(found: AnyVerdict, events: number, choices: readonly string[], width: number): StyledText[] {
  const { annotations, setAside, mended } = found
  const { renumbered = 0, calls = 0, areOfOneClient } = mended ?? {}
  const parts = [
    plural(events - calls, 'event'),
    ...(calls === 0 ? [] : [areOfOneClient ? 'completions only, no process IDs (session levels assume one client)' : 'completions only']),
    ...(renumbered === 0 ? [] : [`${plural(renumbered, 'process', 'processes')} renumbered`]),
    ...(annotations === 0 ? [] : [plural(annotations, 'fault event')]),
    ...choices,
  ]
  const read = [
    ...formatCaveatLines(found, '').flatMap((line) => wrap(line, { width, indent: 2 })),
    ...(found.map ? wrap([span(`fields: ${visible(describeMap(found.map))}`, 'dim')], { width, indent: 2 }) : []),
    ...wrap([span(`parsed ${joinReadingNotes(parts)}`, 'dim')], { width, indent: 2 }),
  ]
  if (!setAside) return [[], ...read]
  const { file, line, text } = setAside.first
  const location = file === undefined ? `line ${line}` : visible(`${file}:${line}`)
  const skippedNote = `${plural(setAside.lines, 'line')} skipped, the first at ${location}: ${visible(text.replaceAll('\t', ' '))}`
  return [[], ...wrap([span(skippedNote, 'yellow')], { width, indent: 2 }), ...read]
}

function describeMap(map: NonNullable<FileVerdict['map']>): string {
  return Object.entries(map)
    .map((entry) => entry.join('='))
    .join(', ')
}

/** Joins the notes with commas, and introduces the options: `4 events, sorted by time; using --nil value`. */
function joinReadingNotes(notes: readonly string[]): string {
  const firstOption = notes.findIndex((note) => note.startsWith('--'))
  if (firstOption === -1) return notes.join(', ')
  return `${notes.slice(0, firstOption).join(', ')}; using ${notes.slice(firstOption).join(', ')}`
}

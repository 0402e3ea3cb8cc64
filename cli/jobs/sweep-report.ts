/** The text report of a sweep: one row per check with the worst verdicts first, then the shortest counterexample and its command. */

import type { Model, Verdict, Violation } from '../../checker/index.ts'
import { reportedFindings } from '../../checker/internal.ts'
import type { Caveats } from '../../core/caveats.ts'
import { countBy, sortBy } from '../../core/collections.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import { renderLines, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { showTrace } from '../../traces/drawing/show.ts'
import type { TextOutputOptions } from '../io.ts'
import { commandText } from '../output/command-text.ts'
import { isStdout } from '../output/files.ts'
import { reproduceCommand } from '../output/reproduce.ts'
import { describeUnusedAction, isPartial, verdictMarks, verdictReason } from '../output/summary.ts'
import { caveatsText } from '../output/warnings.ts'
import { formatSeconds } from '../quantities.ts'
import { type CompletedCheck, verdictOf } from './outcome.ts'

const verdictOrder: readonly Verdict[] = ['violated', 'inconclusive', 'holds']

/** Returns the counterexample or witness with the fewest steps, or `null` if there is none. */
export function findShortestTrace(checked: readonly CompletedCheck[]): Violation | null {
  return sortBy(checked.flatMap(tracesOf), ({ trace }) => trace.steps.length)[0] ?? null
}

function tracesOf({ outcome }: CompletedCheck): readonly Violation[] {
  return 'result' in outcome ? reportedFindings(outcome.result) : []
}

export function sweepText(model: Model, checked: readonly CompletedCheck[], caveats: Caveats, printing: TextOutputOptions): string {
  const { width, colour } = printing
  const rows = sortBy(checked, ({ outcome }) =>
    'refused' in outcome ? verdictOrder.length : verdictOrder.indexOf(verdictOf(outcome)),
  ).map((each): StyledText => [...verdictLabel(each), span(`  ${visible(describeVariant(each, checked))}: ${visible(outcomeText(each))}`)])
  const results = checked.flatMap(({ outcome }) => ('result' in outcome ? [outcome.result] : []))
  const states = results.reduce((sum, { distinct }) => sum + distinct, 0)
  const seconds = results.reduce((sum, result) => sum + result.seconds, 0)
  const count = countBy(checked, ({ outcome }) => ('refused' in outcome ? 'refused' : verdictOf(outcome)))
  const totals = Object.entries(count).map(([name, number]) => `${formatCount(number)} ${name === 'holds' && number > 1 ? 'hold' : name}`)
  const actions = Object.keys(results[0]?.actions ?? {})
  const partial = checked.flatMap(({ outcome, request }) =>
    'result' in outcome && isPartial(outcome.result, request.maxViolations) ? [outcome.result] : [],
  )
  // The counts of an unfinished search omit the steps that only its walks have taken.
  const isCounted = partial.every(({ swarm }) => swarm === undefined)
  const never = actions.filter((name) => isCounted && results.every((result) => result.actions[name]?.enabled === 0))
  const neverText = describeUnusedAction(results[0]?.strategy ?? 'bfs', partial.length > 0)
  const lines: StyledText[] = [
    [span(model.name, 'bold'), span(`: ${plural(checked.length, 'check')}`)],
    [],
    ...rows.flatMap((row) => wrap(row, { width, indent: 4 })),
    [],
    ...wrap([span(`${totals.join(', ')}; ${plural(states, 'state')} in ${formatSeconds(seconds)} of search`)], { width, indent: 2 }),
    ...(never.length === 0 ? [] : wrap([span(`${neverText} in any check: ${never.join(', ')}`, 'yellow')], { width, indent: 2 })),
  ]
  const summary = `${renderLines(lines, colour)}${caveatsText(caveats, printing)}`
  const found = findShortestTrace(checked)
  const source = checked.find((each) => found !== null && tracesOf(each).includes(found))
  if (found === null || source === undefined) return summary
  const drawn = showTrace(model, { ...found.trace, part: found.part }, { width, colour })
  const { out } = source.request
  const replay = out === undefined || isStdout(out) ? '' : `replay: ${commandText('replay', [out], [])}\n`
  return `${summary}\n${drawn}\nreproduce: ${reproduceCommand(source.request)}\n${replay}`
}

/** Formats the line that announces a violation while the sweep goes on. */
export function formatViolationNotice(check: CompletedCheck): string {
  return `violated: ${visible(outcomeText(check))}; reproduce: ${reproduceCommand(check.request)}\n`
}

function verdictLabel({ outcome }: CompletedCheck): StyledText {
  if ('refused' in outcome) return [span('- refused     ', 'dim')]
  const verdict = verdictOf(outcome)
  const { mark, style } = verdictMarks[verdict]
  return [span(`${mark} ${verdict.padEnd(12)}`, ['bold', style])]
}

/** Labels a check by the constants and the seed that vary across the sweep. */
function describeVariant({ request }: CompletedCheck, all: readonly CompletedCheck[]): string {
  const names = Object.keys(request.constants ?? {}).filter((name) =>
    all.some((other) => constantOf(other, name) !== constantOf(all[0], name)),
  )
  const seed = all.some((other) => other.request.seed !== request.seed) ? [`seed ${request.seed}`] : []
  return [...names.map((name) => `${name}=${request.constants?.[name]}`), ...seed].join(' ') || 'as given'
}

function constantOf(checked: CompletedCheck | undefined, name: string): unknown {
  return checked?.request.constants?.[name]
}

function outcomeText({ outcome }: CompletedCheck): string {
  if ('result' in outcome) return verdictReason(outcome.result)
  return 'refused' in outcome ? outcome.refused : outcome.failed
}

/** The text summary of a check: property verdicts, then coverage, then resource use. */

import { match, P } from 'ts-pattern'
import { describeBuiltInChecks, isPlaceholder } from '../../checker/coverage.ts'
import type { CheckResult, Limit, Model, Program, PropertyResult, Trace, Verdict } from '../../checker/index.ts'
import { defaultViolationMessage, livenessKinds } from '../../checker/language/properties.ts'
import { nodeSlot } from '../../checker/language/search-hooks.ts'
import { reportedFindings, statesSeen, viewQualifier } from '../../checker/search/result.ts'
import { sortBy } from '../../core/collections.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import { renderLines, type StyledText, span, textWidth, visible, wrap } from '../../core/text/text.ts'
import { findingText } from '../../traces/document/replay.ts'
import type { TextOutputOptions } from '../io.ts'
import { formatBytes, formatSeconds } from '../quantities.ts'

export const verdictMarks: Readonly<Record<Verdict, { readonly mark: string; readonly style: 'green' | 'red' | 'yellow' }>> = {
  holds: { mark: '✓', style: 'green' },
  violated: { mark: '✗', style: 'red' },
  inconclusive: { mark: '?', style: 'yellow' },
}

export const strategyNames: Readonly<Record<CheckResult['strategy'], string>> = {
  bfs: 'breadth-first search',
  dfs: 'depth-first search',
  random: 'random walks',
  pct: 'PCT walks',
  simulate: 'simulation',
}

export function titleOf({ name, about }: Pick<Model, 'name' | 'about'>): StyledText {
  return [span(name, 'bold'), span(about === '' ? '' : `: ${visible(about)}`)]
}

/** Formats the model, constants, bugs and strategy, for printing before the search starts. */
export function headerText({ model, constants, bugs, fairness }: Program, strategy: string, { width, colour }: TextOutputOptions): string {
  const fields: [string, string][] = [
    [
      'constants',
      Object.entries(constants)
        .map(([name, value]) => `${name}=${value}`)
        .join(' ') || 'none',
    ],
    ...bugs.map((bug): [string, string] => ['bug', `${bug}: ${model.bugs[bug]?.about ?? ''}`]),
    ...(fairness ? [] : [['fairness', 'ignored'] satisfies [string, string]]),
    ['strategy', strategy],
  ]
  const title = titleOf(model)
  const rows = fields.map(([name, value]): StyledText => [span(`  ${name.padEnd(11)}`, 'dim'), span(visible(value))])
  return renderLines([...wrap(title, { width, indent: 2 }), ...rows.flatMap((row) => wrap(row, { width, indent: 13 }))], colour)
}

/**
 * Formats the verdict of each property, the counts, the coverage and the resource use.
 * @param maxViolations the number of violations at which the search stops
 */
export function summaryText(
  result: CheckResult,
  program: Program,
  { width, colour }: TextOutputOptions,
  maxViolations: number = 1,
): string {
  // Lassos are found after the exploration is complete, so they do not stop it early.
  const early = reportedFindings(result).filter(({ trace }) => trace.loop === undefined)
  const stopped = result.limit !== null || early.length >= maxViolations
  const blocks: StyledText[][] = [
    propertyRows(result, width, stopped && result.limit === null),
    coverageLines(result, program, stopped).flatMap((line) => wrap(line, { width, indent: 2 })),
    actionRows(result, stopped).flatMap((line) => wrap(line, { width, indent: 4 })),
    slotRows(result, program).flatMap((line) => wrap(line, { width, indent: 4 })),
    costLines(result).flatMap((line) => wrap(line, { width, indent: 2 })),
  ]
  return renderLines(
    blocks.filter((block) => block.length > 0).flatMap((block, i) => (i === 0 ? block : [[], ...block])),
    colour,
  )
}

/** Returns the reason for the overall verdict, as a phrase. */
export function verdictReason(result: CheckResult): string {
  const names = Object.entries(result.properties).flatMap(([name, { verdict }]) => (verdict === 'violated' ? [name] : []))
  const held = describeBuiltInChecks(result) ?? (result.unchecked.length === 0 ? 'every property holds' : 'every checked property holds')
  const seen = statesSeen(result)
  const orbits =
    result.symmetry === null ? '' : result.symmetry.isLowerBound ? ', up to symmetry' : `, as ${plural(result.symmetry.orbits, 'orbit')}`
  const apart = viewQualifier(result)
  const why = match(result)
    .with({ verdict: 'holds', witness: P.string }, ({ witness }) => `${witness} has a witness; ${plural(seen, 'state')} explored${orbits}`)
    .with({ verdict: 'holds', outside: 0 }, () => `${held}; all ${plural(seen, 'reachable state')}${apart} explored${orbits}`)
    .with({ verdict: 'holds' }, ({ properties }) => {
      const ignores = Object.values(properties).some(({ kind, message }) => isLiveness(kind) && message !== null)
      const within = `${held}; all ${plural(seen, 'state')} within the boundary${apart} explored${orbits}`
      return ignores ? `${within}; executions that leave it are ignored` : within
    })
    .with({ verdict: 'violated' }, () => names.join(', '))
    .with({ verdict: 'inconclusive', reason: P.string }, ({ reason }) => `${reason}; ${plural(seen, 'state')} explored${orbits}`)
    .otherwise(
      ({ limit }) =>
        `${limit === null ? 'some properties are undecided' : limitReasons[limit](result)}; no violation in the ${plural(seen, 'state')} explored${orbits}`,
    )
  return result.limit === 'interrupted' && result.verdict === 'violated' ? `${why} (interrupted)` : why
}

/** Formats the overall verdict with its reason. */
export function verdictText(result: CheckResult, { width, colour }: TextOutputOptions): string {
  const { mark, style } = verdictMarks[result.verdict]
  return renderLines(
    wrap([span(`${mark} ${result.verdict}`, ['bold', style]), span(`: ${verdictReason(result)}`)], { width, indent: 2 }),
    colour,
  )
}

const limitReasons: Readonly<Record<Limit, (result: CheckResult) => string>> = {
  states: () => 'state limit reached',
  depth: ({ depth }) => `paths were truncated at the depth limit (depth ${depth} reached)`,
  time: () => 'time limit reached',
  memory: () => 'memory limit reached',
  walks: ({ walks }) => `${plural(walks ?? 0, 'random walk')} cannot prove a property`,
  interrupted: () => 'interrupted',
}

/** @param stoppedEarly whether the search stopped at a violation; if so, several undecided properties are folded into one line */
function propertyRows({ properties, unchecked }: CheckResult, width: number, stoppedEarly: boolean): StyledText[] {
  const shown = Object.entries(properties).filter(([name, property]) => !isPlaceholder(name, property))
  const undecided = shown.filter(([, { verdict }]) => verdict === 'inconclusive').length
  const isFolded = stoppedEarly && undecided > 1
  const names = shown.map(([name]) => name)
  const column = Math.min(Math.max(0, ...names.map(textWidth)), 28)
  const others = unchecked.length === 0 ? [] : wrap([span(visible(`not checked: ${unchecked.join(', ')}`), 'yellow')], { width, indent: 2 })
  const rows = shown.flatMap(([name, property]) => {
    if (isFolded && property.verdict === 'inconclusive') return []
    const { mark, style } = verdictMarks[property.verdict]
    const sentence = [property.sentence, propertyDetail(name, property)].filter((part) => part !== '').join(' ')
    const row: StyledText = [
      span(`${mark} ${name.padEnd(column)}  `, style),
      span(property.verdict.padEnd(12), ['bold', style]),
      span(`  ${visible(sentence)}`),
    ]
    const hanging = column + 18
    return wrap(row, { width, indent: width - hanging >= 32 ? hanging : 4 })
  })
  const left = isFolded ? [[span(`? ${undecided} undecided: the search stopped at the violation`, 'yellow')]] : []
  return [...rows, ...left, ...others]
}

function propertyDetail(name: string, property: PropertyResult): string {
  const { kind, verdict, depth, part, message, trace } = property
  if (isLiveness(kind)) {
    if (message === null) return ''
    return trace === null ? `(${message})` : `(${lassoText(trace)}: ${message})`
  }
  if (kind === 'sometimes' && verdict === 'holds') return `(witness at depth ${depth})`
  if (kind === 'sometimes') return `(${message ?? 'no witness so far'})`
  // A property of the whole search, such as a POSTCONDITION, has a message but no depth.
  if (depth === null && message !== null) return `(${message})`
  if (verdict === 'violated' && part === null && message === defaultViolationMessage(property.sentence)) return `(depth ${depth})`
  return verdict === 'violated' ? `(depth ${depth}: ${findingText({ property: name, part, message: message ?? '' })})` : ''
}

function isLiveness(kind: PropertyResult['kind']): boolean {
  return livenessKinds.some((known) => known === kind)
}

function coverageLines(result: CheckResult, program: Program, stopped: boolean): StyledText[] {
  const { strategy, symmetry, generated, depth, levels, terminal, outside, walks, limit } = result
  const lines: string[] = []
  const walked = walks === null ? '' : ` in ${plural(walks, 'walk')}`
  const distinct = plural(statesSeen(result), strategy === 'simulate' ? 'state visit' : 'distinct state')
  const states =
    symmetry === null
      ? distinct
      : symmetry.isLowerBound
        ? `${distinct} up to symmetry`
        : `${plural(symmetry.orbits, 'orbit')} of ${distinct}`
  lines.push(`${states}${walked}, ${formatCount(generated)} generated, depth ${formatCount(depth)}`)
  if (result.alikeBy !== null) lines.push(`states are deduplicated by ${result.alikeBy}; only the first with each value is explored`)
  if (symmetry !== null) lines.push('all other counts include only one representative state per orbit')
  if (limit !== null && strategy === 'bfs' && levels.length > 0)
    lines.push(`all states up to depth ${formatCount(Math.max(levels.length - 1, 0))} were explored`)
  if (levels.length > 0) lines.push(`${symmetry === null ? 'states' : 'orbits'} per depth: ${levelsText(levels)}`)
  if (program.model.spec.done !== undefined) lines.push(plural(terminal, 'terminal state'))
  else if (terminal > 0) {
    const why = program.tlc === null ? 'the model declares no `done`' : 'the configuration disables the check'
    lines.push(`${plural(terminal, 'terminal state')}, not checked for deadlock: ${why}`)
  }
  if (outside > 0) lines.push(`${plural(outside, 'successor')} outside the boundary, not explored`)
  if (result.growing.length > 0)
    lines.push(
      `still growing: ${result.growing.slice(0, 3).join(', ')}; if the growth is unbounded, ${program.tlc === null ? 'add a `boundary` to the model' : 'add a CONSTRAINT'}`,
    )
  if (limit === 'memory' && (strategy === 'random' || strategy === 'pct'))
    lines.push('these walks store every state; --strategy simulate stores none, and is faster on large models')
  if (limit === null && stopped)
    lines.push(`partial counts: the search stopped at the ${result.witness === null ? 'violation' : 'witness'}`)
  return lines.map((line) => [span(line)])
}

function lassoText({ steps, loop = 0 }: Trace): string {
  const [stem, round] = [plural(loop, 'step'), plural(steps.length - loop, 'step')]
  return loop === steps.length ? `${stem}, then stuttering forever` : `${stem}, then ${round} repeated forever`
}

/** Formats the state count of each depth, eliding the middle of a long list. */
function levelsText(levels: readonly number[]): string {
  const texts = levels.map(formatCount)
  return (texts.length <= 60 ? texts : [...texts.slice(0, 40), '...', ...texts.slice(-15)]).join(' ')
}

/** Formats one row per action, and flags actions that were never enabled or never changed the state. */
function actionRows({ strategy, actions, ineffective }: CheckResult, stopped: boolean): StyledText[] {
  const rows = Object.entries(actions).map(([name, { taken, enabled }]) => [name, formatCount(taken), formatCount(enabled)] as const)
  // A simulation does not evaluate every guard in every state.
  const isPartial = strategy === 'simulate'
  const never = isPartial ? 'not taken so far' : stopped ? 'not enabled so far' : 'never enabled'
  return formatTable(['action', 'taken', isPartial ? 'found enabled' : 'enabled in states'], rows, (i) => {
    const name = rows[i]?.[0] ?? ''
    return actions[name]?.enabled === 0 ? never : ineffective.includes(name) ? 'never changed the state' : ''
  })
}

function slotRows({ slots }: CheckResult, { model }: Program): StyledText[] {
  const shown = Object.entries(slots).filter(([name]) => name !== nodeSlot && !model.spec.internal?.slots?.includes(name))
  const sorted = sortBy(shown, ([, values]) => -values)
  return formatTable(
    ['slot', 'distinct values'],
    sorted.map(([name, values]) => [name, formatCount(values)] as const),
    () => '',
  )
}

/** Formats a table with the first column left-aligned, the others right-aligned, and an optional remark after each row. */
function formatTable(head: readonly string[], rows: readonly (readonly string[])[], remark: (row: number) => string): StyledText[] {
  const widths = head.map((title, column) => Math.max(textWidth(title), ...rows.map((row) => textWidth(row[column] ?? ''))))
  const line = (cells: readonly string[]): string =>
    cells.map((cell, column) => (column === 0 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0))).join('  ')
  if (rows.length === 0) return []
  return [
    [span(line(head), 'dim')],
    ...rows.map((row, i) => [span(visible(line(row))), ...(remark(i) === '' ? [] : [span(`  ${remark(i)}`, 'yellow')])]),
  ]
}

function costLines({
  strategy,
  distinct,
  workers,
  seconds,
  statesPerSecond,
  bytesPerState,
  stateBytes,
  memoBytes,
  memoryBytes,
  modelRuns,
  guarantee,
}: CheckResult): StyledText[] {
  const speed = `${formatSeconds(seconds)}${workers > 1 ? ` with ${workers} workers` : ''}, ${formatCount(statesPerSecond)} states/s`
  const memory = `states ${formatBytes(stateBytes)}, cache ${formatBytes(memoBytes)}`
  const storage = strategy === 'simulate' ? '' : `, ${bytesPerState.toFixed(1)} bytes/state (${memory})`
  // In a small search, Node itself accounts for nearly all of the total.
  const each = distinct < 10_000 || bytesPerState === 0 ? '' : ` (${formatCount(Math.round(memoryBytes / distinct))} bytes/state)`
  return [
    [span(`${speed}${storage}; ${plural(modelRuns, 'model function call')}`)],
    [span(`total memory: ${formatBytes(memoryBytes)}${each}`)],
    ...(guarantee === null ? [] : [[span('guarantee: ', 'bold'), span(guarantee.explanation)]]),
  ]
}

/** The parts of a check's text report: the header, the overall verdict, and the summary of properties and statistics. */

import { match, P } from 'ts-pattern'
import type { CheckResult, Limit, Model, Program, PropertyResult, Trace, Verdict } from '../../checker/index.ts'
import {
  declaresDone,
  defaultViolationMessage,
  describeBuiltInChecks,
  describeDefaultBounds,
  describeProbeCoverage,
  describeScopeChecks,
  doesNotHold,
  formatConstants,
  isInferred,
  isPlaceholder,
  isSearchSlot,
  isWalkStrategy,
  livenessKinds,
  reportedFindings,
  statesSeen,
  storesStates,
  viewQualifier,
} from '../../checker/internal.ts'
import { sortBy } from '../../core/collections.ts'
import { groupsOf } from '../../core/groups.ts'
import { formatCount, formatSteps, plural } from '../../core/text/quantities.ts'
import { packLines, renderLines, type StyledText, span, textWidth, visible, wrap } from '../../core/text/text.ts'
import { describeFinding } from '../../traces/document/replay.ts'
import type { TextOutputOptions } from '../io.ts'
import { formatBytes, formatSeconds } from '../quantities.ts'
import { caveatsText } from './warnings.ts'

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
  swarm: 'swarm walks',
}

export function titleOf({ name, about }: Pick<Model, 'name' | 'about'>): StyledText {
  return [span(name, 'bold'), span(about === '' ? '' : `: ${visible(about)}`)]
}

/** Formats the model, constants, bugs and strategy, for printing before the search starts. A `null` strategy is left out. */
export function headerText(instance: Program, strategy: string | null, { width, colour }: TextOutputOptions, verbose = false): string {
  const { model, bugs, fairness, ignoresBoundary } = instance
  const fields: [string, string][] = [
    ...describeConstants(instance, verbose),
    ...bugs.map((bug): [string, string] => ['bug', `${bug}: ${model.bugs[bug]?.about ?? ''}`]),
    ...(fairness ? [] : [['fairness', 'ignored'] satisfies [string, string]]),
    ...(ignoresBoundary ? [['boundary', 'ignored'] satisfies [string, string]] : []),
    ...(strategy === null ? [] : [['strategy', strategy] satisfies [string, string]]),
  ]
  const title = titleOf(model)
  const rows = fields.map(([name, value]): StyledText => [span(`  ${name.padEnd(11)}`, 'dim'), span(visible(value))])
  return renderLines([...wrap(title, { width, indent: 2 }), ...rows.flatMap((row) => wrap(row, { width, indent: 13 }))], colour)
}

/** Returns the header's fields for the constants. A model that derives constants has too many to list, so its defaults are left out. */
function describeConstants({ model, constants, selection }: Program, verbose: boolean): [string, string][] {
  const all = Object.entries(constants).map(([name, value]) => `${name}=${value}`)
  if (model.spec.questions === undefined) return [['constants', all.join(' ') || 'none']]
  const shown = formatConstants(verbose ? constants : selection.given)
  return [
    ...(shown === '' ? [] : [['constants', shown] satisfies [string, string]]),
    ...selection.derived.map(({ constants: values, why }, i): [string, string] => [
      i === 0 ? 'derived' : '',
      `${formatConstants(values)}, because ${why}`,
    ]),
  ]
}

export interface SummaryOptions {
  /** The number of violations at which the search stops; 1 by default. */
  readonly maxViolations?: number | undefined
  /** Whether to add the statistics that do not qualify the verdict. */
  readonly verbose?: boolean
}

/** Returns whether a search stopped before it had explored every state. */
export function isPartial(result: CheckResult, maxViolations = 1): boolean {
  const found = reportedFindings(result)
  const paths = found.filter(({ trace }) => trace.loop === undefined)
  // Only a complete search builds the liveness graph. Any other lasso comes from a walk or from the states explored so far.
  const hasEarlyLasso = paths.length < found.length && result.graphBytes === 0
  return result.limit !== null || isWalkStrategy(result.strategy) || paths.length >= maxViolations || hasEarlyLasso
}

/** Returns whether a result gets the short report. A bundled protocol states its scope in words, so its pass needs no statistics. */
export function isShortPass({ verdict, witness, scope, properties }: CheckResult, { model }: Program, verbose: boolean): boolean {
  const isPass = verdict === 'holds' && witness === null && Object.values(properties).every((property) => property.verdict === 'holds')
  return isPass && !verbose && scope !== undefined && model.spec.questions !== undefined
}

/** Formats the verdict of each property, one line of statistics, and everything that qualifies the overall verdict. */
export function summaryText(
  result: CheckResult,
  program: Program,
  printing: TextOutputOptions,
  { maxViolations = 1, verbose = false }: SummaryOptions = {},
): string {
  const { width, colour } = printing
  const stopped = isPartial(result, maxViolations)
  const stoppedAtFinding = stopped && result.limit === null
  const render = (lines: readonly StyledText[], indent: number): string => {
    const wrapped = lines.flatMap((line) => wrap(line, { width, indent }))
    return wrapped.length === 0 ? '' : renderLines(wrapped, colour)
  }
  const isShort = isShortPass(result, program, verbose)
  const properties = isShort
    ? listPassedProperties(result, width)
    : propertyRows(result, width, stoppedAtFinding && result.verdict === 'violated' && !verbose)
  const statistics = isShort ? [] : [[span(statisticsText(result, verbose))]]
  // A search that stops at its first finding usually leaves actions unused, and the finding does not depend on them.
  // A bundled protocol has actions for all its designs, so some are always unused.
  const isExpected = stoppedAtFinding || program.model.spec.questions !== undefined
  const unused = isExpected ? [] : unusedActionLines(result, program, stopped)
  // The probability of finding a bug qualifies only a search that found none.
  const guarantee = verbose || result.verdict !== 'violated' ? result.guarantee : null
  const bound = guarantee === null ? [] : [[span('guarantee: ', 'bold'), span(guarantee.explanation)]]
  const blocks = [
    properties.length === 0 ? '' : renderLines(properties, colour),
    render([...statistics, ...qualifierLines(result, program, stopped, isShort), ...unused, ...bound], 2),
    ...(verbose
      ? [
          render(shapeLines(result, program), 2),
          render(actionRows(result, stopped), 4),
          render(slotRows(result, program), 4),
          render(describeRedundantFields(result), 2),
          render(costLines(result), 2),
        ]
      : []),
    caveatsText(result, printing),
  ]
  return blocks.filter((block) => block !== '').join('\n')
}

/** The words with which a short report replaces those of a pass. */
export interface PassWording {
  /** The sentence of a passing verdict. Defaults to "every property holds". */
  readonly claim?: string | undefined
  /** The name of the model's boundary. */
  readonly boundary?: string
}

/** Returns the reason for the overall verdict, as a phrase. */
export function verdictReason(result: CheckResult, { claim, boundary = 'boundary' }: PassWording = {}): string {
  const names = Object.entries(result.properties).flatMap(([name, { verdict }]) => (verdict === 'violated' ? [name] : []))
  const isComplete = result.unchecked.length === 0 && Object.values(result.properties).every(({ verdict }) => verdict === 'holds')
  const held = claim ?? describeBuiltInChecks(result) ?? (isComplete ? 'every property holds' : 'every checked property holds')
  const seen = statesSeen(result)
  const orbits =
    result.symmetry === null ? '' : result.symmetry.isLowerBound ? ', up to symmetry' : `, as ${plural(result.symmetry.orbits, 'orbit')}`
  const apart = viewQualifier(result)
  const why = match(result)
    .with({ verdict: 'holds', witness: P.string }, ({ witness }) => `${witness} has a witness; ${plural(seen, 'state')} explored${orbits}`)
    .with({ verdict: 'holds', reason: P.string }, ({ reason }) => `${held}; ${reason} after ${plural(seen, 'state')}`)
    .with(
      { verdict: 'holds', outside: 0, reduce: { status: 'applied' } },
      () => `${held}; all ${plural(seen, 'state')} of the reduced search explored${orbits}`,
    )
    .with({ verdict: 'holds', outside: 0 }, () => `${held}; all ${plural(seen, 'reachable state')}${apart} explored${orbits}`)
    .with({ verdict: 'holds' }, ({ properties }) => {
      const ignores = Object.values(properties).some(({ kind, message }) => isLiveness(kind) && message?.includes('boundary'))
      const within = `${held}; all ${plural(seen, 'state')} within the ${boundary}${apart} explored${orbits}`
      return ignores ? `${within}; executions that leave it are ignored` : within
    })
    .with(
      { verdict: 'violated' },
      ({ beyondBounds }) => `${names.join(', ')}${beyondBounds ? `, with ${formatConstants(beyondBounds.constants)}` : ''}`,
    )
    .with({ verdict: 'inconclusive', reason: P.string }, ({ reason }) => `${reason}; ${plural(seen, 'state')} explored${orbits}`)
    .otherwise(
      ({ limit }) =>
        `${limit === null ? 'some properties are undecided' : limitReasons[limit](result)}; no violation in the ${plural(seen, 'state')} explored${orbits}`,
    )
  return result.limit === 'interrupted' && result.verdict === 'violated' ? `${why} (interrupted)` : why
}

/** Formats the overall verdict with its reason and scope, and with the design unless a counterexample shows it. */
export function verdictText(result: CheckResult, { width, colour }: TextOutputOptions, wording?: PassWording): string {
  const { mark, style } = verdictMarks[result.verdict]
  const verdict = wrap([span(`${mark} ${result.verdict}`, ['bold', style]), span(`: ${verdictReason(result, wording)}`)], {
    width,
    indent: 2,
  })
  const scope = result.scope === undefined ? [] : wrap([span(`  scope: ${visible(result.scope)}`)], { width, indent: 9 })
  const isAssumed = result.design !== undefined && result.verdict !== 'violated'
  const design = isAssumed ? wrap([span(`  design: ${visible(result.design)}`)], { width, indent: 10 }) : []
  const within = describeDefaultBounds(result).flatMap((line) => wrap([span(`  ${visible(line)}`)], { width, indent: 2 }))
  return renderLines([...verdict, ...scope, ...design, ...within], colour)
}

const limitReasons: Readonly<Record<Limit, (result: CheckResult) => string>> = {
  states: () => 'state limit reached',
  depth: ({ depth }) => `paths were truncated at the depth limit (${formatSteps(depth)})`,
  time: () => 'time limit reached',
  memory: () => 'memory limit reached',
  walks: ({ walks }) => (walks === null ? "the sample's budget was spent" : `${plural(walks, 'random walk')} cannot prove a property`),
  interrupted: () => 'interrupted',
}

/**
 * @param isFolded whether the search stopped at a violation. If so, the undecided properties are only counted, and witnesses are omitted,
 * because a reader would look for them in the counterexample.
 */
function propertyRows(result: CheckResult, width: number, isFolded: boolean): StyledText[] {
  const { properties } = result
  const shown = Object.entries(properties).filter(([name, property]) => !isPlaceholder(name, property))
  const undecided = shown.filter(([, { verdict }]) => isFolded && verdict === 'inconclusive').length
  const listed = shown.filter(
    ([, { kind, verdict }]) => !isFolded || verdict === 'violated' || (verdict === 'holds' && kind !== 'sometimes'),
  )
  const drawn = new Set(reportedFindings(result).flatMap(({ trace }) => (trace.kind === 'sometimes' ? [] : [trace.property])))
  const column = Math.min(Math.max(0, ...listed.map(([name]) => textWidth(name))), 28)
  const rows = listed.flatMap(([name, property]) => {
    const { mark, style } = verdictMarks[property.verdict]
    // A property without a description has its failure message as one.
    const description = property.verdict !== 'violated' && property.sentence === `${name}${doesNotHold}` ? '' : property.sentence
    // A counterexample has already stated the property and its violation.
    const sentence = drawn.has(name)
      ? describeLength(property)
      : [description, propertyDetail(name, property)].filter((part) => part !== '').join(' ')
    const row: StyledText = [
      span(`${mark} ${name.padEnd(column)}  `, style),
      span(property.verdict.padEnd(12), ['bold', style]),
      span(`  ${visible(sentence)}`),
    ]
    const hanging = column + 18
    return wrap(row, { width, indent: width - hanging >= 32 ? hanging : 4 })
  })
  const left = undecided > 0 ? [[span(`? ${undecided} undecided: the search stopped at the violation`, 'yellow')]] : []
  return [...rows, ...left, ...listUnchecked(result, width)]
}

function listUnchecked({ unchecked }: CheckResult, width: number): StyledText[] {
  return unchecked.length === 0 ? [] : wrap([span(visible(`not checked: ${unchecked.join(', ')}`), 'yellow')], { width, indent: 2 })
}

/** Formats the properties of a short pass. Witnesses, liveness and deadlock only get their names, unless they were asked for or have a caveat. */
function listPassedProperties(result: CheckResult, width: number): StyledText[] {
  const entries = Object.entries(result.properties).map(([name, property]) => {
    const caveat = property.kind === 'sometimes' ? '' : propertyDetail(name, property)
    const isMinor = property.kind === 'sometimes' || property.kind === 'deadlock' || isLiveness(property.kind)
    return {
      name,
      ...property,
      ...verdictMarks.holds,
      caveat,
      isFolded: isMinor && caveat === '' && result.unchecked.length === 0,
    }
  })
  const listed = entries.filter(({ isFolded }) => !isFolded)
  const column = Math.max(0, ...listed.map(({ name }) => textWidth(name)))
  const rows = listed.flatMap(({ name, sentence, caveat, mark, style }) =>
    wrap([span(`${mark} ${name.padEnd(column)}  `, style), span(visible(`${sentence} ${caveat}`.trim()))], { width, indent: column + 4 }),
  )
  const groups = groupsOf(
    entries.filter(({ isFolded }) => isFolded),
    ({ kind }) => (kind === 'sometimes' ? 'can happen' : 'also holds'),
  )
  const folded = [...groups].map(
    ([label, group]): StyledText => [span(`✓ ${label}: `, 'green'), span(group.map(({ name }) => name).join(', '))],
  )
  return [...rows, ...packLines(folded, width, '  ').flatMap((line) => wrap(line, { width, indent: 2 })), ...listUnchecked(result, width)]
}

/** Describes how long the trace of a property is. */
function describeLength({ kind, depth, trace }: PropertyResult): string {
  if (isLiveness(kind) && trace !== null) return lassoText(trace)
  return depth === 1 ? 'initially' : `after ${formatSteps(depth ?? 0)}`
}

function propertyDetail(name: string, property: PropertyResult): string {
  const { kind, verdict, depth, part, message, trace } = property
  const when = describeLength(property)
  if (isLiveness(kind)) {
    if (message === null) return ''
    return trace === null ? `(${message})` : `(${when}: ${message})`
  }
  if (kind === 'sometimes' && verdict === 'holds') return `(witnessed ${when})`
  if (kind === 'sometimes') return `(${message ?? 'no witness so far'})`
  // A property of the whole search, such as a POSTCONDITION, has a message but no depth.
  if (depth === null && message !== null) return `(${message})`
  if (verdict === 'violated' && part === null && message === defaultViolationMessage(property.sentence)) return `(${when})`
  return verdict === 'violated' ? `(${when}: ${describeFinding({ property: name, part, message: message ?? '' })})` : ''
}

function isLiveness(kind: PropertyResult['kind']): boolean {
  return livenessKinds.some((known) => known === kind)
}

function statisticsText(result: CheckResult, verbose: boolean): string {
  const { strategy, symmetry, generated, depth, walks, seconds } = result
  const walked = walks === null ? '' : ` in ${plural(walks, 'walk')}`
  const distinct = plural(statesSeen(result), storesStates(strategy) ? 'distinct state' : 'state visit')
  const states =
    symmetry === null
      ? distinct
      : symmetry.isLowerBound
        ? `${distinct} up to symmetry`
        : `${plural(symmetry.orbits, 'orbit')} of ${distinct}`
  return `${states}${walked}${verbose ? `, ${formatCount(generated)} generated` : ''}, up to ${formatSteps(depth)}, ${formatSeconds(seconds)}`
}

/** Describes what the search left out, and what an incomplete search still shows. */
function qualifierLines(result: CheckResult, program: Program, stopped: boolean, isShort: boolean): StyledText[] {
  const { strategy, levels, terminal, outside, limit } = result
  const lines: string[] = []
  const finding = result.witness === null ? 'violation' : 'witness'
  // Otherwise, the overall verdict names the limit.
  if (limit !== null && (result.verdict !== 'inconclusive' || result.reason !== null)) lines.push(limitReasons[limit](result))
  if (result.alikeBy !== null) lines.push(`states are deduplicated by ${result.alikeBy}; only the first with each value is explored`)
  if (limit !== null && limit !== 'depth' && strategy === 'bfs' && levels.length > 1 && !isInferred(result))
    lines.push(`all states within ${formatSteps(levels.length - 1)} were explored`)
  if (result.swarm !== undefined && stopped) {
    const { walks, steps, longest } = result.swarm
    const extent = `${plural(walks, 'random walk')} took ${plural(steps, 'step')}, up to ${formatCount(longest)} each`
    const isFinder = reportedFindings(result).some(({ trace }) => trace.strategy === 'swarm')
    lines.push(isFinder ? `${extent}, and found the ${finding}` : limit === null ? extent : `${extent}, and found no ${finding}`)
  }
  if (result.fewerWorkers !== undefined) lines.push(`${plural(result.workers, 'worker')} used: ${result.fewerWorkers}`)
  if (result.proof !== undefined) lines.push(describeProof(result.proof, result))
  if (isInferred(result)) lines.push('messages that no handler will act on were discarded, and covered states skipped (--reduce=infer)')
  else if (result.reduce?.status === 'applied') lines.push('steps that only remove a message were skipped (--reduce)')
  if (!declaresDone(program) && terminal > 0) {
    const why = program.tlc === null ? 'the model declares no `done`' : 'the configuration disables the check'
    lines.push(isShort ? 'deadlocks are not checked' : `${plural(terminal, 'terminal state')}, not checked for deadlock: ${why}`)
  }
  // The verdict of a short pass already says that it holds within the scope, and a violation does not depend on the boundary.
  if (outside > 0 && !isShort && !(stopped && result.verdict === 'violated'))
    lines.push(`the search did not follow ${plural(outside, 'step')} that would leave the boundary`)
  const coverage = describeProbeCoverage(result)
  if (coverage !== null && !isShort) lines.push(coverage)
  lines.push(...describeScopeChecks(result))
  if (result.growing.length > 0)
    lines.push(`still growing: ${result.growing.slice(0, 3).join(', ')}; if the growth is unbounded, ${suggestBound(program)}`)
  if (limit === 'memory' && (strategy === 'random' || strategy === 'pct'))
    lines.push('these walks store every state; --strategy swarm stores none, and is faster on large models')
  if (limit === null && stopped) lines.push(`partial counts: the search stopped at the ${finding}`)
  return lines.map((line) => [span(line)])
}

function describeProof({ distinct, proved }: NonNullable<CheckResult['proof']>, { properties }: CheckResult): string {
  const search = `a second search, which infers obsolete messages, explored ${plural(distinct, 'state')}`
  if (proved.length === 0) return `${search}, and did not finish`
  const open = Object.keys(properties).filter((name) => properties[name]?.verdict === 'inconclusive')
  return `${search}, and proved ${proved.join(', ')}${open.length === 0 ? '' : `; it cannot decide ${open.join(', ')}`}`
}

function shapeLines(result: CheckResult, program: Program): StyledText[] {
  const { symmetry, reduce, levels, terminal } = result
  const lines: string[] = []
  if (symmetry !== null) lines.push('all other counts include only one representative state per orbit')
  if (reduce?.status === 'declined') lines.push(`not reduced: ${reduce.reason}`)
  if (levels.length > 0 && !isInferred(result))
    lines.push(`new ${symmetry === null ? 'states' : 'orbits'} after 0, 1, ... steps: ${levelsText(levels)}`)
  if (declaresDone(program)) lines.push(plural(terminal, 'terminal state'))
  return lines.map((line) => [span(line)])
}

function lassoText({ steps, loop = 0 }: Trace): string {
  const [stem, round] = [plural(loop, 'step'), plural(steps.length - loop, 'step')]
  return loop === steps.length ? `${stem}, then stuttering forever` : `${stem}, then ${round} repeated forever`
}

/** Formats the state count of each level, eliding the middle of a long list. */
function levelsText(levels: readonly number[]): string {
  const texts = levels.map(formatCount)
  return (texts.length <= 60 ? texts : [...texts.slice(0, 40), '...', ...texts.slice(-15)]).join(' ')
}

/** Returns a remark if an action was never enabled or never changed the state, or else an empty string. */
function remarkOnAction({ strategy, actions, ineffective, swarm }: CheckResult, name: string, stopped: boolean): string {
  // The counts of an unfinished search omit the steps that only its walks have taken.
  if (stopped && swarm !== undefined) return ''
  const idle = stopped ? 'without effect so far' : 'never changed the state'
  // PlusCal's `Terminating` stutters by design.
  if (actions[name]?.enabled !== 0) return ineffective.includes(name) && name !== 'Terminating' ? idle : ''
  return describeUnusedAction(strategy, stopped)
}

/** Returns what a search shows about an action that it found enabled in no state. */
export function describeUnusedAction(strategy: CheckResult['strategy'], stopped: boolean): string {
  // A simulation does not evaluate every guard in every state.
  return !storesStates(strategy) ? 'not taken so far' : stopped ? 'not enabled so far' : 'never enabled'
}

function unusedActionLines(result: CheckResult, { actions }: Program, stopped: boolean): StyledText[] {
  const isStep = (name: string): boolean => actions.some((action) => action.name === name && action.stepOf !== undefined)
  const groups = groupsOf(Object.keys(result.actions), (name) => {
    const remark = remarkOnAction(result, name, stopped)
    return remark && (isStep(name) ? `label ${remark.replace('enabled', 'reached or passed')}` : `action ${remark}`)
  })
  return [...groups].flatMap(([remark, names]) =>
    remark === '' ? [] : [[span(visible(`${names.length === 1 ? remark : remark.replace(' ', 's ')}: ${names.join(', ')}`), 'yellow')]],
  )
}

function actionRows(result: CheckResult, stopped: boolean): StyledText[] {
  const { strategy, actions } = result
  const rows = Object.entries(actions).map(([name, { taken, enabled }]) => [name, formatCount(taken), formatCount(enabled)] as const)
  const head = ['action', 'taken', !storesStates(strategy) ? 'found enabled' : 'enabled in states']
  return formatTable(head, rows, (i) => remarkOnAction(result, rows[i]?.[0] ?? '', stopped))
}

function slotRows({ slots }: CheckResult, { model }: Program): StyledText[] {
  const shown = Object.entries(slots).filter(([name]) => !isSearchSlot(name) && !model.spec.internal?.slots?.includes(name))
  const sorted = sortBy(shown, ([, values]) => -values)
  return formatTable(
    ['slot', 'distinct values'],
    sorted.map(([name, values]) => [name, formatCount(values)] as const),
    () => '',
  )
}

const slotRemedies = { bag: 'bag()', set: 'set()', cell: 'cell() or cells(), with records in place of maps and sets' }

function describeRedundantFields({ redundant = [] }: CheckResult): StyledText[] {
  return redundant.map(({ field, values, distinct, slot }) => [
    span(
      `order or sharing multiplies the values of ${field}: ${formatCount(values)} of them would be ${formatCount(distinct)} without it. ` +
        `If the model does not depend on it, use ${slotRemedies[slot]}.`,
    ),
  ])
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
}: CheckResult): StyledText[] {
  const speed = `${formatSeconds(seconds)}${workers > 1 ? ` with ${workers} workers` : ''}, ${formatCount(statesPerSecond)} states/s`
  const memory = `states ${formatBytes(stateBytes)}, cache ${formatBytes(memoBytes)}`
  const storage = !storesStates(strategy) ? '' : `, ${bytesPerState.toFixed(1)} bytes/state (${memory})`
  // In a small search, Node itself accounts for nearly all of the total.
  const each = distinct < 10_000 || bytesPerState === 0 ? '' : ` (${formatCount(Math.round(memoryBytes / distinct))} bytes/state)`
  const calls = plural(modelRuns, 'model function call')
  return [[span(`${speed}${storage}; ${calls}`)], [span(`total memory: ${formatBytes(memoryBytes)}${each}`)]]
}

/** Returns the advice for a model whose values may grow without end. */
function suggestBound({ tlc, boundary, ignoresBoundary }: Program): string {
  if (ignoresBoundary) return 'remove --no-boundary'
  if (tlc !== null) return boundary === null ? 'add a CONSTRAINT' : 'limit it in the CONSTRAINT'
  return boundary === null ? 'add a `boundary` to the model' : "limit it in the model's `boundary`"
}

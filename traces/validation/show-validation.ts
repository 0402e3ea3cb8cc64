/** Formats the result of `validate` for a terminal. */
import { match } from 'ts-pattern'
import type { Json, TraceStep } from '../../checker/index.ts'
import { formatConstants } from '../../checker/internal.ts'
import { countBy } from '../../core/collections.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { plural } from '../../core/text/quantities.ts'
import { clip, renderLines, type StyledText, span, visible, wrap } from '../../core/text/text.ts'
import { stepText } from '../document/replay.ts'
import { literal } from '../drawing/literal.ts'
import type { Difference, Failure } from './failure.ts'
import type { LogEvent } from './log.ts'
import type { Validation } from './validate.ts'
import type { LogViolation } from './violation.ts'

/** The options of `showValidation`. */
export interface ValidationTextOptions {
  /** The log's name. Defaults to `log`. */
  readonly where?: string
  /** The maximum width in columns. Defaults to 80. */
  readonly width?: number
  /** Whether to use ANSI colours. Defaults to false. */
  readonly colour?: boolean
}

/** Returns the verdict, followed by the violated property, or by the first unexplained event with the steps that the model allows instead. */
export function showValidation(validation: Validation, options: ValidationTextOptions = {}): string {
  validateOptions('showValidation', options, { where: true, width: true, colour: true }, badHistoryOption)
  const { where = 'log', width = 80, colour = false } = options
  const { failure, violation } = validation
  const details = [
    ...limitLines(validation),
    ...(failure === null ? [] : failureLines(validation, failure)),
    ...(violation === null ? [] : violationLines(validation, violation)),
  ]
  const lines = [...summaryLines(validation, where), ...(details.length === 0 ? [] : [[], ...details])]
  return renderLines(
    lines.flatMap((line) => wrap(line, { width, indent: indentOf(line), linesMax: 6 })),
    colour,
  )
}

const shownMax = 12
const valueWidthMax = 60

function summaryLines(validation: Validation, where: string): StyledText[] {
  const { verdict, model, explained, events, failure, violation, lifted } = validation
  const [mark, colour] = match<Validation['verdict'], [string, 'green' | 'red' | 'yellow']>(verdict)
    .with('explained', () => ['✓', 'green'])
    .with('impossible', 'violated', () => ['✗', 'red'])
    .with('inconclusive', () => ['?', 'yellow'])
    .exhaustive()
  const at = failure ?? violation
  const location = at === null ? where : at.line === null ? `${where}, event ${(violation?.index ?? explained) + 1}` : `${where}:${at.line}`
  const raised = formatConstants(lifted)
  const title: StyledText = [span(`${mark} ${verdict}`, ['bold', colour]), span(`: ${visible(location)}`)]
  const constants = Object.entries(validation.constants).map(([name, value]) => `${name}=${value}`)
  const about = [model, ...validation.bugs.map((bug) => `bug ${bug}`), constants.join(' '), formatEffort(validation)]
  return [
    at === null ? title : [...title, span(` ${visible(eventText(at.event))}`)],
    [span(`  ${visible(about.filter((text) => text !== '').join(' · '))}`, 'dim')],
    [],
    [span(describeExplanation(validation, explained === events ? plural(events, 'event') : `the ${plural(explained, 'event')} before it`))],
    ...(raised === '' ? [] : [[span(visible(`the log exceeds the model's default bounds, which were raised to ${raised}`))]]),
  ]
}

function formatEffort({ pairs, seconds }: Validation): string {
  return `${plural(pairs, 'event-state pair')} in ${seconds.toFixed(2)} s`
}

function describeExplanation({ trace, stepEvents, explained }: Validation, events: string): string {
  if (explained === 0) return 'this is the first event'
  const hidden = trace.steps.filter((_, i) => stepEvents[i] === null)
  const kinds = Object.entries(countBy(hidden, ({ action }) => action)).map(([action, count]) =>
    count === 1 ? action : `${action} ×${count}`,
  )
  const unlogged = hidden.length === 0 ? '' : `, ${hidden.length} of them not logged: ${kinds.join(', ')}`
  return `${events} ${explained === 1 ? 'is' : 'are'} explained by ${plural(trace.steps.length, 'step')} of the model${unlogged}`
}

function limitLines({ limit }: Validation): StyledText[] {
  if (limit === null) return []
  const remedy = match(limit)
    .with('hidden', () => 'allow more with --max-hidden (maxHidden)')
    .with('bounds', () => "set the model's bounds with --set (constants), or log more")
    .otherwise(() => 'raise the limit, or log more')
  const text = limit === 'interrupted' ? 'the search was interrupted' : `the search reached its limit on ${limitNames[limit]}; ${remedy}`
  return [[span(text, 'bold')]]
}

function violationLines({ verdict }: Validation, { property, message }: LogViolation): StyledText[] {
  const heading: StyledText =
    verdict === 'violated'
      ? [span('every path that explains the log has a violation by this event', 'bold')]
      : [span('the path that was found has a violation, and no other was found that avoids it')]
  return [heading, [span(visible(`  ${property}: ${message}`))]]
}

function failureLines(validation: Validation, failure: Failure): StyledText[] {
  const { verdict, trace } = validation
  const lines: StyledText[] = [
    [
      verdict === 'inconclusive'
        ? span('the first unexplained event:')
        : span('the model does not allow this event at its position', 'bold'),
    ],
  ]
  const inSome = failure.states === 1 ? '' : ` in some of the ${plural(failure.states, 'state')} that explain the preceding events`
  lines.push(...failure.differences.slice(0, shownMax).map(differenceText))
  if (failure.isNeverEnabled) lines.push([span(visible(`  ${actionText(failure.event)} is not enabled there`))])
  lines.push(
    [],
    [
      span(
        failure.allowed.length === 0
          ? 'the model allows no step at this point'
          : `steps that the model allows${inSome === '' ? ' at this point' : inSome}`,
      ),
    ],
  )
  lines.push(...failure.allowed.slice(0, shownMax).map((step): StyledText => [span(`  ${visible(allowedText(step))}`)]))
  const more = failure.more + Math.max(0, failure.allowed.length - shownMax)
  if (more > 0) lines.push([span(`  and ${more} more`)])
  if (trace.steps.length > 0 && validation.stepEvents.every((event) => event !== null))
    lines.push([], [span('if some actions are not logged, declare them as hidden', 'dim')])
  return lines
}

const limitNames: Readonly<Record<NonNullable<Validation['limit']>, string>> = {
  states: 'states',
  depth: 'depth',
  time: 'time',
  memory: 'memory',
  walks: 'walks',
  interrupted: 'patience',
  hidden: 'consecutive hidden steps',
  bounds: 'the hidden steps that larger bounds allow',
}

function differenceText({ step, of, path, logged, model }: Difference): StyledText {
  const what = model === undefined ? 'the model has no such value' : `the model has ${valueText(model)}`
  const where = step === null ? '' : of === 'state' ? `after ${allowedText(step)}, ` : `in ${allowedText(step)}, `
  return [span(visible(`  ${where}${path}: the log has ${valueText(logged)}, but ${what}`))]
}

function valueText(value: Json): string {
  return literal(value, valueWidthMax)
}

/** Formats an event's action and arguments, followed by its observed state. */
function eventText(event: LogEvent): string {
  const seen = event.state === undefined ? '' : `→ ${literal(event.state as Json)}`
  return clip([actionText(event), seen].filter((part) => part !== '').join(' '), 200)
}

function actionText({ action = '', args, process }: LogEvent): string {
  const named = args === undefined ? '' : isList(args) ? argsText(args) : `(${literal(args as Json)})`
  const by = process === undefined || args !== undefined ? '' : ` by ${process === null ? 'the environment' : process}`
  return clip(`${action}${named}${by}`, 200)
}

function allowedText({ action, args }: TraceStep): string {
  return args.length === 0 ? action : stepText({ action, args }, 200)
}

function argsText(args: TraceStep['args']): string {
  return args.length === 0 ? '' : stepText({ action: '', args }, 200)
}

function isList(args: NonNullable<LogEvent['args']>): args is readonly Json[] {
  return Array.isArray(args)
}

function indentOf(line: StyledText): number {
  return line[0]?.text.startsWith('  ') ? 4 : 2
}

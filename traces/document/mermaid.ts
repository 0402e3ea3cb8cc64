/** Exports a trace as a Mermaid sequence diagram, for embedding in Markdown. */
import { redact } from '../../core/redact.ts'
import { escapeInvisible } from '../../core/text/characters.ts'
import { paint, span, wrap } from '../../core/text/text.ts'
import { type Drawable, drawable, includeFailedStep } from '../drawing/drawable.ts'
import { explainEnding } from '../drawing/ending.ts'
import { buildHeadline } from '../drawing/headline.ts'
import { literal } from '../drawing/literal.ts'
import type { Parties } from '../drawing/parties.ts'
import { describeParticipants } from '../drawing/show-state.ts'
import { buildTimeline, type DrawnMessage, type SlotChange, type TimelineStep } from '../drawing/timeline.ts'
import { stepWords } from '../drawing/words.ts'
import { type Replay, stepText } from './replay.ts'

/**
 * Returns the Mermaid source for a trace. Each message is drawn at the step that delivers it, and each action is a note over the acting
 * party.
 */
export function traceMermaid(replayed: Replay | Drawable): string {
  const drawn = drawable(replayed)
  const { nodes, parties, steps, inFlight } = buildTimeline(includeFailedStep(drawn))
  const { loop } = drawn.trace
  const [first, last] = [nodes[0], nodes.at(-1)]
  const over = (lane: number | null): string =>
    lane !== null && nodes.includes(lane) ? `n${lane}` : first === last ? `n${first ?? 0}` : `n${first},n${last}`
  const arrow = ({ from, to, content, label }: DrawnMessage, line: string, suffix = ''): string =>
    `n${from ?? to}${line}n${to}: ${escapeMermaid(`${label ?? literal(content, 80)}${suffix}`)}`
  const note = (text: string): string => `Note over ${over(null)}: ${wrapNote(text)}`
  const stepLines = steps.flatMap((step, i) => [
    ...(loop === i ? ['loop forever'] : []),
    ...step.arrived.map((message) => arrow(message, '->>')),
    ...step.lost.map((message) => arrow(message, '-x', ' (lost)')),
    `Note over ${over(step.lane)}: ${i + 1} ${describeStep(step, parties)}`,
    ...step.called.map((call) =>
      call.content === null ? `n${call.from}->>n${call.to}: ${escapeMermaid(step.action)}` : arrow(call, '->>'),
    ),
  ])
  const verdict = drawn.finding === null ? [] : [buildHeadline(drawn, drawn.finding).headline]
  const finalState = describeParticipants(drawn.execution.displays?.at(-1) ?? []).map((line) => escapeMermaid(paint(line, false)))
  const end = loop === undefined ? [] : loop === steps.length ? [`Note over ${over(null)}: then stuttering forever`] : ['end']
  return `${[
    'sequenceDiagram',
    ...(nodes.length === 0
      ? ['participant n0 as environment']
      : nodes.map((node) => `participant n${node} as ${escapeMermaid(parties.nameOf(node))}`)),
    ...stepLines,
    ...end,
    ...(finalState.length === 0 ? [] : [`Note over ${over(null)}: ${finalState.join('<br/>')}`]),
    ...[...explainEnding(replayed), ...verdict, ...(drawn.execution.narrationErrors ?? [])].map(note),
    ...inFlight.map((message) => arrow(message, '--)', ' (in flight)')),
  ].join('\n  ')}\n`
}

/** Describes a step in the model's words, if it has any for the step or its messages, and otherwise by its action and arguments. */
function describeStep(step: TimelineStep, parties: Parties): string {
  const messages = [...step.arrived, ...step.lost, ...step.copied.map(({ copy }) => copy)]
  if (step.sentence !== undefined || messages.some(({ label }) => label !== undefined))
    return wrapNote(
      stepWords(step, parties)
        .map(({ text }) => text)
        .join(''),
    )
  return [`${stepText(step)}${step.isFailed ? ' (throws)' : ''}`, ...step.operations.flatMap(contentText)].map(escapeMermaid).join('<br/>')
}

/** Breaks a paragraph into lines, because Mermaid widens the diagram to fit a note. */
function wrapNote(text: string): string {
  return wrap([span(text)], { width: 60 })
    .map((line) => escapeMermaid(paint(line, false)))
    .join('<br/>')
}

/** Describes an element added to or removed from an indexed collection such as `queue[1]`. Returns no lines for other changes. */
function contentText({ slot, sign, argument }: SlotChange): string[] {
  return sign !== '' && slot.endsWith(']') ? [`${slot}: ${sign} ${literal(argument, 80)}`] : []
}

/**
 * Escapes statement separators, entities, markup and `$$` formulas. Mermaid also looks for `style...:...#...;` before it parses, and for a
 * leading `wrap:`. Other colons are left alone, so that `{term: 1}` stays readable in the source.
 */
function escapeMermaid(text: string): string {
  return escapeInvisible(redact(text)).replace(/[#;<>%"&$]|:(?! )|(?<=wrap):/gi, (sign) => `#${sign.codePointAt(0)};`)
}

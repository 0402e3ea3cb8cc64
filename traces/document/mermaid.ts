/** Exports a trace as a Mermaid sequence diagram, for embedding in Markdown. */
import { escapeInvisible } from '../../core/text/characters.ts'
import { paint, span, wrap } from '../../core/text/text.ts'
import { type Drawable, drawable, includeFailedStep } from '../drawing/drawable.ts'
import { explainEnding } from '../drawing/ending.ts'
import { literal } from '../drawing/literal.ts'
import { describeParticipants } from '../drawing/show-state.ts'
import { buildTimeline, type DrawnMessage, type SlotChange } from '../drawing/timeline.ts'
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
  const stepLines = steps.flatMap(({ lane, arrived, lost, called, operations, sentence, ...step }, i) => [
    ...(loop === i ? ['loop forever'] : []),
    ...arrived.map((message) => arrow(message, '->>')),
    ...lost.map((message) => arrow(message, '-x', ' (lost)')),
    sentence !== undefined
      ? `Note over ${over(lane)}: ${wrapNote(`${i + 1} ${sentence}`)}`
      : `Note over ${over(lane)}: ${[`${i + 1} ${stepText(step)}${step.isFailed ? ' (throws)' : ''}`, ...operations.flatMap(contentText)].map(escapeMermaid).join('<br/>')}`,
    ...called.map((call) => (call.content === null ? `n${call.from}->>n${call.to}: ${escapeMermaid(step.action)}` : arrow(call, '->>'))),
  ])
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
    ...explainEnding(replayed).map((text) => `Note over ${over(null)}: ${wrapNote(text)}`),
    ...inFlight.map((message) => arrow(message, '--)', ' (in flight)')),
  ].join('\n  ')}\n`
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
  return escapeInvisible(text).replace(/[#;<>%"&$]|:(?! )|(?<=wrap):/gi, (sign) => `#${sign.codePointAt(0)};`)
}

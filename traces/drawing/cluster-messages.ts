/** Rewrites the log of a cluster in the application's terms: the messages that TCP segments carry, instead of the segments. */
import type { LoggedMessage, LoggedStep } from '../../cluster/engine/log.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'

/** A step with the messages to draw. A message is the same object where it is sent and where it arrives. */
export interface MessageStep extends Omit<LoggedStep, 'received' | 'lost'> {
  /** The messages that the node receives, or that are lost if the step has no node. */
  readonly taken: readonly LoggedMessage[]
}

/**
 * Returns the steps that have a visible effect. Segments without a message, such as handshakes, are kept only if they are lost or a node
 * visibly reacts to them. That also goes for the requests of properties, which come from the lane `propertyLane`.
 */
export function listMessageSteps(log: readonly LoggedStep[], endsInViolation: boolean, propertyLane: number): MessageStep[] {
  const effective = findEffectiveSteps(log, endsInViolation)
  const explanatory = new Set(log.map((step) => step.lost ?? (effective.has(step) && !describeHandshake(step) ? step.received : undefined)))
  const arrows = new Map<LoggedMessage, LoggedMessage[]>()
  const laneOf = (node: number): number => (node < 0 ? propertyLane : node)
  const listArrows = (message: LoggedMessage): LoggedMessage[] =>
    getOrMake(arrows, message, () => {
      if (!isEssential(message) && !explanatory.has(message)) return []
      return listContents(message).map((content) => ({ from: laneOf(message.from), to: laneOf(message.to), content }))
    })
  return log.flatMap((step): MessageStep[] => {
    const { received, lost } = step
    const taken = [received ?? lost ?? []].flat().flatMap(listArrows)
    const sent = step.sent.flatMap(listArrows)
    if (taken.length + sent.length === 0 && !effective.has(step)) return []
    if (lost !== undefined || received?.segment?.isDiscarded)
      return [
        ...taken.map((message) => ({
          serial: step.serial,
          atMs: step.atMs,
          node: null,
          text: '',
          isLandmark: false,
          outputs: [],
          sent: [],
          taken: [message],
        })),
        ...(sent.length > 0 ? [{ ...step, node: sent[0]?.from ?? null, text: 'has no such connection', sent, taken: [] }] : []),
      ]
    const text = describeHandshake(step) ?? (step.text === '' && taken.length === 0 ? 'handles a socket event' : step.text)
    return [{ ...step, node: step.node ?? taken[0]?.to ?? sent[0]?.from ?? null, text, sent, taken }]
  })
}

/** Returns the steps that are worth drawing whatever they receive. */
function findEffectiveSteps(log: readonly LoggedStep[], endsInViolation: boolean): Set<LoggedStep> {
  const states = new Map<number | null, string>()
  const steps = log.filter(({ node, isLandmark, isNotable, sent, outputs, state }, i) => {
    const previous = states.get(node)
    if (state !== undefined) states.set(node, JSON.stringify(state))
    return (
      isLandmark ||
      (isNotable && node !== null) ||
      sent.some(isEssential) ||
      outputs.length > 0 ||
      previous !== states.get(node) ||
      (endsInViolation && i === log.length - 1)
    )
  })
  return new Set(steps)
}

function describeHandshake({ received }: LoggedStep): string | undefined {
  const label = received?.segment?.label
  return label === 'SYN' ? 'accepts a connection' : label === 'SYN-ACK' ? 'is connected' : undefined
}

/**
 * Returns whether a logged message matters to the application. A part of a message is essential if the rest never arrives, since the
 * receiver may act on it.
 */
function isEssential({ from, to, segment }: LoggedMessage): boolean {
  return segment === undefined || ((segment.messages.length > 0 || segment.isLastReceived === true) && from >= 0 && to >= 0)
}

function listContents({ content, segment }: LoggedMessage): Json[] {
  if (segment === undefined) return [content]
  const messages = segment.messages.length > 0 ? segment.messages : [{ text: segment.label }]
  return messages.map((message) => ('text' in message ? { [tags.literal]: message.text } : message.data))
}

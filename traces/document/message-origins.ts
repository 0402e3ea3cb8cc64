/**
 * Links each step that delivers, drops or duplicates a message to the step that sent it. A message is any element that one step adds to a
 * network or collection, and that a later step gets from its `over`.
 */
import type { Json, Program, TraceStep, Transition } from '../../checker/index.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, sameJson } from '../../core/json.ts'

type StepWithEffects = Omit<Transition, 'after'>

/** Identifies a message independently of its contents. */
export interface MessageOrigin {
  /** The index of the step that sent the message. */
  readonly sender: number
  readonly slot: number
  /** The index of the message among those that the sender added to the slot. */
  readonly ordinal: number
  /** The index of the message among the arguments of the step that handles it. */
  readonly position: number
}

/** Returns the origin of each step's message, or null if it has none. Equal messages are handled in the order in which they were sent. */
export function findOrigins({ actions }: Program, steps: readonly StepWithEffects[]): (MessageOrigin | null)[] {
  const positions = new Map(actions.filter(({ over }) => over !== null).map(({ name, each }) => [name, each[0] === undefined ? 0 : 1]))
  const inFlight = new Map<string, Omit<MessageOrigin, 'position'>[]>()
  const handle = ({ action, args, effects }: StepWithEffects): MessageOrigin | null => {
    const position = positions.get(action)
    if (position === undefined) return null
    const message = args[position] as Json
    const copies = inFlight.get(canonicalKey(message)) ?? []
    // A broadcast puts equal messages in several slots, and the step's first operation on one of them tells which it has handled.
    const used = effects.find(({ slot }) => copies.some((copy) => copy.slot === slot))
    // A step may read a message without removing it, but a number or string may equal an element by coincidence.
    const copy = copies.find(({ slot }) => (used === undefined ? typeof message === 'object' : slot === used.slot))
    if (copy === undefined) return null
    // The operation `deliver` belongs to a network with unlimited duplicates, and leaves the message in flight.
    if (used?.kind === 'take' && used.operation !== 'deliver') copies.splice(copies.indexOf(copy), 1)
    return { ...copy, position }
  }
  return steps.map((step, sender) => {
    const origin = handle(step)
    for (const slot of new Set(step.effects.map((effect) => effect.slot)))
      for (const [ordinal, message] of listSent(step, slot).entries())
        getOrMake(inFlight, canonicalKey(message), () => []).push({ sender, slot, ordinal })
    return origin
  })
}

/** Returns the step that handles what `sender` has sent in place of the original message, or null if it has sent nothing. */
export function replaceMessage(
  step: TraceStep,
  { slot, ordinal, position }: MessageOrigin,
  sender: StepWithEffects | null,
): TraceStep | null {
  const message = sender === null ? undefined : listSent(sender, slot)[ordinal]
  if (message === undefined) return null
  return sameJson(message, step.args[position]) ? step : { ...step, args: step.args.with(position, message) }
}

function listSent({ effects }: StepWithEffects, slot: number): Json[] {
  return effects.flatMap((effect) => (effect.kind === 'send' && effect.slot === slot ? [effect.argument] : []))
}

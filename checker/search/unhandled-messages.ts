/**
 * Finds a kind of message that is in flight in an explored state, but that no handler accepts in any. Such messages stay in the network,
 * so a forgotten `on.receive` would otherwise only make the check pass.
 *
 * The search records nothing for this but the messages that its effects receive. The messages in flight are read from the interned values
 * afterwards, and the visited set is scanned only if those include a kind that was never accepted.
 */

import { uniqBy } from '../../core/collections.ts'
import { createGap, type Gap } from '../../core/gaps.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { mayReadArgument } from '../../core/parameters.ts'
import type { Space } from '../engine/space.ts'
import { generatedInfoOf } from '../language/actions.ts'
import type { Envelope } from '../language/network/network.ts'
import type { ProgramNetwork } from '../language/network/program-networks.ts'
import type { Program } from '../language/program.ts'
import type { Checkpoint, MessageCoverage } from './checkpoint.ts'
import { findUnacceptedKinds, type MessageKind, type MessageOutline, outlineMessage } from './message-kinds.ts'

export class UnhandledMessages {
  readonly #space: Space
  /** The spaces whose accepted messages count: that of the search, and those of further walks. */
  readonly #spaces: Space[]
  /** The networks whose handlers select messages, or that have no handler. */
  readonly #networks: readonly ProgramNetwork[]
  /** The coverage before the search was resumed. `undefined` if its checkpoint has none, so that nothing can be concluded. */
  readonly #earlier: Checkpoint['messages']

  constructor(space: Space, saved: Checkpoint | undefined) {
    const { program } = space.machine
    this.#space = space
    this.#spaces = [space]
    this.#networks = program.networks.filter((network) => mayRefuseKinds(listGuards(program, network)))
    this.#earlier = saved === undefined ? {} : saved.messages
  }

  /** The coverage so far, for a checkpoint. */
  get coverage(): Checkpoint['messages'] {
    return this.#earlier && Object.fromEntries(this.#networks.map((network) => [network.name, this.#measureCoverage(network)]))
  }

  /** Also counts the messages that are accepted in another space of the same model. */
  addWalks(space: Space): void {
    this.#spaces.push(space)
  }

  /**
   * Returns a gap for each kind of message that is sent but never accepted.
   * @param expanded the number of states whose messages were offered to the handlers, if the search is incomplete
   */
  listGaps(expanded: number = this.#space.table.size): Gap[] {
    const where = expanded < this.#space.table.size ? ' in the sample' : ''
    // A property that was not selected may be the one that reads the messages.
    if (this.#earlier === undefined || this.#space.machine.program.unchecked.length > 0) return []
    return this.#networks.flatMap((network) =>
      this.#findUnhandledKinds(network, expanded).map(({ names, description }) =>
        createGap('unhandled-message', {
          subject: [network.name, ...names].join('.'),
          cause: `No handler of ${network.name} ever accepts a message ${description}${where}, although one is sent.`,
        }),
      ),
    )
  }

  #measureCoverage({ name, usage }: ProgramNetwork): MessageCoverage {
    const { accepted = [], inspected = [] } = this.#earlier?.[name] ?? {}
    const envelopes = this.#spaces.flatMap(({ machine: { program, actions } }) =>
      program.actions.flatMap(({ receives }, action) => (receives === name ? [...(actions.received[action] ?? [])] : [])),
    )
    return {
      accepted: uniqBy([...accepted, ...envelopes.map(outlineEnvelope)], (outline) => canonicalKey(outline)),
      inspected: [...new Set([...inspected, ...usage.inspectedNodes])].sort((a, b) => a - b),
    }
  }

  #findUnhandledKinds(network: ProgramNetwork, expanded: number): MessageKind[] {
    const { program, values } = this.#space.machine
    const { accepted, inspected } = this.#measureCoverage(network)
    // The model may read the messages to a node instead of receiving them, as is common for the replies to clients.
    const slots = network.slots.filter((_, i) => !inspected.includes(network.recipients[i] as number))
    const [slot] = slots
    if (slot === undefined) return []
    const source = listGuards(program, network).join('\n')
    const findKinds = (ids: Iterable<number>): MessageKind[] => {
      const envelopes = new Set<Json>()
      for (const id of ids) {
        const inFlight = values.valueOf(slot, id) as readonly Json[]
        // The later messages of a channel are not offered to any handler.
        const count = network.isOrdered ? Math.min(1, inFlight.length) : inFlight.length
        for (let i = 0; i < count; i++) envelopes.add(inFlight[i] as Json)
      }
      // A guard that names a kind has not forgotten it. It may be waiting for a state beyond the bounds.
      return findUnacceptedKinds([...envelopes].map(outlineEnvelope), accepted).filter(({ names }) => !isNamedIn(source, names))
    }
    // The interned values include those of states that were pruned by the boundary, or from which obsolete messages were then removed.
    return findKinds(new Array(values.sizeOf(slot)).keys()).length === 0 ? [] : findKinds(this.#listStoredValues(slots, expanded))
  }

  /** Returns the value IDs that these slots have in the expanded states, or had before the filter of the search discarded a message. */
  #listStoredValues(slots: readonly number[], expanded: number): Set<number> {
    const ids = new Set(slots.flatMap((slot) => this.#space.filter?.listFilteredValues(slot) ?? []))
    for (let id = 0; id < expanded; id++) {
      const state = this.#space.peek(id)
      for (const slot of slots) ids.add(state[slot] as number)
    }
    return ids
  }
}

/** The `when` that the model gave to a handler, or `null` if it gave none. */
type Guard = ((...given: never[]) => unknown) | null

function listGuards({ actions }: Program, { name }: ProgramNetwork): Guard[] {
  return actions.filter(({ receives }) => receives === name).map(({ when }) => (when && generatedInfoOf(when)?.own) ?? null)
}

/**
 * Returns whether handlers with these guards could leave some kind of message unhandled. A handler without a guard accepts every message,
 * and guards that do not use the message treat all kinds alike.
 */
function mayRefuseKinds(guards: readonly Guard[]): boolean {
  return guards.length === 0 || (!guards.includes(null) && guards.some(usesMessage))
}

/** Whether a guard may read its third argument. It does not if the name of that parameter occurs only once in its source text. */
function usesMessage(guard: Guard): boolean {
  if (guard === null || !mayReadArgument(guard, 2)) return false
  const source = String(guard)
  const name = /^[^(]*\((?:\s*(?:[\w$]+|\{[^}]*\})\s*,){2}\s*([\w$]+)/.exec(source)?.[1]
  return name === undefined || source.split(/[^\w$]+/).filter((word) => word === name).length > 1
}

/** Whether source text has one of the names as a string literal, or as the operand of `instanceof`. */
function isNamedIn(source: string, names: readonly string[]): boolean {
  const mentions = [...source.matchAll(/(["'`])(.*?)\1|instanceof (?:[\w$]+\.)*([\w$]+)/g)].map((match) => match[2] ?? match[3])
  return names.some((name) => mentions.includes(name))
}

function outlineEnvelope(envelope: unknown): MessageOutline {
  return outlineMessage((envelope as Envelope<Json>).message)
}

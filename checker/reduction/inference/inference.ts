/**
 * The reduction of `reduce: 'infer'`. It removes the dead messages from each successor, and replaces a successor by a stored state that
 * covers it. contributing/inferred-reduction.md explains why no value of the other slots is lost.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Space, SuccessorFilter } from '../../engine/space.ts'
import type { Canonicalizer } from '../../store/canonical-set.ts'
import { OrbitCanonicalizer } from '../symmetry/orbits.ts'
import type { Transposition, Transpositions } from '../symmetry/transpositions.ts'
import { CoverIndex } from './cover-index.ts'
import { DeadMessages } from './dead-messages.ts'
import { Handlers, runUnlessFailing } from './handlers.ts'
import { DeliveryImages } from './images.ts'
import { Scope } from './scope.ts'

export class Inference implements SuccessorFilter {
  readonly cover: CoverIndex
  readonly #space: Space
  readonly #handlers: Handlers
  readonly #transpositions: Transpositions | null
  readonly #images: DeliveryImages | null
  /** Gives the states of an orbit the same order of processes, whatever their messages, so that one can cover another. */
  readonly #orientation: Canonicalizer | null
  /** The verdicts for each scope. With symmetry, the image of each scope is among them, possibly without an inbox. */
  readonly #verdicts: Map<string, DeadMessages> = new Map()
  #list: readonly DeadMessages[] = []
  /** The value of each scope in the current state of the space. */
  #current: Int32Array = new Int32Array(0)

  /** @param transpositions those of the search's symmetry, if it has one */
  constructor(space: Space, transpositions: Transpositions | null, reserve: (bytes: number) => void) {
    const { machine, table } = space
    this.#space = space
    this.#handlers = new Handlers(machine)
    this.#transpositions = transpositions
    this.#images =
      transpositions &&
      new DeliveryImages(transpositions, {
        isIgnored: (inbox, message, state, reads) => {
          const verdicts = this.#list.find(({ inboxes }) => inboxes.includes(inbox)) as DeadMessages
          reads.push(...verdicts.scope.slots)
          return verdicts.isIgnoredIn(inbox, message, state)
        },
        mayStutter: (state, reads) =>
          runUnlessFailing(() => machine.successors.entries.actionProperties.check(state, [], reads))?.length === 0,
      })
    const { inboxes } = this.#handlers
    this.#orientation = transpositions && new OrbitCanonicalizer(transpositions, machine.values, table.layout, inboxes)
    this.cover = new CoverIndex(inboxes, machine.values, reserve)
  }

  /** Whether a message has been revived after it was discarded, so that some steps must be repeated. */
  get hasRefutedGuess(): boolean {
    return this.#list.some(({ refuted }) => refuted.size > 0)
  }

  /** The number of verdicts that have been computed, as a measure of work. */
  get verdictCount(): number {
    return this.#list.reduce((sum, { work }) => sum + work, 0)
  }

  /**
   * Learns the scopes from random walks. A scope that lacks a slot costs some reduction, but no soundness.
   * @param initial returns an initial state for any non-negative number
   */
  learnScopes(initial: (choice: number) => Int32Array): void {
    const { machine, boundary } = this.#space
    const slotsByInbox = new Map<number, Set<number>>()
    for (const state of this.#handlers.sampleStates(initial, boundary))
      for (const inbox of this.#handlers.inboxes)
        for (const message of machine.values.membersOf(inbox, 'members', state[inbox] as number)) {
          const reads = this.#handlers.findReadsIfIgnored(inbox, message, state)
          if (reads !== null) slotsByInbox.set(inbox, new Set([...(slotsByInbox.get(inbox) ?? []), ...reads]))
        }
    this.#createScopes(slotsByInbox)
  }

  enter(state: Int32Array): void {
    for (let i = 0; i < this.#list.length; i++) this.#current[i] = (this.#list[i] as DeadMessages).scope.valueIn(state)
  }

  discard(state: Int32Array): boolean {
    const parent = this.#space.values
    let isChanged = false
    for (let i = 0; i < this.#list.length; i++) {
      const verdicts = this.#list[i] as DeadMessages
      const from = this.#current[i] as number
      const to = verdicts.scope.differs(parent, state) ? verdicts.scope.valueIn(state) : from
      this.#addEdge(verdicts, from, to)
      if (verdicts.discard(state, to)) isChanged = true
    }
    return isChanged
  }

  /** Returns the value IDs that an inbox had when messages were discarded from it. */
  listFilteredValues(inbox: number): number[] {
    return this.#list.flatMap(({ inboxes, filtered }) => [...(filtered[inboxes.indexOf(inbox)] ?? [])])
  }

  admit(state: Int32Array, id: number): number {
    return this.cover.add(this.#orientation?.canonicalize(state) ?? state, id)
  }

  leadsTo(successor: Int32Array, stored: Int32Array): boolean {
    return this.cover.covers(successor, stored)
  }

  /**
   * Returns a test for whether a successor of a state may have lost a message to a guess that has been refuted, and forgets those guesses.
   */
  takeSuspects(): (state: Int32Array) => boolean {
    const suspects = this.#list.flatMap(({ scope, refuted }) => {
      const values = new Set([...refuted].flatMap((value) => [value, ...(scope.predecessors[value] as number[])]))
      refuted.clear()
      return values.size === 0 ? [] : [{ scope, values }]
    })
    return (state) => suspects.some(({ scope, values }) => values.has(scope.valueIn(state)))
  }

  /** Returns whether the step properties judge a step without changes alike in all images of a state. */
  isStutteringSymmetric(state: Int32Array): boolean {
    return this.#images?.isStutteringSymmetric(state) !== false
  }

  /** Creates a scope for each distinct set of slots. With symmetry, it first gives each inbox the images of the others' slots. */
  #createScopes(slotsByInbox: Map<number, Set<number>>): void {
    const swaps = this.#transpositions?.neighbours ?? []
    for (let isGrowing = swaps.length > 0; isGrowing; ) {
      isGrowing = false
      for (const [inbox, slots] of [...slotsByInbox])
        for (const swap of swaps) {
          const known = slotsByInbox.get(swap.slots[inbox] as number)
          const image = new Set([...(known ?? []), ...permuteSlots(swap, [...slots])])
          isGrowing ||= image.size !== known?.size
          slotsByInbox.set(swap.slots[inbox] as number, image)
        }
    }
    const inboxesBySlots = new Map<string, { readonly slots: number[]; readonly inboxes: number[] }>()
    for (const [inbox, slots] of slotsByInbox)
      getOrMake(inboxesBySlots, nameSlots(slots), () => ({ slots: [...slots], inboxes: [] })).inboxes.push(inbox)
    for (const [name, { slots, inboxes }] of inboxesBySlots)
      this.#verdicts.set(name, new DeadMessages(new Scope(slots), inboxes, this.#handlers, this.#space.machine.values, this.#images))
    this.#list = [...this.#verdicts.values()]
    this.#current = new Int32Array(this.#list.length)
  }

  /** Adds an edge to a scope. A symmetric search takes only one step of each orbit, so the images of the edge are added too. */
  #addEdge(verdicts: DeadMessages, from: number, to: number): void {
    const { scope } = verdicts
    if (from === to || !scope.addEdge(from, to)) return
    verdicts.verifyEdge(from, to)
    for (const swap of this.#transpositions?.neighbours ?? []) {
      const image = this.#verdicts.get(nameSlots(permuteSlots(swap, scope.slots))) as DeadMessages
      const [imageFrom = 0, imageTo = 0] = [from, to].map((value) => {
        const state = new Int32Array(this.#space.values.length)
        this.#transpositions?.apply(swap, scope.examples[value] as Int32Array, state)
        return image.scope.valueIn(state)
      })
      this.#addEdge(image, imageFrom, imageTo)
    }
  }
}

function permuteSlots(swap: Transposition, slots: readonly number[]): number[] {
  return slots.map((slot) => swap.slots[slot] as number)
}

function nameSlots(slots: Iterable<number>): string {
  return [...slots].sort((a, b) => a - b).join()
}

/**
 * One state of a cluster model, which steps change in place. The interpreter copies a node's cell for every function that reads it, which
 * would take most of a simulation's time. Every finding is replayed by the interpreter before it is reported.
 *
 * Unlike the `LiveSteps` of swarm walks, it lists messages in the model's canonical order, on which the random draws of a seed depend.
 */
import type { Finding, Json, Program, TraceStep } from '../../../checker/index.ts'
import type { StateObject } from '../../../checker/internal.ts'
import { initialValues } from '../../../checker/internal.ts'
import { type Mailbox, mailboxes } from '../../drawing/mailboxes.ts'

export interface SentEnvelope {
  readonly to: number
  readonly envelope: { readonly from: number; readonly message: Json }
}

export class LiveCluster {
  readonly program: Program
  readonly steps: TraceStep[] = []
  /** The messages that have been sent since the caller last emptied this list. */
  readonly sent: SentEnvelope[] = []
  /** The cells of the nodes. Properties read them most, so they bypass the accessors of slots. */
  readonly #nodes: Json[]
  readonly #view: StateObject
  /** The cells before the last step. */
  #before: readonly Json[]

  constructor(program: Program) {
    const { slots } = program.shape
    const boxes = mailboxes(slots)
    const values = slots.map((slot) => structuredClone(initialValues(program, slot)[0] as Json))
    const typeOf = (slot: number) => (slots[slot]?.slot.kind === 'accumulator' ? slots[slot].slot.type : undefined)
    const post = ({ to }: Mailbox, envelope: unknown): number => this.sent.push({ to, envelope: envelope as SentEnvelope['envelope'] })
    this.program = program
    this.#nodes = this.#before = values.filter((_, slot) => slots[slot]?.family === 'node')
    const view = program.shape.build({
      get: (slot) => values[slot],
      set: (slot, value) => {
        values[slot] = value as Json
      },
      query: (slot, query, argument) => typeOf(slot)?.queries[query]?.(values[slot] as Json, argument as Json) ?? null,
      operate: (slot, operation, argument) => {
        values[slot] = typeOf(slot)?.operations[operation]?.(values[slot] as Json, argument as Json) ?? null
        const box = boxes.get(slot)
        if (box !== undefined && operation === typeOf(slot)?.sends) post(box, argument)
      },
    })
    this.#view = Object.create(view, { node: { value: this.#nodes } })
    for (const [slot, box] of boxes) for (const envelope of values[slot] as Json[]) post(box, envelope)
  }

  get nodes(): readonly Json[] {
    return this.#nodes
  }

  /** Returns the arguments with which an action is enabled for an element of its `each`. */
  listArguments(name: string, each: Json): Json[][] {
    const action = this.#findAction(name)
    if (action === undefined || (typeof each === 'number' && !action.each.includes(each))) return []
    return this.#listEnabled(action, each)
  }

  /** Returns the enabled steps of the selected actions. */
  listSteps(isSelected: (action: string) => boolean): TraceStep[] {
    const steps: TraceStep[] = []
    for (const action of this.program.actions)
      for (const each of isSelected(action.name) ? action.each : [])
        for (const args of this.#listEnabled(action, each as Json)) steps.push({ action: action.name, args, process: action.process(each) })
    return steps
  }

  /**
   * Applies an action to the state in place, and records the step.
   * @param args an element of `listArguments`
   */
  take(name: string, args: readonly Json[]): void {
    const action = this.#findAction(name)
    this.#before = [...this.#nodes]
    action?.then(this.#view, ...args)
    this.steps.push({ action: name, args, process: action?.process(args[0]) ?? null })
  }

  /** Returns the first property that the state or the last step violates. Step properties must be about the nodes. */
  findViolation(isChecked: (property: string) => boolean = () => true): Omit<Finding, 'message'> | null {
    for (const [property, definition] of this.program.properties) {
      if (!isChecked(property)) continue
      if (definition.kind === 'always')
        for (const part in definition.parts)
          if (definition.parts[part]?.(this.#view) !== true) return { property, kind: 'always', part: part || null }
      if (definition.kind !== 'step') continue
      if (this.#nodes.some((after, node) => after !== this.#before[node] && definition.check(this.#before[node], after) !== true))
        return { property, kind: 'step', part: null }
    }
    return null
  }

  #listEnabled(action: Program['actions'][number], each: Json): Json[][] {
    const all = action.over === null ? [[each]] : [...(action.over(this.#view, each) as Iterable<Json>)].map((value) => [each, value])
    return all.filter((args) => action.when?.(this.#view, ...args) ?? true)
  }

  #findAction(name: string): Program['actions'][number] | undefined {
    return this.program.actions.find((action) => action.name === name)
  }
}

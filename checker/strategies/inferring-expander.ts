/** The expander of a search with `reduce: 'infer'`. It skips covered states, and repeats the steps that relied on a wrong guess. */
import { poll } from '../../core/halt.ts'
import type { Expander } from '../engine/expander.ts'
import { MismatchError } from '../memo/tiers.ts'
import { runUnlessFailing } from '../reduction/inference/handlers.ts'
import type { Inference } from '../reduction/inference/inference.ts'
import type { Search } from '../search/search.ts'
import type { JavaScriptExpander } from './expanders.ts'

/** Ends a search that may not discard messages, although it may skip idle steps. The message is the reason, as a clause. */
export class InferenceError extends MismatchError {}

/** The factor by which the expanded states grow between two repairs. Each repair looks at all of them. */
const repairGrowth = 1.5

export class InferringExpander implements Expander {
  readonly #search: Search
  readonly #inference: Inference
  readonly #local: JavaScriptExpander
  #repairAt = 1

  constructor(search: Search, inference: Inference, local: JavaScriptExpander) {
    this.#search = search
    this.#inference = inference
    this.#local = local
  }

  get generated(): number {
    return this.#local.generated
  }

  get terminal(): number {
    return this.#local.terminal
  }

  /** Expands one state. If that leaves the queue empty, no refuted guess remains. */
  expand(from: number): number {
    const { space, findings, initial } = this.#search
    const inference = this.#inference
    if (this.#search.reduction?.transpositions === null) throw new InferenceError('bad-option', 'the symmetry does not map slots to slots')
    if (from === 0) inference.learnScopes((choice) => Int32Array.from(initial.at(choice % initial.length)))
    space.isFiltering = true
    try {
      if (!inference.cover.isCovered(from)) {
        this.#local.expand(from)
        this.#requireStuttering()
      }
      const end = from + 1
      while (inference.hasRefutedGuess && !findings.enough && (end >= this.#repairAt || end === space.table.size)) this.#repair(end)
    } finally {
      space.isFiltering = false
    }
    return 1
  }

  /** Expands those states before `end` again whose successors may have lost a message that has since been revived. */
  #repair(end: number): void {
    const { space, findings } = this.#search
    const isSuspect = this.#inference.takeSuspects()
    this.#repairAt = Math.floor(repairGrowth * end) + 1
    for (let id = 0; id < end && !findings.enough; id++) {
      poll()
      if (!this.#inference.cover.isCovered(id) && isSuspect(space.peek(id))) this.#local.expandAgain(id)
    }
  }

  /** The delivery of a discarded message is never taken, so the step properties must allow a step that changes nothing else. */
  #requireStuttering(): void {
    const { machine, values } = this.#search.space
    const { actionProperties } = machine.successors.entries
    if (!actionProperties.hasProperties) return
    const failures = runUnlessFailing(() => actionProperties.check(values, [], null))
    if (failures?.length === 0 && this.#inference.isStutteringSymmetric(values)) return
    const subject = failures?.[0] === undefined ? 'a step property' : `the property ${failures[0].property}`
    throw new InferenceError('bad-option', `${subject} would fail on the delivery of a message that is ignored`)
  }
}

/** Saves a breadth-first search to a `Journal` between levels, and restores it, possibly in another process. */

import { isOutOfMemory } from '../../core/budget.ts'
import { clock } from '../../core/clock.ts'
import { badOption } from '../../core/errors.ts'
import type { Space } from '../engine/space.ts'
import type { Checkpoint, Journal, SavedFound } from '../search/checkpoint.ts'
import type { Found } from '../search/findings.ts'
import type { PerState, Search } from '../search/search.ts'
import { StateBlocks } from './state-blocks.ts'

/** The minimum time between checkpoints. Tests set it to 0 to save every level. */
export const saving: { everyMs: number } = { everyMs: 2000 }

export class JournalRecorder {
  readonly states: StateBlocks
  readonly #search: Search
  readonly #journal: Journal
  /** The time of the last checkpoint. Its initial value makes a new search save at once, so that it can always be resumed. */
  #last: number = Number.NEGATIVE_INFINITY

  constructor(search: Search, journal: Journal, parents: PerState) {
    this.states = new StateBlocks(search.space, parents, journal.store)
    this.#search = search
    this.#journal = journal
  }

  get isDue(): boolean {
    return clock.now() - this.#last >= saving.everyMs
  }

  /**
   * Restores a search that has not started.
   * @param trySpill returns true if it has arranged for the states to stay in the journal
   */
  restore({ checkpoint, states }: NonNullable<Journal['saved']>, leave: () => boolean): void {
    try {
      this.states.restore(states, leave)
    } catch (error) {
      if (!isOutOfMemory(error)) throw error
      throw badOption('the saved states need more memory than the search may take; raise the limit on memory, or go on where there is more')
    }
    this.#last = clock.now()
    restoreCounts(this.#search, checkpoint)
  }

  save(at: Pick<Checkpoint, 'levels' | 'generated' | 'terminal'>): void {
    const { space, findings } = this.#search
    const { machine } = space
    const saved = (found: Found): SavedFound => {
      const { state, instance } = found.place
      return { ...found, nth: instance === undefined ? null : stepsOf(space, state).indexOf(instance) }
    }
    this.#journal.save(this.states.takeNew(), {
      ...at,
      outside: space.cut,
      edge: space.edge,
      startsOutside: space.startsOutside,
      enabled: [...space.enabled],
      taken: [...space.takenPerAction()],
      effective: [...machine.successors.entries.effective],
      fairSteps: machine.actions.fairSteps,
      modelRuns: machine.memo.runs,
      findings: {
        statesThen: findings.statesThen,
        violations: findings.violations.map(saved),
        first: [...findings.first.values()].map(saved),
      },
    })
    this.states.leaveParents()
    this.#last = clock.now()
  }
}

function restoreCounts(search: Search, checkpoint: Checkpoint): void {
  const { space, findings } = search
  const { machine } = space
  space.cut = checkpoint.outside
  space.edge = checkpoint.edge
  space.startsOutside = checkpoint.startsOutside
  space.enabled.set(checkpoint.enabled)
  space.taken.set(checkpoint.taken)
  for (const action of checkpoint.effective) machine.successors.entries.effective.add(action)
  // Liveness needs every fairness unit, including those that occurred only before the checkpoint.
  for (const { action, args } of checkpoint.fairSteps) machine.actions.unitOf(action, args)
  findings.statesThen = checkpoint.findings.statesThen
  // Findings that did not fit into `violations` before are rejected again, and only end up in `first`.
  for (const saved of [...checkpoint.findings.violations, ...checkpoint.findings.first]) findings.add(found(search, saved))
  machine.memo.runs = checkpoint.modelRuns
}

function found({ space }: Search, { nth, ...saved }: SavedFound): Found {
  if (nth === null) return saved
  const { state } = saved.place
  return { ...saved, place: { state, instance: stepsOf(space, state)[nth] as number } }
}

/** Returns the action instances of all transitions from a state, in the model's order. */
function stepsOf(space: Space, state: number): Int32Array {
  space.load(state)
  return space.instances.subarray(0, space.revisit())
}

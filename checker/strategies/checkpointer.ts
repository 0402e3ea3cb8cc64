/** Saves a breadth-first search to a `Journal` between two expansions, and restores it, possibly in another process. */

import { isOutOfMemory } from '../../core/budget.ts'
import { mergeCaveats } from '../../core/caveats.ts'
import { memoize } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import type { Space } from '../engine/space.ts'
import type { Checkpoint, Journal, SavedFound } from '../search/checkpoint.ts'
import type { SearchFinding } from '../search/findings.ts'
import { measureOperations } from '../search/monitored-operations.ts'
import type { Search, StateIntArray } from '../search/search.ts'
import { BlockStateLog } from './state-blocks.ts'

export class Checkpointer {
  readonly states: BlockStateLog
  readonly #search: Search
  readonly #journal: Journal
  /** The time of the last checkpoint. Its initial value makes a new search save at once, so that it can always be resumed. */
  #lastSavedAt: number = Number.NEGATIVE_INFINITY

  /** The checkpoint from which the search was resumed. */
  #resumed: Checkpoint | undefined
  #findingCount = 0

  constructor(search: Search, journal: Journal, parents: StateIntArray) {
    this.states = new BlockStateLog(search.space, parents, journal.store)
    this.#search = search
    this.#journal = journal
  }

  get isDue(): boolean {
    return this.#search.limits.clock.now() - this.#lastSavedAt >= this.#search.space.machine.settings.checkpointIntervalMs
  }

  /**
   * Restores a search that has not started.
   * @param trySpill returns true if it has arranged for the states to stay in the journal
   */
  restore({ checkpoint, states }: NonNullable<Journal['saved']>, trySpill: () => boolean): void {
    const { reduction } = this.#search
    if (checkpoint.symmetry !== undefined && reduction === undefined)
      throw badOption('the checkpoint was saved with symmetry reduction; resume without --no-symmetry, or start a new search')
    if (checkpoint.symmetry === 'trusted' && reduction?.isTrusted === false)
      throw badOption('the checkpoint was saved without verifying the symmetry; resume with --trust-symmetry, or start a new search')
    reduction?.resume((checkpoint.levels.at(-1) ?? 0) + (checkpoint.unexpanded ?? 0))
    try {
      this.states.restore(states, trySpill)
    } catch (error) {
      if (!isOutOfMemory(error)) throw error
      throw badOption('the states in the checkpoint exceed the memory limit; raise the limit, or resume on a machine with more memory')
    }
    this.#lastSavedAt = this.#search.limits.clock.now()
    this.#resumed = checkpoint
    restoreCounts(this.#search, checkpoint)
  }

  /**
   * Encodes the search's new findings for the next checkpoint. Call it after every expansion, even if no checkpoint is due. Encoding a new
   * finding may expand a state, which must not happen at a time that the clock chooses.
   */
  encodeNewFindings(): void {
    const { violations, first } = this.#search.findings
    if (violations.length + first.size === this.#findingCount) return
    this.#findingCount = violations.length + first.size
    this.#encodeFindings()
  }

  #encodeFindings(): Checkpoint['findings'] {
    const { statesThen, violations, first } = this.#search.findings
    return { statesThen, violations: violations.map(this.#encodeFinding), first: [...first.values()].map(this.#encodeFinding) }
  }

  readonly #encodeFinding = memoize((found: SearchFinding): SavedFound => {
    const { state, instance } = found.place
    return { ...found, nth: instance === undefined ? null : transitionsOf(this.#search.space, state).indexOf(instance) }
  })

  save(at: Pick<Checkpoint, 'levels' | 'unexpanded' | 'generated' | 'terminal'>): void {
    const { space, reduction } = this.#search
    const { machine } = space
    this.#journal.save(this.states.takeNewBlocks(), {
      ...at,
      outside: space.prunedCount,
      edge: space.firstPrunedParent,
      startsOutside: space.startsOutside,
      enabled: [...space.enabled],
      taken: [...space.takenPerAction()],
      effective: [...space.effective],
      fairSteps: machine.actions.fairSteps,
      modelRuns: machine.memo.runs,
      ...(reduction !== undefined && { symmetry: reduction.isTrusted ? 'trusted' : 'verified' }),
      ignoresSymmetry: machine.ignoresSymmetry,
      splitsRecords: machine.splitsRecords,
      registeringSteps: machine.given.registry.steps,
      ...mergeCaveats(machine.given.tlc === null ? [this.#resumed ?? {}, machine.given.listCaveats()] : []),
      operations: measureOperations(machine.given, this.#resumed),
      ...(machine.memo.needsRealObjects && { needsRealObjects: true }),
      findings: this.#encodeFindings(),
    })
    this.states.evictParents()
    this.#lastSavedAt = this.#search.limits.clock.now()
  }
}

function restoreCounts(search: Search, checkpoint: Checkpoint): void {
  const { space, findings } = search
  const { machine } = space
  space.prunedCount = checkpoint.outside
  space.firstPrunedParent = checkpoint.edge
  space.startsOutside = checkpoint.startsOutside
  space.enabled.set(checkpoint.enabled)
  space.taken.set(checkpoint.taken)
  for (const action of checkpoint.effective) space.effective.add(action)
  // Liveness needs every fairness unit, including those that occurred only before the checkpoint.
  for (const { action, args } of checkpoint.fairSteps) machine.actions.unitOf(action, args)
  findings.statesThen = checkpoint.findings.statesThen
  // Findings that did not fit into `violations` before are rejected again, and only end up in `first`.
  for (const saved of [...checkpoint.findings.violations, ...checkpoint.findings.first]) findings.add(restoreFinding(search, saved))
  machine.memo.runs = checkpoint.modelRuns
}

function restoreFinding({ space }: Search, { nth, ...saved }: SavedFound): SearchFinding {
  if (nth === null) return saved
  const { state } = saved.place
  return { ...saved, place: { state, instance: transitionsOf(space, state)[nth] as number } }
}

/** Returns the action instances of all transitions from a state, in the model's order. */
function transitionsOf(space: Space, state: number): Int32Array {
  space.load(state)
  return space.instances.subarray(0, space.revisit())
}

/**
 * Compiles the disjuncts of Next into subactions, which become the actions of the model.
 *
 * A subaction consists of the disjuncts that share a name and arguments.
 */
import { choose } from '../checker/index.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { emptyLabel, indexOfLabel, type OutcomeLabel, type OutcomeLabels } from './outcome-labels.ts'
import type { TlcRuntime } from './runtime/runtime.ts'
import type { ActionCompiler } from './semantics/actions.ts'
import { type Alternative, alternativesOf } from './semantics/alternatives.ts'
import { type Continuation, FailedAssert, failure, withLocation } from './semantics/code.ts'
import type { Compiler } from './semantics/expressions.ts'
import { withClearedSlots } from './semantics/locals.ts'
import type { TlaMachine } from './semantics/machine.ts'
import type { Formula } from './semantics/scope.ts'
import { RecordingReader, type SlotReader } from './semantics/slot-access.ts'
import { type Cells, type Storage, StoredState } from './semantics/store.ts'
import type { SourcePlace } from './syntax/tree.ts'

/** The compiled alternatives of Next that share a name and arguments. */
export interface Subaction {
  readonly args: readonly string[]
  readonly alternatives: readonly Alternative[]
  /** The source of the first alternative. */
  readonly written: Pick<Alternative, 'name' | 'body' | 'parameters'>
  /** True if its steps always have an argument for the outcome. Otherwise they have one only if there are several successors. */
  readonly isChoice: boolean
  /** Returns one label per successor, made of the choices that lead to it. `take` applies the successor with a given label. */
  outcomes(s: Cells): readonly OutcomeLabel[]
  take(s: Cells, outcome: readonly string[]): void
  /** Applies the only successor, or the one that `choose` selects. */
  takeAny(s: Cells): void
  /** Evaluates the subaction exactly once, and returns its successors. `s` must be a plain object. */
  successors(s: Cells): { readonly outcome: OutcomeLabel; readonly cells: Cells }[]
  /** Calls `visit` with the assignments of each successor, in the order of `outcomes`. They are valid only during the call. */
  forEachSuccessor(state: StoredState, visit: (next: TlaMachine['next']) => void): void
  /** Returns the `inputs` of the alternative that produces an outcome, followed by the values that it chose, in TLA+ syntax. */
  inputsOf(s: Cells, outcome: readonly string[]): readonly string[]
  /** Returns the message of a failing `Assert`, or true if none fails. */
  checkAsserts(state: StoredState): true | string
}

/** The successors of a subaction, valid for every state that matches `reads`. */
interface CachedSuccessors {
  readonly reads: RecordingReader
  readonly outcomes: readonly OutcomeLabel[]
  /** The index at which each alternative's outcomes end: the number that it and the earlier alternatives produced. */
  readonly ends: readonly number[]
  /** The assignments of each outcome. */
  readonly changes: readonly TlaMachine['next'][]
}

interface Context {
  readonly compiler: Compiler
  readonly search: ActionCompiler
  readonly storage: Storage
  readonly labels: OutcomeLabels
  readonly runtime: TlcRuntime
  /** Returns true if the step just generated should be explored. */
  readonly shouldExplore: () => boolean
}

/** Returns the subactions of Next, grouped by operator name. */
export function compileSubactions(next: Formula, context: Context): ReadonlyMap<string, readonly Subaction[]> {
  const byName = new Map<string, Map<string, Alternative[]>>()
  for (const alternative of alternativesOf(context.compiler, next, 'Next')) {
    const named = getOrMake(byName, alternative.name, () => new Map<string, Alternative[]>())
    getOrMake(named, alternative.args.join(', '), (): Alternative[] => []).push(alternative)
  }
  return new Map([...byName].map(([name, instances]) => [name, [...instances.values()].map((all) => compileSubaction(all, context))]))
}

function compileSubaction(
  alternatives: readonly Alternative[],
  { compiler: { machine }, search, storage, labels, runtime, shouldExplore: isKept }: Context,
): Subaction {
  const { names } = machine
  const { choices } = search
  const written = alternatives[0] as Alternative
  const title = [written.name, ...written.args].join(' ')
  let found: (next: TlaMachine['next']) => void = ignore
  const end =
    (place: SourcePlace): Continuation =>
    () => {
      const { next } = machine
      for (let variable = 0; variable < names.length; variable++)
        if (next[variable] === undefined)
          throw failure(place, `this action does not assign a value to ${names[variable]}'; add UNCHANGED ${names[variable]}`)
      if (isKept()) found(next)
      return false
    }
  const before = choices.count
  const searches = alternatives.map(({ body, scope, fresh, guards }) => {
    const go = guards.reduceRight(
      (then, guard) => search.search(guard.body, guard.scope, 'now', then),
      search.search(body, scope, 'now', end(body.place)),
    )
    return withLocation(body.place, withClearedSlots(machine, fresh, go))
  })
  const isChoice = alternatives.length > 1 || choices.count > before
  // A search undoes its assignments unless it throws, so the array can be reused.
  let unassigned: TlaMachine['next'] = []
  let isClean = false
  /**
   * Evaluates the subaction in a state, and calls `visit` for each successor.
   * @param endAlternative called after the successors of each alternative
   */
  const forEachSuccessor = (state: StoredState, visit: typeof found, endAlternative?: () => void): void => {
    if (!isClean) unassigned = names.map(() => undefined)
    isClean = false
    runtime.begin(state.cells, title)
    machine.store = state
    machine.after = null
    machine.next = unassigned
    if (choices.made.length > 0) choices.made.length = 0
    found = visit
    for (let i = 0; i < searches.length; i++) {
      ;(searches[i] as Continuation)()
      endAlternative?.()
    }
    isClean = true
  }
  let last: CachedSuccessors | null = null
  const computeSuccessors = (s: Cells, slots: SlotReader = storage.slotsOf(s)): CachedSuccessors => {
    const outcomes: OutcomeLabel[] = []
    const changes: TlaMachine['next'][] = []
    const ends: number[] = []
    const reads = new RecordingReader(slots)
    const record = (next: TlaMachine['next']): void => {
      outcomes.push(labels.next(choices.made))
      changes.push(next.slice())
    }
    labels.begin()
    forEachSuccessor(new StoredState(storage, reads, s), record, () => ends.push(outcomes.length))
    if (!isChoice && outcomes.length === 1) outcomes[0] = emptyLabel
    const successors = { reads, outcomes, ends, changes }
    // `reads` does not cover the level and the seed of a walk.
    if (runtime.mode !== 'simulated') last = successors
    return successors
  }
  /** Writes the successor that `select` picks to the state. It performs the same reads in the same order on a cache hit and on a miss. */
  const apply = (s: Cells, select: (outcomes: readonly OutcomeLabel[]) => OutcomeLabel): void => {
    const slots = storage.slotsOf(s)
    const { outcomes, changes } = last?.reads.matches(slots) ? last : computeSuccessors(s, slots)
    storage.write(slots, changes[indexOfLabel(outcomes, select(outcomes))] as TlaMachine['next'])
  }
  const findAlternative = (s: Cells, outcome: readonly string[]): Alternative => {
    const { outcomes, ends } = computeSuccessors(s)
    const index = indexOfLabel(outcomes, outcome)
    return alternatives[ends.findIndex((count) => index < count)] as Alternative
  }
  return {
    args: written.args,
    alternatives,
    written,
    isChoice,
    outcomes: (s) => {
      try {
        return computeSuccessors(s).outcomes
      } catch (error) {
        throw error instanceof FailedAssert ? failure(undefined, `${error.message}; ${beyondAssert}`) : error
      }
    },
    successors: (s) => {
      const { outcomes, changes } = computeSuccessors(s)
      return outcomes.map((outcome, i) => {
        const cells = { ...s }
        storage.write(storage.slotsOf(cells), changes[i] as TlaMachine['next'])
        return { outcome, cells }
      })
    },
    inputsOf: (s, outcome) => {
      const { inputs } = alternatives.length === 1 ? written : findAlternative(s, outcome)
      return [...inputs, ...outcome.filter((choice) => !choice.startsWith('#'))]
    },
    forEachSuccessor,
    checkAsserts: (state) => {
      try {
        forEachSuccessor(state, ignore)
      } catch (error) {
        // Other errors are reported when the action itself runs.
        if (error instanceof FailedAssert) return error.message
      }
      return true
    },
    take: (s, outcome) => apply(s, () => outcome),
    takeAny: (s) => apply(s, (outcomes) => (outcomes.length === 1 ? emptyLabel : choose(outcomes))),
  }
}

function ignore(): void {}

const beyondAssert = 'the search cannot continue past it, so check without --property and --max-violations to get the trace'

/**
 * Several outcomes of one effect: `choose` picks an element, and the checker tries each. What was picked so far is given to the effect when it
 * runs; where it asks for more, it is stopped, and runs again with each element that it could have picked.
 */
import { canonicalKey, type Reveal, revealed } from '../../core/json.ts'
import { ambiguityText, sortKeys } from './arguments.ts'
import { calls, errorWithCallers, fail, pickAmongEqual } from './call.ts'
import { membersOf } from './collection-views.ts'
import { domainOf } from './collections.ts'

interface Run {
  /** The arguments of the step, of which the last were picked. */
  readonly args: readonly unknown[]
  /** The first of them that was not asked for yet. */
  next: number
  /** What it could pick next. */
  offered: readonly unknown[] | null
  readonly reveal: Reveal | undefined
}

/** More than anybody means: a loop that never ends picks for ever. */
const choicesMax = 100

// Symbol.for: a user's model file may load a second copy of this module.
const key: unique symbol = Symbol.for('counterpoint.choosing') as never
const shared = globalThis as { [key]?: { run: Run | null } }
shared[key] ??= { run: null }
/** The effect that runs now. */
const running = shared[key]

/**
 * Picks an element, in `then` only. Each is an outcome of its own; equal ones are one. With nothing to pick from, there is no step.
 *
 * @example then: (s, i) => { s.guess[i] = choose(['heads', 'tails']) }
 */
export function choose<const T>(from: Iterable<T>): T {
  const { run } = running
  if (run === null) return fail('bad-operation', 'choose(...) picks an outcome of a step, and works in `then` only')
  if (run.offered === null && run.next < run.args.length) return findChosen(from, run.args[run.next++], run.reveal) as T
  if (run.args.length >= choicesMax)
    fail('bad-model', `one step chooses more than ${choicesMax} times; end the loop, or make several steps of it`)
  run.offered ??= elementsOf(from)
  if (calls.current !== null) calls.current.isAborted = true
  throw stopped
}

function elementsOf(from: Iterable<unknown>): readonly unknown[] {
  return domainOf(from) === undefined ? [...from].map((element) => sortKeys(element)) : membersOf(from)
}

/** Returns the element of `from` that has the chosen value, so that the effect gets the object itself and not a copy. */
function findChosen(from: Iterable<unknown>, chosen: unknown, reveal: Reveal | undefined): unknown {
  if (typeof chosen !== 'object' || chosen === null) return chosen
  const key = canonicalKey(chosen)
  const equal = [...new Set(elementsOf(from))].filter((element) => canonicalKey(revealed(element, 'choose(...)', reveal)) === key)
  if (equal.length < 2) return equal[0] ?? chosen
  const ambiguity = errorWithCallers('bad-model', ambiguityText('choose(...)', 'choose(s.list.keys())'))
  return pickAmongEqual(equal, () => ambiguity)
}

/** Ends an effect that cannot go on before something is picked for it. */
const stopped = new Error('choose(...) stops `then` to try each element; let this pass')

/**
 * Runs an effect for which the arguments from the one numbered `first` on were picked.
 * @returns what it could pick next; `null`: it came to its end
 */
export function withChoices(args: readonly unknown[], first: number, effect: () => void, reveal?: Reveal): readonly unknown[] | null {
  const outer = running.run
  const run: Run = { args, next: first, offered: null, reveal }
  running.run = run
  try {
    effect()
  } catch (error) {
    if (run.offered === null) throw error
  } finally {
    running.run = outer
  }
  return run.offered
}

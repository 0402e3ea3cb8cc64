/**
 * Tracks the possible linearizations of a history online, before the results of its pending operations are known. A configuration consists
 * of a specification state, the pending operations that are already linearized (each with a constraint on its result), and the crashed
 * operations that may still take effect.
 *
 * As in just-in-time linearization (Lowe, Testing for linearizability, Concurrency and Computation 2017), an operation is linearized only
 * when a return requires it. A configuration is dropped if it is reachable from another one, or if an otherwise equal one has more crashed
 * operations left. Reachability is a partial order, so the remaining set is canonical: histories with the same possible futures yield the
 * same set, and the model checker merges their states.
 *
 * If an operation's effect depends on its result, as with a lock that issues tokens, the next state is unknown until it returns. That
 * operation and all that are linearized after it are deferred in `steps`.
 *
 * Configurations are part of model states and are stored in traces, so their field names must not change.
 */

import { getOrMake } from '../../core/get-or-make.ts'
import { groupsOf } from '../../core/groups.ts'
import { equal, keyOf } from '../../core/value.ts'
import type { Effects, Ending, MonitoredCall, Must } from './effects.ts'
import type { Plain, Process } from './monitor.ts'

export interface MonitorConfiguration {
  readonly state: Plain
  /** The pending operations that are already linearized, sorted. */
  readonly placed: readonly PlacedOperation[]
  /** Crashed operations that may still take effect. */
  readonly crashed: readonly MonitoredCall[]
  /** Operations linearized after `state` but not yet applied. The first is a pending operation whose effect depends on its result. */
  readonly steps: readonly CompletedCall[]
}

/** A linearized operation with its outcome: `unknown` while it is pending, `crashed` if it will never return. */
export interface CompletedCall {
  readonly call: MonitoredCall
  readonly ending: Ending | 'unknown' | 'crashed'
}

/** A pending operation that is already linearized, with the constraint that this puts on its result. */
export interface PlacedOperation {
  readonly process: Process
  readonly must: Must
}

/** An interned configuration with its cached keys and successors. */
interface Known {
  readonly configuration: MonitorConfiguration
  /** The key of the configuration, excluding its crashed operations. */
  readonly group: string
  readonly crashed: readonly string[]
  /** Cached successors, keyed by the operation that is linearized. */
  readonly next: Map<string, readonly Known[]>
}

/** Operations on sets of configurations. Interns configurations and caches their successors. */
export class Configurations {
  readonly #effects: Effects
  readonly #known = new Map<string, Known>()

  constructor(effects: Effects) {
    this.#effects = effects
  }

  /** Returns `from` and every configuration reachable from it by linearizing pending or crashed operations. */
  reachable(from: readonly MonitorConfiguration[], open: readonly MonitoredCall[]): MonitorConfiguration[] {
    const found = new Set(from.map((one) => this.#know(one)))
    for (const known of found) for (const next of this.#successors(known, open)) found.add(next)
    return [...found].map(({ configuration }) => configuration)
  }

  /**
   * Returns the configurations in which `call` is linearized and has the given outcome.
   * @param others the other pending operations
   */
  ended(
    from: readonly MonitorConfiguration[],
    call: MonitoredCall,
    ending: Ending,
    others: readonly MonitoredCall[],
  ): MonitorConfiguration[] {
    const waiting = from.filter((one) => !hasTakenEffect(one, call))
    const now = this.reachable(waiting, others).flatMap((one) => this.#settled({ ...one, steps: [...one.steps, { call, ending }] }))
    return [...from.filter((one) => hasTakenEffect(one, call)).flatMap((one) => this.#told(one, call, ending)), ...now]
  }

  /**
   * Returns the configurations after `call` ends in `info`.
   * @param remainder the call to record as able to take effect later, or null if it cannot change the state
   */
  crashed(from: readonly MonitorConfiguration[], call: MonitoredCall, as: MonitoredCall | null): MonitorConfiguration[] {
    return from.flatMap((one) => {
      if (hasTakenEffect(one, call)) return this.#told(one, call, 'crashed')
      return [as === null ? one : { ...one, crashed: sorted([...one.crashed, as]) }]
    })
  }

  /** Returns the states that can result from applying the configuration's deferred steps. */
  statesOf({ state, steps }: MonitorConfiguration): Plain[] {
    return steps.reduce<Plain[]>(
      (states, { call, ending }) =>
        distinct(states.flatMap((one) => this.#effects.of(one, call, ending).map((accepted) => accepted.state))),
      [state],
    )
  }

  /** Removes the configurations that others subsume, and returns the rest in canonical order. */
  essential(from: readonly MonitorConfiguration[], open: readonly MonitoredCall[]): readonly MonitorConfiguration[] {
    const all = new Set(from.map((one) => this.#know(one)))
    if (all.size === 1) return [...all].map(({ configuration }) => configuration)
    // Reachability has no cycles, so a configuration reachable in one or more steps is subsumed by a different one.
    const become = new Set<Known>()
    for (const known of all) for (const next of this.#successors(known, open)) become.add(next)
    for (const known of become) for (const next of this.#successors(known, open)) become.add(next)
    const groups = groupsOf(new Set([...all, ...become]), ({ group }) => group)
    return [...all]
      .filter((known) => !become.has(known) && !groups.get(known.group)?.some((other) => other !== known && hasMore(other, known)))
      .sort((a, b) => (keyOfKnown(a) < keyOfKnown(b) ? -1 : 1))
      .map(({ configuration }) => configuration)
  }

  #successors(known: Known, open: readonly MonitoredCall[]): Known[] {
    const { configuration } = known
    const next: Known[] = []
    for (const call of open) if (!hasTakenEffect(configuration, call)) next.push(...this.#placing(known, call))
    for (const [i, call] of configuration.crashed.entries())
      if (i === 0 || known.crashed[i] !== known.crashed[i - 1]) next.push(...this.#reviving(known, call, i))
    return next
  }

  /** Returns the successors in which the pending operation `call` is linearized. */
  #placing({ configuration, next }: Known, call: MonitoredCall): readonly Known[] {
    return getOrMake(next, `${typeof call.process} ${call.process} ${call.f} ${keyOf(call.input)}`, () => {
      const steps = [...configuration.steps, { call, ending: 'unknown' as const }]
      return this.#settled({ ...configuration, steps }).map((one) => this.#know(one))
    })
  }

  /** Returns the successors in which the crashed operation at `index` is linearized, omitting those in which it changes nothing. */
  #reviving({ configuration, next }: Known, call: MonitoredCall, at: number): readonly Known[] {
    return getOrMake(next, `crashed ${at}`, () => {
      const crashed = configuration.crashed.toSpliced(at, 1)
      const after = this.#settled({ ...configuration, crashed, steps: [...configuration.steps, { call, ending: 'crashed' }] })
      const before = keyOf(this.statesOf(configuration))
      return after.filter((one) => keyOf(this.statesOf(one)) !== before).map((one) => this.#know(one))
    })
  }

  /** Applies the outcome of an operation that is already linearized. Returns no configuration if the outcome contradicts it. */
  #told(one: MonitorConfiguration, call: MonitoredCall, ending: Ending | 'crashed'): MonitorConfiguration[] {
    const { must } = one.placed.find(({ process }) => process === call.process) ?? {}
    if (must === undefined) {
      const isIt = (step: CompletedCall): boolean => step.ending === 'unknown' && step.call.process === call.process
      return this.#settled({ ...one, steps: one.steps.map((step) => (isIt(step) ? { ...step, ending } : step)) })
    }
    if (ending !== 'crashed' && !this.#agrees(must, call, ending)) return []
    return [{ ...one, placed: one.placed.filter((other) => other.process !== call.process) }]
  }

  /** Applies the deferred steps up to the first whose effect depends on an unknown result. Returns no configuration if they are illegal. */
  #settled(one: MonitorConfiguration): MonitorConfiguration[] {
    const [first, ...steps] = one.steps
    if (first === undefined) return [one]
    const { call, ending } = first
    const accepted = this.#effects.of(one.state, call, ending)
    if (ending === 'unknown' && accepted.some(({ must }) => must === null)) return this.statesOf(one).length > 0 ? [one] : []
    return accepted.flatMap(({ state, must }) => {
      const placed = ending !== 'unknown' || must === null ? one.placed : sorted([...one.placed, { process: call.process, must }])
      return this.#settled({ ...one, state, placed, steps })
    })
  }

  #agrees(must: Must, call: MonitoredCall, ending: Ending): boolean {
    if (must === 'fail' || ending === 'fail') return must === ending
    if (must === 'succeed') return true
    if ('return' in must) return equal(must.return, ending.ok)
    return this.#effects.of(must.from, call, ending).some(({ state }) => equal(state, must.to))
  }

  #know(configuration: MonitorConfiguration): Known {
    const { state, placed, crashed, steps } = configuration
    const group = `${keyOf(state)} ${keyOf(placed)} ${keyOf(steps)}`
    const waiting = crashed.map((call) => keyOf(call))
    return getOrMake(this.#known, `${group} ${waiting.join()}`, () => ({ configuration, group, crashed: waiting, next: new Map() }))
  }
}

/** Whether the pending operation is already linearized in the configuration. */
export function hasTakenEffect({ placed, steps }: MonitorConfiguration, { process }: MonitoredCall): boolean {
  return (
    placed.some((other) => other.process === process) || steps.some(({ call, ending }) => ending === 'unknown' && call.process === process)
  )
}

/** Whether the first configuration's crashed operations include the second's, as multisets. */
function hasMore({ crashed: more }: Known, { crashed: fewer }: Known): boolean {
  const left = [...more]
  return fewer.every((call) => {
    const at = left.indexOf(call)
    if (at >= 0) left.splice(at, 1)
    return at >= 0
  })
}

function keyOfKnown({ group, crashed: waiting }: Known): string {
  return `${group} ${waiting.join()}`
}

function sorted<T>(list: readonly T[]): readonly T[] {
  return list
    .map((member) => ({ member, key: keyOf(member) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ member }) => member)
}

function distinct(states: readonly Plain[]): Plain[] {
  return states.length < 2 ? [...states] : [...new Map(states.map((state) => [keyOf(state), state])).values()]
}

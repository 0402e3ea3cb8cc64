/**
 * Drifting local clocks and their timers.
 *
 * Only relative rates are observable. A `tick` advances all clocks at the slowest rate, and `runAhead` advances one clock alone, at most
 * once every `driftEvery` ticks. Rates within r of real time correspond to driftEvery = (1 - r) / 2r. Rates may vary, so while one clock
 * advances by n ticks, another advances by at most n + floor(n / driftEvery) + 1; the last term is rounding.
 *
 * A state stores the time remaining on each timer, never a clock reading, which keeps the state space finite. Process pauses need no
 * modelling, because other processes and clocks can act between any two steps.
 *
 * Sources: Gray & Cheriton, Leases, SOSP 1989, section 5 (clock requirements); Lamport, Real time is really simple, Microsoft Research
 * MSR-TR-2005-30, section 2 (countdown timers).
 *
 * @example
 * steady: cells(c.servers, 0), // in `state`
 * tick: on.action(tick(clocks)), // in `actions`
 * runAhead: on.action(runAhead(clocks)),
 */
import { type FamilyView, type Id, ids } from '../../checker/index.ts'

export interface ModelClocks<V, D> {
  readonly clocks: number
  /** A clock gains at most one tick on another in this many ticks. 0 means no drift. */
  readonly driftEvery: number
  /** Returns whether time may pass. It must be false while an urgent action is enabled. */
  readonly mayPass: (s: V) => boolean
  /** Returns whether any timer depends on clock i. Drift of an unused clock is unobservable and is not explored. */
  readonly isUsed: (s: V, i: Id) => boolean
  /** Advances clock i by one tick, counting down its timers. */
  readonly advance: (s: D, i: Id) => void
}

/** `steady[i]` is the number of ticks until clock i may run ahead again. */
interface View {
  readonly steady: FamilyView<number>
}

interface Draft {
  readonly steady: { [index: number]: number; readonly length: number }
}

/** Returns the weakly fair action that advances all clocks by one tick whenever time may pass. */
export function tick<V, D extends Draft>({
  clocks,
  mayPass,
  advance,
}: ModelClocks<V, D>): {
  fair: 'weak'
  when: (s: V) => boolean
  then: (s: D) => void
} {
  return {
    fair: 'weak',
    when: mayPass,
    then: (s) => {
      for (const i of ids(clocks)) {
        s.steady[i] = Math.max(0, (s.steady[i] as number) - 1)
        advance(s, i)
      }
    },
  }
}

/**
 * Returns the action that advances one clock alone. Enabled iff time may pass, the clock is in use, and it has not run ahead in the last
 * `driftEvery` ticks.
 */
export function runAhead<V extends View, D extends Draft>({
  clocks,
  driftEvery,
  mayPass,
  isUsed,
  advance,
}: ModelClocks<V, D>): { each: readonly Id[]; when: (s: V, i: Id) => boolean; then: (s: D, i: Id) => void } {
  return {
    each: driftEvery > 0 ? ids(clocks) : [],
    when: (s, i) => s.steady[i] === 0 && isUsed(s, i) && mayPass(s),
    then: (s, i) => {
      s.steady[i] = driftEvery
      advance(s, i)
    },
  }
}

/**
 * Returns how many local ticks a holder may rely on a lease of `granted` ticks of the grantor's clock, if that clock may gain one tick in
 * `every` (0: no drift). The result is floor(granted / (1 + 1 / every)).
 */
export function safeLeaseTicks(granted: number, every: number): number {
  return every === 0 ? granted : Math.floor((granted * every) / (every + 1))
}

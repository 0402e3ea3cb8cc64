/**
 * The scheduling strategies:
 * - `delays`: see delays.ts.
 * - `random`: picks uniformly among the enabled invocations and deliveries.
 * - `pct`: probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010), over chains of messages as in Ozkan et al. (OOPSLA 2018).
 *   Chains get random priorities and the highest one runs. At a few random steps, the running chain drops below all others.
 *
 * `random` and `pct` also advance time at random steps.
 */
import type { Random } from '../core/random.ts'
import { delays } from './delays.ts'
import { type Faults, faultSource } from './faults.ts'
import { arrival, type DeliveryScheduler, isOver, type SchedulerView, type ScheduleStep } from './schedule.ts'

export const strategies = ['delays', 'random', 'pct'] as const
export type ScheduleStrategy = (typeof strategies)[number]

export interface ScheduleSearchOptions extends Faults {
  readonly strategy: ScheduleStrategy
  /** The number of operations that the clients should complete. */
  readonly ops: number
  /** Whether nodes use real clocks. The schedule is then limited by time rather than by steps, most of which may be spent waiting. */
  readonly isTimed?: boolean
}

/** The scheduled steps allowed per operation. After that, the remaining messages are delivered in order. */
const stepsMax = { delays: 15, random: 30, pct: 30 } as const
/** Time advances on about one in this many steps. */
const timeRarity = 16
/** PCT's bug depth: the number of ordering constraints that a bug may need in order to appear. */
const bugDepth = 3

export function explorer({ strategy, ops, isTimed = false, ...given }: ScheduleSearchOptions, random: Random): DeliveryScheduler {
  const usual = stepsMax[strategy] * ops + 30
  const most = isTimed ? Number.POSITIVE_INFINITY : usual
  const faults = faultSource(given, random)
  if (strategy === 'delays') return delays(faults, most, random)
  const choose = strategy === 'pct' ? byPriority(usual, random) : (ready: readonly Ready[]) => random(ready.length)
  let steps = 0
  return {
    next: (view) => {
      if (steps++ >= most || isOver(view, faults)) return null
      const fault = faults.next(view)
      if (fault !== null) return fault
      const ready = readyIn(view, random)
      // While other steps are enabled, advance only to a node's timer. A client timeout would make its operation uninformative.
      const timer = ready.length === 0 ? view.timer : random(timeRarity) === 0 ? view.nodeTimer : null
      if (timer !== null) return { do: 'advance', ms: timer }
      return ready.length === 0 ? null : (ready[choose(ready)] as Ready).step
    },
  }
}

interface Ready {
  readonly chain: string
  readonly step: ScheduleStep
}

function readyIn(view: SchedulerView, random: Random): readonly Ready[] {
  const isQuiet = view.pool.length === 0
  const calls = view.idle.flatMap(({ client, operation, refusals }): Ready[] =>
    operation === null || (refusals > 0 && !isQuiet) ? [] : [{ chain: client, step: { do: 'invoke', client, ...operation } }],
  )
  const arrivals = view.pool.map((sent): Ready => {
    return { chain: sent.chain, step: arrival(sent, view, random) }
  })
  return [...calls, ...arrivals]
}

function byPriority(stepsMax: number, random: Random): (ready: readonly Ready[]) => number {
  const priorities = new Map<string, number>()
  const changes = new Map<number, number>()
  for (let i = 1; i < bugDepth; i++) changes.set(random(stepsMax), i)
  let step = 0
  const priorityOf = (chain: string): number => {
    const priority = priorities.get(chain) ?? bugDepth + random(2 ** 30)
    priorities.set(chain, priority)
    return priority
  }
  return (ready) => {
    const ranks = ready.map(({ chain }) => priorityOf(chain))
    const best = ranks.indexOf(Math.max(...ranks))
    const lowered = changes.get(step++)
    if (lowered !== undefined) priorities.set((ready[best] as Ready).chain, lowered)
    return best
  }
}

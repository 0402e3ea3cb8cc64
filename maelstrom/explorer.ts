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
import { createDelayScheduler } from './delays.ts'
import { createFaultSource, type Faults } from './faults.ts'
import { type DeliveryScheduler, deliveryStep, isScheduleDone, type SchedulerView, type ScheduleStep } from './schedule.ts'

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
const stepsPerOperation = { delays: 15, random: 30, pct: 30 } as const
/** Time advances on about one in this many steps. */
const advanceOneIn = 16
/** PCT's bug depth: the number of ordering constraints that a bug may need in order to appear. */
const bugDepth = 3

export function createScheduler(
  { strategy, ops, isTimed = false, ...faultBudgets }: ScheduleSearchOptions,
  random: Random,
): DeliveryScheduler {
  const stepBudget = stepsPerOperation[strategy] * ops + 30
  const maxSteps = isTimed ? Number.POSITIVE_INFINITY : stepBudget
  const faults = createFaultSource(faultBudgets, random)
  if (strategy === 'delays') return createDelayScheduler(faults, maxSteps, random)
  const choose = strategy === 'pct' ? createPctChooser(stepBudget, random) : (ready: readonly EnabledStep[]) => random(ready.length)
  let steps = 0
  return {
    next: (view) => {
      if (steps++ >= maxSteps || isScheduleDone(view, faults)) return null
      const fault = faults.next(view)
      if (fault !== null) return fault
      const ready = enabledSteps(view, random)
      // While other steps are enabled, advance only to a node's timer. A client timeout would make its operation uninformative.
      const timer = ready.length === 0 ? view.timer : random(advanceOneIn) === 0 ? view.nodeTimer : null
      if (timer !== null) return { do: 'advance', ms: timer }
      return ready.length === 0 ? null : (ready[choose(ready)] as EnabledStep).step
    },
  }
}

/** A client invocation or message delivery that the scheduler may choose next. */
interface EnabledStep {
  /** The causal chain that the step continues. PCT assigns priorities to chains, as it does to threads. */
  readonly chain: string
  readonly step: ScheduleStep
}

function enabledSteps(view: SchedulerView, random: Random): readonly EnabledStep[] {
  const isQuiet = view.pool.length === 0
  const calls = view.idle.flatMap(({ client, operation, refusals }): EnabledStep[] =>
    operation === null || (refusals > 0 && !isQuiet) ? [] : [{ chain: client, step: { do: 'invoke', client, ...operation } }],
  )
  const arrivals = view.pool.map((sent): EnabledStep => {
    return { chain: sent.chain, step: deliveryStep(sent, view, random) }
  })
  return [...calls, ...arrivals]
}

/** Probabilistic concurrency testing: picks the step whose chain has the highest priority, and demotes that chain at random points. */
function createPctChooser(expectedSteps: number, random: Random): (ready: readonly EnabledStep[]) => number {
  const priorities = new Map<string, number>()
  const changes = new Map<number, number>()
  for (let i = 1; i < bugDepth; i++) changes.set(random(expectedSteps), i)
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
    if (lowered !== undefined) priorities.set((ready[best] as EnabledStep).chain, lowered)
    return best
  }
}

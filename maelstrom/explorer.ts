/**
 * Who decides what happens next. `delays` is a file of its own. `random`: of all that could happen, each is as likely. `pct`: chains of
 * events have random priorities, the highest goes on, and at a few random moments the one that runs falls below all others (Burckhardt et
 * al., ASPLOS 2010; chains of messages as in Ozkan et al., OOPSLA 2018). Time passes in between, now and then.
 */
import type { Random } from '../core/random.ts'
import { delays } from './delays.ts'
import { type Faults, faultSource } from './faults.ts'
import { arrival, type DeliveryScheduler, isOver, type SchedulerView, type ScheduleStep } from './schedule.ts'

export const strategies = ['delays', 'random', 'pct'] as const
export type ScheduleStrategy = (typeof strategies)[number]

export interface ScheduleSearchOptions extends Faults {
  readonly strategy: ScheduleStrategy
  /** Operations that clients want to be done with. */
  readonly ops: number
  /** Whether nodes have clocks of their own; a schedule then ends by time, since most of its steps may be spent on waiting. */
  readonly isTimed?: boolean
}

/** Steps for each operation, after which the rest of a run goes in order. */
const stepsMax = { delays: 15, random: 30, pct: 30 } as const
/** Time passes in one of so many steps. */
const timeRarity = 16
/** Of PCT: the ordering constraints that a bug may need. */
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
      // While anything else can happen, time passes for the nodes alone: clients that give up tell nothing.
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

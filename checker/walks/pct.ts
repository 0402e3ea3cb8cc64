/**
 * Probabilistic concurrency testing (PCT). Each walk runs the enabled chain with the highest priority. Priorities are random, and at d - 1
 * random steps the running chain drops below all others. A bug that needs d ordering constraints is then found with a known probability,
 * however many interleavings there are.
 *
 * The theorem assumes deterministic threads (Burckhardt et al., A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs,
 * ASPLOS 2010), so each action instance is a separate chain. With message passing, chains follow causality: a message continues the chain
 * of the event that sent it (PCTCP: Ozkan et al., Randomized Testing of Distributed Systems with Probabilistic Guarantees, OOPSLA 2018).
 *
 * A chain that returns the walk to an earlier state, such as a clock that ticks while all processes wait, is demoted below all others, like
 * a spinning thread. This voids the guarantee.
 */
import type { Random } from '../../core/random.ts'
import type { Guarantee } from '../search/result.ts'
import type { WalkMaxima } from '../strategies/walk-results.ts'
import type { Scheduler, WalkChoice } from './walks.ts'

export interface PctOptions {
  /** d, the number of ordering constraints that a bug may need. */
  readonly bugDepth: number
  /** The maximum length of a walk. Priority change points are drawn within the longest walk so far, which estimates the paper's k. */
  readonly maxDepth: number
}

/**
 * Creates a scheduler for probabilistic concurrency testing (PCT), which picks steps by random priorities.
 * @param reached maxima over all walks, shared with the schedulers of other batches, and updated in place
 */
export function pct({ bugDepth, maxDepth }: PctOptions, random: Random, reached: WalkMaxima): Scheduler {
  let priorities = new Map<string, number>()
  let inFlight = new Map<string, string[]>()
  let changes = new Map<number, number>()
  let lowest = 0
  /** Chains whose last step changed nothing. They count as blocked until another step changes the state. */
  const stuck = new Set<string>()
  let step = 0
  let longest = 0
  let messages = 0

  const priorityOf = (chain: string): number => {
    const existing = priorities.get(chain)
    if (existing !== undefined) return existing
    // Above every lowered priority, which are 1 to d - 1; ties have probability 2^-30.
    const priority = bugDepth + random(2 ** 30)
    priorities.set(chain, priority)
    reached.chains = Math.max(reached.chains, priorities.size)
    return priority
  }
  const highestOf = (chains: readonly string[]): number[] => {
    const ranks = chains.map(priorityOf)
    const highest = Math.max(...ranks)
    return chains.flatMap((_, i) => (ranks[i] === highest ? [i] : []))
  }
  const chainOf = (candidate: WalkChoice): string => {
    for (const key of candidate.takes) {
      const chain = inFlight.get(key)?.[0]
      if (chain !== undefined) return chain
    }
    return `instance ${candidate.instance}`
  }

  return {
    inspectsChoices: true,
    start: () => {
      priorities = new Map()
      inFlight = new Map()
      changes = new Map()
      step = 0
      lowest = 0
      stuck.clear()
      messages = 0
      for (let i = 1; i < bugDepth; i++) changes.set(random(longest || maxDepth), i)
    },
    choose: (all) => {
      const moving = all.map((_, i) => i).filter((i) => !stuck.has(chainOf(all[i] as WalkChoice)))
      const considered = moving.length > 0 ? moving : all.map((_, i) => i)
      const candidates = considered.map((i) => all[i] as WalkChoice)
      const chains = candidates.map(chainOf)
      const lowered = changes.get(step)
      if (lowered !== undefined) {
        // Lower the priority before the chain runs, so that a message that was just sent can be delayed.
        priorities.set(chains[highestOf(chains)[0] as number] as string, lowered)
        changes.delete(step)
      }
      const best = highestOf(chains)
      return considered[best[random(best.length)] as number] as number
    },
    taken: (candidate, led) => {
      const chain = chainOf(candidate)
      step++
      longest = Math.max(longest, step)
      reached.steps = Math.max(reached.steps, step)
      if (led === 'nowhere') stuck.add(chain)
      else stuck.clear()
      if (led === 'back') {
        priorities.set(chain, --lowest)
        reached.hasFallen = true
      }
      for (const key of candidate.takes) inFlight.get(key)?.shift()
      for (const [i, key] of candidate.sends.entries()) {
        const continues = i === 0 && candidate.takes.length > 0
        reached.passesMessages ||= candidate.takes.length > 0
        const next = continues ? chain : `message ${messages++}`
        const [slot = ''] = key.split(' ')
        // A receive from a FIFO names only the slot, and takes the oldest message.
        for (const name of new Set([key, slot])) inFlight.set(name, [...(inFlight.get(name) ?? []), next])
      }
    },
    // The theorem does not cover demoted chains.
    guarantee: (walks) => (reached.hasFallen ? null : computeGuarantee({ ...reached, walks, bugDepth })),
  }
}

function computeGuarantee(of: { walks: number; chains: number; steps: number; bugDepth: number; passesMessages: boolean }): Guarantee {
  const probabilityPerRun = 1 / (of.chains * of.steps ** (of.bugDepth - 1))
  const probability = -Math.expm1(of.walks * Math.log1p(-probabilityPerRun))
  const bound = `1 / (${of.chains} x ${of.steps}^${of.bugDepth - 1})`
  const what = of.passesMessages ? 'chains of messages and actions' : 'action instances'
  return {
    bugDepth: of.bugDepth,
    probabilityPerRun,
    probability,
    explanation: `each walk finds a bug of depth ${of.bugDepth} with probability at least ${bound}, given at most ${of.chains} ${what} and ${of.steps} steps per walk; over ${of.walks} walks, at least ${formatPercent(probability)}`,
  }
}

function formatPercent(probability: number): string {
  return `${(100 * probability).toPrecision(3)} %`
}

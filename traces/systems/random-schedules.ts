/**
 * Generates schedules from all the operations and faults of a system. Each schedule uses a random subset of them, so that rare combinations
 * are not crowded out (Groce et al., Swarm testing, 2012).
 */
import { ids } from '../../checker/index.ts'
import type { Random } from '../../core/random.ts'
import type { ScheduleGenerator, SystemStep } from './schedule.ts'
import { completeTransactions } from './store-schedules.ts'

function pick<T>(drawBelow: Random, choices: readonly T[]): T {
  return choices[drawBelow(choices.length)] as T
}

function drawSubset(drawBelow: Random, operations: readonly string[]): readonly string[] {
  return operations.filter(() => drawBelow(2) === 0)
}

/** Lets the next step start with this one, or while it is in progress. */
function drawOverlap(drawBelow: Random): Partial<SystemStep> {
  return { overlapsNext: true, ...(drawBelow(3) === 0 && { headStart: drawBelow(4) }) }
}

/** Returns whether one of the steps deletes a key. A read of nothing must identify its deletion, so each key is deleted at most once. */
function isDeleted(steps: readonly SystemStep[], key: string): boolean {
  return steps.some((step) => step.operation === 'delete' && step.key === key)
}

export function createStoreGenerator(hooks: readonly string[]): ScheduleGenerator {
  return {
    count: 800,
    draw: (drawBelow) => {
      const statements = ['read', 'read', 'write', 'write', ...drawSubset(drawBelow, hooks)]
      const keys = (statements.includes('scan') ? ['p', 'q', 'x'] : ['x', 'y', 'z']).slice(0, pick(drawBelow, [1, 1, 2, 2, 3]))
      const existingKeys = keys.filter(() => drawBelow(4) > 0)
      const programs = ids(3 + drawBelow(2)).map((i) => ({
        number: i + 1,
        operations: ['begin', ...ids(1 + drawBelow(3)).map(() => pick(drawBelow, statements)), drawBelow(6) === 0 ? 'rollback' : 'commit'],
      }))
      const hasOverlaps = drawBelow(4) > 0
      const turnLength = pick(drawBelow, [1, 3, 9])
      const steps: SystemStep[] = []
      let program = pick(drawBelow, programs)
      while (programs.length > 0) {
        if (program.operations.length === 0 || drawBelow(turnLength) === 0) program = pick(drawBelow, programs)
        const key = pick(drawBelow, keys)
        const planned = program.operations.shift() as string
        const operation = planned === 'delete' && (isDeleted(steps, key) || !existingKeys.includes(key)) ? 'write' : planned
        const hasKey = ['read', 'write', 'delete'].includes(operation)
        steps.push({
          client: `T${program.number}`,
          operation,
          ...(hasKey && { key }),
          ...(operation === 'write' && { value: program.number }),
          // Most races involve the start or the end of a transaction.
          ...(hasOverlaps && drawBelow(6) < (hasKey ? 1 : 4) && drawOverlap(drawBelow)),
        })
        if (program.operations.length === 0) programs.splice(programs.indexOf(program), 1)
        if (drawBelow(20) === 0) steps.push({ operation: 'idle' })
      }
      return { steps, existingKeys }
    },
    repair: completeTransactions,
  }
}

export function createReplicaGenerator(hooks: readonly string[], nodes: number): ScheduleGenerator {
  const all = ids(nodes)
  /** Returns a healed network, a minority that is cut off, or a single link that is cut. */
  const drawGroups = (drawBelow: Random): readonly (readonly number[])[] => {
    const first = drawBelow(nodes)
    const order = all.map((node) => (first + node) % nodes)
    const size = 1 + drawBelow(Math.max(1, Math.floor((nodes - 1) / 2)))
    const partition = [order.slice(0, size), order.slice(size)]
    return pick(drawBelow, [[all], partition, partition, partition, partition, [order.slice(1), order.slice(0, -1)]])
  }
  return {
    count: 400,
    draw: (drawBelow) => {
      const links = hooks.filter((hook) => hook === 'cut')
      const operations = ['write', 'write', ...links, ...drawSubset(drawBelow, ['read', 'read', 'read', 'settle', ...hooks, ...hooks])]
      const keys = ['x', 'y', 'z'].slice(0, pick(drawBelow, [1, 1, 2, 3]))
      const clients = ['A', 'B', 'C', 'D'].slice(0, pick(drawBelow, [1, 2, 4, 4]))
      const overlapRate = drawBelow(3)
      const steps: SystemStep[] = []
      for (const i of ids(6 + drawBelow(10))) {
        const planned = pick(drawBelow, operations)
        const node = drawBelow(nodes)
        const key = pick(drawBelow, keys)
        const operation = planned === 'delete' && isDeleted(steps, key) ? 'read' : planned
        if (operation === 'cut') steps.push({ operation, groups: drawGroups(drawBelow) })
        else if (['settle', 'failover', 'restart'].includes(operation)) steps.push({ operation, node })
        else {
          const overlap = drawBelow(2) < overlapRate && { overlapsNext: true, ...(drawBelow(3) > 0 && { headStart: drawBelow(4) }) }
          steps.push({ client: pick(drawBelow, clients), operation, node, key, ...(operation !== 'read' && { value: i + 1 }), ...overlap })
        }
      }
      return { steps, nodes }
    },
    // A failover hook may trust its caller to name a candidate that reaches a majority.
    repair: (steps) =>
      steps.filter(({ operation, node = 0 }, i) => {
        if (operation !== 'failover' || nodes === 2) return true
        const groups = steps.slice(0, i).findLast((step) => step.operation === 'cut')?.groups ?? [all]
        return groups.some((group) => group.includes(node) && 2 * group.length > nodes)
      }),
  }
}

export function createLockGenerator(hooks: readonly string[]): ScheduleGenerator {
  const canOverlap = (step: SystemStep | undefined): boolean => ['acquire', 'release', 'renew'].includes(step?.operation ?? '')
  return {
    count: 400,
    draw: (drawBelow) => {
      const operations = ['acquire', 'acquire', 'release', ...drawSubset(drawBelow, ['release', 'hold', 'idle', ...hooks, ...hooks])]
      const clients = ['A', 'B', 'C', 'D'].slice(0, 2 + drawBelow(3))
      const steps = ids(10 + drawBelow(20)).flatMap((): SystemStep | SystemStep[] => {
        const operation = pick(drawBelow, operations)
        // Two rounds try every pair of tokens in both orders.
        if (operation === 'use') return [...clients, ...clients].map((client) => ({ operation, client }))
        if (!canOverlap({ operation })) return { operation }
        const step = { operation, client: pick(drawBelow, clients), overlapsNext: drawBelow(3) === 0 }
        return step.overlapsNext || drawBelow(4) > 0 ? step : { ...step, pauseAt: drawBelow(3), span: 1 + drawBelow(3) }
      })
      return { steps }
    },
    // Clients cannot tell in which order a call and an overlapping fault or `use` took effect.
    repair: (steps) => steps.map((step, i) => (canOverlap(step) && canOverlap(steps[i + 1]) ? step : { ...step, overlapsNext: false })),
  }
}

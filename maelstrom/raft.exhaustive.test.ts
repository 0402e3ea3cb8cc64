/** Tests that a common Raft bug is found quickly and shrunk to a few steps, and that a correct Raft passes. */
import { describe, expect, it } from 'vitest'
import { seeded } from '../core/random.ts'
import { createScheduler } from './explorer.ts'
import { type DeliveryScheduler, replayApproximately } from './schedule.ts'
import { shrink } from './shrink.ts'
import { type SimulationRecord, simulate } from './simulation.ts'
import { inProcessNodes } from './testing/in-process-nodes.ts'
import { linKv } from './workloads/lin-kv.ts'

const ops = 20

function runner(program: string): (seed: number, scheduler?: DeliveryScheduler) => Promise<SimulationRecord | null> {
  const nodeOf = inProcessNodes(['raft.mjs', program])
  return async (seed, scheduler) => {
    const random = seeded(seed)
    const operations = linKv.operations(random, 10 * ops)
    const explored = createScheduler({ strategy: 'delays', drops: 0, duplicates: 0, partitions: 0, ops }, random)
    const nodes = [0, 1, 2].map((i) => nodeOf(`n${i}`, seed * 1009 + i))
    const run = await simulate({ workload: linKv, nodes, clock: 'virtual', clients: 3, operations, wanted: ops }, scheduler ?? explored)
    expect(run.fault).toBeNull()
    return linKv.check(run, {}).verdict === 'violated' ? run : null
  }
}

describe('the example Raft nodes', () => {
  it.each([1, 2, 3, 4, 5])(
    'lose a write within 100 schedules, shrunk to at most 30 steps, if followers truncate their logs: seed %i',
    async (first) => {
      const run = runner('lin-kv-raft-truncating.mjs')
      let seed = first * 1000
      let found = await run(seed)
      while (found === null && seed < first * 1000 + 99) found = await run(++seed)
      expect(found).not.toBeNull()
      const options = { maxRuns: 300, canContinue: () => true }
      const smallest = await shrink(found as SimulationRecord, (steps) => run(seed, replayApproximately(steps)), options)
      expect(smallest.found.steps.length).toBeLessThanOrEqual(30)
    },
  )

  it('pass 100 schedules if they are correct', async () => {
    const run = runner('lin-kv-raft.mjs')
    for (let seed = 1000; seed < 1100; seed++) expect(await run(seed)).toBeNull()
  })
})

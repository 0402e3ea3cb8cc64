import { describe, expect, it, onTestFinished } from 'vitest'
import { program, type Simulation, simulation } from '../../checker/index.ts'
import { writeTrace } from '../document/format.ts'
import { readTrace } from '../document/read-trace.ts'
import { replay } from '../document/replay.ts'
import { replayOn } from '../replay/replayer.ts'
import { scenarioOf, type Target } from '../replay/target.ts'
import { type FuzzResult, fuzz } from './fuzz.ts'
import { continuations, initialPaths, pathPrefix, type StatePath, shrinkPath } from './path.ts'
import { lease, leases, type PlantedBug } from './testing/leases.ts'
import { WalkRunner } from './walked-target.ts'

const plantedBugs: readonly PlantedBug[] = ['takes-what-is-held', 'never-expires', 'release-keeps-the-clock', 'third-time-unlucky']
const sim = simulation(program(leases))
const untimed = ({ seconds: _, divergence, ...rest }: FuzzResult): object => ({
  ...rest,
  divergence: divergence && { ...divergence, trace: { ...divergence.trace, real: { ...divergence.trace.real, seconds: 0 } } },
})

describe('fuzz', () => {
  it('reports that a correct implementation conforms', async () => {
    const result = await fuzz(leases, lease(), { runs: 100 })
    expect(result).toMatchObject({
      verdict: 'conforms',
      runs: { taken: 100, conforming: 100, prevented: 0, notComparable: 0, diverged: 0 },
      steps: 3000,
      branches: 0,
      divergence: null,
    })
    expect(Object.values(result.actions).reduce((sum, count) => sum + count, 0)).toBe(3000)
    expect(Object.keys(result.actions)).toEqual(['acquire', 'release', 'tick'])
  })

  it.each(plantedBugs)('shrinks the divergence of %s to the length found by exhaustive search', async (bug) => {
    const shortest = await shortestDivergence(lease(bug), sim)
    for (const seed of [1, 100, 200, 300, 400]) {
      const { divergence } = await fuzz(leases, lease(bug), { seed, runs: 100 })
      expect(divergence?.trace.steps).toHaveLength(shortest)
      expect(divergence).toMatchObject({ isRepeatable: true, trace: { real: { verdict: 'diverged', at: shortest } } })
      expect(divergence?.stepsBefore).toBeGreaterThanOrEqual(shortest)
    }
  })

  it.each(plantedBugs)('returns a replayable trace for %s that cannot be shrunk further', async (bug) => {
    const target = lease(bug)
    const { divergence } = await fuzz(leases, target, { runs: 100 })
    const trace = divergence?.trace
    if (trace === undefined) throw new Error('nothing was found')
    const replayed = replay(leases, readTrace(writeTrace(trace), 'it'))
    const { adapter } = await target.open({}, scenarioOf(target, replayed), replayed)
    expect(await replayOn(adapter, scenarioOf(target, replayed))).toMatchObject({ verdict: 'diverged', at: trace.steps.length - 1 })
    const walked = new WalkRunner(target, {}, sim)
    onTestFinished(() => walked.close())
    for (const candidate of shrinkPath(sim, replayed, true)) expect(await walked.walk(candidate)).toMatchObject({ verdict: 'conforms' })
  })

  it('is deterministic for a seed, and reproduces a divergence from its seed', async () => {
    const options = { seed: 7, runs: 50 }
    const [one, other] = [
      await fuzz(leases, lease('third-time-unlucky'), options),
      await fuzz(leases, lease('third-time-unlucky'), options),
    ]
    expect(untimed(one)).toEqual(untimed(other))
    const again = await fuzz(leases, lease('third-time-unlucky'), { seed: one.divergence?.seed ?? 0, runs: 1 })
    expect(again.divergence?.trace.steps).toEqual(one.divergence?.trace.steps)
    expect((await fuzz(leases, lease(), { seed: 8, runs: 20 })).actions).not.toEqual(
      (await fuzz(leases, lease(), { seed: 9, runs: 20 })).actions,
    )
  })
})

/** Returns the length of the shortest diverging walk, found by exhaustive search. */
async function shortestDivergence(target: Target, model: Simulation): Promise<number> {
  const walked = new WalkRunner(target, {}, model)
  onTestFinished(() => walked.close())
  let paths: readonly StatePath[] = initialPaths(model)
  for (let length = 1; ; length++) {
    paths = paths.flatMap((path) => continuations(model, path))
    for (const path of paths) if ((await walked.walk(path)).verdict === 'diverged') return pathPrefix(path, length).transitions.length
  }
}

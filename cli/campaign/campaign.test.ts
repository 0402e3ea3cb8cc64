import { describe, expect, it } from 'vitest'
import { type BatchCoverage, createCoverage } from '../../cluster/coverage.ts'
import type { ClusterPlan } from '../../cluster/engine/plan.ts'
import { createGap } from '../../core/gaps.ts'
import { usableCores } from '../jobs/cores.ts'
import { Campaign, type CampaignPlan, type CampaignRunner } from './campaign.ts'
import type { CampaignJob, CampaignOutcome } from './job.ts'
import { defaultProcessCount } from './runners.ts'

function pass({ first, end }: CampaignJob, facts: Partial<BatchCoverage> = {}): CampaignOutcome {
  const coverage = { ...createCoverage([]), gaps: [], warnings: [], unusedOptions: [], addresses: {}, ...facts }
  coverage.sample.runs = end - first
  return { coverage, elapsedMs: 100 * (end - first) }
}

function violate({ seed, first }: CampaignJob, unshrunk?: { failingPlan: ClusterPlan }): CampaignOutcome {
  return {
    ending: {
      violation: { ...unshrunk, seed, runs: first + 1, property: 'safe', replay: '', message: '', stack: undefined, html: undefined },
    },
  }
}

/** Runs a campaign on three workers, which finish in reverse order. `total` is the coverage that it submits for a pass. */
async function run(answer: (job: CampaignJob) => CampaignOutcome, changes: Partial<CampaignPlan> = {}) {
  let total: BatchCoverage | undefined
  const runner: CampaignRunner = {
    run: async (jobs, signal, done) => {
      const running: [number, CampaignJob][] = []
      const finish = (): void => {
        for (const [index, job] of running.splice(0).reverse()) if (!signal.aborted) done(index, job.total ? {} : answer(job))
      }
      let count = 0
      for (const job of jobs) {
        total = job.total
        if (running.push([count++, job]) === 3) finish()
        if (signal.aborted) return
      }
      finish()
    },
  }
  const announced: number[] = []
  const settings = { seeds: [1], runs: 200, timeMs: Number.POSITIVE_INFINITY, failFast: false, needsHtml: false, notes: [], accept: [] }
  const { signal } = new AbortController()
  const campaign = new Campaign(
    { ...settings, signal, onProgress: () => {}, onViolation: ({ runs }) => announced.push(runs), ...changes },
    runner,
  )
  await campaign.run()
  return { total, announced, failure: campaign.failure, reported: [...campaign.violations.values()].map(({ runs }) => runs) }
}

describe('a campaign', () => {
  it('announces violations as they arrive, and reports the earliest', async () => {
    expect(await run((job) => (job.first === 0 ? pass(job) : violate(job)))).toMatchObject({ announced: [71, 51, 31], reported: [31] })
  })

  it.each([{ error: 'impure' }, { needsExactRuns: true } as const])(
    'ignores %o after a violation, even if it arrives first',
    async (ending) => {
      expect((await run((job) => (job.first === 0 ? pass(job) : job.first === 30 ? violate(job) : { ending }))).reported).toEqual([31])
    },
  )

  it.each<[string, CampaignOutcome | undefined, number[]]>([
    ['succeeds', undefined, [1, 1]],
    ['gets stuck', { failed: 'stuck' }, [1]],
    ['meets an error', { ending: { error: 'impure' } }, [1]],
  ])('keeps a violation, and goes on with the other seeds, if shrinking %s', async (_, outcome, announced) => {
    const failingPlan = { seed: 1, nodes: 1, latencyMs: 1, quietMs: 1, steps: [] }
    const jobs: CampaignJob[] = []
    const answer = (job: CampaignJob): CampaignOutcome => {
      jobs.push(job)
      if (job.failingPlan !== undefined) return outcome ?? violate(job)
      return job.seed === 1 ? violate(job, { failingPlan }) : pass(job)
    }
    expect(await run(answer, { seeds: [1, 2] })).toMatchObject({ announced, reported: [1], failure: undefined })
    expect(jobs.filter((job) => job.failingPlan)).toHaveLength(1)
    expect(jobs.findIndex((job) => job.failingPlan)).toBeLessThan(jobs.findIndex(({ end }) => end === 200))
  })

  it('starts only as many processes as fit into memory', () => {
    expect([2 ** 28, 2 ** 30, 2 ** 50].map(defaultProcessCount)).toEqual([1, 1, usableCores()])
  })

  it('discards the runs that took an unsafe shortcut', async () => {
    const { total } = await run((job) => (job.isExact || job.first < 100 ? pass(job) : { ending: { needsExactRuns: true } }))
    expect(total?.sample.runs).toBe(200)
  })

  it('does not pass if a batch fails to run', async () => {
    expect(await run((job) => (job.first === 50 ? { failed: 'lost' } : pass(job)))).toMatchObject({ failure: 'lost', total: undefined })
  })

  it('searches the other seeds after a violation, unless it fails fast', async () => {
    const answer = (job: CampaignJob): CampaignOutcome => (job.seed === 1 || job.first > 0 ? violate(job) : pass(job))
    expect((await run(answer, { seeds: [1, 2] })).reported).toEqual([1, 31])
    expect((await run(answer, { seeds: [1, 2], failFast: true })).reported).toEqual([1])
  })

  it('keeps the gaps and warnings of any batch, but not those that another batch disproves', async () => {
    const unbound = createGap('unbound-address', { cause: '' })
    const usual = { unusedOptions: ['rare', 'never; fix'], addresses: { late: unbound, absent: unbound } }
    const caveats = { gaps: [createGap('unsynced-commits', { cause: '' })], warnings: ['no repeat'] }
    const rare = { ...caveats, unusedOptions: ['never; other fix'], addresses: { late: null } }
    const { total } = await run((job) => pass(job, job.first === 50 ? rare : usual))
    expect(total).toMatchObject({ ...caveats, unusedOptions: ['never; fix'], addresses: { late: null, absent: unbound } })
  })

  it('mentions the time limit only if it cuts a number of runs short', async () => {
    expect((await run(pass, { timeMs: 5 })).total?.notes).toEqual([expect.stringContaining('The time limit ended the check')])
    expect((await run(pass, { timeMs: 5, runs: Number.POSITIVE_INFINITY })).total?.notes).toEqual([])
  })
})

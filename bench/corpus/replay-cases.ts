/** The cases of implementations with planted bugs, on which a counterexample of a bundled model is replayed. */
import { type CheckOptions, check, type Model } from 'counterpoint'
import type { ClusterOptions } from 'counterpoint/cluster'
import { type DefinedSystem, type RealRun, replayOnTarget } from 'counterpoint/drivers'
import once from 'lodash/once.js'
import type { Untyped } from '../../cluster/disk.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import { type CorpusCase, unvaried } from './case.ts'

/** The result of a replay, with its work in runs or schedules. */
interface CountedReplay extends Pick<RealRun, 'verdict' | 'reason'> {
  readonly work: number
}

/** An implementation and its planted bugs. */
export interface ReplaySubject {
  readonly name: string
  readonly model: Model
  /** Maps each bug to the options of the check whose counterexample is replayed on it. */
  readonly traces: Readonly<Record<string, CheckOptions>>
  /** The bugs whose traces no run can follow, so that the correct implementation is inconclusive. */
  readonly unfollowed?: readonly string[]
  /** Replays a trace on a bug with default options, or by default on the correct implementation with a small budget. */
  replay(model: Model, trace: TraceDocument, bug?: string): Promise<CountedReplay>
}

/** The runs of correct nodes, and the schedules per anomaly of a correct system. */
const fixBudget = 30

export function replayOnNodes(describe: (bug?: string) => ClusterOptions<Untyped>): ReplaySubject['replay'] {
  return async (model, trace, bug) => {
    let work = 0
    const onProgress = (text: string): void => {
      work = Number.parseInt(text, 10)
    }
    const { verdict, reason } = await replayOnTarget(model, trace, {
      ...describe(bug),
      ...(bug === undefined && { runs: fixBudget }),
      onProgress,
    })
    return { verdict, reason, work }
  }
}

export function replayOnSystem(define: (bug?: string) => DefinedSystem): ReplaySubject['replay'] {
  return async (_, trace, bug) => {
    const [result] = (await define(bug).check({ trace, ...(bug === undefined && { schedules: fixBudget }) })).anomalies
    return { verdict: result?.run?.verdict ?? 'inconclusive', reason: result?.reason ?? '', work: result?.schedules ?? 0 }
  }
}

export function listReplayCases({ name, model, traces, unfollowed = [], replay }: ReplaySubject): CorpusCase[] {
  return Object.entries(traces).map(([bug, options]) => {
    const findTrace = once(() => check(model, { ...options, strategy: 'bfs' }).violations[0]?.trace as TraceDocument)
    return {
      subject: `${name}: ${bug}`,
      entryPoint: 'replay',
      variation: unvaried,
      isQuick: false,
      findBug: async () => {
        const { verdict, work } = await replay(model, findTrace(), bug)
        return verdict === 'reproduced' ? work : null
      },
      passFix: async () => {
        const { verdict, reason } = await replay(model, findTrace())
        if (verdict !== (unfollowed.includes(bug) ? 'inconclusive' : 'prevented')) throw new Error(reason)
      },
    }
  })
}

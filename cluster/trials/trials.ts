/**
 * Enumerates single faults. A *survey* is a run without faults, which lists the distinct requests of the programs. A *trial* repeats a
 * survey, and injects one fault at one of its requests. Runs are deterministic, so the trial is the same as the survey until that moment.
 */
import { clamp, sortBy, uniqBy } from '../../core/collections.ts'
import { RandomStream } from '../../core/random-stream.ts'
import {
  type CallChoice,
  type CallOrFault,
  type ClusterFaultKind,
  type ClusterPlan,
  type PlannedCall,
  type PlannedFault,
  plainFault,
  selectLink,
} from '../engine/plan.ts'
import type { ClusterSimulator, NodeRole } from '../engine/simulator.ts'
import { type AnsweredRequest, listAnsweredRequests } from './requests.ts'

/** The faults that can strike a request, in the order in which they are tried. */
export const trialFaults = ['lag', 'failover', 'power failure', 'deployment', 'lost reply', 'outage', 'crash', 'stall'] as const
export type TrialFault = (typeof trialFaults)[number]

interface SurveyedRequest extends AnsweredRequest {
  /** The index of the survey. */
  readonly survey: number
  /** The number of the survey's stretches that have had slack before the request. */
  readonly skips: number
  /** Requests with a lower rank are tried first. */
  readonly rank: number
}

/** The results of the surveys so far, as JSON data. */
export interface Surveys {
  readonly runs: { readonly plan: ClusterPlan; readonly recoveryMs: number }[]
  requests: readonly SurveyedRequest[]
  /** The plan of the next survey, if there is one. */
  next: ClusterPlan | undefined
}

export interface Trial {
  readonly request: SurveyedRequest
  readonly fault: TrialFault
  /** The only replica that lags, or the one that takes over. */
  readonly replica?: number
  /** Whether a failover ends a long lag, which outlasts a wait for the replica. Otherwise it follows the reply at once. */
  readonly isLate?: boolean
}

/** The parts of a check from which its trials follow. */
export interface TrialChoices {
  readonly roles: readonly NodeRole[]
  readonly calls: readonly CallChoice[]
  readonly faults: readonly ClusterFaultKind[]
  readonly seed: number
  readonly latencyMs: number
  /** Whether a property keeps a run going until the cluster has recovered. */
  readonly awaitsRecovery: boolean
  readonly losesUnsyncedWrites: boolean
}

/** The time before the first calls, between later ones, and after the last fault. */
const pauseMs = 1000
/** The number of times that the first survey makes each call at once, and that the second makes it in turn. */
const callCounts = { concurrent: 2, sequential: 6 } as const
/** The longest time for which the second survey waits for periodic requests, and the events that this may take. */
const periodic = { maxMs: 65_000, events: 2000 } as const
/** The lengths of the faults. An outage or a lag outlasts a minute of retries, and a stall a lease of a minute. A lost reply takes one tick. */
const durationsMs: Readonly<Record<TrialFault, number>> = {
  lag: 65_000,
  failover: 1,
  'power failure': 100,
  deployment: 100,
  'lost reply': 1 / 16,
  outage: 65_000,
  crash: 100,
  stall: 75_000,
}
/**
 * The time for which a trial goes on after its fault. Another node may have done the work meanwhile, so the properties already hold while
 * the one that was struck repeats it. That takes as long as in the survey. If no property shows how long, the time outlasts a lease.
 */
const aftermath = { minMs: 5000, maxMs: 3_600_000, unwatchedMs: 90_000 } as const
/**
 * The calls that follow a commit which is held back: how often each node gets each call at once, and the time between them. Each is then
 * made again after `idleMs` without any other, which outlasts a window in which a program reads the primary.
 */
const laterCalls = { rounds: 2, gapMs: 100, idleMs: 62_000 } as const
const kinds: Readonly<Record<TrialFault, ClusterFaultKind>> = {
  lag: 'lag',
  failover: 'failover',
  'power failure': 'crash',
  deployment: 'stop',
  'lost reply': 'drop',
  outage: 'crash',
  crash: 'crash',
  stall: 'pause',
}

export class Trials {
  readonly surveys: Surveys
  readonly #choices: TrialChoices
  #list: readonly Trial[] = []

  /** @param surveys those of an earlier batch of a campaign */
  constructor(choices: TrialChoices, surveys?: Surveys) {
    this.#choices = choices
    const hasFaults = trialFaults.some((fault) => choices.faults.includes(kinds[fault]))
    this.surveys = surveys ?? { runs: [], requests: [], next: hasFaults ? this.#planFirstSurvey() : undefined }
    this.#listTrials()
  }

  /** The trials of the surveys so far. Those of requests that do work precede those of starting and of idle polls. */
  get list(): readonly Trial[] {
    return this.#list
  }

  /** Records the logged run of `surveys.next`. */
  addSurvey(simulator: ClusterSimulator): void {
    const { surveys } = this
    const { plan, log, idleTime, recovery } = simulator
    const answered = listAnsweredRequests(log?.steps ?? [], this.#choices.roles)
    const callMs = plan.steps[0]?.atMs ?? 0
    const unprompted = new Set(answered.flatMap(({ key, atMs }) => (atMs < callMs ? key : [])))
    // A fault at a poll matters most while there is work.
    const found = sortBy(answered, ({ atMs }) => atMs < callMs).map((request) => ({
      ...request,
      survey: surveys.runs.length,
      skips: idleTime?.skipsMs.filter((ms) => ms <= request.atMs).length ?? 0,
      rank: Number(request.isEmpty) + 2 * Number(unprompted.has(request.key)),
    }))
    surveys.requests = sortBy(
      uniqBy([...surveys.requests, ...found], ({ key }) => key),
      ({ rank }) => rank,
    )
    const count = surveys.runs.push({ plan, recoveryMs: recovery.longestMs.any })
    surveys.next = count === 1 && simulator.deliveryCount > 0 ? this.#planSecondSurvey(simulator) : undefined
    this.#listTrials()
  }

  /**
   * @param crashRecoveryMs for a stall, the time that recovery has taken after a crash at the same request. That shows how long the leases
   * are which the stall must outlast.
   */
  planTrial(trial: Trial, crashRecoveryMs = 0): ClusterPlan {
    const { request, fault } = trial
    const { roles, latencyMs, awaitsRecovery } = this.#choices
    const { client, server, atMs, survey, skips } = request
    const { plan, recoveryMs } = this.surveys.runs[survey] as Surveys['runs'][number]
    const step: PlannedFault = {
      ...plainFault,
      kind: kinds[fault],
      node: isOfClient(fault) ? client : server,
      // A deployment meets the work that the reply starts, and a power failure loses a write that has been acknowledged.
      atMs: fault === 'deployment' || fault === 'power failure' ? atMs + 2 * latencyMs : atMs,
      durationMs: Math.max(durationsMs[fault], Math.ceil(1.25 * (crashRecoveryMs - recoveryMs))),
      isUnannounced: true,
      aftermathMs: awaitsRecovery ? clamp(recoveryMs + pauseMs, aftermath.minMs, aftermath.maxMs) : aftermath.unwatchedMs,
      ...(fault === 'lost reply' && selectLink(server, client, roles.length)),
    }
    const added = isOfReplicas(fault) ? this.#planReplicaSteps(trial, step, plan) : [step]
    const steps = sortBy([...plan.steps, ...added], (each) => each.atMs)
    return { ...plan, steps, slackLimitsMs: skips === 0 ? undefined : plan.slackLimitsMs?.slice(0, skips) }
  }

  /** Holds back a commit. Further calls then meet the replica that lacks it, or the primary that has lost it. */
  #planReplicaSteps({ request, fault, replica, isLate }: Trial, step: PlannedFault, survey: ClusterPlan): CallOrFault[] {
    const { roles, latencyMs, calls } = this.#choices
    const { server, atMs, committedMs = atMs } = request
    const link = replica === undefined ? { node: server } : selectLink(server, replica, roles.length)
    const failoverMs = isLate ? committedMs + durationsMs.lag : atMs + 2 * latencyMs
    const later: PlannedCall[] = []
    const addCall = (name: string, node: number, callMs: number): unknown =>
      later.push({ kind: 'call', name, node, atMs: callMs, value: survey.steps.length + later.length + 1, isUnannounced: true })
    const firstMs = fault === 'lag' ? atMs : failoverMs + step.durationMs + 2 * latencyMs
    // After a failover, what was lost may matter only briefly, as a lock does.
    for (let round = 0; round < laterCalls.rounds; round++)
      for (const { name, nodes } of calls)
        for (const node of new Set(nodes))
          addCall(name, node, fault === 'lag' ? firstMs + (later.length + 1) * laterCalls.gapMs : firstMs + round * laterCalls.gapMs)
    let lastMs = later.at(-1)?.atMs ?? firstMs
    for (const { name, nodes } of fault === 'lag' ? calls : []) {
      lastMs += laterCalls.idleMs
      for (const node of new Set(nodes)) addCall(name, node, lastMs)
    }
    const lagMs = (fault === 'lag' ? Math.max(lastMs + pauseMs, committedMs + durationsMs.lag) : failoverMs) - committedMs
    const lag = { ...step, ...link, kind: 'lag', atMs: committedMs, durationMs: lagMs, amountMs: lagMs } as const
    return [lag, ...(fault === 'lag' ? [] : [{ ...step, ...link, atMs: failoverMs }]), ...later]
  }

  #listTrials(): void {
    const { roles, faults, losesUnsyncedWrites } = this.#choices
    const applies = ({ request: { client, server }, fault, replica = server }: Trial): boolean => {
      const targets = isOfClient(fault) ? [client] : [server, fault === 'lost reply' ? client : replica]
      if (fault === 'stall' && roles[client]?.isClient) return false
      return faults.includes(kinds[fault]) && targets.every((node) => !roles[node]?.spared.includes(kinds[fault]))
    }
    const vary = (request: SurveyedRequest, fault: TrialFault): Trial[] => {
      if (fault === 'power failure' && (!losesUnsyncedWrites || request.committedMs === undefined)) return []
      if (!isOfReplicas(fault)) return [{ request, fault }]
      const each = roles.flatMap(({ primary }, replica) => (primary === request.server ? { request, fault, replica } : []))
      if (request.committedMs === undefined) return []
      if (fault === 'failover') return each.flatMap((trial) => [trial, { ...trial, isLate: true }])
      return each.length > 1 ? [{ request, fault }, ...each] : each
    }
    this.#list = this.surveys.requests.flatMap((request) => trialFaults.flatMap((fault) => vary(request, fault))).filter(applies)
  }

  #planFirstSurvey(): ClusterPlan {
    return this.#planSurvey(0, new Array<number>(callCounts.concurrent).fill(pauseMs), pauseMs)
  }

  /** The second survey reaches the requests that need earlier calls, a slow start or a long timer. */
  #planSecondSurvey({ effectiveSteps, timersMs, eventCount, nowMs }: ClusterSimulator): ClusterPlan {
    const [first] = effectiveSteps
    const startMs = Math.ceil(Math.min(first?.atMs ?? pauseMs, periodic.maxMs))
    const times = Array.from({ length: callCounts.sequential }, (_, i) => startMs + (i * pauseMs) / 4)
    const affordableMs = Math.min(periodic.maxMs, (periodic.events * nowMs) / eventCount)
    const longestMs = Math.max(0, ...timersMs.filter((ms) => ms <= affordableMs))
    return this.#planSurvey(1, times, Math.ceil(longestMs + pauseMs))
  }

  #planSurvey(index: number, times: readonly number[], quietMs: number): ClusterPlan {
    const { roles, calls, seed, latencyMs } = this.#choices
    let value = 0
    const steps = times.flatMap((atMs, i) =>
      calls.map(({ name, nodes }): PlannedCall => ({ kind: 'call', name, node: nodes[i % nodes.length] as number, atMs, value: ++value })),
    )
    return { seed: new RandomStream(seed, -1, index).below(2 ** 31), nodes: roles.length, latencyMs, quietMs, steps }
  }
}

function isOfClient(fault: TrialFault): boolean {
  return fault === 'deployment' || fault === 'crash' || fault === 'stall'
}

function isOfReplicas(fault: TrialFault): boolean {
  return fault === 'lag' || fault === 'failover'
}

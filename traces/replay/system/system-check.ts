/** Replays anomalies on a user's system, and decides their verdicts from what its clients observed. */
import { clock } from '../../../core/clock.ts'
import { linkDeprecatedMembers } from '../../../core/deprecated-members.ts'
import { badOption, thrownText } from '../../../core/errors.ts'
import { suggest } from '../../../core/names.ts'
import { redactText } from '../../../core/redact.ts'
import { joinWithAnd } from '../../../core/text/quantities.ts'
import type { Replay } from '../../document/replay.ts'
import { auditor } from '../quorum/check-siblings.ts'
import { findLastStepMismatch, outcomeText, type RealRun } from '../replayer.ts'
import type { ReplayedStep } from '../scenario.ts'
import type { SystemSpec } from './contract.ts'
import { type SystemCall, SystemExecution, type SystemProfile } from './execution.ts'
import { createLockKind } from './lock.ts'
import { createReplicaSetKind } from './replica-set.ts'
import type { KnownAnomaly, Observation, SystemSchedule } from './schedule.ts'
import { createStoreKind } from './store.ts'
import type { SystemKind } from './system-kind.ts'
import { unobservableError } from './trace-errors.ts'

/** The outcome of one anomaly of the catalogue, or of a trace. */
export interface AnomalyResult {
  /** The anomaly's name, or the trace's property. */
  readonly name: string
  /** `not-run`: a hook is missing, or a schedule could not be completed. `skipped`: the options or the adapter exclude it. */
  readonly verdict: 'reproduced' | 'prevented' | 'not-run' | 'skipped'
  /** Whether the claimed guarantee forbids the anomaly. Always true for a trace. */
  readonly isForbidden: boolean
  /** A one-sentence explanation of the verdict. */
  readonly reason: string
  /** The number of schedules that were run. */
  readonly schedules: number
  /** The run that shows the verdict, with its steps and history. Null if there is none. */
  readonly run: RealRun | null
}

interface AnomalyPlan {
  /** The guarantees whose violation is a failure. */
  readonly claims: readonly string[]
  /** The guarantees that skipped anomalies violate. They count only in the schedules that aim at them. */
  readonly excused?: readonly string[]
  /** The maximum number of schedules. */
  readonly limit?: number | undefined
}

/** The run of one schedule. */
interface Trial {
  readonly steps: readonly ReplayedStep[]
  readonly calls: readonly SystemCall[]
  readonly observation: Observation
  /** The reason why the schedule could not be completed, or null. */
  readonly failure: string | null
  readonly seconds: number
}

/** A system without these operations cannot have their anomalies. A fault, in contrast, can happen whether or not it has a hook. */
const optionalOperations = ['scan', 'delete', 'renew']
/** The default number of schedules per anomaly if they take real time. */
const realTimeSchedules = 6

export function createKind(spec: SystemSpec): SystemKind {
  if (spec.model === 'transactions') return createStoreKind(spec)
  return spec.model === 'chubby' ? createLockKind(spec) : createReplicaSetKind(spec)
}

/** @throws UserError `bad-option` unless `claimed` names at least one guarantee, and only those of this kind of system */
export function resolveGuarantees({ guarantees }: SystemKind, claimed: string | readonly string[] | undefined): readonly string[] {
  const names = [claimed ?? []].flat().map((name) => String(name).trim().toLowerCase().replaceAll(/[ _]/g, '-'))
  const plain = guarantees.filter((name) => !name.startsWith('strong-'))
  if (names.length === 0) throw badOption(`the system claims no guarantee; set "guarantee" to one of ${plain.join(', ')}`)
  const unknown = names.find((name) => !guarantees.includes(name))
  if (unknown !== undefined) throw badOption(`unknown guarantee "${unknown}"${suggest(unknown, plain, plain.length)}`)
  return names
}

/** One check of a system. Its methods must be called within `withVirtualTime`, one at a time. */
export class SystemCheck {
  readonly name: string
  readonly kind: SystemKind
  readonly claims: readonly string[]
  readonly #spec: SystemSpec
  readonly #signal: AbortSignal | undefined
  readonly #profile: SystemProfile = { latencyMs: 0, usesFiles: false, isRemote: false }
  /** By hook, the run of its control if that failed. Null until the controls have run. */
  #failedControls: Map<string | null, Trial> | null = null
  /** Violations of the claims in schedules that did not show their own anomaly. */
  readonly #incidental = new Map<string, AnomalyResult>()

  constructor(spec: SystemSpec, claimed: string | readonly string[], signal?: AbortSignal) {
    this.name = spec.name ?? 'the system'
    this.kind = createKind(spec)
    this.claims = resolveGuarantees(this.kind, claimed)
    this.#spec = spec
    this.#signal = signal
  }

  /**
   * Replays anomalies of the catalogue. The schedule of one anomaly often shows another as well, so a violation that is not the
   * schedule's own is reported only if no row accounts for it.
   */
  async runCatalogue(anomalies: readonly KnownAnomaly[], skip: readonly string[], limit?: number): Promise<readonly AnomalyResult[]> {
    const results: AnomalyResult[] = []
    const excused = anomalies.filter(({ name }) => skip.includes(name)).map(({ violates }) => violates)
    for (const anomaly of anomalies) {
      const isForbidden = this.#forbids(this.claims, anomaly.violates)
      if (skip.includes(anomaly.name))
        results.push({ name: anomaly.name, verdict: 'skipped', isForbidden, reason: 'on request', schedules: 0, run: null })
      else results.push(await this.#runAnomaly(anomaly, { claims: this.claims, excused, limit }))
    }
    const isExplained = results.some(({ verdict, isForbidden }) => isForbidden && verdict === 'reproduced')
    return isExplained ? results : results.map((result) => this.#incidental.get(result.name) ?? result)
  }

  /** Replays a counterexample. It is reproduced if the run violates the trace's property or the claims. */
  async runTrace(replayed: Replay): Promise<AnomalyResult> {
    const { trace } = replayed
    if (trace.kind === 'path' || trace.kind === 'sometimes' || trace.loop !== undefined) throw unobservableError(trace)
    const anomaly = { ...this.kind.planTrace(replayed), name: `${trace.property} of ${trace.model}` }
    const own = await this.#runAnomaly(anomaly, { claims: [anomaly.violates, ...this.claims] })
    const result = own.verdict === 'reproduced' ? own : (this.#incidental.get(anomaly.name) ?? own)
    const run = result.run ?? this.#toRun(anomaly.name, 'not-run', result.reason, null)
    return { ...result, verdict: result.verdict === 'skipped' ? 'not-run' : result.verdict, run }
  }

  #forbids(claims: readonly string[], guarantee: string): boolean {
    return claims.some((claim) => this.kind.implies(claim, guarantee))
  }

  async #runAnomaly({ name, violates, schedules }: KnownAnomaly, { claims, excused = [], limit }: AnomalyPlan): Promise<AnomalyResult> {
    const isForbidden = this.#forbids(claims, violates)
    let count = 0
    const conclude = (verdict: AnomalyResult['verdict'], reason: string, trial: Trial | null = null): AnomalyResult => {
      return { name, verdict, isForbidden, reason, schedules: count, run: trial && this.#toRun(name, verdict, reason, trial) }
    }
    const [first] = schedules as readonly [SystemSchedule]
    const missing = this.#findMissingHook(first)
    if (missing !== null) return conclude(...missing)
    this.#failedControls ??= await this.#runControls()
    for (const [hook, trial] of this.#failedControls) {
      if (hook === null || first.steps.some(({ operation }) => operation === hook))
        return conclude('not-run', `even without contention, ${trial.failure}`, trial)
    }

    let allowed: AnomalyResult | undefined
    let prevented: AnomalyResult | undefined
    let failed: AnomalyResult | undefined
    const isRealTime = this.#profile.usesFiles || this.#profile.isRemote
    for (const schedule of schedules.slice(0, limit ?? (isRealTime ? realTimeSchedules : undefined))) {
      if (this.#signal?.aborted) return conclude('not-run', 'the run was interrupted')
      const trial = await this.#runSchedule(schedule, false)
      count++
      const own = trial.observation.findViolation(violates)
      const claimed = claims.map((claim) => trial.observation.findViolation(claim)).find((text) => text !== null)
      if (own !== null && claimed !== undefined) return { ...conclude('reproduced', claimed, trial), isForbidden: true }
      if (
        claimed !== undefined &&
        !this.#incidental.has(name) &&
        !excused.some((known) => this.#forbids(claims, known) && trial.observation.findViolation(known))
      )
        this.#incidental.set(name, { ...conclude('reproduced', claimed, trial), isForbidden: true })
      if (trial.failure !== null) {
        failed ??= conclude('not-run', trial.failure, trial)
        // Another schedule may still show the anomaly, but each might take until a timeout.
        if (isRealTime) break
      } else if (own !== null) allowed ??= { ...conclude('reproduced', own, trial), isForbidden: false }
      else prevented ??= conclude('prevented', describePrevention(trial, violates), trial)
    }
    return { ...((failed ?? allowed ?? prevented) as AnomalyResult), schedules: count }
  }

  #findMissingHook({ steps }: SystemSchedule): readonly [verdict: 'skipped' | 'not-run', reason: string] | null {
    const needs = steps.filter(({ operation }) => this.kind.controls.some(({ hook }) => hook === operation) && !this.#getHook(operation))
    const excluded = needs.find(({ operation }) => this.#getHook(operation) === null || optionalOperations.includes(operation))
    const step = excluded ?? needs[0]
    if (step === undefined) return null
    if (excluded !== undefined && step.of === undefined) return ['skipped', `the system has no "${step.operation}"`]
    const hooks = step.operation === 'cut' ? ['"cut"', '"heal"'] : [`"${step.operation}"`]
    const remedy = step.of === undefined && step.client === undefined ? `; if that cannot happen, set ${step.operation}: null` : ''
    return ['not-run', `step ${step.of ?? steps.indexOf(step) + 1} needs ${joinWithAnd(hooks)} in the adapter${remedy}`]
  }

  #getHook(name: string): unknown {
    return Reflect.get(this.#spec, name)
  }

  async #runControls(): Promise<Map<string | null, Trial>> {
    const failed = new Map<string | null, Trial>()
    for (const { hook, schedule } of this.kind.controls) {
      if (failed.has(null) || (hook !== null && !this.#getHook(hook))) continue
      const trial = await this.#runSchedule(schedule, true)
      const failure = trial.calls.map(findControlFailure).find((text) => text !== null) ?? trial.failure
      if (failure !== null) failed.set(hook, { ...trial, failure })
    }
    return failed
  }

  async #runSchedule(schedule: SystemSchedule, isControl: boolean): Promise<Trial> {
    const started = clock.now()
    const execution = new SystemExecution(this.#spec, this.#profile, isControl, this.#signal)
    let failure: string | null = null
    const recordFailure = (error: unknown): void => {
      failure ??= redactText(thrownText(error))
    }
    await this.kind.run(schedule, execution).catch(recordFailure)
    await execution.stop().catch(recordFailure)
    const { steps, calls } = execution
    return { steps, calls, observation: this.kind.observe(schedule, execution), failure, seconds: (clock.now() - started) / 1000 }
  }

  #toRun(scenario: string, verdict: AnomalyResult['verdict'], reason: string, trial: Trial | null): RealRun {
    const steps = trial?.steps ?? []
    const isDecided = verdict === 'reproduced' || verdict === 'prevented'
    const difference = steps.findIndex(({ isAllowed }) => !isAllowed)
    return linkDeprecatedMembers('RealRun', {
      target: this.name,
      scenario,
      verdict: isDecided ? verdict : ('inconclusive' as const),
      reason,
      at: verdict === 'prevented' && difference >= 0 ? difference : null,
      steps,
      history: trial?.observation.history ?? [],
      finding: isDecided ? { violated: verdict === 'reproduced', text: reason } : null,
      seconds: trial?.seconds ?? 0,
    })
  }
}

/** Replicas may refuse the final reads. An error that is no refusal is already the run's failure. */
function findControlFailure({ step, text, outcome }: SystemCall): string | null {
  if (step.client?.startsWith(auditor)) return null
  if (outcome.kind === 'error') return outcome.definite ? `"${text}" failed with ${outcomeText(outcome)}` : null
  if (outcome.kind !== 'ok') return `"${text}" never returned`
  if (step.operation === 'scan' && !['p', 'q'].every((key) => key in Object(outcome.value)))
    return `"${text}" missed a row; both bounds are inclusive`
  const isWrong = step.predicted !== undefined && String(outcome.value) !== String(step.predicted)
  return isWrong ? `"${text}" returned ${JSON.stringify(outcome.value)} after ${step.predicted} was written` : null
}

function describePrevention({ steps, calls }: Trial, guarantee: string): string {
  const pending = calls.filter(({ outcome }) => outcome.kind === 'blocked').map(({ text }) => `"${text}"`)
  const difference = findLastStepMismatch(steps.slice(0, steps.findIndex(({ isAllowed }) => !isAllowed) + 1))
  const note = pending.length > 0 ? `${joinWithAnd(pending)} still waited at the end` : difference?.reason
  return `${guarantee} holds${note === undefined ? '' : `; ${note}`}`
}

/** Replays anomalies on a user's system, and decides their verdicts from what its clients observed. */
import { clock } from '../../core/clock.ts'
import { linkDeprecatedMembers } from '../../core/deprecated-members.ts'
import { badOption, thrownText } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { seeded } from '../../core/random.ts'
import { redactText } from '../../core/redact.ts'
import { removalCandidates } from '../../core/shrink.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import type { Replay } from '../document/replay.ts'
import { auditor } from '../replay/quorum/check-siblings.ts'
import { findLastStepMismatch, outcomeText, type RealRun } from '../replay/replayer.ts'
import type { ReplayedStep } from '../replay/scenario.ts'
import type { SystemSpec } from './contract.ts'
import { SystemExecution, type SystemProfile } from './execution.ts'
import { createLockKind } from './lock.ts'
import { createReplicaSetKind } from './replica-set.ts'
import type { KnownAnomaly, Observation, ScheduleGenerator, SystemCall, SystemSchedule } from './schedule.ts'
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
  /** The claim that a schedule violated, if the claim does not list this anomaly, or the schedule showed another. */
  readonly violatedClaim?: string
  /** A one-sentence explanation of the verdict. */
  readonly reason: string
  /** The number of schedules that were run. */
  readonly schedules: number
  /** The run that shows the verdict, with its steps and history. Null if there is none. */
  readonly run: RealRun | null
}

/** The settings with which the schedules of an anomaly are run and judged. */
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

interface FailedTrial extends Trial {
  readonly failure: string
}

interface ClaimViolation {
  readonly claim: string
  readonly reason: string
}

/** The operations whose anomalies are skipped if a system lacks them. A fault, in contrast, can happen whether or not it has a hook. */
const optionalOperations = ['scan', 'delete', 'renew', 'expireWaiter']
/** The default number of schedules per anomaly if they take real time. */
const realTimeSchedules = 6

/** The name of the last entry of every catalogue. */
export const randomSchedules = 'random-schedules'

export function createKind(spec: SystemSpec): SystemKind {
  if (spec.model === 'transactions') return createStoreKind(spec)
  return spec.model === 'chubby' ? createLockKind(spec) : createReplicaSetKind(spec)
}

/**
 * Returns the claimed guarantees as a list.
 * @throws UserError `bad-option` unless `claimed` names at least one guarantee, and only those of this kind of system
 */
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
  #failedControls: Map<string | null, FailedTrial> | null = null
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
  async runCatalogue(only: readonly string[], skip: readonly string[], limit?: number): Promise<readonly AnomalyResult[]> {
    const anomalies = this.kind.listAnomalies()
    const skipped = anomalies.filter(({ name, violates }) => skip.includes(name) && this.#forbids(this.claims, violates))
    const plan = { claims: this.claims, excused: skipped.map(({ violates }) => violates), limit }
    const results: AnomalyResult[] = []
    for (const anomaly of anomalies.filter(({ name }) => only.includes(name))) {
      const isForbidden = this.#forbids(this.claims, anomaly.violates)
      if (skip.includes(anomaly.name)) results.push({ ...this.#toResult(anomaly.name, 'skipped', 'on request'), isForbidden })
      else results.push(await this.#runAnomaly(anomaly, plan))
    }
    const isExplained = results.some(({ verdict, isForbidden }) => isForbidden && verdict === 'reproduced')
    if (only.includes(randomSchedules)) {
      if (skip.includes(randomSchedules)) results.push(this.#toResult(randomSchedules, 'skipped', 'on request'))
      else if (isExplained || this.#incidental.size > 0)
        results.push(this.#toResult(randomSchedules, 'skipped', 'the claim is already violated'))
      else results.push(await this.#runRandomSchedules(plan))
    }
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
    return { ...result, run }
  }

  #forbids(claims: readonly string[], guarantee: string): boolean {
    return claims.some((claim) => this.kind.implies(claim, guarantee))
  }

  get #isRealTime(): boolean {
    return this.#profile.usesFiles || this.#profile.isRemote
  }

  async #runAnomaly({ name, violates, schedules, omits }: KnownAnomaly, plan: AnomalyPlan): Promise<AnomalyResult> {
    const isForbidden = this.#forbids(plan.claims, violates)
    let count = 0
    const conclude = (verdict: AnomalyResult['verdict'], reason: string, trial: Trial | null = null): AnomalyResult => {
      return { ...this.#toResult(name, verdict, reason, trial, count), isForbidden }
    }
    const failedControls = await this.#runControls()
    let allowed: AnomalyResult | undefined
    let prevented: AnomalyResult | undefined
    let failed: AnomalyResult | undefined
    let skipped: AnomalyResult | undefined
    for (const schedule of schedules) {
      if (count === (plan.limit ?? (this.#isRealTime ? realTimeSchedules : undefined))) break
      if (this.#signal?.aborted) return conclude('not-run', 'the run was interrupted')
      const missing = this.#findMissingHook(schedule)
      if (missing !== null) {
        if (missing[0] === 'skipped') skipped ??= conclude(...missing)
        else if (isForbidden) failed ??= conclude(...missing)
        else skipped ??= conclude('skipped', 'the claim allows it')
        continue
      }
      const control = failedControls.get(null) ?? schedule.steps.map(({ operation }) => failedControls.get(operation)).find(Boolean)
      if (control !== undefined) return conclude('not-run', control.failure, control)

      const trial = await this.#runSchedule(schedule, false)
      count++
      const own = trial.observation.findViolation(violates)
      const violation = findViolatedClaim(trial, own === null ? plan : { claims: plan.claims })
      if (violation !== null) {
        const result = this.#toResult(name, 'reproduced', violation.reason, trial, count)
        const explained = { ...result, violatedClaim: violation.claim }
        if (own !== null) return isForbidden ? result : explained
        if (!this.#incidental.has(name)) this.#incidental.set(name, explained)
      }
      if (trial.failure !== null) {
        failed ??= conclude('not-run', trial.failure, trial)
        // Another schedule may still show the anomaly, but each might take until a timeout.
        if (this.#isRealTime) break
      } else if (own !== null) allowed ??= { ...conclude('reproduced', own, trial), isForbidden: false }
      else if (omits !== undefined)
        failed ??= conclude('not-run', `the trace has ${omits}, which an adapter cannot cause; use a node driver`, trial)
      else prevented ??= conclude('prevented', describePrevention(trial, violates), trial)
    }
    return { ...((failed ?? allowed ?? prevented ?? skipped) as AnomalyResult), schedules: count }
  }

  /**
   * Looks for a violation in random schedules. The seed is fixed, so every check runs the same schedules, and a higher limit only adds
   * more.
   */
  async #runRandomSchedules(plan: AnomalyPlan): Promise<AnomalyResult> {
    const [control] = (await this.#runControls()).values()
    if (control !== undefined) return this.#toResult(randomSchedules, 'not-run', control.failure, control)
    const generator = this.kind.createGenerator(this.kind.hooks.filter((name) => this.#getHook(name)))
    const total = plan.limit ?? (this.#isRealTime ? realTimeSchedules : generator.count)
    const drawBelow = seeded(1)
    for (let count = 1; count <= total; count++) {
      const drawn = generator.draw(drawBelow)
      const trial = await this.#runDrawn(drawn, generator)
      if (findViolatedClaim(trial, plan) !== null) {
        const shrunk = (await this.#shrink(drawn, generator, plan)) ?? trial
        const { reason } = findViolatedClaim(shrunk, plan) as ClaimViolation
        return this.#toResult(randomSchedules, 'reproduced', reason, shrunk, count)
      }
      if (trial.failure !== null) return this.#toResult(randomSchedules, 'not-run', trial.failure, trial, count)
    }
    return this.#toResult(randomSchedules, 'prevented', `no schedule violated ${joinWithAnd(plan.claims)}`, null, total)
  }

  #runDrawn(drawn: SystemSchedule, generator: ScheduleGenerator): Promise<Trial> {
    return this.#runSchedule({ ...drawn, steps: generator.repair(drawn.steps), isRandom: true }, false)
  }

  /** Removes steps for as long as a claim stays violated. Returns the last such run, or null if every step is needed. */
  async #shrink(drawn: SystemSchedule, generator: ScheduleGenerator, plan: AnomalyPlan): Promise<Trial | null> {
    let { steps } = drawn
    let shrunk: Trial | null = null
    const ranges = removalCandidates(steps.length)
    for (let range = ranges.next(); !range.done && !this.#signal?.aborted; range = ranges.next(steps.length)) {
      const kept = [...steps.slice(0, range.value.from), ...steps.slice(range.value.to)]
      const trial = await this.#runDrawn({ ...drawn, steps: kept }, generator)
      if (findViolatedClaim(trial, plan) === null) continue
      steps = kept
      shrunk = trial
    }
    return shrunk
  }

  #findMissingHook({ steps }: SystemSchedule): readonly [verdict: 'skipped' | 'not-run', reason: string] | null {
    const needs = steps.filter(({ operation }) => this.kind.hooks.includes(operation) && !this.#getHook(operation))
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

  /** Runs the controls on the first call, and returns those that failed. */
  async #runControls(): Promise<ReadonlyMap<string | null, FailedTrial>> {
    if (this.#failedControls !== null) return this.#failedControls
    const failed = new Map<string | null, FailedTrial>()
    for (const { hook, schedule, allowsRefusals, diagnose } of this.kind.controls) {
      if (failed.has(null) || failed.has(hook) || this.#findMissingHook(schedule) !== null) continue
      const trial = await this.#runSchedule(schedule, !allowsRefusals)
      const symptom = allowsRefusals ? null : (trial.calls.map(findControlFailure).find((text) => text !== null) ?? trial.failure)
      const failure = diagnose?.(trial.calls) ?? (symptom === null ? null : `even without contention, ${symptom}`)
      if (failure !== null) failed.set(hook, { ...trial, failure })
    }
    this.#failedControls = failed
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

  #toResult(name: string, verdict: AnomalyResult['verdict'], reason: string, trial: Trial | null = null, schedules = 0): AnomalyResult {
    return { name, verdict, isForbidden: true, reason, schedules, run: trial && this.#toRun(name, verdict, reason, trial) }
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

/** Returns the first claim that a run violates, or null if there is none or a skipped anomaly accounts for it. */
function findViolatedClaim({ observation }: Trial, { claims, excused = [] }: AnomalyPlan): ClaimViolation | null {
  for (const claim of claims) {
    const reason = observation.findViolation(claim)
    if (reason !== null) return excused.some((guarantee) => observation.findViolation(guarantee) !== null) ? null : { claim, reason }
  }
  return null
}

/**
 * Describes what went wrong with a call of a control run, or returns null. Replicas may refuse the final reads. An error that is no
 * refusal is already the run's failure.
 */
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

/** Collects what the runs of a search have covered, and turns that into the result of a pass, with its gaps, scope and warnings. */

import { acceptGaps, formatCaveats, mergeCaveats, summarize } from '../core/caveats.ts'
import { badOption, thrownText } from '../core/errors.ts'
import { createGap, describeGap, type Gap } from '../core/gaps.ts'
import { redact } from '../core/redact.ts'
import { redactCause } from '../core/redact-error.ts'
import { plural } from '../core/text/quantities.ts'
import { uncomparedReplicas } from '../properties/review/objects.ts'
import { keyValue } from '../properties/specs/key-value.ts'
import { type ClusterConsistency, resolveConsistency } from './consistency-options.ts'
import {
  type BatchCoverage,
  type Coverage,
  createCoverage,
  explainUntestedLevel,
  explainVacuity,
  type LevelsCoverage,
  mergeLevels,
} from './coverage.ts'
import { type CallChoice, type ClusterFaultKind, isUnannounced } from './engine/plan.ts'
import { addRun, describeSample } from './engine/sample.ts'
import { explainExpiry } from './expiry.ts'
import { callsSettle, nameBlockedCall } from './final-calls.ts'
import type { ClusterResult } from './options.ts'
import type { PropertyProbe } from './property-probe.ts'
import { isUnguardedDatabase } from './sandbox/real-addons.ts'
import { describeTrials } from './trials/coverage.ts'
import type { Trial, TrialFault } from './trials/trials.ts'
import type { ClusterTest, UserWorkload } from './user-workload.ts'

/** The number of runs below which the default time limit leaves a gap, unless every trial has been made. Most bugs of the corpus need no more. */
export const minRuns = 100

/** The facts about a series of steered runs from which a pass is judged. */
export interface SteeringCoverage {
  readonly tested: readonly string[]
  /** The other properties, each with the reason. */
  readonly untested: ReadonlyMap<string, string>
  /** The calls that were made and never succeeded, each with the reason. */
  readonly failingCalls: ReadonlyMap<string, string>
  /** Sentences about the scope of the runs. */
  readonly scope: readonly string[]
  readonly gaps: readonly Gap[]
  readonly warnings: readonly string[]
}

/** Adds a warning for each entry of `accept` that names no gap or finding of the result, and no native database. */
export function warnOfUnusedEntries(result: ClusterResult, accept: readonly string[] = []): ClusterResult {
  const used = [...result.accepted, ...(hasUncaughtError(result.accepted) ? ['noFailure'] : [])]
  const names = accept.filter((entry) => !isUnguardedDatabase(entry) && !used.includes(entry))
  const { warnings } = acceptGaps({ gaps: result.gaps }, names, true)
  return { ...result, warnings: [...result.warnings, ...warnings], summary: [result.summary, ...formatCaveats({ warnings })].join('\n  ') }
}

/** The name of any other finding is a single word. */
function hasUncaughtError(findings: readonly string[]): boolean {
  return findings.some((name) => name.includes(' throws '))
}

export class SampleReview {
  /** All trials of the check, whether or not they have been made. */
  trials: readonly Trial[] = []
  readonly warnings: Set<string> = new Set()
  readonly #test: ClusterTest
  readonly #nodes: number
  readonly #faults: readonly ClusterFaultKind[]
  readonly #consistency: ClusterConsistency | undefined
  /** A sentence about the calls that `consistency` does not check, if there are any. */
  readonly #omissions: readonly string[]
  readonly #gaps: Gap[] = []
  #coverage: Coverage
  /** The options that no batch of a campaign has used. Otherwise the host knows them. */
  #unusedOptions: readonly string[] | undefined

  constructor(test: ClusterTest, nodes: number, faults: readonly ClusterFaultKind[]) {
    const { calls = {}, linearizable } = test.options
    this.#test = test
    this.#nodes = nodes
    this.#faults = faults
    this.#consistency = resolveConsistency(test.options)
    this.#coverage = createCoverage(faults)
    const spec = this.#consistency?.spec
    const outside = Object.keys(calls).filter((name) => spec !== undefined && !Object.hasOwn(spec.operations, name))
    const omission = `ignores ${outside.join(', ')}, which ${spec?.name} does not define.`
    this.#omissions = outside.length === 0 ? [] : [`The option ${linearizable === undefined ? 'consistency' : 'linearizable'} ${omission}`]
  }

  get runs(): number {
    return this.#coverage.sample.runs
  }

  /** Whether the check is inconclusive for its few runs. */
  get hasTooFewRuns(): boolean {
    const { gaps } = acceptGaps({ gaps: this.#gaps }, this.#test.options.accept, false)
    return gaps.some(({ name, isAccepted }) => name === 'too-few-runs' && !isAccepted)
  }

  addRun({ simulator, history, monitor, hasStoredData, shutdownListeners }: UserWorkload): void {
    const unstopped = shutdownListeners
      .filter(({ spared }) => spared.includes('stop') || !this.#faults.includes('stop'))
      .map(({ program }) => `${program} listens for SIGTERM, but no fault sent it; list 'stop' in faults to test its shutdown.`)
    for (const note of [...simulator.notes, ...unstopped]) if (!this.#coverage.notes.includes(note)) this.#coverage.notes.push(note)
    this.#coverage.hasStoredData ||= hasStoredData
    this.#coverage.hasStartedTimer ||= simulator.timersMs.length > 0
    if (simulator.isCutShort) this.#coverage.runsCutShort++
    addRun(this.#coverage.sample, simulator, history.records.values())
    const { errors, acceptedCalls, exercised } = this.#coverage
    for (const name of monitor?.exercised ?? []) if (!exercised.includes(name)) exercised.push(name)
    for (const { name, error, outcome, isRefused } of history.records.values()) {
      if (error !== undefined) errors[name] = error
      if (outcome === 'ok' && !isRefused && !acceptedCalls.includes(name)) acceptedCalls.push(name)
    }
  }

  addRandomRun(run: UserWorkload): void {
    this.addRun(run)
    this.#coverage.randomRuns++
  }

  addTrial(run: UserWorkload, fault: TrialFault): void {
    const { effectiveSteps, recovery, isCutShort } = run.simulator
    const { trials } = this.#coverage
    const { eventually, consistency } = this.#test.options
    this.addRun(run)
    trials.made++
    if (isCutShort || ![...effectiveSteps].some((step) => step.kind !== 'call' && isUnannounced(step))) trials.missed++
    else if ((eventually ?? consistency) !== undefined)
      trials.recoveryMs[fault] = Math.max(trials.recoveryMs[fault] ?? 0, recovery.longestMs.any)
  }

  addAcceptedFinding(name: string): void {
    if (!this.#coverage.acceptedFindings.includes(name)) this.#coverage.acceptedFindings.push(name)
  }

  /** Records a call that is not required to settle. */
  addBlockingCall(name: string, isAccepted: boolean): void {
    const note = `${name} can wait forever even without faults, so it was not required to settle.`
    if (isAccepted) this.addAcceptedFinding(nameBlockedCall(name))
    else if (!this.#coverage.notes.includes(note)) this.#coverage.notes.push(note)
  }

  addLevels(levels: LevelsCoverage): void {
    this.#coverage.levels = mergeLevels(this.#coverage.levels, levels)
  }

  /**
   * Records that a time limit has ended the sample.
   * @param isEnumerated whether there are trials, and all have been made
   */
  addTimeLimit(isEnumerated: boolean): void {
    const runs = plural(this.runs, 'run')
    const { notes, sample } = this.#coverage
    const messages = plural(Math.round(sample.messages / this.runs), 'message')
    const load = this.#test.host.roles?.some(({ isServer }) => isServer)
      ? `, of ${messages} each; longer intervals between polls make them faster`
      : ''
    if (this.#test.options.timeMs !== undefined) notes.push(`The time limit ended the check after ${runs}.`)
    else if (this.runs < minRuns && !isEnumerated)
      this.#gaps.push(createGap('too-few-runs', { cause: `The default time limit allowed only ${runs}${load}.` }))
    else notes.push('The search stopped at its default time limit. Give runs for a sample that is the same on every machine.')
  }

  /** Returns the coverage of a batch of a campaign. */
  exportCoverage(): BatchCoverage {
    const { host, sandbox } = this.#test
    return {
      ...this.#coverage,
      errors: Object.fromEntries(Object.entries(this.#coverage.errors).map(([name, error]) => [name, thrownText(error)])),
      notes: [...this.#coverage.notes, ...sandbox.untested, ...(host.listUntested?.() ?? [])],
      gaps: host.listGaps?.() ?? [],
      warnings: [...this.warnings, ...(host.listWarnings?.() ?? [])],
      unusedOptions: host.listUnusedOptions?.() ?? [],
      addresses: sandbox.unbound.exportFindings(),
    }
  }

  /** Replaces the coverage with that of a whole campaign. */
  importCoverage(total: BatchCoverage): void {
    this.#coverage = total
    this.#gaps.push(...total.gaps)
    this.#unusedOptions = total.unusedOptions
    for (const warning of total.warnings) this.warnings.add(warning)
    this.#test.sandbox.unbound.importFindings(total.addresses)
  }

  /** Returns the notes for the report of a violation. */
  listNotes({ consistency, simulator, history }: UserWorkload): string[] {
    const { untested, unbound } = this.#test.sandbox
    const isOfMap =
      this.#consistency?.spec.name === keyValue.name && this.#consistency.levels.some((level) => level === simulator.violation?.property)
    const expiry = isOfMap ? explainExpiry(simulator, history.events) : []
    const realClocks = (this.#test.host.listGaps?.() ?? []).filter(({ name }) => name === 'real-clock').map(describeGap)
    return [
      ...expiry,
      ...realClocks,
      ...this.warnings,
      ...(this.#test.host.listWarnings?.() ?? []),
      ...unbound.explain(),
      ...untested,
      ...this.#omissions,
      ...(consistency?.warnings ?? []),
    ]
  }

  /** @throws UserError `bad-option` if a call has never succeeded, or a level of `consistency` has never applied */
  requireCallsAndLevels(calls: readonly CallChoice[]): void {
    for (const { name } of calls) {
      const { ok = 0, fail = 0, info = 0 } = this.#coverage.sample.calls[name] ?? {}
      if (ok > 0) continue
      const cause = this.#coverage.errors[name]
      const reason = cause === undefined ? 'it never returned' : `its last error was ${String(cause)}`
      const remedy = fail + info === 0 ? 'raise runs' : reason + this.#advise('fix the call or the nodes')
      const message = `the call ${name} never succeeded in ${plural(fail + info, 'attempt')}, so it was not tested: ${remedy}`
      throw Object.assign(badOption(`checkCluster: ${message}`), { cause: redactCause(cause) })
    }
    for (const level of this.#test.options.consistency?.levels ?? []) {
      const reason = explainVacuity(this.#coverage.levels[level])
      if (reason !== null)
        throw badOption(
          `checkCluster: ${level} applied in no run, so it was not tested: ${reason}${this.#advise('change the calls, or remove the level')}`,
        )
    }
  }

  /**
   * Returns the result of a whole sample.
   * @param gaps those that the search has found itself
   * @param remarks further sentences for the summary
   * @throws UserError `bad-option` if nothing was tested
   */
  conclude(probe: PropertyProbe, gaps: readonly Gap[], remarks: readonly string[]): ClusterResult {
    if (this.#coverage.sample.messages === 0 && this.#nodes > 1)
      this.#coverage.notes.push('The nodes exchanged no message, so no protocol was tested.')
    if (this.#faults.includes('lag') && !this.#faults.includes('failover'))
      this.#coverage.notes.push("No replica took over from its primary; list 'failover' in faults to test that.")
    const untested = this.#explainUntested(probe.listUntested())
    const misspellings = probe.listGaps()
    if (misspellings.length === 0) this.#requireActivity(untested)
    this.#gaps.push(...gaps, ...misspellings, ...this.#listRefusalGaps(), ...this.#listPropertyGaps(untested))
    return this.summarize(remarks, untested)
  }

  concludeSteering(remarks: readonly string[]): SteeringCoverage {
    const { errors, sample, acceptedCalls } = this.#coverage
    const failing = Object.entries(sample.calls).filter(([name]) => !acceptedCalls.includes(name))
    const explain = (name: string, ok: number): string =>
      ok > 0 ? 'every result looks like a refusal' : name in errors ? thrownText(errors[name]) : 'it never returned'
    const untested = this.#explainUntested([])
    const { gaps, warnings } = this.summarize(remarks, untested)
    return {
      tested: this.#listProperties().filter((name) => !untested.has(name)),
      untested,
      failingCalls: new Map(failing.map(([name, { ok }]) => [name, explain(name, ok)])),
      scope: this.#listScope(),
      gaps,
      warnings,
    }
  }

  /** Returns the result of the runs so far, without requiring that they have tested anything. */
  summarize(remarks: readonly string[], reasons: ReadonlyMap<string, string> = this.#explainUntested([])): ClusterResult {
    const { options, host, sandbox } = this.#test
    const histories = mergeCaveats(Object.values(this.#coverage.levels))
    const scope = histories.untested.filter((text) => text !== uncomparedReplicas)
    const gaps = [...sandbox.unbound.listGaps(), ...(host.listGaps?.() ?? []), ...histories.gaps, ...this.#gaps]
    const { sample, trials, randomRuns, acceptedFindings: accepted } = this.#coverage
    const hasFinalCalls = host.roles !== undefined && randomRuns > 0 && Object.keys(options.calls ?? {}).length > 0
    const settles = hasFinalCalls && !accepted.some((name) => name.startsWith(callsSettle))
    const names = [...this.#listProperties(), ...(settles ? [callsSettle] : []), ...(hasUncaughtError(accepted) ? [] : ['noFailure'])]
    const [verdict = '', ...counts] = describeSample(sample)
    const unusedOptions = this.#unusedOptions ?? host.listUnusedOptions?.() ?? []
    const warnings = [...new Set([...this.warnings, ...(host.listWarnings?.() ?? [])]), ...histories.warnings, ...unusedOptions]
    const lines = [
      verdict,
      ...describeTrials(trials, this.trials, randomRuns),
      ...counts,
      `Held in every run of ${plural(this.#nodes, 'node')}: ${names.filter((name) => !reasons.has(name)).join(', ') || 'nothing'}.`,
      ...accepted.toSorted().map((name) => `accepted finding: ${name}`),
      ...[...reasons]
        .map(([name, reason]) => `${name} was not tested: ${reason}.`)
        .filter((line) => !gaps.some(({ cause }) => cause === line)),
      ...new Set([...this.#listScope(), ...scope, ...this.#coverage.notes.toSorted()]),
    ]
    if (scope.length < histories.untested.length) lines.push('Only one node made final reads, so no replicas were compared.')
    return {
      ...this.#coverage.sample,
      ...summarize([...lines, ...remarks], acceptGaps({ gaps, warnings }, options.accept, false)),
      untested: [...reasons.keys()],
      accepted: accepted.map((name) => redact(name)),
    }
  }

  /** Untested properties alone do not make a check empty: one that reads a flag such as `isCorrupt` never sees a change in correct nodes. */
  #requireActivity(untested: ReadonlyMap<string, string>): void {
    const properties = this.#listProperties()
    const hasLocalWork =
      Object.keys(this.#test.options.calls ?? {}).length > 0 ||
      this.#coverage.hasStartedTimer ||
      (this.#test.host.roles !== undefined && this.#coverage.hasStoredData)
    const needsNoNetwork = this.#nodes === 1 || this.#coverage.hasStoredData || properties.length === 0
    if (this.#coverage.sample.messages > 0 || properties.some((name) => !untested.has(name)) || (hasLocalWork && needsNoNetwork)) return
    const reasons = [...untested].map(([name, reason]) => `${name} was not tested (${reason})`).join(', ') || 'there is no call or property'
    const remedy = 'connect the nodes to send and onMessage or to sockets, and give calls that change what the properties read'
    throw badOption(`checkCluster: nothing was tested: the nodes exchanged no message, and ${reasons}${this.#advise(remedy)}`)
  }

  /** Returns the end of an error message: a remedy, or the unbound addresses, which are then the likelier cause. */
  #advise(remedy: string): string {
    const findings = this.#test.sandbox.unbound.explain()
    return findings.length === 0 ? `; ${remedy}` : `. ${findings.join(' ')}`
  }

  /** Returns the properties that were not tested, each with the reason. */
  #explainUntested(unchanged: readonly string[]): Map<string, string> {
    const { eventually } = this.#test.options
    const reasons = new Map(unchanged.map((name) => [name, 'nothing that it reads was seen to change']))
    for (const level of this.#consistency?.levels ?? []) {
      const reason = explainUntestedLevel(this.#coverage.levels[level])
      if (reason !== null) reasons.set(level, reason)
    }
    if (this.#coverage.runsCutShort === this.#coverage.sample.runs)
      for (const name in eventually) reasons.set(name, 'every run reached maxEvents')
    for (const [name, reason] of Object.entries(this.#test.host.monitor?.properties ?? {}))
      if (reason !== null && !this.#coverage.exercised.includes(name)) reasons.set(name, reason)
    return reasons
  }

  /** Returns the gaps of the calls that have returned only refusals, which count as successes in a history. */
  #listRefusalGaps(): Gap[] {
    const { sample, acceptedCalls } = this.#coverage
    const refused = Object.keys(sample.calls).filter((name) => !acceptedCalls.includes(name))
    const remedy = 'Correct the calls or the nodes, so that some succeed.'
    if (refused.length > 0 && acceptedCalls.length === 0)
      return [createGap('nothing-ran', { cause: 'Every result of every call looks like a refusal.', remedy })]
    return refused
      .sort()
      .map((subject) => createGap('always-refused', { subject, cause: `Every result of ${subject} looks like a refusal.`, remedy }))
  }

  /** Returns the gaps of the untested properties that could not have failed. The others may only have held without a change. */
  #listPropertyGaps(reasons: ReadonlyMap<string, string>): Gap[] {
    const { options, host } = this.#test
    const { levels, exercised, runsCutShort, sample } = this.#coverage
    const remedies = new Map<string, string>()
    for (const [level, { hasHeld, undecided }] of Object.entries(levels))
      if (!hasHeld) remedies.set(level, undecided === undefined ? 'Add a call that reads.' : 'Test fewer calls or faults together.')
    if (runsCutShort === sample.runs && options.maxEvents === undefined)
      for (const name in options.eventually) remedies.set(name, 'Raise maxEvents, or lengthen the timers of the nodes.')
    // A protocol's first property needs the least progress, so it stands for the others.
    const first = Object.keys(host.monitor?.properties ?? {}).find((name) => reasons.has(name))
    if (first !== undefined && exercised.every((name) => host.monitor?.properties[name] === null))
      remedies.set(first, 'Check the transport, and the state that the nodes show.')
    return [...remedies].map(([subject, remedy]) =>
      createGap('untested-property', { subject, cause: `${subject} was not tested: ${reasons.get(subject)}.`, remedy }),
    )
  }

  /** Returns sentences about the calls, I/O and runs that the properties have not covered. */
  #listScope(): string[] {
    const { runsCutShort } = this.#coverage
    const cutShort = runsCutShort === 0 ? [] : [`${plural(runsCutShort, 'run')} reached maxEvents and ended without a check of eventually.`]
    return [...this.#omissions, ...this.#test.sandbox.untested, ...(this.#test.host.listUntested?.() ?? []), ...cutShort]
  }

  #listProperties(): string[] {
    const { always, eventually } = this.#test.options
    const monitored = Object.entries(this.#test.host.monitor?.properties ?? {}).filter(
      ([name, reason]) => reason !== null || this.#coverage.exercised.includes(name),
    )
    return [
      ...new Set([...Object.keys({ ...Object.fromEntries(monitored), ...always, ...eventually }), ...(this.#consistency?.levels ?? [])]),
    ]
  }
}

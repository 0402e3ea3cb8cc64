/** Collects what the runs of a search have covered, and turns that into the result of a pass. */

import { inspect, types } from 'node:util'
import {
  acceptGaps,
  CaveatLog,
  type Caveats,
  describeOpenGaps,
  enforceFailOnWarning,
  formatCaveats,
  type MergedCaveats,
  printCaveats,
  type SharedCheckResult,
  summarize,
} from '../core/caveats.ts'
import { badOption } from '../core/errors.ts'
import { createGap, describeGap, type Gap } from '../core/gaps.ts'
import { redact } from '../core/redact.ts'
import { joinWithAnd, plural } from '../core/text/quantities.ts'
import { clip } from '../core/text/text.ts'
import { probeHost } from '../runtime/host.ts'
import type { RequestGuard } from './adapters/http/request-guard.ts'
import { SharedConnections } from './adapters/shared-connections.ts'
import type { AnyRaceOptions, RaceSearchResult } from './options.ts'
import type { FirstUseWork } from './oracle/first-use.ts'
import { isJsonObject } from './oracle/outcome.ts'
import { recordCallStart } from './oracle/real-time-order.ts'
import { isAcknowledgement, isRejection } from './oracle/refusal.ts'
import type { SerialOracle } from './oracle/serial-oracle.ts'
import { faultKinds, type RaceFaultKind } from './scheduler/faults.ts'
import type { ManagedRun, OperationTarget } from './scheduler/run.ts'

const missingOpportunities: Readonly<Record<RaceFaultKind, string>> = {
  crash: 'no operation fits it',
  lostReply: 'no operation outside a transaction fits it',
  duplicate: 'no call fits it',
  replicaLag: 'no query that fits it ran on a read-only connection after a commit',
}

const unfitReplay = 'The replay string does not fit this code, so the whole search ran; remove replay.'

type CaveatOptions = Pick<AnyRaceOptions, 'check' | 'observe' | 'replay' | 'separate'>

/** The blind spots that the scheduler and the adapters have recorded in the runs of a search. */
export class RunCaveats {
  readonly notes: Set<string> = new Set()
  /** Sentences about the schedules that a search leaves out by design. */
  readonly untested: Set<string> = new Set()
  /** Sentences about the limits of the search's scope that the user may not expect. A pass lists them in `untested`, and prints them. */
  readonly assumptions: Set<string> = new Set()
  readonly warnings: Set<string> = new Set()
  readonly #gaps: CaveatLog = new CaveatLog()
  readonly uncontrolled: Set<string> = new Set()
  /** Whether only the schedule of the option `replay` runs. */
  protected isReplay: boolean
  readonly #options: CaveatOptions
  readonly #wrapper: string
  readonly #unseen: Set<string> = new Set()
  readonly #connections: SharedConnections = new SharedConnections()

  /** @param wrapper the function that makes I/O an operation */
  constructor(options: CaveatOptions, wrapper: 'controlled' | 'schedule' = 'controlled') {
    this.#options = options
    this.#wrapper = wrapper
    this.isReplay = options.replay !== undefined
  }

  /** Records that the whole search runs in place of a replay. */
  abandonReplay(): void {
    this.isReplay = false
    this.warnings.add(unfitReplay)
  }

  /** Returns the note for the report of a race, if the replay was abandoned. */
  listReplayNotes(): string[] {
    return this.warnings.has(unfitReplay) ? [unfitReplay] : []
  }

  add(run: ManagedRun): void {
    const { check, observe, separate } = this.#options
    // A single schedule cannot show that a pool has no other connection.
    if (!this.isReplay && !separate) this.#connections.add(run)
    for (const note of run.notes) this.notes.add(note)
    for (const sentence of run.untested) this.untested.add(sentence)
    if (run.callClock.hasStrayReading)
      this.untested.add(
        `${run.callClock.mockOffsetMs === undefined ? 'Virtual time has passed' : 'The test has mocked Date'}, so the application's dates were not in order with any that the database took from its real clock.`,
      )
    for (const assumption of run.assumptions) this.assumptions.add(assumption)
    for (const gap of run.gaps) this.addGap(gap)
    for (const warning of run.warnings) this.warnings.add(warning)
    for (const io of run.uncontrolled) this.uncontrolled.add(io)
    // The user's own functions do not depend on snapshots.
    if (check === undefined && observe === undefined) for (const data of run.unseen) this.#unseen.add(data)
  }

  addGap(gap: Gap): void {
    this.#gaps.addGap(gap)
  }

  /**
   * Returns the gaps of the runs so far.
   * @param alsoUnseen further writes that were not compared, as noun phrases
   */
  listGaps(alsoUnseen: readonly string[] = []): Gap[] {
    const gaps = [...this.#gaps.list().gaps, ...this.#connections.listGaps()]
    const cause = `The order of this I/O was not controlled: ${[...this.uncontrolled].join(', ')}.`
    if (this.uncontrolled.size > 0)
      gaps.push(
        createGap('not-reordered', {
          cause,
          remedy: `Wrap an unknown client's functions in ${this.#wrapper}(); for a supported one, see docs/reference/race-clients.md#limits.`,
        }),
      )
    const unseen = [...this.#unseen, ...alsoUnseen]
    const remedy = this.#options.observe === undefined ? 'Give check or observe.' : 'Give check.'
    if (unseen.length > 0) gaps.push(createGap('not-compared', { cause: `These writes were not compared: ${unseen.join(', ')}.`, remedy }))
    return gaps
  }

  listUntested(): string[] {
    return [...this.untested, ...this.#connections.listUntested()]
  }
}

/**
 * Builds the shared members of the result of a search that has found no race, and prints its accepted gaps and its warnings, since few
 * tests read the result.
 * @param printed the entries of `untested` that are printed too
 * @throws Error if a gap is not accepted, or `failOnWarning` is not met
 */
export function concludeSearch(
  verdict: string,
  caveats: MergedCaveats,
  printed: readonly string[],
  options: { readonly accept?: readonly (string | RegExp)[] | undefined } & Pick<AnyRaceOptions, 'failOnWarning'>,
): SharedCheckResult {
  // A pattern for findings could match a gap by accident.
  const names = options.accept?.filter((entry) => typeof entry === 'string')
  const shared = summarize([verdict], acceptGaps(caveats, names, false))
  const reason = describeOpenGaps(shared)
  if (reason !== null) throw createGapError(reason, shared)
  enforceFailOnWarning('checkRaces', shared, options)
  printCaveats('checkRaces', { ...shared, untested: printed })
  return shared
}

/** Returns the error of an inconclusive search. */
export function createGapError(reason: string, caveats: Caveats): Error {
  return new Error([`checkRaces: inconclusive: ${reason}`, ...formatCaveats(caveats)].join('\n  '))
}

/** The coverage of a search of `calls`. */
export class SearchCoverage extends RunCaveats {
  readonly #options: AnyRaceOptions
  readonly #guard: RequestGuard
  readonly #offeredFaults: Set<RaceFaultKind> = new Set()
  readonly #reached: Set<OperationTarget> = new Set()
  #hasSkippedTimer = false
  /** Whether background work has sent an operation. */
  #hasWorker = false
  #hasRequests = false
  #hasSeveralRequests = false
  /** Whether a call has awaited anything, even if that was no scheduling point. */
  #hasAwaited = false
  /** The first HTTP request that got an error status, as a sentence. It is meaningful only if no other operation was reached. */
  #refusedRequest: string | undefined

  constructor(options: AnyRaceOptions, guard: RequestGuard) {
    super(options)
    this.#guard = guard
    this.#options = options
  }

  /** Returns the calls, wrapped to record when they start and whether they await anything. */
  watchCalls(): AnyRaceOptions['calls'] {
    const watch = (call: (app: unknown) => unknown) => (app: unknown) => {
      recordCallStart()
      const result = call(app)
      // Calling `then` instead would start a lazy query.
      this.#hasAwaited ||= types.isPromise(result) && inspect(result, { depth: 0 }).includes('<pending>')
      return result
    }
    return Object.fromEntries(Object.entries(this.#options.calls).map(([name, call]) => [name, watch(call)]))
  }

  override add(run: ManagedRun): void {
    super.add(run)
    for (const kind of run.offeredFaults) this.#offeredFaults.add(kind)
    for (const target of run.reached) this.#reached.add(target)
    if (run.trace.some(({ kind, call }) => kind === 'timer' && call >= 0)) this.#reached.add('other')
    this.#hasRequests ||= run.trace.some(({ kind }) => kind === 'send')
    this.#hasSeveralRequests ||= run.trace.filter(({ kind }) => kind === 'send').length > run.calls.length
    this.#hasSkippedTimer ||= run.backgroundWork.leftoverDelaysMs.length > 0
    this.#hasWorker ||= run.trace.some(({ kind, call }) => kind === 'send' && call < 0)
    const refused = run.log.find(({ status = 0 }) => status >= 400)
    this.#refusedRequest ??= refused && `${refused.text} got status ${refused.status}.`
  }

  /** Records the work that only the first run has done. */
  addFirstUse(work: readonly FirstUseWork[]): void {
    const names = [...new Set(work.map(({ name }) => clip(name, 80)))]
    if (names.length > 0)
      this.assumptions.add(
        `Only the first run had ${joinWithAnd(names)}, so that was tested in one schedule; reset it in setup to test them all.`,
      )
  }

  /**
   * Records that the following runs fire the timeouts that the calls leave behind.
   * @param isAmbiguous whether the data of a serial order depends on when they fire
   */
  beginLateSearch(isAmbiguous: boolean, lingerMs: number): void {
    this.#hasSkippedTimer = false
    const cause = 'A call leaves a timer behind, and the data depends on whether it fires before the next call, as with a lost update.'
    if (isAmbiguous) this.addGap(createGap('deferred-write', { cause, remedy: `Set latency: ${lingerMs} and give check.` }))
  }

  /**
   * Returns the result, and prints its caveats.
   * @param searched how far the search got, as if it had no blind spots
   * @throws UserError if nothing was explored
   * @throws Error if a gap is not accepted, or `requireExhaustive` or `failOnWarning` is not met
   */
  async conclude(
    searched: Pick<RaceSearchResult, 'schedules' | 'exhausted' | 'serverOrders'>,
    oracle: SerialOracle,
  ): Promise<RaceSearchResult> {
    const { faults = {}, accept = [], check, observe, requireExhaustive } = this.#options
    const uncontrolled = [...this.uncontrolled].map((io) => redact(io))
    const unused = this.isReplay ? [] : faultKinds.filter((kind) => faults[kind] && !this.#offeredFaults.has(kind))
    const found = await oracle.review.listCaveats()
    const blindSpots = this.listGaps(found.unseen)
    const uninjected = unused.map((kind) => `The fault ${kind} was never injected, because ${missingOpportunities[kind]}.`)
    // A server of this process that answers without any operation is either a mock, or an application that uses an unknown client.
    const hasOnlyHandlers = !this.#reached.has('server') && !this.#reached.has('other') && !this.#hasSeveralRequests
    // The fix for a race between plain awaits, such as a shared promise, leaves calls that do real work in one step.
    const areCallsAtomic = this.#reached.size === 0 && !this.#hasRequests && uncontrolled.length === 0 && (await this.#didRealWork(oracle))
    if (this.#reached.size === 0 && uncontrolled.length > 0 && !probeHost().hasAsyncHooks)
      throw badOption(`checkRaces: nothing was explored, because the calls wait only for ${uncontrolled.join(', ')}`)
    if ((this.#reached.size === 0 && !areCallsAtomic) || (hasOnlyHandlers && uncontrolled.length > 0))
      throw badOption(
        [
          'checkRaces: nothing was explored, because the calls and their handlers reached no scheduling point, such as a query, a successful request or a timer; check the routes, and wrap unknown clients in controlled().',
          ...(this.#refusedRequest === undefined ? this.#describeRefusals(oracle) : [this.#refusedRequest]),
          ...blindSpots.map(describeGap),
          ...uninjected,
        ].join(' '),
      )
    const isShallow = areCallsAtomic || (hasOnlyHandlers && check === undefined && observe === undefined)
    const idleness = await this.#inspectSerialOrders(oracle, isShallow)
    const gaps = [...blindSpots, ...found.gaps, ...(idleness.gaps ?? [])]
    const isUsed = (entry: string): boolean => this.#guard.usedEntries.has(entry) || gaps.some(({ name }) => name === entry)
    const unusedEntries = this.isReplay ? [] : accept.filter((entry) => !isUsed(entry))
    const warnings = [
      ...this.warnings,
      ...(unusedEntries.length === 0 ? [] : [`These entries of accept match nothing; remove them: ${joinWithAnd(unusedEntries)}.`]),
    ]
    const spared = (faults.crash || faults.lostReply) && this.#hasWorker
    const printed = [
      ...uninjected,
      ...(spared ? ['Background workers got no faults; to test the crash of one, run its job in a call.'] : []),
      ...(isShallow ? [describeShallowSearch(areCallsAtomic)] : []),
      ...(idleness.untested ?? []),
      ...this.assumptions,
      ...found.untested,
    ]
    const skipped = this.#hasSkippedTimer ? ['No schedule fired a timeout that a call left pending; raise latency to run it.'] : []
    const sentences = [
      ...this.notes,
      ...this.untested,
      ...skipped,
      ...gaps.map(describeGap),
      ...printed,
      ...warnings,
      ...oracle.review.listNotes(false),
    ]
    const notes = [...new Set(sentences)].map((note) => redact(note))
    const isComplete = blindSpots.length === 0 && oracle.review.isComplete && uninjected.length === 0 && !this.#hasSkippedTimer
    const exhausted = searched.exhausted && isComplete
    if (requireExhaustive && !exhausted)
      throw new Error(['checkRaces: no race was found, but the search was not exhaustive.', ...notes].join(' '))
    const verdict = `No race in ${plural(searched.schedules, 'schedule')}${exhausted ? ', and the search is exhaustive' : ', but one may remain'}.`
    const untested = [...this.listUntested(), ...printed, ...skipped]
    const shared = concludeSearch(verdict, { gaps, warnings, untested }, printed, this.#options)
    const serverOrders = searched.serverOrders && { ...searched.serverOrders, exhausted: searched.serverOrders.exhausted && isComplete }
    return { schedules: searched.schedules, exhausted, ...(serverOrders && { serverOrders }), uncontrolled, notes, ...shared }
  }

  /** Whether the calls change something, or are accepted and await something or return an object. */
  async #didRealWork(oracle: SerialOracle): Promise<boolean> {
    const returnsObject = oracle.orders.serialOutcomes.some(({ pattern }) => Object.values(pattern.outcome.results).some(isJsonObject))
    const isAccepted = this.#describeRefusals(oracle).length === 0
    return (isAccepted && (this.#hasAwaited || returnsObject)) || oracle.review.findsChange()
  }

  /** Returns a sentence if every call is refused in every serial order. */
  #describeRefusals(oracle: SerialOracle): string[] {
    const names = Object.keys(this.#options.calls)
    const outcomes = oracle.orders.serialOutcomes.map(({ pattern }) => pattern.outcome)
    if (!outcomes.every(({ results }) => names.every((name) => isRejection(results[name])))) return []
    const [name = ''] = names
    const example = clip(JSON.stringify(outcomes[0]?.results[name]), 120)
    return [`Every call is refused even without concurrency, such as ${name} with ${example}.`]
  }

  /**
   * Returns the caveats of serial orders which suggest that the calls never reach the code under test, or that its work is invisible.
   * Refusals that change something test that change, and calls that only read test their results.
   */
  async #inspectSerialOrders(oracle: SerialOracle, isShallow: boolean): Promise<Caveats> {
    const { check, observe } = this.#options
    const [refusal] = this.#describeRefusals(oracle)
    if (refusal === undefined && check !== undefined) return {}
    if (await oracle.review.findsChange()) return refusal === undefined ? {} : { untested: [refusal] }
    if (refusal !== undefined)
      return { gaps: [createGap('nothing-ran', { cause: refusal, remedy: 'Make setup allow one to succeed, as by logging in.' })] }
    const [data, remedy] = observe === undefined ? ['data that the search can see', 'check or observe'] : ['what observe returns', 'check']
    const cause = `No call changed ${data}, and no result depends on the order of the calls.`
    const results = oracle.orders.serialOutcomes.flatMap(({ pattern }) => Object.values(pattern.outcome.results))
    if (results.every(isAcknowledgement)) return { gaps: [createGap('nothing-ran', { cause, remedy: `Give ${remedy}.` })] }
    return isShallow ? {} : { untested: [`${cause} If the calls write, give ${remedy}.`] }
  }
}

function describeShallowSearch(areCallsAtomic: boolean): string {
  return areCallsAtomic
    ? 'No call reached a scheduling point, so the calls ran only one after another and within one tick; wrap the functions that wait in controlled().'
    : 'No HTTP handler reached a scheduling point, so only the order of whole requests was varied.'
}

/**
 * The swarm walks of the default strategy. They alternate with a long breadth-first search, which may never reach a deep bug.
 *
 * Both sides compute their work from counts, never from time, so the same side wins on every machine. Each turn completes the
 * walks that the previous turn has ordered, and orders the next ones. Another thread can take them in the meantime, without changing
 * the result.
 */
import { Space } from '../../engine/space.ts'
import type { PropertyKind } from '../../language/trace.ts'
import { Findings } from '../../search/findings.ts'
import { describeEvidence } from '../../search/monitored-operations.ts'
import type { Progress } from '../../search/result.ts'
import type { Search } from '../../search/search.ts'
import { traceOf } from '../../search/traces.ts'
import type { Companion, SearchPosition, TurnOutcome, WalkOrder, WalkReceipt, WalkThread } from '../../strategies/companion.ts'
import { createScratchMachine } from '../scratch.ts'
import { chooseShare, estimateWork, leastShare } from './pacing.ts'
import { Swarm } from './swarm.ts'

interface CompanionSettings {
  readonly seed: number
  readonly count: number
  readonly maxDepth: number
  /** The work of the search and its walks at which both end with the limit `walks`; see `workPerSecond`. */
  readonly maxWork?: number | undefined
}

/** The factor by which the states grow between two turns. */
const turnGrowth = 1.125

/** The part of `companionFrom.work` that the walks must have earned before they start, since starting costs about as much. */
const startShare = 0.4

/**
 * The number of walks that suffices to show how long the model's paths get. Several of them are allowed the maximum length, and reach it if
 * the model lets them.
 */
const convincingWalks = 64

export class SwarmCompanion implements Companion {
  dueAt: number
  readonly #search: Search
  readonly #settings: CompanionSettings
  readonly #thread: WalkThread | undefined
  /** The walks that accompany the search, or `null` until the first are requested. */
  #walks: SideWalks | null = null
  /** The total work that has been ordered. */
  #ordered = 0
  /** Whether the thread has accepted the last order, and its receipt is outstanding. */
  #isOnThread = false

  constructor(search: Search, settings: CompanionSettings, thread?: WalkThread) {
    const { given, settings: engine } = search.space.machine
    this.#search = search
    this.#settings = settings
    this.#thread = thread
    const canFindAny = given.done !== null || given.properties.size > 0
    this.dueAt = canFindAny || settings.maxWork !== undefined ? engine.companionFrom.states : Number.POSITIVE_INFINITY
  }

  get seemsFinite(): boolean {
    // A boundary also ends walks, however the values that it ignores may grow.
    return this.#search.space.machine.given.boundary === null && Number.isFinite(this.#levelsMax)
  }

  /** The number of states in the longest walk if many walks have all come to an end, and otherwise infinity. */
  get #levelsMax(): number {
    const { counts, growing } = this.#walks?.swarm.loop ?? {}
    const haveEnded = counts && counts.walks >= convincingWalks && counts.depth <= this.#settings.maxDepth && growing?.size === 0
    return haveEnded ? counts.depth : Number.POSITIVE_INFINITY
  }

  describeProgress(position: SearchPosition): Progress {
    const { maxWork } = this.#settings
    const swarm = this.#walks?.swarm
    return {
      ...position.progress,
      ...(swarm !== undefined && { walks: swarm.loop.counts.walks }),
      ...(maxWork !== undefined && { budgetSpent: Math.min(1, (estimateWork(position) + (swarm?.work ?? 0)) / maxWork) }),
    }
  }

  *takeTurn(position: SearchPosition): Generator<Progress, TurnOutcome, void> {
    const { limits, findings } = this.#search
    const { maxWork = Number.POSITIVE_INFINITY } = this.#settings
    const work = estimateWork(position)
    // The walks get at least half of a budget, but only once the search has failed to finish within the rest.
    const isSpent = !position.isLast && work + Math.max(this.#ordered, maxWork / 2) >= maxWork && Number.isFinite(maxWork)
    if (isSpent) {
      this.#walks ??= new SideWalks(this.#search, this.#settings)
      this.#ordered = Math.max(this.#ordered, maxWork / 2)
    }
    const walks = this.#walks
    this.dueAt = Math.ceil(position.progress.distinct * turnGrowth)
    if (walks !== null) {
      const { loop } = walks.swarm
      for (const _ of this.#completeOrder(walks))
        yield { ...this.describeProgress(position), seconds: limits.seconds(), memoryBytes: limits.memoryBytes() }
      if (loop.hasEnough) walks.copyFindings(findings, (kind) => kind !== 'sometimes' || findings.witness !== null)
      if (loop.hasEnough || loop.limit !== null) return { limit: loop.limit, lassos: loop.lassos }
    }
    if (isSpent) return { limit: 'walks', lassos: [] }
    if (!position.isLast) this.#order(position, turnGrowth * work)
    return { limit: null, lassos: [] }
  }

  close(addsWitnesses: boolean): ReturnType<Companion['close']> {
    if (this.#walks === null) return {}
    if (addsWitnesses) this.#walks.copyFindings(this.#search.findings, (kind) => kind === 'sometimes')
    const { counts, growing } = this.#walks.swarm.loop
    const { walks, generated, depth } = counts
    const swarm = { walks, steps: Math.max(0, generated - walks), longest: Math.max(0, depth - 1) }
    return walks === 0 ? {} : { swarm, seemsFinite: this.seemsFinite, growing: [...growing] }
  }

  *#completeOrder({ swarm }: SideWalks): Generator<unknown, void, void> {
    const { loop } = swarm
    let receipt = this.#isOnThread ? this.#thread?.receive() : null
    for (; receipt === 'pending'; receipt = this.#thread?.receive()) {
      yield
      loop.limit = this.#search.limits.exceeded()
      if (loop.limit !== null) return
    }
    this.#isOnThread = false
    if (receipt) {
      loop.add(receipt)
      swarm.work += receipt.work
    }
    yield* swarm.run(() => swarm.work < this.#ordered)
  }

  /** Orders the walks that the search will have earned by the next turn, when it will have done `work`. */
  #order(position: SearchPosition, work: number): void {
    const { companionFrom, walkThreadFrom } = this.#search.space.machine.settings
    const { maxWork = Number.POSITIVE_INFINITY } = this.#settings
    const earned = Math.min(chooseShare(position, this.#levelsMax) * work, maxWork - work)
    if (this.#walks === null && Math.min(work, earned / startShare) < companionFrom.work) return
    this.#walks ??= new SideWalks(this.#search, this.#settings)
    const { swarm } = this.#walks
    // The orders rise gradually, because the first walks may show that the search is about to end.
    this.#ordered = Math.ceil(Math.max(this.#ordered, Math.min(earned, Math.max(leastShare * work, 2 * this.#ordered))))
    if (this.#thread !== undefined && swarm.work >= walkThreadFrom && swarm.work < this.#ordered)
      this.#isOnThread = this.#thread.submit({ first: swarm.loop.counts.walks, work: this.#ordered - swarm.work })
  }
}

/** Swarm walks with their own machine, findings and counts, so that they leave those of a search unchanged. */
export class SideWalks {
  readonly swarm: Swarm
  readonly #search: Search
  readonly #seed: number

  constructor(original: Search, { seed, count, maxDepth }: CompanionSettings) {
    const { checker, caches, done, initial } = original
    const limits = { ...original.limits, maxStates: Number.POSITIVE_INFINITY }
    const space = new Space(createScratchMachine(original, original.space.machine.memoizes), limits.reserve)
    const findings = new Findings(1, () => {}, { witness: original.findings.witness })
    this.#search = { space, checker, findings, limits, caches, done, initial }
    this.#seed = seed
    this.swarm = new Swarm(this.#search, { strategy: 'swarm', seed, walks: count, maxDepth, shares: [], workers: 1 })
    // A sample would make a walk depend on the earlier ones, and the breadth-first search looks for loops itself.
    this.swarm.simulator.samplesLassos = false
  }

  /** Adds the selected findings to those of another search, unless it has one for the same property. */
  copyFindings(to: Findings, isSelected: (kind: PropertyKind) => boolean): void {
    for (const found of this.#search.findings.first.values()) {
      if (!isSelected(found.kind) || to.first.has(found.property)) continue
      const trace = traceOf(found, this.#search, null, { strategy: 'swarm', seed: this.#seed })
      to.add({ ...found, place: { state: -1, trace } })
    }
  }

  /** Takes the walks of an order on behalf of another thread. The receipt ends before a walk that finds anything, which that thread repeats. */
  *fill({ first, work }: WalkOrder): Generator<Progress, WalkReceipt, void> {
    const { swarm } = this
    const { counts } = swarm.loop
    const { first: found } = this.#search.findings
    let receipt: WalkReceipt = { walks: 0, generated: 0, depth: 0, terminal: 0, work: 0 }
    // A search that has started again lacks the witnesses of these walks, and they would not be reported a second time.
    if (first < counts.walks) return receipt
    counts.walks = first
    const { given } = this.#search.space.machine
    const start = { ...counts, work: swarm.work, found: found.size, evidence: describeEvidence(given) }
    yield* swarm.run(() => {
      if (found.size > start.found || describeEvidence(given) !== start.evidence) return false
      receipt = {
        walks: counts.walks - start.walks,
        generated: counts.generated - start.generated,
        depth: counts.depth,
        terminal: counts.terminal - start.terminal,
        work: swarm.work - start.work,
        growing: [...swarm.loop.growing],
      }
      return receipt.work < work
    })
    return receipt
  }
}

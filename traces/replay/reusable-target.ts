/** Reuses an open target across runs. The adapter is reset between runs if possible, and reopened otherwise. */
import { isUserError, type Json, UserError } from '../../checker/index.ts'
import { type Caveats, type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import { thrownText } from '../../core/errors.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { canonicalKey } from '../../core/json.ts'
import { validateOptions } from '../../core/options.ts'
import { redact } from '../../core/redact.ts'
import type { Replay } from '../document/replay.ts'
import type { Adapter } from './adapter.ts'
import type { Scenario } from './scenario.ts'
import { type OpenTarget, type Target, type TargetOptions, targetOptionNames } from './target.ts'

interface CachedTarget extends OpenTarget {
  /** A key for the constants, bugs, node count and initial state. The target is reused only for runs with the same key. */
  readonly opening: string
  isSetUp: boolean
}

export interface ReadyAdapter {
  readonly adapter: Adapter
  /** Sets the adapter up. Does nothing if it was reset instead of reopened. */
  readonly begin: () => Promise<void>
}

/** Opens a target on demand and keeps it open until `close`. */
export class ReusableTarget {
  /** The target's name in error messages. */
  readonly called: string
  readonly #target: Target
  readonly #options: TargetOptions
  #open: CachedTarget | null = null
  /** The warnings of each opening, and the caveats of the adapters that have been closed. */
  #earlier: Caveats = {}
  #openings = 0

  constructor(target: Target, options: TargetOptions, called: string = target.name) {
    validateOptions('ReadyTarget', options, targetOptionNames, badHistoryOption)
    this.#target = target
    this.#options = options
    this.called = called
  }

  /** The number of times the target has been opened. */
  get openings(): number {
    return this.#openings
  }

  /** The caveats of every opening so far, without duplicates. */
  get caveats(): MergedCaveats {
    const adapter = this.#open?.adapter
    return mergeCaveats([
      this.#earlier,
      { gaps: adapter?.listGaps?.(), untested: adapter?.listUntested?.(), warnings: adapter?.listWarnings?.() },
    ])
  }

  /** The adapter of the latest run, until the target is closed. */
  get adapter(): Adapter | undefined {
    return this.#open?.adapter
  }

  /** A description of where the run's data is stored, or '' if the target is not open. */
  get where(): string {
    return this.#redact(this.#open?.where ?? '')
  }

  /**
   * Returns an adapter with no state left from the previous run. Call its `begin` before the first step.
   *
   * @throws UserError if the target cannot be opened. Exceptions from the adapter's `reset` propagate.
   */
  async ready(scenario: Scenario, replayed: Replay): Promise<ReadyAdapter> {
    const { trace, states } = replayed
    const opening = canonicalKey([trace.constants, trace.bugs, scenario.nodes ?? null, (states[0] ?? []) as readonly Json[]])
    const open = this.#open
    if (open?.opening === opening && open.isSetUp && (await open.adapter.reset?.())) return { adapter: open.adapter, begin: async () => {} }
    await this.close()
    const opened: CachedTarget = { ...(await this.#openTarget(scenario, replayed)), opening, isSetUp: false }
    this.#open = opened
    this.#openings += 1
    this.#earlier = mergeCaveats([this.#earlier, { warnings: opened.warnings?.map((warning) => this.#redact(warning)) }])
    const begin = async (): Promise<void> => {
      await opened.adapter.setup()
      opened.isSetUp = true
    }
    return { adapter: opened.adapter, begin }
  }

  async #openTarget(scenario: Scenario, replayed: Replay): Promise<OpenTarget> {
    try {
      return await this.#target.open(this.#options, scenario, replayed)
    } catch (error) {
      if (isUserError(error)) throw error
      throw new UserError('bad-option', `${this.called}: ${this.#redact(thrownText(error))}`)
    }
  }

  #redact(text: string): string {
    return redact(text, [this.#options.url ?? ''])
  }

  /**
   * Tears down the adapter and closes the target.
   *
   * @throws UserError if the run's data cannot be removed, for example because the server is unreachable
   */
  async close(): Promise<void> {
    const open = this.#open
    this.#earlier = this.caveats
    this.#open = null
    try {
      await open?.adapter.teardown()
    } catch (error) {
      if (isUserError(error)) throw error
      const problem = `could not remove the objects of this run (${open?.where}): ${thrownText(error)}`
      throw new UserError('bad-option', `${this.called}: ${this.#redact(problem)}`)
    } finally {
      await open?.close()
    }
  }
}

/**
 * Follows how a model uses its networks during one search. It ends a reduced search whose model reads the messages in flight, advises an
 * unreduced one to use `reduce`, and keeps the facts that a resumed search needs in its checkpoints.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { MismatchError } from '../memo/tiers.ts'
import type { Checkpoint, Journal } from './checkpoint.ts'
import { hasManyIdleSteps } from './reduce-advice.ts'
import { type CheckResult, countExpandedStates, type Progress } from './result.ts'
import type { Search, SearchRun } from './search.ts'
import { UnhandledMessages } from './unhandled-messages.ts'

/**
 * The status of the option `reduce` in a search. `possible` means that the search is not reduced, but could be, and that the user has not
 * ruled it out.
 */
export type ReducePlan = 'applied' | 'possible' | 'off'

/** Ends a reduced search that has turned out to be unsound. The message is the reason, as a clause. The check then starts again. */
export class NetworkReadError extends MismatchError {}

/**
 * The most states on which the advice to use `reduce` rests. They are the first states of the search, so the advice does not depend on when
 * it is computed.
 */
const advisedFromStates = 10_000

export class NetworkWatch {
  readonly unhandled: UnhandledMessages
  readonly #search: Search
  readonly #plan: ReducePlan
  /** The results of `hasManyIdleSteps`, by the end of the sample. */
  readonly #samples: Map<number, boolean> = new Map()

  /** @param saved the checkpoint from which the search resumes, if any */
  constructor(search: Search, plan: ReducePlan, saved: Checkpoint | undefined) {
    this.unhandled = new UnhandledMessages(search.space, saved)
    this.#search = search
    this.#plan = plan
  }

  /**
   * Runs a strategy on a search.
   * @throws NetworkReadError before it saves a checkpoint, reports progress or returns, if the reduction has become unsound
   */
  *watch(search: Search, start: (search: Search) => SearchRun): SearchRun {
    const { journal } = search
    const run = start(journal === undefined ? search : { ...search, journal: this.#extendJournal(journal) })
    try {
      for (let step = run.next(); ; step = run.next()) {
        this.#requireSound()
        if (step.done) return step.value
        yield this.#addAdvice(step.value)
      }
    } finally {
      run.return(undefined as never)
    }
  }

  /**
   * Returns the member `reduce` of the result, if it has one.
   * @param reason why the plan declined the reduction, or `null` if it did not
   * @param notInferred likewise for the inference of obsolete messages
   */
  describeReduction(
    reason: string | null,
    notInferred: string | null,
    result: Pick<CheckResult, 'limit' | 'violations' | 'levels'>,
  ): Pick<CheckResult, 'reduce'> {
    if (reason !== null) return { reduce: { status: 'declined', reason } }
    if (this.#plan === 'applied')
      return {
        reduce: { status: 'applied', ...(this.#search.inference && { isInferred: true }), ...(notInferred !== null && { notInferred }) },
      }
    if (result.limit === null || result.violations.length > 0) return {}
    return this.#wouldGain(Math.min(countExpandedStates(result), advisedFromStates)) ? { reduce: { status: 'suggested' } } : {}
  }

  #requireSound(): void {
    const name = this.#plan === 'applied' ? this.#findReadNetwork() : undefined
    if (name !== undefined)
      throw new NetworkReadError(
        'bad-option',
        `the model reads ${name}.size or ${name}.pending, or compares ${name} across a step, so it matters when a message is removed`,
      )
  }

  /** Returns the name of an unordered network whose messages the model has read. */
  #findReadNetwork(): string | undefined {
    return this.#search.space.machine.program.networks.find(({ isOrdered, usage }) => !isOrdered && usage.reads > 0)?.name
  }

  #addAdvice(progress: Progress): Progress {
    return progress.distinct - progress.frontier >= advisedFromStates && this.#wouldGain(advisedFromStates)
      ? { ...progress, suggestsReduce: true }
      : progress
  }

  #wouldGain(end: number): boolean {
    if (end === 0 || this.#plan !== 'possible' || this.#findReadNetwork() !== undefined) return false
    return getOrMake(this.#samples, end, () => hasManyIdleSteps(this.#search, end))
  }

  #extendJournal(journal: Journal): Journal {
    if (this.#search.space.machine.program.networks.length === 0) return journal
    return {
      get saved() {
        return journal.saved
      },
      ...(journal.store !== undefined && { store: journal.store }),
      save: (states, checkpoint) => {
        // A resumed search would not repeat the read.
        this.#requireSound()
        journal.save(states, { ...checkpoint, messages: this.unhandled.coverage, ...(this.#plan === 'applied' && { isReduced: true }) })
      },
    }
  }
}

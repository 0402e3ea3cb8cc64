/**
 * Reviews the values returned by updates whose specification accepts any result, such as `put`. They may be acknowledgements, version
 * numbers or previous values; the history does not say which. A history holds only if they cannot be previous values, or are correct ones.
 */
import { HistoryError } from '../../core/history-error.ts'
import { equal, isList, keyOf, showValue, type Value } from '../../core/value.ts'
import { type ConsistencyResult, withAmbiguity } from '../decision.ts'
import type { HistoryEvent } from '../history.ts'
import { isOpaque } from '../opaque-result.ts'
import { classifyText, reportsFailure } from '../outcome-fields.ts'
import { validateOutcomes } from '../outcomes.ts'
import { acknowledgement, deleteResult, isDone } from '../signature.ts'
import type { Apply, Operation, Spec } from '../spec.ts'
import type { Revision } from './rule.ts'

/** The error for a valid history that is linearizable only if the results of its writes are ignored. */
export class UnexplainedResultsError extends HistoryError {}

interface Update {
  readonly f: string
  readonly key: Value
  readonly input: Value
  readonly output: Value
  readonly event: number
}

/** The most updates that are kept to decide what their results mean. The check of previous values covers the whole history. */
const sampleLimit = 50_000

export class UpdateResults {
  readonly #spec: Spec
  /** The operations whose results the specification does not check. */
  readonly #unchecked: ReadonlySet<string>
  readonly #updates: Update[] = []
  /** The operations that returned more than an acknowledgement, each with its first such update. */
  readonly #informative = new Map<string, Update>()

  constructor(spec: Spec) {
    this.#spec = spec
    const unchecked = Object.entries(spec.signatures ?? {}).filter(
      ([, { returns, refuses }]) =>
        returns === acknowledgement || returns === deleteResult || (returns === undefined && refuses === true && spec.results?.size === 0),
    )
    this.#unchecked = new Set(unchecked.map(([f]) => f))
  }

  add(invocation: HistoryEvent, completion: HistoryEvent): void {
    const { f, key = null } = invocation
    if (!this.#unchecked.has(f)) return
    const recorded = (completion.value ?? null) as Value
    const output = isOpaque(recorded) && !reportsFailure(recorded) ? null : recorded
    // The completion of an update invoked with null may name its argument.
    const input = (invocation.value ?? (f === 'delete' ? null : output)) as Value
    const update = { f, key, input, output, event: completion.index }
    const isFirstInformative = !this.#informative.has(f) && output !== '' && (output !== false || f === 'delete') && !isDone(output, input)
    if (isFirstInformative) this.#informative.set(f, update)
    if (isFirstInformative || this.#updates.length < sampleLimit) this.#updates.push(update)
  }

  /** Returns the specification that also checks the results which may be previous values. A pass of `review` has verified those. */
  withPreviousValues(spec: Spec, initial: Value): Spec {
    const suspects = this.#selectSuspects([...this.#informative.keys()], initial)
    return suspects.length === 0 ? spec : withCheckedResults(spec, suspects, 'previous')
  }

  /** Selects the operations whose results may be previous values. That of a cache may have expired. */
  #selectSuspects(names: readonly string[], initial: Value): string[] {
    return this.#spec.access === null || this.#spec.allowsMisses ? [] : names.filter((f) => this.#mayBePrevious(f, initial))
  }

  /**
   * Checks that no successful update has returned an error as its result.
   * @throws HistoryError `history-operation` for an update that completed with `ok` but returned an error
   */
  requireNoFailure(): void {
    if (this.#informative.size === 0) return
    const written = this.#writtenValues()
    const failed = this.#updates.find(({ f, output }) => f !== 'append' && reportsFailure(output) && !written.has(keyOf(output)))
    if (failed === undefined) return
    const problem = `${failed.f} completed with ok, but its value ${showValue(failed.output, 60)} reports a failure`
    const remedy = 'record it as fail if it certainly had no effect, otherwise as info'
    throw new HistoryError('history-operation', `event ${failed.event}: ${problem}; ${remedy}`, failed.event)
  }

  /**
   * Reconsiders a verdict in the light of the values that updates returned, and states which were not checked.
   * @param recheck checks the same history at the same level against another specification
   * @throws HistoryError `history-operation` if the history is linearizable only without results that look like previous values
   */
  review(result: ConsistencyResult, spec: Spec, initial: Value, recheck: (spec: Spec) => ConsistencyResult): Revision<ConsistencyResult> {
    if (this.#informative.size === 0) return undefined
    // Only these levels define the value that a write replaces.
    const isOrdered = result.level === 'linearizable' || result.level === 'sequential'
    const names = [...this.#informative.keys()].filter((f) => isOrdered || !this.#reportsExistence(f))
    const suspects = this.#selectSuspects(names, initial)
    const ignored = names.filter((f) => !isOrdered || result.verdict !== 'holds' || !suspects.includes(f))
    const untested = ignored.map((f) => `The values that ${f} returned were not checked. If they do not matter, return or record null.`)
    if (result.verdict !== 'holds' || suspects.length === 0) return { untested }
    const appendModes: readonly AppendResult[] = suspects.includes('append') ? ['previous', 'new'] : ['previous']
    const verdicts: ConsistencyResult['verdict'][] = []
    for (const mode of isOrdered ? appendModes : [])
      if (!verdicts.includes('holds')) verdicts.push(recheck(withCheckedResults(spec, suspects, mode)).verdict)
    if (isOrdered ? verdicts.includes('holds') : this.#returnsOnlyWrittenValues(suspects, initial)) return { untested }
    const subject = `the values that ${suspects.join(' and ')} returned`
    const remedy = 'if they do not matter, record null as the value of these completions'
    // At a weaker level an error would hide the violations of stronger ones.
    if (result.level === 'linearizable' && verdicts.every((verdict) => verdict === 'violated')) {
      const problem = `${subject} are neither the arguments nor the previous values of their keys`
      throw new UnexplainedResultsError(
        'history-operation',
        `${problem}; if they should be the previous values, the history is not linearizable, as --model swap-key-value shows; ${remedy}`,
      )
    }
    const reason = `the level holds if ${subject} are ignored, but they may be incorrect previous values; ${remedy}`
    return { result: withAmbiguity(result, reason), untested }
  }

  /** Whether `f` is a delete that returns only whether its key existed, as a boolean or as a count like that of Redis's `DEL`. */
  #reportsExistence(f: string): boolean {
    return f === 'delete' && this.#updates.every((update) => update.f !== f || isBit(update.output) || typeof update.output === 'boolean')
  }

  #writtenValues(): Set<string> {
    return new Set(this.#updates.map(({ input }) => keyOf(input)))
  }

  #returnsOnlyWrittenValues(names: readonly string[], initial: Value): boolean {
    const written = this.#writtenValues().add(keyOf(initial))
    return this.#updates.every(
      ({ f, input, output }) => !names.includes(f) || isDone(output, input) || output === false || written.has(keyOf(output)),
    )
  }

  #mayBePrevious(f: string, initial: Value): boolean {
    const updates = this.#updates.filter((update) => update.f === f)
    const outputs = updates.map(({ output }) => output)
    const written = this.#writtenValues()
    const isWritten = (output: Value): boolean => written.has(keyOf(output))
    if (f === 'delete' && outputs.includes(false)) return true
    // An append returns the old or the new text, and neither needs to be the argument of any update.
    if (f === 'append' && outputs.some(mayBeStoredText) && (outputs.length === 1 || new Set(outputs).size > 1)) return true
    // A constant, such as "STORED" or one affected row, is an acknowledgement.
    if (outputs.every((output) => equal(output, outputs[0] ?? null))) return false
    if (f === 'delete' && outputs.every(isBit)) return true
    const shapes = new Set(this.#updates.map(({ input }) => shapeOf(input)))
    if (!outputs.some((output) => output !== null && output !== '' && shapes.has(shapeOf(output)))) return false
    // Version numbers and tags never repeat for a key, and the first update has one too.
    const isUnique = new Set(updates.map(({ key, output }) => keyOf([key, output]))).size === updates.length
    if (!isUnique || outputs.some((output) => output === null || equal(output, initial))) return true
    return outputs.some(isWritten) && !areConsecutive(outputs, this.#updates.length)
  }
}

type AppendResult = 'previous' | 'new'

/**
 * Returns whether a result could be a previously stored text. That excludes acknowledgements such as "stored" or "APPENDED", and numbers
 * such as versions.
 */
function mayBeStoredText(value: Value): boolean {
  return typeof value === 'string' && classifyText(value) !== 'success' && !/^(?:[A-Z_]{4,}|\d+)$/.test(value)
}

function isBit(value: Value): boolean {
  return value === 0 || value === 1
}

function shapeOf(value: Value): string {
  if (value === null || typeof value !== 'object') return value === null ? 'null' : typeof value
  return isList(value) ? 'list' : Object.keys(value).sort().join()
}

/** Whether the values can come from a counter that `updates` operations have incremented. */
function areConsecutive(values: readonly Value[], updates: number): boolean {
  const numbers = values.filter((value) => typeof value === 'number').sort((a, b) => a - b)
  return numbers.length === values.length && (numbers.at(-1) ?? 0) - (numbers[0] ?? 0) < updates
}

/** The specification in which the named updates return the value that they replace. */
function withCheckedResults(spec: Spec, names: readonly string[], appendResult: AppendResult): Spec {
  const isAbsent = (value: Value): boolean => value === null || value === ''
  const checked = (f: string, apply: Apply): Apply => {
    return (state, input: never, operation: Operation) => {
      const outcomes = validateOutcomes(apply(state, input, operation), f, spec)
      if (typeof outcomes === 'string') return outcomes
      return outcomes.map((outcome) => {
        const expected = f === 'append' && appendResult === 'new' ? (outcome.state ?? state) : state
        const returns = (output: Value): boolean =>
          equal(output, expected) ||
          (isAbsent(output) && isAbsent(expected)) ||
          (f === 'delete' && (output === !isAbsent(expected) || output === (isAbsent(expected) ? 0 : 1)))
        return { ...outcome, returns }
      })
    }
  }
  const operations = Object.entries(spec.operations).map(([f, apply]) => [f, names.includes(f) ? checked(f, apply) : apply] as const)
  // These updates now read as well as write, which `access` and the procedures do not describe.
  return { ...spec, operations: Object.fromEntries(operations), access: null, monitors: [] }
}

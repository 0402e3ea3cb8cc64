/**
 * Finds the failures that a custom specification could check. A specification does not declare which operations it can refuse, and
 * checking a failure that it never produces would always be a violation.
 */
import type { Value } from '../../core/value.ts'
import type { HistoryEvent, Operation, Outcome, Spec } from '../../properties/index.ts'
import { mentionsField } from '../../properties/outcomes.ts'

/** The number of states, and of failures of each operation, that are sampled. */
const samplesMax = 50

export class RefusalEvidence {
  readonly #spec: Spec
  /** The states that the first successful updates produce in the order of their completions. */
  readonly #states: Value[]
  readonly #open = new Map<number | string, HistoryEvent<Value>>()
  readonly #failures = new Map<string, Operation[]>()

  constructor(spec: Spec) {
    this.#spec = spec
    this.#states = [spec.initial]
  }

  add(event: HistoryEvent<Value>): void {
    const { process, type, f, key, index } = event
    if (type === 'invoke') {
      this.#open.set(process, event)
      return
    }
    const invocation = this.#open.get(process)
    this.#open.delete(process)
    if (invocation === undefined || type === 'info') return
    const [input, output] = [invocation.value ?? null, type === 'ok' ? (event.value ?? null) : undefined]
    const operation: Operation = { id: 0, process, key, f, input, output, completion: type, call: invocation.index, return: index }
    if (type === 'fail') {
      const failures = this.#failures.get(f) ?? []
      if (event.observed !== false && failures.length < samplesMax) this.#failures.set(f, [...failures, operation])
    } else if (this.#states.length < samplesMax && !this.#spec.observers.has(f)) {
      const next = this.#apply(this.#states.at(-1) as Value, operation)[0]?.state
      if (next !== undefined) this.#states.push(next)
    }
  }

  /** The operations with a failure that may have reached the object. */
  get failed(): string[] {
    return [...this.#failures.keys()]
  }

  /** Whether the specification is known to refuse `f`, judging by its source and by the sampled states. */
  canRefuse(f: string): boolean {
    const isRefused = (operation: Operation): boolean =>
      this.#states.some((state) => this.#apply(state, operation).some(({ completes }) => completes === 'fail'))
    return mentionsField(this.#spec, f, 'completes') || (this.#failures.get(f) ?? []).some(isRefused)
  }

  #apply(state: Value, operation: Operation): readonly Outcome[] {
    try {
      // The copies protect the check from a specification that modifies its arguments, which the check itself reports.
      const result = this.#spec.operations[operation.f]?.(structuredClone(state), structuredClone(operation.input) as never, operation)
      return [result].flat().filter((outcome): outcome is Outcome => typeof outcome === 'object' && outcome !== null)
    } catch {
      // The sampled state need not be one in which the operation can run.
      return []
    }
  }
}

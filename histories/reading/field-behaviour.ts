/**
 * Recognizes two kinds of unknown fields by how their values relate to the values that were written, whatever they are called.
 *
 * - A *result field* holds the result of reads: it occurs on no invocation, it holds a written value, and `value` is null in every read.
 * - An *object field* names the object: it occurs on invocations, and no read returns a value written only under another of its values.
 *
 * Both only raise an ambiguity, and a single counterexample in the file dismisses it.
 */
import { isList, keyOf } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { isLookupName, memoizeByText, splitWords } from '../../properties/outcome-fields.ts'
import { isDone } from '../../properties/signature.ts'
import type { RawEvent } from '../formats/raw-event.ts'
import type { ReadNotes } from '../formats/read-notes.ts'
import { quoted } from '../formats/syntax/text-source.ts'

/**
 * Matches the words of field names that are only diagnostic. Their values would mislead: a host name behaves like a key in a history with
 * stale replicas, and a latency may equal a written value.
 */
const diagnosticWord =
  /^(?:host\w*|node|server|replica|peer|leader|member|instance|pod|endpoint|addr\w*|ip|port|url|region|zone|az|dc|datacenter|site|client|thread|worker|session|conn\w*|pid|req\w*|trace|span|id|uuid|seq\w*|latency|duration|elapsed|took|rtt|[num]s|\w*time\w*|ts|attempts?|retr\w+|tries|term|version|rev\w*|size|bytes|len\w*|count|level|consistency|mode|phase|msg|message)$/
export const isDiagnostic: (name: string) => boolean = memoizeByText((name) =>
  splitWords(name)
    .split(' ')
    .some((word) => diagnosticWord.test(word)),
)
const isLookup = memoizeByText(isLookupName)

/** Bound the memory: the evidence comes from this many events at the start of the file, and this many fields. */
const [eventsLimit, fieldsLimit] = [20_000, 20]

interface ObjectEvidence {
  /** Maps each written value to the values that the field had when it was written. */
  readonly labelsByValue: Map<string, Set<string>>
  readonly labels: Set<string>
  /** The field's value at the open invocation of each process. */
  readonly openLabels: Map<Value | undefined, string>
  hasMatchingRead: boolean
}

export class FieldBehaviour {
  readonly #file: string
  readonly #notes: ReadNotes
  readonly #written = new Set<string>()
  readonly #resultCandidates = new Set<string>()
  readonly #objects = new Map<string, ObjectEvidence>()
  #events = 0
  #hasReadResult = false

  constructor(file: string, notes: ReadNotes) {
    this.#file = file
    this.#notes = notes
  }

  /** Records the value that an event writes, and whether reads have results. Call this for every client event, before `inspect`. */
  add({ type, f, value = null }: RawEvent): void {
    this.#events++
    if (this.#hasReadResult || value === null || typeof f !== 'string') return
    if (type === 'ok' && isLookup(f)) {
      this.#hasReadResult = true
      for (const name of this.#resultCandidates) this.#notes.dismiss(`read result ${name}`)
    } else if (type === 'invoke' && this.#events <= eventsLimit) this.#written.add(keyOf(writtenValue(f, value)))
  }

  /**
   * Gathers evidence that an unknown field holds a result or names the object. If the history is being read with that alternative meaning,
   * it also moves the field into the event's `value` or `key`.
   */
  inspect(event: RawEvent, name: string, value: Value): void {
    if (typeof event.f !== 'string' || isDiagnostic(name)) return
    if (!this.#hasReadResult) this.#inspectResult(event, event.f, name, value)
    if (event.key !== undefined || typeof value === 'object' || typeof value === 'boolean') return
    if (this.#events <= eventsLimit) this.#inspectObject(event, event.f, name, String(value))
    if (this.#notes.usesAlternative(`object ${name}`)) event.key = value
  }

  #inspectResult(event: RawEvent, f: string, name: string, value: Value): void {
    const id = `read result ${name}`
    if (event.type === 'ok' && isLookup(f)) {
      if (this.#notes.usesAlternative(id)) event.value = value
      if (this.#resultCandidates.size >= fieldsLimit || !this.#written.has(keyOf(value))) return
      this.#resultCandidates.add(name)
      this.#notes.raise(id, () => ({
        place: `${this.#file}:${event.line}`,
        question: `whether the field ${quoted(name)} is the result of ${f}`,
        remedy: this.#notes.suggestMapping('output', name) ?? `rename ${quoted(name)} to value, or remove it`,
        threatens: 'both',
      }))
    } else if (this.#events <= eventsLimit && (event.type === 'invoke' || (event.type === 'ok' && !isDone(value, event.value ?? null))))
      this.#notes.dismiss(id)
  }

  #inspectObject({ type, process, line, value = null }: RawEvent, f: string, name: string, label: string): void {
    if (type === 'invoke' && !this.#objects.has(name) && this.#objects.size < fieldsLimit)
      this.#objects.set(name, { labelsByValue: new Map(), labels: new Set(), openLabels: new Map(), hasMatchingRead: false })
    const evidence = this.#objects.get(name)
    if (evidence === undefined) return
    const id = `object ${name}`
    const { labelsByValue, labels, openLabels } = evidence
    if (type === 'invoke') {
      openLabels.set(process, label)
      labels.add(label)
      if (value === null || isLookup(f)) return
      const written = keyOf(writtenValue(f, value))
      labelsByValue.set(written, (labelsByValue.get(written) ?? new Set<string>()).add(label))
    } else if (openLabels.get(process) !== label) this.#notes.dismiss(id)
    else if (type === 'ok' && isLookup(f)) {
      const isMatch = labelsByValue.get(keyOf(value))?.has(label)
      if (isMatch === false) this.#notes.dismiss(id)
      evidence.hasMatchingRead ||= isMatch === true
    }
    if (evidence.hasMatchingRead && labels.size > 1)
      this.#notes.raise(id, () => ({
        place: `${this.#file}:${line}`,
        question: `whether the field ${quoted(name)} identifies the object of an operation`,
        remedy: this.#notes.suggestMapping('key', name) ?? 'make it the key, or remove it',
        threatens: 'violated',
      }))
  }
}

function writtenValue(f: string, input: Value): Value {
  return f === 'cas' && isList(input) ? (input[1] ?? null) : input
}

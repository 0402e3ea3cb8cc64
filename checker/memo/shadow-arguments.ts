/** The arguments of one shadow run. The engine sorts their keys, and this gives them the order that they could have had in JavaScript. */
import { getOrMake } from '../../core/get-or-make.ts'
import { hashPair } from '../../core/pair-table.ts'
import { originalKeysOf } from '../language/arguments.ts'
import { findObjects, isObject } from '../language/object-contents.ts'
import type { SemanticsFindings } from './semantics-findings.ts'
import type { ShadowObserver } from './shadow-observer.ts'

export class ShadowArguments {
  /** Whether the run received an argument whose keys may have another order in JavaScript. */
  hasSortedArguments = false
  /** Whether that order varies. Only a run with copies of the arguments detects it. */
  hasVaryingArguments = false
  /** Whether such an argument is a constant, which the model can also reach without receiving it. */
  hasSortedConstants = false
  /** The objects in an argument that `over` computed. They are reused across calls, but may be new in each call of `over`. */
  computed: ReadonlySet<object> | null = null
  readonly #findings: SemanticsFindings
  readonly #observer: ShadowObserver
  #copies: Map<unknown, object> | null = null
  /** Whether `over` creates any record in `computed` with unsorted keys. */
  #isComputedUnsorted = false

  constructor(findings: SemanticsFindings, observer: ShadowObserver) {
    this.#findings = findings
    this.#observer = observer
  }

  /** Learns the key orders of the records that `over` lists, because its guard and effect receive sorted ones. */
  prepare(element: unknown, isWriting: boolean): unknown {
    if (!isObject(element)) return element
    const { order, argumentKeys, trace } = this.#observer.interpretation
    const isLearning = !isWriting && order !== 'sorted' && argumentKeys !== 'sorted' && trace === undefined
    this.#observer.runUnobserved(() => {
      for (const object of findObjects([element])) {
        // The real run has sorted it, so it has outlived that run.
        this.hasSortedConstants ||= originalKeysOf(object) !== undefined
        if (isLearning && !Array.isArray(object) && !Object.isFrozen(object)) this.#findings.listedOrders.record(Object.keys(object))
      }
    })
    return this.restoreKeys(element)
  }

  /** Notes an argument that is neither a constant nor an element of a collection. */
  noteComputed(argument: object): void {
    this.computed = this.#observer.runUnobserved(() => findObjects([argument]))
    for (const object of this.computed)
      if (Object.isFrozen(object) && !Array.isArray(object)) this.#isComputedUnsorted ||= !isSameOrder(this.#listedOrderOf(object), object)
  }

  /** Returns an argument, or a copy with the key order that the interpretation selects. */
  restoreKeys(value: unknown): unknown {
    if (!isObject(value)) return value
    const isComputed = this.#isComputedUnsorted && this.computed?.has(value) === true && Object.isFrozen(value)
    if (!isComputed && originalKeysOf(value) === undefined) return value
    this.hasSortedArguments = true
    const { argumentKeys, trace } = this.#observer.interpretation
    if (argumentKeys === undefined) return value
    this.#copies ??= new Map()
    return getOrMake(this.#copies, value, () => {
      if (Array.isArray(value)) return value.map((member) => this.restoreKeys(member))
      const sorted = Object.keys(value)
      const names = argumentKeys === 'sorted' ? sorted : isComputed ? this.#listedOrderOf(value) : originalKeysOf(value)
      const list = hashPair(-1, this.#copies?.size ?? 0)
      const entries = (names ?? this.#observer.permute(sorted, list)).map((name) => [name, this.restoreKeys(Reflect.get(value, name))])
      const copy = Object.fromEntries(entries)
      this.hasVaryingArguments ||= names === null
      if (trace) return this.#observer.watch(copy, this.#findings.aliases.root, sorted)
      return names === null ? this.#observer.watchKeys(copy, list, sorted.length) : copy
    })
  }

  /** Returns the order in which `over` creates the keys of a record, or `null` if it varies. */
  #listedOrderOf(record: object): readonly string[] | null {
    const sorted = Object.keys(record)
    const original = originalKeysOf(record)
    if (original !== undefined) this.#findings.listedOrders.record(original)
    return this.#findings.listedOrders.orderOf(sorted, sorted)
  }
}

function isSameOrder(names: readonly string[] | null, record: object): boolean {
  return names !== null && Object.keys(record).every((name, i) => name === names[i])
}

/**
 * Summaries name values in traces: the arguments of steps, and constants. JSON data is its own summary. A summary cannot be decoded,
 * because it omits sharing and most of a nested class instance: all but its `id` or, without one, its primitives.
 */
import { isSorted } from '../../core/canonical-key.ts'
import { UserError } from '../../core/errors.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { escapeKey, formatLiteral, isJsonPrimitive, tags } from '../../core/value-tags.ts'
import { type Classifier, isReference, listContents } from './classes.ts'
import { setMember } from './terms.ts'

/** The number of objects after which each is expanded only once, because a graph with cycles has too many paths to unfold. */
const unfoldedMax = 100

/**
 * Returns a JSON description of any value, including one with cycles.
 * @param isConstant keeps key orders, and abbreviates the value itself if it is an instance
 */
export function summarize(root: unknown, classes: Classifier, isConstant: boolean = false): Json {
  if (isJsonPrimitive(root)) return root
  const expanded: object[] = []
  const ancestors: object[] = []
  const visit = (value: unknown): Json => {
    if (isJsonPrimitive(value)) return value
    if (typeof value === 'symbol') return { [tags.literal]: value.toString() }
    if (!isReference(value)) return { [tags.literal]: formatLiteral(value) }
    if ((expanded.length > unfoldedMax ? expanded : ancestors).includes(value)) return { [tags.reference]: null }
    expanded.push(value)
    ancestors.push(value)
    const summary = visitObject(value)
    ancestors.pop()
    return summary
  }
  const visitObject = (object: object): Json => {
    const type = classes.classify(object)
    const { name, kind } = type
    if (typeof object === 'function' && kind !== 'codec') return { [tags.literal]: `function ${object.name}`.trim() }
    const isShallow = name !== '' && type.prototype !== null && (isConstant || object !== root)
    const contents = isShallow ? [] : [...listContents(object, type)].map(visit)
    if (kind === 'array') return contents
    const summary: Record<string, Json> = name === '' ? {} : { [tags.type]: name }
    if (kind === 'map') summary[tags.map] = contents.flatMap((key, i) => (i % 2 === 0 ? [[key, contents[i + 1] as Json]] : []))
    else if (kind === 'set') summary[tags.set] = contents
    else if (kind === 'date' || kind === 'codec') summary[tags[kind]] = contents[0] ?? null
    // A library may add hidden properties to a constant at any time, as immer does to a map, and that must not change its name.
    const keys = kind === 'codec' ? [] : kind === 'error' ? ['message', ...Object.keys(object)] : Object.keys(object)
    if (isConstant && !isShallow && !isSorted(keys)) summary[tags.keys] = keys
    for (const key of isShallow && keys.includes('id') ? ['id'] : keys) {
      const member: unknown = Object.getOwnPropertyDescriptor(object, key)?.value
      if (!(isShallow && isReference(member))) setMember(summary, escapeKey(key), visit(member))
    }
    return summary
  }
  return visit(root)
}

/** The elements of `each`, `over` or `choose`, each with a label that identifies it in a step. Distinct objects get distinct labels. */
export class LabelledArguments {
  readonly labels: Json[] = []
  readonly #byLabel: Map<string, unknown> = new Map()

  constructor(elements: Iterable<unknown>, classes: Classifier) {
    for (const element of elements) {
      const summary = summarize(element, classes)
      for (let label = summary, count = 2; !this.#tryAdd(label, element); count++)
        label = { [tags.argument]: summary, [tags.occurrence]: count }
    }
  }

  /**
   * Returns the element with the given label.
   * @param label from an earlier listing in the same state
   */
  find(label: unknown): unknown {
    if (!isReference(label)) return label
    const key = canonicalKey(label)
    if (this.#byLabel.has(key)) return this.#byLabel.get(key)
    throw new UserError(
      'impure',
      `it is impure, because \`over\` or \`choose\` no longer lists ${key} in the same state; keep objects that change in the state, or change a copy`,
    )
  }

  #tryAdd(label: Json, element: unknown): boolean {
    if (isReference(label)) {
      const key = canonicalKey(label)
      if (this.#byLabel.has(key)) return Object.is(this.#byLabel.get(key), element)
      this.#byLabel.set(key, element)
    }
    this.labels.push(label)
    return true
  }
}

/**
 * Collects what the readers of one history could not use or had to interpret. Every field is used, known to be irrelevant, or
 * reported here.
 *
 * A *pass* is one reading of the file. If a reader *raises* an ambiguity, a further pass reads the file with the alternative meaning, to
 * see whether the verdict changes.
 */
import type { MergedCaveats } from '../../core/caveats.ts'
import { describeGap, type Gap } from '../../core/gaps.ts'
import type { Reading, Spec, Value } from '../../properties/index.ts'
import { describeIgnoredFields } from '../../properties/verify.ts'
import { type FieldMap, formatMapOption } from './field-map.ts'

/** A part of a file with two plausible meanings. The history is checked under both, and gets a verdict only if they agree. */
export interface Ambiguity {
  readonly id: string
  /** The location of its first occurrence, as `file:line`. */
  readonly place: string
  /** The two meanings, naming the field. */
  readonly question: string
  readonly remedy: string
  /** The verdict that the alternative meaning can overturn. */
  readonly threatens: 'holds' | 'violated' | 'both'
  /** Whether the doubt is about a failure having been observed. That matters only if the reading treats failures as observed. */
  readonly isAboutObservedFailure?: true
  /** Whether the ambiguity is too common to mention unless the verdict depends on it. */
  readonly isRoutine?: true
}

export interface ReadContext {
  /** The ids of the ambiguities to read with their alternative meaning. */
  readonly alternatives?: ReadonlySet<string>
  /** The initial state, if the user gave it. */
  readonly initial?: Value | undefined
  /** The specification that the user chose. */
  readonly spec?: Spec | undefined
  /** Whether the consumer checks single operations, so that a transaction column has no meaning unless it is mapped. */
  readonly checksOperations?: boolean
  /** Whether a custom specification gets its values as a built-in one does; see `ReadNotes.wrapping`. */
  readonly unwrapsValues?: boolean
  /** Whether the user's own specification interprets the results, so that readers must pass them on unchanged. */
  readonly hasCustomSpec?: boolean
  /** Whether the custom specification reads or returns a field when it runs on this history: in the operation `f`, or in any. */
  readonly usesField?: (name: string, f?: string) => boolean
  /** Whether the puts of the chosen specification name the version that they expect; undefined if none was chosen. */
  readonly hasVersions?: boolean | undefined
  /** Whether each event gets its `source`; see event-sources.ts. */
  readonly keepsSources?: boolean
}

/** The most notes to keep, which bounds memory if every event has new field names. */
const notesLimit = 100

export class ReadNotes {
  readonly context: ReadContext
  /** How the columns of a table were read; undefined for other formats. */
  map: FieldMap | undefined
  /** The options that the header of a saved file states. */
  savedReading: Reading | undefined
  /** A note that a custom specification got values, such as `{"Value": 1}`, that would be unwrapped for a built-in one. */
  wrapping: Pick<Ambiguity, 'place' | 'question' | 'remedy'> | undefined
  /** Whether the custom specification never uses the field that wraps a value. */
  hasUnnamedWrapper = false
  /** The first two values of the field `host`. */
  readonly hosts: Set<Value> = new Set()
  readonly #ignoredFields = new Set<string>()
  readonly #warnings = new Map<string, string>()
  readonly #untested = new Map<string, string>()
  readonly #gaps = new Map<string, Gap>()
  readonly #ambiguities = new Map<string, Ambiguity>()
  readonly #dismissed = new Set<string>()

  constructor(context: ReadContext = {}) {
    this.context = context
  }

  ignoreField(name: string): void {
    if (this.#ignoredFields.size < notesLimit) this.#ignoredFields.add(name)
  }

  /** Records a warning, unless one with the same ID has been recorded. */
  warn(id: string, describe: () => string): void {
    if (!this.#warnings.has(id) && this.#warnings.size < notesLimit) this.#warnings.set(id, describe())
  }

  /** Like `warn`, for a part of the file that no check can cover. */
  limitScope(id: string, describe: () => string): void {
    if (!this.#untested.has(id) && this.#untested.size < notesLimit) this.#untested.set(id, describe())
  }

  addGap(gap: Gap): void {
    this.#gaps.set(gap.name, gap)
  }

  /** Records an ambiguity, and returns whether this pass must use its alternative meaning. */
  raise(id: string, describe: () => Omit<Ambiguity, 'id'>): boolean {
    if (!this.#ambiguities.has(id) && this.#ambiguities.size < notesLimit) this.#ambiguities.set(id, { id, ...describe() })
    return this.usesAlternative(id)
  }

  /** Returns the remedy for a column of a table that may hold the field; undefined for other formats. */
  suggestMapping(field: 'key' | 'output', column: string): string | undefined {
    return this.map && `add ${formatMapOption({ [field]: column })} or ${formatMapOption({ ignore: column })}`
  }

  /**
   * Records that a value of a custom specification has a wrapper, and returns whether this pass must remove it.
   * @param field the member that holds the value, if there is one
   */
  offerUnwrapping(describe: () => NonNullable<ReadNotes['wrapping']>, field?: string): boolean {
    if (field !== undefined) this.hasUnnamedWrapper ||= !this.context.usesField?.(field)
    this.wrapping ??= describe()
    return this.context.unwrapsValues === true
  }

  usesAlternative(id: string): boolean {
    return this.context.alternatives?.has(id) === true
  }

  /** Dismisses an ambiguity whose alternative meaning another part of the history rules out. It may be raised before or after this call. */
  dismiss(id: string): void {
    this.#dismissed.add(id)
  }

  get ambiguities(): Ambiguity[] {
    return [...this.#ambiguities.values()].filter(({ id }) => !this.#dismissed.has(id))
  }

  get caveats(): MergedCaveats {
    const warnings = [...describeIgnoredFields([...this.#ignoredFields]), ...this.#warnings.values()]
    return { gaps: [...this.#gaps.values()], untested: [...this.#untested.values()], warnings }
  }

  /** All caveats as sentences, for a reader that gives no verdict. */
  get sentences(): string[] {
    const { gaps, untested, warnings } = this.caveats
    return [...warnings, ...untested, ...gaps.map(describeGap)]
  }
}

export function describeAmbiguity({ place, question }: Ambiguity): string {
  return `At ${place}, it is unclear ${question}.`
}

/** The advice for an operation without a key, in a history whose other operations have one. */
export const missingKeyRemedy =
  'add the key, or, if the operation concerns all keys, give --model a specification with "partition: () => null"'

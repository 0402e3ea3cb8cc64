/** The facts and warnings of the semantics check. All machines of a program share them. */
import { isPlainField } from '../language/decoded-cells.ts'
import { checkedMonitorOf } from '../language/monitors.ts'
import type { Program } from '../language/program.ts'
import { Aliases, type Place, type SavedAliasClass } from './aliases.ts'
import { KeyOrders } from './key-orders.ts'

const causes = {
  order: 'depends on the order of keys or elements, but slots keep them sorted, not in insertion order; sort them explicitly',
  identity: 'depends on whether equal objects are the same object, but slots store only values; compare a field such as an id',
  change: 'changes an object that is also stored elsewhere, was sent or is a constant, but slots hold separate copies; store a copy',
  possibleChange:
    'changes an object that may also be stored elsewhere, have been sent or be a constant, but slots hold separate copies; store a copy',
  event:
    'calls a monitor event that depends on the key order or identity of an argument, but events get sorted copies; pass a list or an id',
  codec:
    'holds an object with a codec, and it was not checked whether the model depends on its key order, sharing or identity; store its data',
}

/** The reason why a function's result could differ on plain data. */
export type Cause = keyof typeof causes

/** `SemanticsFindings` in a checkpoint. */
export interface SavedSemantics {
  readonly warnings: readonly (readonly [where: string, text: string])[]
  readonly aliases: readonly SavedAliasClass[]
}

export class SemanticsFindings {
  readonly aliases: Aliases = new Aliases()
  readonly orders: KeyOrders = new KeyOrders()
  /** The canonical keys of the shared values and constants in all classes. */
  readonly aliasedValues: string[] = []
  /** Whether every reachable state has been evaluated without caches after the facts were learned. */
  isExhaustive = false
  /** The version of `aliases` after the initial values. */
  initialAliases = 0
  /** The number of states when the last key order was found to vary. */
  statesBeforeOrders = 0
  /** The functions whose shadow runs have read a slot outside the read set of the real run. Later machines do not reuse their results. */
  readonly uncacheable: Set<string> = new Set()
  countStates: () => number = () => 0
  /** Whether an object has a codec. Its members may belong to a library, and are left alone. */
  readonly isOpaque: (object: object) => boolean
  readonly hasPlainFields: boolean
  /** By function name. */
  readonly #warnings: Map<string, string> = new Map()
  readonly #cellFamilies: ReadonlySet<string | undefined>

  constructor({ shape, model }: Program) {
    const codecs = Object.values(model.spec.codecs ?? {})
    this.isOpaque = (object) => codecs.length > 0 && codecs.some((codec) => codec.is(object))
    this.hasPlainFields = shape.slots.some(isPlainField)
    this.#cellFamilies = new Set(
      shape.slots.filter((flat) => flat.slot.kind === 'cell' || checkedMonitorOf(flat)).map(({ family }) => family),
    )
  }

  /** Changes with every fact that could change the result of an earlier check. */
  get version(): number {
    return this.aliases.version + this.orders.version
  }

  /** Whether a result may have been cached, or a state visited, before a fact about it was known. */
  get hasLateFacts(): boolean {
    return this.uncacheable.size > 0 || this.orders.version > 0 || this.#hasAliasesInCells
  }

  /** The number of states that a second search must visit for every cached call to be checked against all facts. */
  get statesToRepeat(): number {
    if (this.uncacheable.size > 0) return Number.POSITIVE_INFINITY
    // Any later state may have used a result that was cached before a value was known to be shared.
    return this.aliases.version > this.initialAliases && this.#hasAliasesInCells ? Number.POSITIVE_INFINITY : this.statesBeforeOrders
  }

  get #hasAliasesInCells(): boolean {
    const isInCell = ({ path }: Place): boolean => this.#cellFamilies.has(path[0])
    return this.aliases.classes.some(({ hasAliases, places }) => hasAliases && places.some(isInCell))
  }

  /** One warning per function. Unless `isExhaustive` is set, every change that could apply to a shared value counts. */
  get warnings(): string[] {
    const possible = (this.isExhaustive ? [] : this.aliases.classes)
      .flatMap(({ places, shared, stored }) =>
        places.flatMap(({ changes }) => changes).filter(({ field }) => [...shared, ...stored].some((key) => key.includes(field))),
      )
      .map(({ where, location }) => [where, formatWarning(where, 'possibleChange', location)] as const)
    return [...new Map([...possible, ...this.#warnings]).values()].sort()
  }

  hasWarned(where: string): boolean {
    return this.#warnings.has(where)
  }

  warn(where: string, cause: Cause, location: string): void {
    this.#warnings.set(where, formatWarning(where, cause, location))
  }

  save(): SavedSemantics {
    return { warnings: [...this.#warnings], aliases: this.aliases.save() }
  }

  restore({ warnings, aliases }: SavedSemantics): void {
    for (const [where, text] of warnings) this.#warnings.set(where, text)
    for (const saved of aliases) {
      this.aliases.restore(saved)
      this.aliasedValues.push(...saved.shared, ...saved.stored)
    }
  }
}

function formatWarning(where: string, cause: Cause, location: string): string {
  return `${location && `${location}: `}${where} ${causes[cause]}, use a plain field instead of the slot, or declare \`valueSemantics: true\` if this is intended`
}

/** The facts and warnings of the semantics check. All machines of a program share them. */
import { getOrMake } from '../../core/get-or-make.ts'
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

/** The cases that the check does not compare with plain JavaScript, and how a model can avoid each. */
const gaps = {
  orders: ['Some orders of keys or elements', 'Use plain fields'],
  aliases: ['Some ways in which several equal objects could be the same object', 'Use plain fields'],
  constants: ['The identities of some constants', 'Use plain fields'],
  constantKeys: ['Reads of a constant argument by its name, which see its keys sorted,', 'Write its keys in sorted order'],
  monitorCode: ['Results that depend on key order or identity', 'Keep ordered data in lists and compare IDs'],
} as const

type Gap = keyof typeof gaps

/** `SemanticsFindings` in a checkpoint. */
export interface SavedSemantics {
  readonly warnings: readonly (readonly [where: string, text: string])[]
  readonly aliases: readonly SavedAliasClass[]
  readonly extraReads?: SavedGroups | undefined
  readonly gaps?: SavedGroups | undefined
}

type SavedGroups = readonly (readonly [key: string, members: readonly string[]])[]

export class SemanticsFindings {
  readonly aliases: Aliases = new Aliases()
  readonly orders: KeyOrders = new KeyOrders()
  /** The key orders of the records that `over` lists. */
  readonly listedOrders: KeyOrders = new KeyOrders()
  /** The canonical keys of the shared values and constants in all classes. */
  readonly aliasedValues: string[] = []
  /** Whether every reachable state has been evaluated without caches after the facts were learned. */
  isExhaustive = false
  /** The version of `aliases` when the caches of the search were last empty. */
  aliasesInCaches = 0
  /** The number of states when the last key order was found to vary, or the caches were evicted for new aliases. */
  statesBeforeFacts = 0
  /** By function, the slots that its shadow runs have used beyond the read set of the real run. Later machines add them to its read set. */
  readonly extraReads: Map<string, Set<string>> = new Map()
  countStates: () => number = () => 0
  /** Whether an object has a codec. Its members may belong to a library, and are left alone. */
  readonly isOpaque: (object: object) => boolean
  readonly hasPlainFields: boolean
  /** By function name. */
  readonly #warnings: Map<string, string> = new Map()
  readonly #gaps: Map<string, Set<string>> = new Map()
  #extraReadCount = 0
  readonly #modelSuffix: string
  readonly #cellFamilies: ReadonlySet<string | undefined>

  constructor({ shape, model }: Program) {
    const codecs = Object.values(model.spec.codecs ?? {})
    this.isOpaque = (object) => codecs.length > 0 && codecs.some((codec) => codec.is(object))
    for (const { slot } of shape.slots)
      if (slot.kind === 'accumulator' && slot.type.uncheckedCode !== undefined) this.addGap('monitorCode', slot.type.uncheckedCode)
    this.#modelSuffix = ` of model ${model.name}`
    this.hasPlainFields = shape.slots.some(isPlainField)
    this.#cellFamilies = new Set(
      shape.slots.filter((flat) => flat.slot.kind === 'cell' || checkedMonitorOf(flat)).map(({ family }) => family),
    )
  }

  /** Changes with every fact that could change the result of an earlier check. */
  get version(): number {
    return this.aliases.version + this.orderVersion + this.#extraReadCount
  }

  get orderVersion(): number {
    return this.orders.version + this.listedOrders.version
  }

  /** Whether a result may have been cached, or a state visited, before a fact about it was known. */
  get hasLateFacts(): boolean {
    return this.extraReads.size > 0 || this.orderVersion > 0 || this.#hasAliasesInCells
  }

  /** The number of states that a second search must visit for every cached call to be checked against all facts. */
  get statesToRepeat(): number {
    if (this.extraReads.size > 0) return Number.POSITIVE_INFINITY
    // Any later state may have used a result that was cached before a value was known to be shared.
    return this.hasStaleCaches ? Number.POSITIVE_INFINITY : this.statesBeforeFacts
  }

  /** Whether the caches may treat an object in a cell like others of its kind, although it is now known to be shared or a constant. */
  get hasStaleCaches(): boolean {
    return this.aliases.version > this.aliasesInCaches && this.#hasAliasesInCells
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

  /** One sentence for each kind of case that was not compared. A function with a warning needs none. */
  get untested(): string[] {
    return Object.entries(gaps).flatMap(([gap, [cases, remedy]]) => {
      const places = [...(this.#gaps.get(gap) ?? [])].filter((where) => !this.hasWarned(where))
      if (places.length === 0) return []
      const names = places.map((where) => where.replace(this.#modelSuffix, '')).sort()
      return `${cases} were not compared with plain JavaScript in ${names.join(', ')}. ${remedy}, or declare \`valueSemantics: true\` if slots are meant to hold values.`
    })
  }

  /** The constants that effects have stored in slots. */
  get storedConstants(): object[] {
    return this.aliases.classes.flatMap(({ stored, constants }) =>
      [...stored].flatMap((key) => (constants.has(key) ? [constants.get(key) as object] : [])),
    )
  }

  addGap(gap: Gap, where: string): void {
    getOrMake(this.#gaps, gap, () => new Set()).add(where)
  }

  addExtraRead(where: string, slot: string): void {
    const slots = getOrMake(this.extraReads, where, () => new Set())
    if (!slots.has(slot)) this.#extraReadCount++
    slots.add(slot)
  }

  hasWarned(where: string): boolean {
    return this.#warnings.has(where)
  }

  warn(where: string, cause: Cause, location: string): void {
    this.#warnings.set(where, formatWarning(where, cause, location))
  }

  save(): SavedSemantics {
    return {
      warnings: [...this.#warnings],
      aliases: this.aliases.save(),
      extraReads: saveGroups(this.extraReads),
      gaps: saveGroups(this.#gaps),
    }
  }

  restore({ warnings, aliases, extraReads = [], gaps = [] }: SavedSemantics): void {
    for (const [where, slots] of extraReads) for (const slot of slots) this.addExtraRead(where, slot)
    for (const [gap, names] of gaps) this.#gaps.set(gap, new Set(names))
    for (const [where, text] of warnings) this.#warnings.set(where, text)
    for (const saved of aliases) {
      this.aliases.restore(saved)
      this.aliasedValues.push(...saved.shared, ...saved.stored)
    }
  }
}

function saveGroups(groups: ReadonlyMap<string, ReadonlySet<string>>): SavedGroups {
  return [...groups].map(([key, members]) => [key, [...members]])
}

function formatWarning(where: string, cause: Cause, location: string): string {
  return `${location && `${location}: `}${where} ${causes[cause]}, use a plain field instead of the slot, or declare \`valueSemantics: true\` if this is intended`
}

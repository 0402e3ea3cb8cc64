/** Prepares plain fields for drawing: restores their key order, and presents an array with one element per lane as a family. */
import type { Json, Program } from '../../checker/index.ts'
import { isArrayIndex } from '../../checker/internal.ts'
import { sameJson } from '../../core/json.ts'
import { tags, unescapeKey } from '../../core/value-tags.ts'
import type { ExecutedSlot, Execution, PlainState } from '../document/execution-types.ts'
import { copyReferents, removeAliases } from './shared-objects.ts'
import { isRecord, removeTags } from './tagged-values.ts'

/** Returns the metadata needed to draw a model's plain fields, or `undefined` if the compiled model has no plain fields. */
export function describePlainState({ shape, registry }: Program): PlainState | undefined {
  const fields = shape.slots.flatMap(({ name, slot }) => (slot.kind === 'cell' && slot.isPlain ? [name] : []))
  if (fields.length === 0) return undefined
  return { fields, keyOrders: [...registry.initialOrders.values()].filter((keys) => !sameJson(keys, keys.toSorted())) }
}

/** Returns the executed trace as it is drawn. The encoded one remains available as `stored`. */
export function withPlainState(execution: Execution, plain: PlainState | undefined): Execution {
  if (plain === undefined) return execution
  const { slots, roles, lanes, states, steps } = execution
  const laneCounts = roles.length === 0 ? [lanes.length] : roles.flatMap(({ count, isNumbered }) => (isNumbered ? [count] : []))
  const shown = slots.flatMap((slot, from): { slot: ExecutedSlot; from: number; values: readonly Json[] }[] => {
    const values = states.map((state) => simplifyField(slot.name, copyReferents(state[from] as Json, state), plain))
    const count = laneCounts.find((length) => values.every((value) => Array.isArray(value) && value.length === length))
    if (!count || !plain.fields.includes(slot.name) || isQueue(values, steps)) return [{ slot, from, values }]
    return Array.from({ length: count }, (_, index) => ({
      slot: { ...slot, name: `${slot.name}[${index}]`, index },
      from,
      values: values.map((value) => (value as readonly Json[])[index] as Json),
    }))
  })
  return {
    ...execution,
    slots: shown.map(({ slot }) => slot),
    states: states.map((_, at) => shown.map(({ values }) => values[at] as Json)),
    steps: steps.map((step) => ({
      ...step,
      operations: step.operations.map((operation) => ({ ...operation, slot: shown.findIndex(({ from }) => from === operation.slot) })),
    })),
    stored: execution.stored ?? execution,
    plain,
  }
}

/**
 * Whether a step receives an object of the array as its argument, and moves the next one into its place. Such an array has the length of
 * the lanes only by chance.
 * @param values the array in each state
 */
function isQueue(values: readonly Json[], steps: Execution['steps']): boolean {
  const contents = values.map((value) => removeTags(removeAliases(value)) as readonly Json[])
  return steps.some(({ args }, at) => {
    const [before = [], after = []] = [contents[at], contents[at + 1]]
    const taken = before.findIndex((element) => isRecord(element) && args.some((arg) => sameJson(removeTags(arg), element)))
    return taken >= 0 && sameJson(before[taken + 1], after[taken]) && !sameJson(before.slice(taken + 1), after.slice(taken + 1))
  })
}

/** Makes the key orders in a plain field explicit, and removes the tags that drawings do not show. Leaves the value of a slot unchanged. */
export function simplifyField(name: string, value: Json, plain: PlainState | undefined): Json {
  return plain?.fields.includes(name) ? simplify(value, plain.keyOrders) : value
}

function simplify(value: Json, keyOrders: PlainState['keyOrders']): Json {
  if (!isRecord(value)) return Array.isArray(value) ? value.map((element) => simplify(element, keyOrders)) : value
  const names = Object.keys(value).filter((name) => name !== tags.anchor && name !== tags.integrity)
  const [first] = names
  if (names.length === 1 && (first === tags.array || first === tags.constant)) return simplify(value[first] as Json, keyOrders)
  const keys = names.flatMap((name) => unescapeKey(name) ?? []).filter((key) => !isArrayIndex(key))
  const order = keyOrders.find((one) => one.length === keys.length && one.every((key) => keys.includes(key)))
  const members = Object.fromEntries(names.map((name) => [name, simplify(value[name] as Json, keyOrders)]))
  return order === undefined || tags.keys in value ? members : { ...members, [tags.keys]: order }
}

/**
 * Adapts the actions and properties of a model with plain fields. The engine identifies a step by JSON arguments, so it sees labels, and the
 * model's functions get the very objects that `each`, `over` or `choose` lists in their own call.
 */
import { type Classifier, findReachable, isReference } from '../values/classes.ts'
import { ObjectSnapshot } from '../values/snapshot.ts'
import { LabelledArguments } from '../values/summary.ts'
import { type Action, checkEffectResult, generatedInfoOf, markGenerated, requireList } from './actions.ts'
import { fail } from './call.ts'
import { labelChoices } from './choices.ts'
import { domainOf } from './collections.ts'
import { heapKey, type PlainHeap } from './plain-heap.ts'
import type { Property } from './properties.ts'
import type { CellSlot } from './slots.ts'
import type { Layout, StateObject } from './state.ts'

type ActionFunction = Action['then']

export function adaptAction(name: string, action: Action, classes: Classifier): Action {
  const { over, when, by } = action
  const each = action.each && new LabelledArguments(action.each, classes)
  const hasObjects = each?.labels.some(isReference) === true
  const withEach = (f: ActionFunction): ActionFunction => (hasObjects ? (s, label, ...rest) => f(s, each.find(label), ...rest) : f)
  /** A network lists its own messages. */
  const hasOwnList = over !== null && generatedInfoOf(over) === undefined

  const findElement = (s: StateObject, args: readonly unknown[]): unknown => {
    const label = args.at(-1)
    if (!hasOwnList) return findHeap(s).slots.decodeMessages(label)
    const listed = over(s, ...args.slice(0, -1))
    const source = domainOf(listed)
    if (source === undefined) {
      const element = new LabelledArguments(requireList(listed), classes).find(label)
      if (action.fair === 'each') warnOfChangingUnit(name, element as object, findHeap(s))
      return element
    }
    findHeap(s).slots.receive(label)
    return label
  }
  const count = each === null ? 1 : 2
  const withArguments = (f: ActionFunction): ActionFunction =>
    withEach(
      over === null
        ? f
        : (s, ...args) => f(s, ...(isReference(args[count - 1]) ? args.with(count - 1, findElement(s, args.slice(0, count))) : args)),
    )
  const listLabels: ActionFunction = (s, ...args) => {
    const listed = over?.(s, ...args)
    return domainOf(listed) === undefined ? new LabelledArguments(requireList(listed), classes).labels : listed
  }

  const snapshots = new Map(
    action.each
      ?.filter(isReference)
      .map((one): [unknown, ObjectSnapshot] => [one, new ObjectSnapshot(findReachable(one, classes), classes)]),
  )
  /** Retained, because repeating the effect may undo its change. */
  let isEachChanged = false
  const listMessages: ActionFunction = (s, ...args) => {
    findHeap(s).slots.decodesMessages = false
    return over?.(s, ...args)
  }

  const effect = withArguments(action.then)
  return {
    ...action,
    each: each?.labels ?? null,
    over: hasOwnList ? describeAs(over, withEach(listLabels)) : over && describeAs(over, listMessages),
    when: when && describeAs(when, withArguments(when)),
    then: (s, ...args) => {
      const heap = findHeap(s)
      heap.slots.isInEffect = true
      labelChoices(classes)
      const result = effect(s, ...args)
      isEachChanged ||= hasObjects && snapshots.get(each.find(args[0]))?.isIntact === false
      if (isEachChanged)
        fail('impure', 'changes an element of `each`, which all states share; change a copy, or list objects of the state with `over`')
      const isTouched = heap.commit()
      if (isReference(result) && !heap.holds(result)) checkEffectResult(result, s, { isTouched, holds: () => false })
    },
    by: typeof by === 'function' ? withArguments(by) : by,
  }
}

/** Turns a step property about one plain field into one about the state, through which the field is decoded. */
export function adaptProperty(property: Property, layout: Layout): Property {
  if (property.kind !== 'step' || property.slot === null || !(layout[property.slot] as CellSlot<unknown> | undefined)?.isPlain)
    return property
  const { slot, check } = property
  const checkField = (before: unknown, after: unknown): unknown => {
    const [old, now] = [(before as StateObject)[slot], (after as StateObject)[slot]]
    return Object.is(old, now) || check(old, now)
  }
  return { ...property, slot: null, check: checkField }
}

/** A unit of fairness is named by the label of its argument, so an object that changes becomes another unit. */
function warnOfChangingUnit(action: string, element: object, heap: PlainHeap): void {
  const { registry, warnings } = heap.fields.rules
  if (heap.holds(element) && !registry.constants.has(element))
    warnings.add(
      `Action ${action} is fair to each object that \`over\` lists, but tells them apart only by their contents, which may change. List their IDs instead.`,
    )
}

function findHeap(s: StateObject): PlainHeap {
  return (s as { [heapKey]?: PlainHeap })[heapKey] as PlainHeap
}

/** Makes the explorer show the source of the model's function in place of its wrapper. */
function describeAs(own: ActionFunction, wrapper: ActionFunction): ActionFunction {
  return wrapper === own ? own : markGenerated(wrapper, generatedInfoOf(own) ?? { own, also: '' })
}

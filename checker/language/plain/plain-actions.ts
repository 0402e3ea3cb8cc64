/**
 * Adapts the actions and properties of a model with plain fields. The engine identifies a step by JSON arguments, so it sees labels, and the
 * model's functions get the very objects that `each`, `over` or `choose` lists in their own call.
 */
import { createGap } from '../../../core/gaps.ts'
import { type Classifier, findReachable, isReference } from '../../values/classes.ts'
import { ObjectSnapshot } from '../../values/snapshot.ts'
import { LabelledArguments } from '../../values/summary.ts'
import {
  type Action,
  checkEffectResult,
  generatedInfoOf,
  markGenerated,
  type ProgramAction,
  requireBoolean,
  requireList,
  type UnlabelledAction,
} from '../actions.ts'
import { fail } from '../calls/call.ts'
import { labelChoices, listDistinct } from '../choices.ts'
import { domainOf } from '../collections.ts'
import type { Property } from '../properties.ts'
import type { CellSlot } from '../slots.ts'
import type { Layout, StateObject } from '../state.ts'
import { findHeap, type PlainHeap } from './plain-heap.ts'

type ActionFunction = Action['then']

export type AdaptedAction = Action & Pick<ProgramAction, 'bindUnlabelled'>

/**
 * Stands for an object that `over` has listed: an element of a slot, or a position among the distinct elements of a list. Each effect gets
 * new objects, so it lists them again.
 */
type ListedObject = { readonly element: unknown } | { readonly position: number }

const disabled: readonly unknown[] = []
const enabledWithoutArgument: readonly unknown[] = [undefined]

export function adaptAction(name: string, action: Action, classes: Classifier): AdaptedAction {
  const { over, when, by, narrate } = action
  const each = action.each && new LabelledArguments(action.each, classes)
  const hasObjects = each?.labels.some(isReference) === true
  const withEach = (f: ActionFunction): ActionFunction => (hasObjects ? (s, label, ...rest) => f(s, each.find(label), ...rest) : f)
  /** Whether the model wrote `over` itself. It is false for a delivery, whose messages the network lists. */
  const hasOwnList = over !== null && generatedInfoOf(over) === undefined

  const receiveElement = (s: StateObject, element: unknown): unknown => {
    const { slots } = findHeap(s)
    if (!hasOwnList) return slots.decodeMessages(element)
    slots.receive(element)
    return element
  }
  const findElement = (s: StateObject, args: readonly unknown[]): unknown => {
    const label = args.at(-1)
    const listed = hasOwnList && over(s, ...args.slice(0, -1))
    if (!hasOwnList || domainOf(listed) !== undefined) return receiveElement(s, label)
    const element = new LabelledArguments(requireList(listed), classes).find(label)
    if (action.fair === 'each') reportChangingUnit(name, element as object, findHeap(s))
    return element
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
  /** Whether an effect has changed an element of `each`. It stays set, because repeating the effect may undo the change. */
  let isEachChanged = false
  const listMessages: ActionFunction = (s, ...args) => {
    findHeap(s).slots.decodesMessages = false
    return over?.(s, ...args)
  }

  const requireUnchanged = (own: unknown): void => {
    isEachChanged ||= hasObjects && snapshots.get(own)?.isIntact === false
    if (isEachChanged)
      fail('impure', 'changes an element of `each`, which all states share; change a copy, or list objects of the state with `over`')
  }

  const bindUnlabelled = (label: unknown): UnlabelledAction => {
    const own = each?.find(label)
    const call = (f: ActionFunction, s: StateObject): unknown => (each === null ? f(s) : f(s, own))
    const callWith = (f: ActionFunction, s: StateObject, element: unknown): unknown => (each === null ? f(s, element) : f(s, own, element))
    const resolve = (s: StateObject, argument: unknown): unknown => {
      if (!isReference(argument)) return argument
      const listed = argument as ListedObject
      if ('position' in listed) return listDistinct(requireList(call(over as ActionFunction, s)))[listed.position]
      return receiveElement(s, listed.element)
    }
    return {
      listEnabled: (s) => {
        if (over === null) return when === null || requireBoolean(call(when, s)) ? enabledWithoutArgument : disabled
        const listed = call(over, s)
        const source = domainOf(listed)
        const elements = listDistinct(source === undefined ? requireList(listed) : findHeap(s).slots.listElements(source))
        const enabled: unknown[] = []
        for (let position = 0; position < elements.length; position++) {
          const element = elements[position]
          if (when !== null && !requireBoolean(callWith(when, s, source === undefined ? element : receiveElement(s, element)))) continue
          enabled.push(!isReference(element) ? element : source === undefined ? { position } : { element })
        }
        return enabled
      },
      runEffect: (s, argument) => {
        const result = over === null ? call(action.then, s) : callWith(action.then, s, resolve(s, argument))
        requireUnchanged(own)
        return result
      },
    }
  }
  /** Whether the arguments need labels, which identify the fairness unit of each element. */
  const needsLabels = over !== null && action.fair === 'each'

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
      if (hasObjects) requireUnchanged(each.find(args[0]))
      const isTouched = heap.commit()
      if (isReference(result) && !heap.holds(result)) checkEffectResult(result, s, { isTouched, holds: () => false })
    },
    bindUnlabelled: needsLabels ? undefined : bindUnlabelled,
    by: typeof by === 'function' ? withArguments(by) : by,
    narrate: narrate && ((before, after, ...labels) => withArguments((_, ...args) => narrate(before, after, ...args))(before, ...labels)),
  }
}

/** Turns a step property about one plain field into one about the state, through which the field is decoded. */
export function adaptProperty(property: Property, layout: Layout): Property {
  if (property.kind !== 'step' || property.slot === null || !(layout[property.slot] as CellSlot<unknown> | undefined)?.isPlain)
    return property
  const { slot, check } = property
  const checkField = (before: unknown, after: unknown): unknown => {
    const old = (before as StateObject)[slot]
    const now = (after as StateObject)[slot]
    return Object.is(old, now) || check(old, now)
  }
  return { ...property, slot: null, check: checkField }
}

/**
 * Reports a gap if an action is fair to a mutable object of the state. A unit of fairness is named by the label of its argument, so an object that
 * changes becomes another unit.
 */
function reportChangingUnit(action: string, element: object, heap: PlainHeap): void {
  const { registry, caveats } = heap.fields.rules
  if (!heap.holds(element) || registry.constants.has(element)) return
  const cause = `Action ${action} is fair to each object that \`over\` lists, but tells them apart only by their contents, which may change.`
  caveats.addGap(createGap('changing-fairness', { subject: action, cause }))
}

/** Makes the explorer show the source of the model's function in place of its wrapper. */
function describeAs(own: ActionFunction, wrapper: ActionFunction): ActionFunction {
  return wrapper === own ? own : markGenerated(wrapper, generatedInfoOf(own) ?? { own, also: '' })
}

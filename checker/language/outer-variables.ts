/** Watches the objects that a model's functions capture. Repeating a call cannot reveal that one changes before any state holds it as a constant. */
import { types } from 'node:util'
import { findReachable } from '../values/classes.ts'
import { summarize } from '../values/summary.ts'
import { isModule, listWords, readMember, withHiddenReferences } from './hidden-references.ts'
import type { Program } from './program.ts'

/** The search is breadth first, so these limits cut off libraries before the model's own modules. Its definitions do not count. */
const [functionsMax, objectsMax] = [32, 2000]

/** A larger collection is not watched, because copying a table of test data could take longer than the check. */
const elementsMax = 1000

type Members = ReadonlyMap<unknown, unknown>

/** The findings about the constants that effects have stored. See `CheckResult` for the two kinds. */
interface ConstantReview {
  readonly warnings: readonly string[]
  readonly untested: readonly string[]
}

/**
 * Records the objects that the model can reach outside its state. Call it before creating a machine.
 * @returns a function to call after the search, with the constants that effects have stored in slots
 */
export function watchOuterVariables({ definitions, registry }: Program): (inSlots: readonly object[]) => ConstantReview {
  /** The name of the variable through which each value was first reached, or '' for a definition. */
  const names = new Map<unknown, string>()
  const reach = (value: unknown, name: string): void => {
    if (Object(value) === value && !names.has(value)) names.set(value, name)
  }
  for (const definition of definitions) reach(definition, typeof definition === 'function' ? '' : 'an element of `each`')
  const originals = new Map<object, Members>()
  withHiddenReferences((read) => {
    let inspected = 0
    for (const [value, name] of names) {
      if (types.isProxy(value)) continue
      if (typeof value !== 'function') {
        const members = originals.size < objectsMax ? listMembers(value as object) : null
        if (members === null) continue
        originals.set(value as object, members)
        for (const member of members.values()) reach(member, name)
      } else if (name === '' || inspected++ < functionsMax) {
        const words = listWords(value)
        for (const [variable, held] of read(value).scopes.flatMap(Object.entries)) {
          // The other closures in the scope of a definition are the model's code too.
          if (name !== '' && !words.has(variable)) continue
          const isLibrary = typeof held === 'function' || isModule(held)
          if (!isModule(held)) reach(held, variable)
          if (isLibrary) for (const word of words) reach(readMember(held, word), word)
        }
      }
    }
  })

  // The registry watches the constants of the initial state itself.
  const initial = new Set(findReachable([...registry.constants.keys()], registry.classes))
  return (inSlots) => {
    const warnings: string[] = []
    let unwatched: object | undefined
    // The first object is the list itself.
    for (const object of findReachable([...registry.constants.keys(), ...inSlots], registry.classes).slice(1)) {
      const before = originals.get(object)
      if (before === undefined) unwatched ??= initial.has(object) ? undefined : object
      else if (!isSame(before, listMembers(object)))
        warnings.push(
          `The model changes ${names.get(object)} and stores it. It was created outside the state, so the change reaches all executions. Change a copy.`,
        )
    }
    if (unwatched === undefined) return { warnings, untested: [] }
    const example = JSON.stringify(summarize(unwatched, registry.classes, true)).slice(0, 60)
    const text = `Some constants, such as ${example}, were not watched for changes until a step stored them. If the model changes one, change a copy instead.`
    return { warnings, untested: [text] }
  }
}

function isSame(before: Members, now: Members | null): boolean {
  return before.size === now?.size && [...before].every(([key, member]) => Object.is(member, now.get(key)))
}

/** Runs no getters. Returns `null` if the object is not watched. */
function listMembers(object: object): Members | null {
  if (types.isMap(object) || types.isSet(object)) return object.size > elementsMax ? null : new Map(object.entries())
  if (ArrayBuffer.isView(object) || isModule(object) || (Array.isArray(object) && object.length > elementsMax)) return null
  return new Map(Object.entries(Object.getOwnPropertyDescriptors(object)).map(([key, { value }]) => [key, value]))
}

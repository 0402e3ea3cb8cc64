/**
 * Inspects the variables that a model's functions capture, for two things that repeating a call cannot reveal: an object that changes before
 * any state holds it as a constant, and a saved built-in function that does not support proxies.
 */
import type { Runtime } from 'node:inspector'
import { createRequire } from 'node:module'
import { types } from 'node:util'
import { runInThisContext } from 'node:vm'
import { findReachable } from '../values/classes.ts'
import { summarize } from '../values/summary.ts'
import { proxyWrappers } from './native-functions.ts'
import type { Program } from './program.ts'

/** The search is breadth first, so these limits cut off libraries before the model's own modules. Its definitions do not count. */
const [functionsMax, objectsMax] = [32, 2000]

/** A larger collection is not watched, because copying a table of test data could take longer than the check. */
const elementsMax = 1000

type Members = ReadonlyMap<unknown, unknown>

/** The real objects that every call of a model needs, because it has saved a built-in function before that was wrapped. See `ModelCall`. */
export interface SavedBuiltIns {
  readonly isNative: boolean
  readonly isCloning: boolean
}

const savedBySpec: WeakMap<object, SavedBuiltIns> = new WeakMap()

/** Returns what `watchOuterVariables` has found for a model. */
export function savedBuiltInsOf({ model }: Program): SavedBuiltIns {
  return savedBySpec.get(model.spec) ?? { isNative: false, isCloning: false }
}

/** The findings about the constants that effects have stored. See `CheckResult` for the two kinds. */
interface ConstantReview {
  readonly warnings: readonly string[]
  readonly untested: readonly string[]
}

/**
 * Records the objects that the model can reach outside its state. Call it before creating a machine, with the wrappers installed.
 * @returns a function to call after the search, with the constants that effects have stored in slots
 */
export function watchOuterVariables({ definitions, model, registry }: Program): (inSlots: readonly object[]) => ConstantReview {
  /** The name of the variable through which each value was first reached, or '' for a definition. */
  const names = new Map<unknown, string>()
  const reach = (value: unknown, name: string): void => {
    if (Object(value) === value && !names.has(value)) names.set(value, name)
  }
  for (const definition of definitions) reach(definition, typeof definition === 'function' ? '' : 'an element of `each`')
  const originals = new Map<object, Members>()
  withScopeReader((readScopes) => {
    let inspected = 0
    for (const [value, name] of names) {
      if (types.isProxy(value)) continue
      if (typeof value !== 'function') {
        const members = originals.size < objectsMax ? listMembers(value as object) : null
        if (members === null) continue
        originals.set(value as object, members)
        for (const member of members.values()) reach(member, name)
      } else if (name === '' || inspected++ < functionsMax) {
        const words = new Set(Function.prototype.toString.call(value).match(/[\p{ID_Continue}$]+/gu))
        for (const [variable, held] of readScopes(value).flatMap(Object.entries)) {
          // The other closures in the scope of a definition are the model's code too.
          if (name !== '' && !words.has(variable)) continue
          const isLibrary = typeof held === 'function' || isModule(held)
          if (!isModule(held)) reach(held, variable)
          if (isLibrary) for (const word of words) reach(readMember(held, word), word)
        }
      }
    }
  })
  const saved = new Set([...names.keys()].flatMap((value) => (typeof value === 'function' ? (proxyWrappers.findName(value) ?? []) : [])))
  savedBySpec.set(model.spec, { isNative: saved.size > 0, isCloning: [...saved].some((name) => name !== 'isSet') })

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

/** Whether a value holds the exports of a module, natively or as a bundler exposes them. */
function isModule(value: unknown): boolean {
  return Object(value) === value && !types.isProxy(value) && Object.getOwnPropertyDescriptor(value, Symbol.toStringTag)?.value === 'Module'
}

/** Returns an export of a module, or an own data property of a function. */
function readMember(library: object, name: string): unknown {
  try {
    return typeof library === 'function' ? Object.getOwnPropertyDescriptor(library, name)?.value : Reflect.get(library, name)
  } catch {
    // A module that is still loading has exports that cannot be read yet.
    return undefined
  }
}

/** Runs no getters. Returns `null` if the object is not watched. */
function listMembers(object: object): Members | null {
  if (types.isMap(object) || types.isSet(object)) return object.size > elementsMax ? null : new Map(object.entries())
  if (ArrayBuffer.isView(object) || isModule(object) || (Array.isArray(object) && object.length > elementsMax)) return null
  return new Map(Object.entries(Object.getOwnPropertyDescriptors(object)).map(([key, { value }]) => [key, value]))
}

/** Calls `use` with a function that returns the variables of a closure's scopes. Only V8's inspector has them; it opens no port for this. */
function withScopeReader(use: (readScopes: (closure: unknown) => object[]) => void): void {
  if (!process.features.inspector || process.permission !== undefined) return
  const { Session } = createRequire(import.meta.url)('node:inspector') as typeof import('node:inspector')
  const session = new Session()
  session.connect()
  // A session on its own thread answers synchronously.
  const post = <T>(method: string, parameters: object): T | undefined => {
    let answer: unknown
    session.post(method, parameters, (_, result) => {
      answer = result
    })
    return answer as T | undefined
  }
  // The inspector exchanges objects only through expressions in the main context, which a test runner may hide.
  const mailbox = "globalThis[Symbol.for('counterpoint.scopes')]"
  const exchange = runInThisContext(`${mailbox} = {}`) as { closure: unknown; scopes: ArrayLike<{ description: string; object: object }> }
  try {
    use((closure) => {
      Object.assign(exchange, { closure, scopes: [] })
      const objectId = post<Runtime.EvaluateReturnType>('Runtime.evaluate', { expression: `${mailbox}.closure` })?.result.objectId
      const properties = post<Runtime.GetPropertiesReturnType>('Runtime.getProperties', { objectId, ownProperties: true })
      const scopes = properties?.internalProperties?.find(({ name }) => name === '[[Scopes]]')?.value
      if (scopes)
        post('Runtime.callFunctionOn', { objectId: scopes.objectId, functionDeclaration: `function () { ${mailbox}.scopes = this }` })
      return Array.from(exchange.scopes).flatMap(({ description, object }) => (description === 'Global' ? [] : [object]))
    })
  } finally {
    runInThisContext(`delete ${mailbox}`)
    session.disconnect()
  }
}

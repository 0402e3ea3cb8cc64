/**
 * Finds out whether a model can reach a built-in function that does not support proxies, and that was saved before it was wrapped. Such a
 * function calls no trap, so a call cannot notice it. The search errs on the side of finding one, which only costs time.
 */
import { types } from 'node:util'
import { isPlainContainer } from '../../core/canonical-key.ts'
import { lodashModule } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { type CallHost, callModel, calls } from './call.ts'
import { choose } from './choices.ts'
import { disk } from './disk.ts'
import { type HiddenReferences, isModule, listWords, readMember, withHiddenReferences } from './hidden-references.ts'
import { mistakeWrappers } from './mistakes.ts'
import type { Model } from './model.ts'
import { monitor } from './monitors.ts'
import { proxyWrappers } from './native-functions.ts'
import { network } from './network.ts'
import { type Program, program } from './program.ts'
import * as slots from './slots.ts'

/** The real objects that every call of a model needs. See `ModelCall`. */
export type SavedBuiltIns = Required<Pick<CallHost<unknown>, 'isNative' | 'isCloning'>>

const none: SavedBuiltIns = { isNative: false, isCloning: false }
const all: SavedBuiltIns = { isNative: true, isCloning: true }

/** The number of inspector reads after which the search gives up. A model that uses all of our monitors needs about 1,200. */
const readsMax = 2000

const savedBySpec: WeakMap<object, SavedBuiltIns> = new WeakMap()
const trustedSpecs: WeakSet<object> = new WeakSet()

/** Searches once per check or simulation of a model. Without an inspector, or after `readsMax` reads, assumes the worst. */
export function findSavedBuiltIns({ model: { spec }, tlc }: Program): SavedBuiltIns {
  if (tlc !== null || trustedSpecs.has(spec)) return none
  return getOrMake(savedBySpec, spec, () => proxyWrappers.run(() => withHiddenReferences((read) => searchFrom(spec, read))) ?? all)
}

/** Skips the search, which can take most of a second, for a model that is our own. */
export function assumeNoSavedBuiltIns(model: Model): Model {
  trustedSpecs.add(model.spec)
  return model
}

/** Makes the next use of a model search again, since its variables may have been reassigned. Within a check, only pure code has run. */
export function forgetSavedBuiltIns({ spec }: Model): void {
  if (proxyWrappers.installed.length === 0) savedBySpec.delete(spec)
}

type Reader = (subject: object) => HiddenReferences

/** Lists values that work on proxies, and that would lead the search to far more functions than a model has, or to other models. */
function listHarmless(): unknown[] {
  const language = [...Object.values(slots), choose, disk, monitor, network, program, callModel, calls, findSavedBuiltIns]
  const environment = [globalThis, process, console, Set.prototype, lodashModule, ...Object.values(lodashModule)]
  return [...language, ...environment, ...listHarmlessGlobals(), proxyWrappers, ...proxyWrappers.installed]
}

/** The globals that declare tests and mocks. Assertions are not among them, because a model may pass its state to one. */
const runnerGlobal = /^([fx]?(describe|it|test)|suite|context|(before|after)(All|Each)?|jest|vi|vitest)$/

/**
 * Lists the platform's classes and the test runner's functions. Any word in a function's source may name a global, so the search
 * would otherwise follow a message type `'Request'` into Node, or a parameter `test` into the runner.
 */
function listHarmlessGlobals(): unknown[] {
  const hasRunner = 'describe' in globalThis && 'it' in globalThis
  return Object.entries(Object.getOwnPropertyDescriptors(globalThis)).flatMap(([name, { value, enumerable }]) => {
    const isPlatformClass = !enumerable && typeof value === 'function' && /^[A-Z]/.test(name)
    return isPlatformClass || (hasRunner && runnerGlobal.test(name)) ? [value] : []
  })
}

function searchFrom(root: object, inspect: Reader): SavedBuiltIns {
  let reads = 0
  const read: Reader = (subject) => {
    reads++
    return inspect(subject)
  }
  const skipped = new Set(listHarmless())
  // Like `isSet`, these tell a set from its proxy, by an error that the model may catch.
  const setMethods = new Set(listOwnMembers(Set.prototype).filter((member) => typeof member === 'function' && member !== Set))
  const reached = new Set<object>([root])
  // Compilers keep private fields in weak maps. Only the entries of reached keys count, whenever garbage is collected.
  const weakMaps: WeakMap<object, unknown>[] = []
  let isNative = false
  for (const value of reached) {
    if (reads > readsMax) return all
    const name = proxyWrappers.findName(value)
    if (name !== undefined && name !== 'isSet') return all
    isNative ||= name === 'isSet' || setMethods.has(value)
    if (skipped.has(value) || ArrayBuffer.isView(value) || types.isWeakSet(value)) continue
    let members: readonly unknown[]
    if (types.isProxy(value)) members = read(value).members
    else if (types.isWeakMap(value)) {
      weakMaps.push(value)
      members = [...reached].map((key) => WeakMap.prototype.get.call(value, key))
    } else if (typeof value !== 'function') members = [...listOwnMembers(value), ...(isPlainContainer(value) ? [] : read(value).members)]
    else {
      const source = Function.prototype.toString.call(value)
      // Only a bound function is native and has no name in its source.
      if (/^function [^(]+\(\) \{ \[native code\] \}$/.test(source)) continue
      isNative ||= /\bSet\.prototype\b/.test(source) && /\bcatch\b/.test(source)
      members = listUsedValues(value, read)
    }
    const attached = weakMaps.map((map) => WeakMap.prototype.get.call(map, value))
    // The wrapper of a built-in such as `Math.random` would lead the search through the whole checker.
    for (const member of [...members, ...attached]) if (Object(member) === member) reached.add(mistakeWrappers.unwrap(member as object))
  }
  return { isNative, isCloning: false }
}

/** Names that only the scopes of Node's own modules have. Those have saved every built-in function, but examine a value before passing it. */
const nodeVariable = /^(primordials|internalBinding|ERR_INVALID_ARG_\w+|ERR_ILLEGAL_CONSTRUCTOR|[A-Z][A-Za-z]+Prototype[A-Z]\w+)$/

/** A name in `object.name` or `{ name: value }`, which may coincide with that of a variable. */
const memberName = /(?<!\.\.)\.[\p{ID_Continue}$]+|[{,]\s*[\p{ID_Continue}$]+:/gu
const wholeGlobalObject = /\bglobal(This)?\b(?!\.| \w)/
const variableUse = /([\p{ID_Continue}$]+)(\.)?/gu

/** Lists the members of a function, and the variables and exports of modules that its source names. */
function listUsedValues(closure: object, read: Reader): unknown[] {
  const { scopes, members } = read(closure)
  if (scopes.some((scope) => Object.keys(scope).some((variable) => nodeVariable.test(variable)))) return []
  const [source, words] = [Function.prototype.toString.call(closure), [...listWords(closure)]]
  const readVariable = (name: string, owners: readonly object[] = scopes): unknown =>
    Object.getOwnPropertyDescriptor(owners.find((owner) => Object.hasOwn(owner, name)) ?? {}, name)?.value
  const values = [...listOwnMembers(closure), ...members, ...words.map((word) => readVariable(word, [globalThis]))]
  // A global whose name is computed can be any of those that programs have added.
  if (wholeGlobalObject.test(source) || words.some((word) => readVariable(word) === globalThis))
    for (const name of Object.keys(globalThis)) values.push(readVariable(name, [globalThis]))
  const used = new Set<unknown>()
  for (const [, name = '', dot] of source.replace(memberName, (text) => (text[0] === '.' ? '.' : ' ')).matchAll(variableUse)) {
    used.add(readVariable(name))
    // A module counts whole unless each use names an export, which `module[name]` and `run(module)` do not.
    if (dot === undefined) values.push(readVariable(name))
  }
  for (const value of used) {
    // A test runner wraps some modules in proxies.
    if (typeof value === 'object' && types.isProxy(value)) for (const part of read(value as object).members) used.add(part)
    else if (isModule(value)) for (const word of words) used.add(readMember(value as object, word))
    else values.push(value)
  }
  return values
}

/** Lists the prototype too, and getters and setters instead of running them. */
function listOwnMembers(object: object): unknown[] {
  // The exports of a module that is still loading cannot be described.
  if (types.isModuleNamespaceObject(object)) return Object.getOwnPropertyNames(object).map((name) => readMember(object, name))
  const members = Reflect.ownKeys(object).flatMap((key) => {
    const { value, get, set } = Object.getOwnPropertyDescriptor(object, key) ?? {}
    return [value, get, set]
  })
  return [Object.getPrototypeOf(object), ...members]
}

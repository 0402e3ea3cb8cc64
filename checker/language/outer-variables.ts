/**
 * Inspects the variables that a model's functions capture, for two mistakes that repeating a call cannot reveal: changing an object before
 * any state holds it as a constant, and keeping a built-in function that the checker needs to wrap.
 */
import type { Runtime } from 'node:inspector'
import { createRequire } from 'node:module'
import { types } from 'node:util'
import { runInThisContext } from 'node:vm'
import { findReachable } from '../values/classes.ts'
import { proxyWrappers } from './native-functions.ts'
import type { Program } from './program.ts'

/** The search for variables is breadth first, so these limits cut off libraries before the model's own modules. */
const [functionsMax, objectsMax] = [16, 2000]

/** A larger collection is not watched, because copying a table of test data could take longer than the check. */
const elementsMax = 1000

type Members = ReadonlyMap<unknown, unknown>

/**
 * Records the objects that the model can reach outside its state. Call it before the first effect runs.
 * @param hasCatch whether the model may swallow the error of cloning a proxy
 * @returns a function that lists the warnings after the search
 */
export function watchOuterVariables({ functions, registry }: Program, hasCatch: boolean): () => string[] {
  const warnings: string[] = []
  /** The name of the variable through which each value was first reached. */
  const names = new Map<unknown, string>(functions.map((one) => [one, '']))
  const originals = new Map<object, Members>()
  withScopeReader((readScopes) => {
    let inspected = 0
    for (const [value, name] of names) {
      if (typeof value !== 'function') {
        if (originals.size === objectsMax || types.isProxy(value)) continue
        const members = listMembers(value as object)
        originals.set(value as object, members)
        for (const member of members.values()) if (Object(member) === member && !names.has(member)) names.set(member, name)
      } else if (inspected++ < functionsMax)
        for (const [variable, held] of readScopes(value).flatMap(Object.entries)) {
          if (Object(held) !== held || names.has(held)) continue
          names.set(held, variable)
          const builtIn = proxyWrappers.findName(held)
          if (name === '' && (builtIn === 'isSet' || (builtIn !== undefined && hasCatch)))
            warnings.push(
              `The variable ${variable} holds the original ${builtIn}, which does not recognize slots. Look it up in each call instead.`,
            )
        }
    }
  })
  return () => {
    const changed = findReachable([...registry.constants.keys()], registry.classes).filter((object) => {
      const [before, now] = [originals.get(object), listMembers(object)]
      return before !== undefined && (before.size !== now.size || [...before].some(([key, member]) => !Object.is(member, now.get(key))))
    })
    const describe = (object: object): string =>
      `The model changes ${names.get(object)} and stores it. It was created outside the state, so the change reaches all executions. Change a copy.`
    return [...warnings, ...changed.map(describe)]
  }
}

/** Runs no getters, except those through which a bundler exposes the exports of a module. */
function listMembers(object: object): Members {
  if (types.isMap(object) || types.isSet(object)) return new Map(object.size > elementsMax ? [] : object.entries())
  if (ArrayBuffer.isView(object) || (Array.isArray(object) && object.length > elementsMax)) return new Map()
  try {
    const descriptors = Object.getOwnPropertyDescriptors(object)
    if (Symbol.toStringTag in descriptors && Reflect.get(object, Symbol.toStringTag) === 'Module') return new Map(Object.entries(object))
    return new Map(Object.entries(descriptors).map(([key, { value }]) => [key, value]))
  } catch {
    // A module that is still loading has exports that cannot be read yet.
    return new Map()
  }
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

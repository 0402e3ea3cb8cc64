/** Reads the references that reflection cannot reach. Only V8's inspector has them; it opens no port for this. */
import type { Runtime } from 'node:inspector'
import { createRequire } from 'node:module'
import { types } from 'node:util'
import { runInThisContext } from 'node:vm'

export interface HiddenReferences {
  /** The variables of each scope of a closure, except the global scope. */
  readonly scopes: readonly object[]
  /** The values of private fields, the parts of a bound function or a proxy, and a list of the entries of a collection. */
  readonly members: readonly unknown[]
}

interface Mailbox {
  subject: object
  scopes: ArrayLike<{ readonly description: string; readonly object: object }>
  members: readonly unknown[]
}

/** The inspector exchanges objects only through expressions in the main context, which a test runner may hide. */
const mailbox = "globalThis[Symbol.for('counterpoint.inspector')]"
const deliver = `function (scopes, ...members) { Object.assign(${mailbox}, { scopes: scopes ?? [], members }) }`

const internalMembers = /^\[\[(TargetFunction|BoundThis|BoundArgs|Target|Handler|Entries)\]\]$/

/** Calls `use` with a reader and returns its result. Returns `undefined` instead if the process has no inspector. */
export function withHiddenReferences<T>(use: (read: (subject: object) => HiddenReferences) => T): T | undefined {
  if (!process.features.inspector || process.permission !== undefined) return undefined
  const { Session } = createRequire(import.meta.url)('node:inspector') as typeof import('node:inspector')
  const session = new Session()
  session.connect()
  // A session on its own thread answers synchronously.
  const post = <R>(method: string, parameters: object): R | undefined => {
    let answer: unknown
    session.post(method, parameters, (_, result) => {
      answer = result
    })
    return answer as R | undefined
  }
  const exchange = runInThisContext(`${mailbox} = {}`) as Mailbox
  try {
    return use((subject) => {
      Object.assign(exchange, { subject, scopes: [], members: [] })
      const objectId = post<Runtime.EvaluateReturnType>('Runtime.evaluate', { expression: `${mailbox}.subject` })?.result.objectId
      const { internalProperties = [], privateProperties = [] } =
        post<Partial<Record<string, Runtime.InternalPropertyDescriptor[]>>>('Runtime.getProperties', { objectId, ownProperties: true }) ??
        {}
      const scopes = internalProperties.find(({ name }) => name === '[[Scopes]]')
      const members = [...internalProperties.filter(({ name }) => internalMembers.test(name)), ...privateProperties]
      const handles = [scopes, ...members].map((property) => ({ objectId: property?.value?.objectId }))
      post('Runtime.callFunctionOn', { objectId, functionDeclaration: deliver, arguments: handles })
      return {
        scopes: Array.from(exchange.scopes).flatMap(({ description, object }) => (description === 'Global' ? [] : [object])),
        members: exchange.members,
      }
    })
  } finally {
    runInThisContext(`delete ${mailbox}`)
    session.disconnect()
  }
}

/** Returns the words in a function's source, which include the names of the variables and members that it uses. */
export function listWords(closure: object): Set<string> {
  return new Set(Function.prototype.toString.call(closure).match(/[\p{ID_Continue}$]+/gu))
}

/** Whether a value holds the exports of a module, natively or as a bundler exposes them. */
export function isModule(value: unknown): boolean {
  if (Object(value) !== value || types.isProxy(value)) return false
  return Object.getOwnPropertyDescriptor(value, Symbol.toStringTag)?.value === 'Module' || Object.hasOwn(value as object, '__esModule')
}

/** Returns an export of a module, or an own data property of a function. */
export function readMember(library: object, name: string): unknown {
  try {
    return typeof library === 'function' ? Object.getOwnPropertyDescriptor(library, name)?.value : Reflect.get(library, name)
  } catch {
    // A module that is still loading has exports that cannot be read yet.
    return undefined
  }
}

/** Collects the functions from which a user's file defines its actions and properties. */
import { isUserFile } from '../../../core/package-folders.ts'
import { callerFile } from './strict-members.ts'

/** Returns a builder that adds the functions among its arguments to a set, if a user's file calls it. */
export function recordUserFunctions<B extends object>(builder: B, functions: Set<unknown>): B {
  // The deepest function is the `then` of a step in a record of steps.
  const add = (value: unknown, depth: number): void => {
    if (typeof value === 'function') functions.add(value)
    else if (depth > 0 && typeof value === 'object' && value !== null && !Array.isArray(value))
      for (const member of Object.values(value)) add(member, depth - 1)
  }
  const methods = Object.entries(builder).map(([name, method]) => {
    const record = (...given: unknown[]): unknown => {
      if (isUserFile(callerFile(record))) for (const argument of given) add(argument, 2)
      return Reflect.apply(method, builder, given)
    }
    return [name, record]
  })
  return Object.fromEntries(methods)
}

/** Runs the body of a strict function with the given variables and returns its result, or `null` if the process forbids code generation. */
export function tryCompile<T>(body: string, variables: Readonly<Record<string, unknown>>): T | null {
  try {
    return new Function(...Object.keys(variables), `'use strict'; ${body}`)(...Object.values(variables)) as T
  } catch (error) {
    // In a test runner's sandbox, the error may come from another realm.
    if ((error as Error).name === 'EvalError') return null
    throw error
  }
}

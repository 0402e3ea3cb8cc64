/** Notices the calls of functions that no patch reaches, through the conditions of breakpoints that never pause. */
import type { Session } from 'node:inspector'
import type { AnyFunction } from './patches.ts'

let watchCount = 0

/**
 * Calls `observe` before each call of some functions, until the returned function is called. A condition cannot throw, so if `observe` does,
 * the function gets an invalid path as its first argument. The watch begins a tick later on Deno, and never without V8's inspector.
 * @param observe receives the position of the function, and its arguments if it declares any
 */
export function watchCalls(functions: readonly AnyFunction[], observe: (index: number, args?: ArrayLike<unknown>) => void): () => void {
  const session = openSession()
  if (session === undefined) return () => {}
  // Test runners have globals of their own, so a module carries the values.
  const [carrier, key] = [process.getBuiltinModule('node:inspector'), `counterpoint.calls.${watchCount++}`]
  const box = `globalThis.process.getBuiltinModule('node:inspector')['${key}']`
  Reflect.set(carrier, key, { functions, observe })
  session.post('Debugger.enable')
  // On Deno, nothing could resume from a `debugger` statement in the user's code.
  session.post('Debugger.setBlackboxPatterns', { patterns: ['^(file|https?):'] })
  for (const [index, f] of functions.entries()) {
    const [, parameter] = /^function \w*\(([\w$]+)/.exec(Function.prototype.toString.call(f)) ?? []
    const condition =
      parameter === undefined
        ? `void ${box}.observe(${index})`
        : `try { ${box}.observe(${index}, arguments) } catch { ${parameter} = '\\0' } false`
    session.post('Runtime.evaluate', { expression: `${box}.functions[${index}]` }, (error, reply) => {
      if (error === null && key in carrier)
        session.post('Debugger.setBreakpointOnFunctionCall', { objectId: reply.result.objectId, condition })
    })
  }
  return () => Reflect.deleteProperty(carrier, key) && session.disconnect()
}

function openSession(): Session | undefined {
  if ('Bun' in globalThis) return undefined
  try {
    const session = new (process.getBuiltinModule('node:inspector').Session)()
    session.connect()
    return session
  } catch {
    // Node's permission model forbids the inspector.
    return undefined
  }
}

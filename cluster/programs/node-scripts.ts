/**
 * Gives each node its own copy of a module's code, so that a stack frame identifies its node.
 *
 * A property holds a program's real objects, so no wrapper marks a call such as `node.store.load()`. When such a method reads the clock or
 * opens a socket, only the stack tells whose code is running. The copies keep the module's file name, which packages read from stacks.
 * They differ in a comment, and therefore in the hash that V8 reports for each frame.
 */
import { runInThisContext } from 'node:vm'
import { getOrMake } from '../../core/get-or-make.ts'
import { listCallSites } from '../../runtime/caller-files.ts'

export class NodeScripts {
  /** The copies of each file, as a frame of the copy's script and the ID of its node. V8 computes a hash when it is first asked for. */
  readonly #copies: Map<string, (readonly [site: NodeJS.CallSite, nodeId: number])[]> = new Map()

  /** Evaluates a node's copy of an expression, with the globals that the sandbox has patched. */
  evaluate(expression: string, filename: string, nodeId: number): unknown {
    // The script calls this function, whose caller's frame then has the script's hash.
    const register = (value: unknown): unknown => {
      for (const site of listCallSites(register, 1)) getOrMake(this.#copies, filename, () => []).push([site, nodeId])
      return value
    }
    // V8 compiles a function in parentheses at once, and would parse any other twice.
    return evaluateScript(`/* node ${nodeId} */ (function (__register) { return __register(${expression}\n) })`, filename)(register)
  }

  /** Returns the ID of the node that owns the innermost frame of a program, or `undefined` if the stack has no such frame. */
  findCaller(): number | undefined {
    for (const site of listCallSites(this.findCaller, Number.POSITIVE_INFINITY)) {
      // An asynchronous frame only waits for the running code.
      const copies = site.isAsync() ? undefined : this.#copies.get(site.getScriptNameOrSourceURL() ?? '')
      const copy = copies?.find(([own]) => own.getScriptHash() === site.getScriptHash())
      if (copy !== undefined) return copy[1]
    }
    return undefined
  }
}

function evaluateScript(script: string, filename: string): (register: (value: unknown) => unknown) => unknown {
  if (runInThisContext('Object') === Object) return runInThisContext(script, { filename })
  // biome-ignore lint/security/noGlobalEval: Jest runs tests in a context of its own, which node:vm cannot reach.
  return globalThis.eval(`${script}\n//# sourceURL=${filename}`)
}

/**
 * Gives each node its own copy of a module's code, so that a stack frame identifies its node.
 *
 * A property holds a program's real objects, so no wrapper marks a call such as `node.store.load()`. When such a method reads the clock or
 * opens a socket, only the stack tells whose code is running. The copies keep the module's file name, which packages read from stacks.
 * They differ in a trailing comment, and therefore in the hash that V8 reports for each frame.
 */
import { createHash } from 'node:crypto'
import { runInThisContext } from 'node:vm'
import { listCallSites } from '../../runtime/caller-files.ts'

export class NodeScripts {
  /** The ID of the node that owns each script, keyed by the SHA-256 hash of its source. */
  readonly #owners: Map<string, number> = new Map()

  /** Evaluates a node's copy of an expression, with the globals that the sandbox has patched. */
  evaluate(expression: string, filename: string, nodeId: number): unknown {
    const isMainContext = runInThisContext('Object') === Object
    const source = `${expression}\n// node ${nodeId}${isMainContext ? '' : `\n//# sourceURL=${filename}`}`
    this.#owners.set(createHash('sha256').update(source).digest('hex'), nodeId)
    // biome-ignore lint/security/noGlobalEval: Jest runs tests in a context of its own, which node:vm cannot reach.
    return isMainContext ? runInThisContext(source, { filename }) : globalThis.eval(source)
  }

  /** Returns the ID of the node that owns the innermost frame of a program, or `undefined` if the stack has no such frame. */
  findCaller(): number | undefined {
    for (const site of listCallSites(this.findCaller, Number.POSITIVE_INFINITY)) {
      // An asynchronous frame only waits for the running code.
      const nodeId = site.isAsync() ? undefined : this.#owners.get(site.getScriptHash())
      if (nodeId !== undefined) return nodeId
    }
    return undefined
  }
}

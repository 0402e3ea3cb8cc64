/** Keeps the source maps of the modules under test out of V8. */
import { url } from 'node:inspector'
import vm from 'node:vm'

/** Matches only the maps that Vite adds. Those of a cluster's programs stay. */
const viteSourceMap = /\n\/\/# sourceMappingSource=vite-generated\n\/\/# sourceMappingURL=data:.*/

/**
 * Removes the inline source map from each module that Vitest evaluates from now on, unless a debugger may attach. Vitest maps stack traces
 * with its own copy.
 *
 * Many checks start V8's debugger, which then reports every script of the process with its source map. A worker keeps the modules of all
 * its test files, so the maps would make each start five times as slow.
 */
export function omitSourceMaps(): void {
  if (url() !== undefined) return
  const { runInThisContext } = vm
  vm.runInThisContext = (code, options) => runInThisContext(code.replace(viteSourceMap, ''), options)
}

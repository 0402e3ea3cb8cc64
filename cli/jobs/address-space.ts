/** The limit on virtual memory (`ulimit -v`), which batch schedulers often set. V8 reserves far more address space than it uses. */
import { readFileSync } from 'node:fs'
import { formatBytes } from '../quantities.ts'

/** Returns the limit in bytes, or Infinity if there is none or the system is not Linux. */
export function addressSpaceLimit(): number {
  try {
    return Number(/^Max address space +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Number.POSITIVE_INFINITY)
  } catch {
    return Number.POSITIVE_INFINITY
  }
}

/** Node's module loader uses WebAssembly, for each instance of which V8 reserves 10 GB of guard regions. */
const guardRegionBytes = 10 * 2 ** 30
const noGuardRegions = '--disable-wasm-trap-handler'

/** Returns the error message for a file that failed to load for no visible reason, if the limit is the likely cause. */
export function blameAddressSpace(shown: string): string | null {
  const limit = addressSpaceLimit()
  const hasGuardRegions = ![...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].some((options) => options.includes(noGuardRegions))
  if (!hasGuardRegions || limit >= 4 * guardRegionBytes) return null
  return `Node cannot load ${shown} within the address space limit of ${formatBytes(limit)} (ulimit -v); raise the limit, or set NODE_OPTIONS=${noGuardRegions}`
}

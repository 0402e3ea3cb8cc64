/** Gives each simulated node its own console and process. */
import { format } from 'node:util'
import { fillRecord } from '../../core/groups.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'

/** Sends a node's output to the log of its run, and keeps the node from exiting or listening to the real process. */
export function simulateProcess(patches: Patches): void {
  const print = ({ isAlive, simulator }: Incarnation, ...args: unknown[]): void => {
    if (isAlive && simulator.log !== null) simulator.logOutput('console', format(...args).trimEnd())
  }
  simulateMethods(patches, console, fillRecord(['log', 'info', 'warn', 'error', 'debug', 'trace', 'dir', 'table'], print))
  for (const stream of [process.stdout, process.stderr])
    simulateMethods(patches, stream, {
      write: (node, chunk: string | Uint8Array, ...rest: unknown[]) => {
        print(node, Buffer.from(chunk).toString())
        for (const callback of rest) if (typeof callback === 'function') process.nextTick(callback)
        return true
      },
    })
  simulateMethods(patches, process, {
    ...fillRecord(['on', 'once', 'addListener'], () => process),
    exit: (_, status = 0) => {
      throw new Error(`process.exit(${status}) was called`)
    },
  })
}

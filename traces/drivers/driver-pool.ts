import { getOrMake } from '../../core/get-or-make.ts'
import { type DriverCommand, DriverProcess } from './driver-process.ts'
import { NodeDriver } from './node-driver.ts'

/** One process for each node of a simulation, so that no node has to be restored before an input. Processes start on demand. */
export class DriverPool {
  readonly #command: DriverCommand
  readonly #processes: Map<number, DriverProcess> = new Map()

  constructor(command: DriverCommand) {
    this.#command = command
  }

  processOf(node: number): DriverProcess {
    return getOrMake(this.#processes, node, () => new DriverProcess(this.#command))
  }

  /** Returns a driver with an empty cache. Using a new one for each run keeps memory constant. */
  createDriver(): NodeDriver {
    return new NodeDriver(this.processOf(0), { usesKeys: false, processOf: (node) => this.processOf(node) })
  }

  async close(): Promise<void> {
    await Promise.all([...this.#processes.values()].map((process) => process.close()))
  }
}

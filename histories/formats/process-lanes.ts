/** Assigns processes to operations that were logged with a client and an interval. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Value } from '../../core/value.ts'
import type { HistoryEvent } from '../../properties/index.ts'

/** The fields of an invocation that say who made the call. */
export type Caller = Pick<HistoryEvent, 'process' | 'clientProcess'>

interface ProcessLane {
  readonly caller: Caller
  busyUntil: number | bigint
}

/**
 * Assigns a process to each operation of a client. A process has one operation at a time, so overlapping operations of client 3 get the
 * processes `3`, `3'2`, `3'3` and so on.
 */
export class ProcessLanes {
  /** Maps each client to its own process, the number of its lanes so far, and the lanes that can become free. */
  readonly #clients = new Map<string, { readonly own: number | string; count: number; readonly usable: ProcessLane[] }>()

  /**
   * Returns the client's first free process. Call it in the order of the start times.
   * @param busyUntil null if the operation is indeterminate, so that its process is never used again
   */
  assign(client: Value, start: number | bigint, busyUntil: number | bigint | null): Caller {
    const name = String(client)
    const lanes = getOrMake(this.#clients, name, () => ({ own: typeof client === 'number' ? client : name, count: 0, usable: [] }))
    const { own, usable } = lanes
    let free = usable.findIndex((lane) => lane.busyUntil <= start)
    if (free < 0) {
      const caller: Caller = ++lanes.count > 1 ? { process: `${name}'${lanes.count}`, clientProcess: own } : { process: own }
      free = usable.push({ caller, busyUntil: start }) - 1
    }
    const lane = usable[free] as ProcessLane
    if (busyUntil === null) usable.splice(free, 1)
    else lane.busyUntil = busyUntil
    return lane.caller
  }
}

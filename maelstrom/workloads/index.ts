/** The workloads by name, in display order. */
import { growOnlyCounter, plusMinusCounter } from './counters.ts'
import { echo } from './echo.ts'
import { kafka } from './kafka.ts'
import { linKv } from './lin-kv.ts'
import { broadcast, growOnlySet } from './sets.ts'
import { txnListAppend, txnRwRegister } from './transactions.ts'
import { uniqueIds } from './unique-ids.ts'
import type { Workload } from './workload.ts'

export const workloads: ReadonlyMap<string, Workload> = new Map(
  [echo, uniqueIds, broadcast, growOnlySet, growOnlyCounter, plusMinusCounter, kafka, linKv, txnListAppend, txnRwRegister].map(
    (workload) => [workload.name, workload],
  ),
)

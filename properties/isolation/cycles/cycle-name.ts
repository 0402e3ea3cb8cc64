import type { AnomalyName, CycleStep } from '../anomaly.ts'
import { classOfCycle } from './cycles-class.ts'

/** Returns the cycle's class, or `write-skew` for a G2-item cycle of two edges on different keys. */
export function cycleName(cycle: readonly CycleStep[]): AnomalyName {
  const name = classOfCycle(cycle)
  return name === 'G2-item' && cycle.length === 2 && cycle[0]?.key !== cycle[1]?.key ? 'write-skew' : name
}

/** Keeps the data of a run as `setup` has left it, where an adapter has read that anyway. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Run } from '../scheduler/run.ts'

const dataByRun = new WeakMap<Run, Map<string, unknown>>()

/** @param name the name of the data in a snapshot. The value of a table is the list of its rows, the oldest first. */
export function recordInitialData(run: Run, name: string, value: unknown): void {
  getOrMake(dataByRun, run, () => new Map()).set(name, value)
}

export function readInitialData(run: Run): ReadonlyMap<string, unknown> {
  return dataByRun.get(run) ?? new Map()
}

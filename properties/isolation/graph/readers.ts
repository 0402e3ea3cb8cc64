import { type Facts, initialSlot } from '../facts.ts'
import { type BareCsr, BareEdgeList } from './edge-list.ts'

/**
 * Returns a graph from each version to its readers. Row `slot` is that slot's version, and row `slots + key` is the key's initial version.
 * Each row is ascending, has no duplicates, and excludes the version's writer.
 */
export function readersOf({
  slots,
  slotsFrom,
  writer,
  readsFrom,
  readSlot,
  readKey,
}: Pick<Facts, 'slots' | 'slotsFrom' | 'writer' | 'readsFrom' | 'readSlot' | 'readKey'>): BareCsr {
  const versions = slots + slotsFrom.length - 1
  const edges = new BareEdgeList(readSlot.length)
  const lastReader = new Int32Array(versions).fill(-1)
  for (let reader = 0; reader + 1 < readsFrom.length; reader++)
    for (let read = readsFrom[reader] as number; read < (readsFrom[reader + 1] as number); read++) {
      const slot = readSlot[read] as number
      const version = slot === initialSlot ? slots + (readKey[read] as number) : slot
      if (lastReader[version] === reader || (slot !== initialSlot && writer[slot] === reader)) continue
      lastReader[version] = reader
      edges.add(version, reader)
    }
  return edges.toCsr(versions)
}

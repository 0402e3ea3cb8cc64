/**
 * Adds rw edges from each read to the next write of its key.
 *
 * Unordered writes follow all ordered ones, so a reader of the last ordered version (or of the initial version, if none is ordered) has an
 * rw edge to every unordered writer. If that would take too many edges, the readers instead lead into a chain of helper nodes, called
 * gates. Gate i leads to writer i and to gate i + 1. A second chain runs backwards, so that a reader that is itself a writer can enter both
 * chains on either side of its own gate and avoid a self-loop.
 */
import { rw } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { type BareCsr, BareEdgeList, type EdgeList } from './edge-list.ts'

/** Adds the rw edges, numbering new helper nodes from `nodes`. Returns the new node count. */
export function addAntiDependencies(facts: Facts, edges: Pick<EdgeList, 'add'>, nodes: number): number {
  const { slotsFrom, writer, place } = facts
  const readers = addEdgesToOrderedWrites(facts, edges)
  let all = nodes
  for (let key = 0; key + 1 < slotsFrom.length; key++) {
    const ofKey = readers.to.subarray(readers.from[key], readers.from[key + 1])
    if (ofKey.length === 0) continue
    const end = slotsFrom[key + 1] as number
    let first = slotsFrom[key] as number
    while (place[first] !== -1) first++
    const writers = writer.subarray(first, end)
    if (ofKey.length * writers.length > 2 * ofKey.length + 4 * writers.length) {
      addGates(key, ofKey, writers, edges, all)
      all += 2 * writers.length
    } else for (const reader of ofKey) for (const other of writers) if (other !== reader) edges.add(reader, other, rw, key)
  }
  return all
}

/** Adds the rw edges to ordered writes. Returns, per key, the readers whose version is followed only by unordered writes. */
function addEdgesToOrderedWrites(
  { table, slotsFrom, writer, place, readsFrom, readSlot, readKey }: Facts,
  edges: Pick<EdgeList, 'add'>,
): BareCsr {
  const open = new BareEdgeList()
  for (let reader = 0; reader < table.count; reader++) {
    for (let read = readsFrom[reader] as number; read < (readsFrom[reader + 1] as number); read++) {
      const slot = readSlot[read] as number
      if (slot !== initialSlot && place[slot] === -1) continue
      const key = readKey[read] as number
      const end = slotsFrom[key + 1] as number
      let next = slot === initialSlot ? (slotsFrom[key] as number) : slot + 1
      if (next < end && place[next] !== -1 && writer[next] === reader) next++
      if (next === end) continue
      if (place[next] === -1) open.add(key, reader)
      else edges.add(reader, writer[next] as number, rw, key)
    }
  }
  return open.toCsr(slotsFrom.length - 1)
}

function addGates(key: number, readers: Int32Array, writers: Int32Array, edges: Pick<EdgeList, 'add'>, forwards: number): void {
  const backwards = forwards + writers.length
  for (const [i, writer] of writers.entries()) {
    edges.add(forwards + i, writer, rw, key)
    edges.add(backwards + i, writer, rw, key)
    if (i + 1 < writers.length) edges.add(forwards + i, forwards + i + 1, rw, key)
    if (i > 0) edges.add(backwards + i, backwards + i - 1, rw, key)
  }
  const own = new Map(Array.from(writers, (writer, i) => [writer, i]))
  for (const reader of readers) {
    const i = own.get(reader) ?? -1
    if (i + 1 < writers.length) edges.add(reader, forwards + i + 1, rw, key)
    if (i > 0) edges.add(reader, backwards + i - 1, rw, key)
  }
}

/**
 * A heuristic for the total order of a register history. It orders each key's writes by invocation, as far as the forced edges allow, and
 * puts each read before the write that overwrites its value.
 */
import { pushTo } from '../../core/groups.ts'
import { Heap } from '../../core/heap.ts'
import { fromInitial, fromNothing, type RegisterHistory } from './register-history.ts'
import type { PrecedenceEdge } from './saturation.ts'

/** Returns a total order in which every read returns the latest write, or `null` if the guessed write order leads to a cycle. */
export function guessOrder(history: RegisterHistory, forced: readonly PrecedenceEdge[]): readonly number[] | null {
  const { before, source, key, writes } = history
  const successors: number[][] = before.map(() => [])
  const readers = new Map<number, number[]>()
  for (let i = 0; i < before.length; i++) {
    const from = source[i] ?? fromNothing
    for (const earlier of before[i] as readonly number[]) successors[earlier]?.push(i)
    if (from >= 0) successors[from]?.push(i)
    if (from < fromInitial) continue
    pushTo(readers, from === fromInitial ? initialVersionOf(key[i] as number) : from, i)
  }
  for (const { from, to } of forced) successors[from]?.push(to)
  const current = new Map<number, number>()
  for (const write of sortTopologically(successors, key.length) ?? []) {
    if (writes[write] === 0) continue
    const last = current.get(key[write] as number) ?? initialVersionOf(key[write] as number)
    if (last >= 0) successors[last]?.push(write)
    for (const read of readers.get(last) ?? []) if (read !== write) successors[read]?.push(write)
    current.set(key[write] as number, write)
  }
  return sortTopologically(successors, key.length)
}

/** Returns the negative ID that stands for a key's initial value among the write indexes. */
function initialVersionOf(key: number): number {
  return -1 - key
}

/** Sorts the `size` operations topologically, breaking ties by invocation order. Returns `null` if the graph has a cycle. */
function sortTopologically(successors: readonly (readonly number[])[], size: number): number[] | null {
  const inDegree = new Int32Array(successors.length)
  for (const targets of successors) for (const to of targets) inDegree[to] = (inDegree[to] as number) + 1
  // A barrier goes first, so that it delays no operation.
  const ready = new Heap(inDegree.map((_, i) => (i < size ? i : -1)))
  for (const [i, count] of inDegree.entries()) if (count === 0) ready.push(i)
  const order: number[] = []
  for (let i = ready.pop(); i !== -1; i = ready.pop()) {
    order.push(i)
    for (const to of successors[i] as readonly number[]) {
      inDegree[to] = (inDegree[to] as number) - 1
      if (inDegree[to] === 0) ready.push(to)
    }
  }
  return order.length === successors.length ? order.filter((i) => i < size) : null
}

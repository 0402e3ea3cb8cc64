/** Checks the order of the appends to each list key. */

import { ww } from '../edge.ts'
import { appendStep, transactionOfStep } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'
import { precedes } from './slots.ts'

/**
 * Checks the version chain of each list key. Adds the ww edges that slot positions do not imply because appends of different transactions
 * interleave. Reports `dirty-update` for an append that follows an aborted one, and `cyclic-versions` for a transaction's append that
 * appears before, or without, its previous append.
 */
export function checkChainOrder(context: InferContext): void {
  const { table, chains, slots, tally, extra } = context
  const { keys, versions } = table
  for (let key = 0; key < keys.length; key++) {
    const reader = chains.reader[key] as number
    /** The slot of the last element whose writer took effect, and the step of any aborted append since then. -1 if none. */
    let slotBefore = -1
    let aborted = -1
    for (let i = chains.from[key] as number; i < (chains.to[key] as number); i++) {
      const element = chains.elements[i] as number
      const step = versions.writer[element] as number
      if (step === -1 || chains.at[element] !== i) continue
      const slot = slots.ofStep[step] as number
      if (slot === -1) {
        aborted = step
        continue
      }
      if (aborted !== -1) {
        const writer = slots.writer[slot] as number
        tally.add(
          'dirty-update',
          key,
          [transactionOfStep(table, aborted), writer, transactionOfStep(table, reader)],
          [aborted, step, reader],
        )
      }
      aborted = -1
      if (slotBefore !== -1 && slotBefore !== slot && !precedes(slots, slotBefore, slot))
        extra.push({ from: slots.writer[slotBefore] as number, to: slots.writer[slot] as number, kind: ww, key })
      slotBefore = slot
    }
    if (slotBefore !== -1 && slots.place[slotBefore] === -1) addBeforeUnseen(context, key, slotBefore)
  }
  checkProgramOrder(context)
}

/**
 * Adds ww edges from `last` to the key's other unordered slots. The chain ends with an append by the writer of `last`, whose final append
 * was never observed.
 */
function addBeforeUnseen({ slots, extra }: InferContext, key: number, last: number): void {
  const from = slots.writer[last] as number
  for (let slot = slots.from[key] as number; slot < (slots.from[key + 1] as number); slot++)
    if (slots.place[slot] === -1 && slot !== last) extra.push({ from, to: slots.writer[slot] as number, kind: ww, key })
}

function checkProgramOrder({ table, chains, slots, tally }: InferContext): void {
  const { kind, key, version } = table
  if (chains.elements.length === 0) return
  for (let step = 0; step < kind.length; step++) {
    const earlier = slots.previousWrite[step] as number
    if (earlier === -1 || kind[step] !== appendStep) continue
    const at = chains.at[version[step] as number] as number
    if (at === -1) continue
    const earlierAt = chains.at[version[earlier] as number] as number
    if (earlierAt !== -1 && earlierAt < at) continue
    const reader = chains.reader[key[step] as number] as number
    const writer = slots.writer[slots.ofStep[step] as number] as number
    tally.add('cyclic-versions', key[step] as number, [writer, transactionOfStep(table, reader)], [earlier, step, reader])
  }
}

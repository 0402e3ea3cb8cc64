/**
 * A procedure for sets that only grow and are read whole. The reads must form a chain under inclusion, which fixes their order, and the
 * first add of each element belongs just before the first read that has it. Placing every operation as early as this allows yields a
 * linearization if there is one.
 */
import { sortBy } from '../../../core/collections.ts'
import { groupsOf } from '../../../core/groups.ts'
import { isList, shortKey, showValue, type Value } from '../../../core/value.ts'
import { nameActor } from '../../operation-text.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { describeInvocation, lastToReturn } from './wording.ts'

export const growOnlySetProcedure: DecisionProcedure = { name: 'chain of reads', judge: checkChain }

interface Placement {
  readonly operation: Operation
  /** The position at which the operation takes effect. */
  readonly point: number
}

function checkChain(operations: readonly Operation[], initial: Value): MonitorDecision {
  const isPlain = ({ f, completion, output }: Operation): boolean =>
    completion !== 'fail' && (f === 'add' || (f === 'read' && isList(output)))
  if (!isList(initial) || initial.length > 0 || !operations.every(isPlain))
    return { verdict: 'inapplicable', reason: 'the set must start empty, and have only adds and reads with results' }
  /** The adds of each element that no read has had yet, in call order. */
  const unseen = groupsOf(
    operations.filter(({ f }) => f === 'add'),
    ({ input }) => shortKey(input),
  )
  const reads = sortBy(
    operations.filter(({ f }) => f === 'read'),
    (read) => elementsOf(read).length,
  )
  const placements: Placement[] = []
  /** The operation with the latest call among those that must precede the next, and the read that shows this. */
  let latest: { readonly operation: Operation; readonly read: Operation } | undefined
  /** Places an operation, unless it returned too early. `read` is the first that must follow it. */
  const place = (operation: Operation, read: Operation | undefined, after: typeof latest): MonitorDecision | null => {
    if (after !== undefined && operation.return < after.operation.call) return explainOrder(operation, after.operation, after.read)
    placements.push({ operation, point: Math.max(operation.call, after?.operation.call ?? operation.call) })
    if (read !== undefined && operation.call > (latest?.operation.call ?? Number.NEGATIVE_INFINITY)) latest = { operation, read }
    return null
  }
  let previous: Operation | undefined
  let seen = new Set<number | string>()
  for (const read of reads) {
    const elements = elementsOf(read)
    const present = new Set(elements.map(shortKey))
    if (present.size < elements.length) return violation([read], `${describeRead(read)} lists an element twice`)
    const lost = previous && elementsOf(previous).find((element) => !present.has(shortKey(element)))
    if (previous !== undefined && lost !== undefined) {
      const other = showValue(elements.find((element) => !seen.has(shortKey(element))))
      const sentence = `${describeRead(previous)} has ${showValue(lost)} without ${other}, but ${describeRead(read)} has the opposite`
      return violation([previous, read], `incomparable reads: ${sentence}`)
    }
    const before = latest
    for (const element of elements) {
      const key = shortKey(element)
      if (seen.has(key)) continue
      const adds = unseen.get(key)
      if (adds === undefined)
        return violation([read], `${describeRead(read)} has ${showValue(element)}, which was not added before it returned`)
      unseen.delete(key)
      // Later adds of the element change nothing, so they need not precede the read.
      for (const [i, add] of adds.entries()) {
        const conflict = i > 0 && add.completion === 'info' ? null : place(add, i === 0 ? read : undefined, before)
        if (conflict !== null) return conflict
      }
    }
    const conflict = place(read, read, latest)
    if (conflict !== null) return conflict
    previous = read
    seen = present
  }
  for (const add of [...unseen.values()].flat()) {
    const conflict = add.completion === 'info' ? null : place(add, undefined, latest)
    if (conflict !== null) return conflict
  }
  return { verdict: 'holds', order: sortBy(placements, ({ point }) => point).map(({ operation }) => operation) }
}

function elementsOf({ output }: Operation): readonly Value[] {
  return output as readonly Value[]
}

function describeRead(read: Operation): string {
  return `the read by ${nameActor(read)}`
}

/** Explains why `late` must precede `early`, which returned before it was called. `proof` is the first read that must follow `late`. */
function explainOrder(early: Operation, late: Operation, proof: Operation): MonitorDecision {
  const core = [...new Set([early, late, proof])]
  if (early.f === 'add') {
    const missed = `lost element: ${describeRead(proof)} lacks ${showValue(early.input)}`
    const next = late === proof ? 'the read began' : `the ${describeInvocation(late)} began, whose element it has`
    return violation(core, `${missed}, although the ${describeInvocation(early)} returned before ${next}`)
  }
  if (late.f === 'add')
    return violation([early, late], `${describeRead(early)} has ${showValue(late.input)}, which was not added before it returned`)
  const kept = new Set(elementsOf(late).map(shortKey))
  const lost = showValue(elementsOf(early).find((element) => !kept.has(shortKey(element))))
  return violation(core, `lost element: ${describeRead(late)} lacks ${lost}, although ${describeRead(early)} had returned it before`)
}

function violation(core: readonly Operation[], sentence: string): MonitorDecision {
  return { verdict: 'violated', core: sortBy(core, ({ id }) => id), failing: lastToReturn(core), sentence }
}

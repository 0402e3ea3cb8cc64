/**
 * Checks the linearizability of a read/write register with distinct written values in O(n log n) (Gibbons and Korach, Testing Shared
 * Memories, SIAM J. Comput. 1997).
 *
 * A write and its reads form a cluster, which no other write may interrupt. The cluster's zone lies between its first return and its last
 * call. If the return comes first (a forward zone), the register holds the value throughout the zone. Otherwise (a backward zone), the
 * whole cluster can be linearized at any single point in it. The history is linearizable iff no read returns before its write is called, no
 * two forward zones overlap, and no backward zone lies inside a forward one.
 */

import { Interner } from '../../../core/interner.ts'
import { equal, keyOf, shortKey, showValue, type Value } from '../../../core/value.ts'
import { nameActor } from '../../operation-text.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { minimalSubset, type ProcedureTransition, reduceCore } from './core.ts'
import { at, compressPositions, FreePositions, indexGroups, sortedIndexes } from './positions.ts'
import { withObservers } from './unknown-observers.ts'
import { describeInvocation, lastToReturn } from './wording.ts'

/** The procedure for `read` and `write`. It omits indeterminate writes whose value was never read. */
export const registerZones: DecisionProcedure = { name: 'zones (Gibbons & Korach 1997)', judge: checkRegister }

/** The operations grouped by value index. The initial value has index 0 and no write. */
interface Clusters {
  readonly values: readonly Value[]
  readonly writes: readonly (Operation | null)[]
  /** The reads with a known result. `readValue` holds the index of the value that each returned. */
  readonly reads: readonly Operation[]
  readonly readValue: Int32Array
}

type Solution = { readonly order: readonly Operation[] } | { readonly conflict: readonly Operation[] }

function checkRegister(operations: readonly Operation[], initial: Value): MonitorDecision {
  const clusters = clustersOf(operations, initial)
  if (typeof clusters === 'string') return { verdict: 'inapplicable', reason: clusters }
  const solution = solve(clusters)
  if ('order' in solution) {
    const unknown = operations.filter(({ f, completion, output }) => f === 'read' && completion === 'ok' && output === undefined)
    return { verdict: 'holds', order: withObservers(solution.order, unknown) }
  }
  return buildViolation(solution.conflict, initial)
}

function clustersOf(operations: readonly Operation[], initial: Value): Clusters | string {
  const names = new Interner(shortKey)
  names.id(initial)
  const writes: (Operation | undefined)[] = []
  const reads: Operation[] = []
  const readValue: number[] = []
  for (const operation of operations) {
    if (operation.f !== 'read' && operation.f !== 'write') return `${operation.f} is neither read nor write`
    if (operation.completion === 'fail') return `the ${describeInvocation(operation)} was observed to fail`
    if (operation.f === 'write') {
      const value = names.id(operation.input)
      if (value === 0) return `the initial value ${showValue(initial)} is written again`
      if (writes[value] !== undefined) return `${showValue(operation.input)} is written twice`
      writes[value] = operation
    } else if (operation.completion === 'ok' && operation.output !== undefined) {
      reads.push(operation)
      readValue.push(names.id(operation.output))
    }
  }
  const writeOfValue = Array.from(names.values, (_, value) => writes[value] ?? null)
  return { values: names.values, writes: writeOfValue, reads, readValue: Int32Array.from(readValue) }
}

function solve(clusters: Clusters): Solution {
  const { writes, reads, readValue } = clusters
  for (const [i, read] of reads.entries()) {
    if (at(readValue, i) === 0) continue
    const write = writes[at(readValue, i)] ?? null
    if (write === null) return { conflict: [read] }
    if (read.return < write.call) return { conflict: [read, write] }
  }
  const zones = zonesOf(clusters)
  const moments = choosePoints(zones)
  if (moments instanceof Int32Array) return { order: linearization(clusters, zones, moments) }
  const isIn = (value: number): boolean => moments.includes(value)
  const found = [...moments.map((value) => writes[value] ?? null), ...reads.filter((_, i) => isIn(at(readValue, i)))]
  return { conflict: found.filter((operation) => operation !== null) }
}

interface Zones {
  readonly end: number
  /** The first return in each value's cluster. `last` is its last call. */
  readonly first: Int32Array
  readonly last: Int32Array
  readonly writeCall: Int32Array
  readonly readCall: Int32Array
  /** 1 if the value's write was acknowledged or the value was read. */
  readonly happened: Uint8Array
}

function zonesOf({ writes, reads, readValue }: Clusters): Zones {
  // Treat the initial value as written before all events.
  const writeReturn = Float64Array.from(writes, (write, value) => (value === 0 ? -1 : returnOf(write)))
  const writeCall = Float64Array.from(writes, (write) => write?.call ?? -1)
  const readCall = Float64Array.from(reads, (read) => read.call)
  const readReturn = Float64Array.from(reads, (read) => read.return)
  const end = compressPositions(writeReturn, writeCall, readCall, readReturn)
  const first = Int32Array.from(writeReturn)
  const last = Int32Array.from(writeCall)
  const happened = Uint8Array.from(writes, (write) => (write?.completion === 'ok' ? 1 : 0))
  for (const [i, value] of readValue.entries()) {
    first[value] = Math.min(at(first, value), at(readReturn, i))
    last[value] = Math.max(at(last, value), at(readCall, i))
    happened[value] = 1
  }
  return { end, first, last, writeCall: Int32Array.from(writeCall), readCall: Int32Array.from(readCall), happened }
}

function isForward({ first, last, happened }: Zones, value: number): boolean {
  return happened[value] === 1 && at(first, value) < at(last, value)
}

/** Chooses a point outside all forward zones for each backward zone. Returns two values instead if their zones conflict. */
function choosePoints(zones: Zones): Int32Array | readonly [number, number] {
  const { end, first, last, happened } = zones
  const forward = Int32Array.from(first.keys()).filter((value) => isForward(zones, value))
  const byFirst = sortedIndexes(
    forward.map((value) => at(first, value)),
    end,
  ).map((i) => at(forward, i))
  const free = new FreePositions(end + 1)
  for (let i = 0; i < byFirst.length; i++) {
    const value = at(byFirst, i)
    if (i > 0 && at(last, at(byFirst, i - 1)) > at(first, value)) return [at(byFirst, i - 1), value]
    free.takeBetween(at(first, value), at(last, value))
  }
  const moments = new Int32Array(first.length)
  for (let value = 0; value < first.length; value++) {
    if (happened[value] === 0 || isForward(zones, value)) continue
    moments[value] = free.atOrAfter(at(last, value))
    if (at(moments, value) <= at(first, value)) continue
    const around = byFirst.find((other) => at(first, other) < at(last, value) && at(last, other) > at(first, value))
    return [around as number, value]
  }
  return moments
}

/** Orders the operations. Within one position: reads that continue a forward zone, then backward clusters, then a starting forward zone. */
function linearization({ writes, reads, readValue }: Clusters, zones: Zones, moments: Int32Array): Operation[] {
  const { end, first, writeCall, readCall, happened } = zones
  const operations: Operation[] = []
  const keys: number[] = []
  const put = (operation: Operation | null, value: number, call: number): void => {
    if (operation === null || happened[value] === 0) return
    operations.push(operation)
    if (!isForward(zones, value)) keys.push(3 * at(moments, value) + 1)
    else keys.push(call <= at(first, value) ? 3 * at(first, value) + 2 : 3 * call)
  }
  const readsOf = indexGroups(readValue, writes.length)
  for (const [value, write] of writes.entries()) {
    put(write, value, at(writeCall, value))
    for (const i of readsOf(value)) put(reads[i] as Operation, value, at(readCall, i))
  }
  return Array.from(sortedIndexes(keys, 3 * end + 2), (i) => operations[i] as Operation)
}

function returnOf(write: Operation | null): number {
  return write === null || write.completion === 'info' ? Number.POSITIVE_INFINITY : write.return
}

function buildViolation(conflict: readonly Operation[], initial: Value): MonitorDecision {
  const isViolated = (operations: readonly Operation[]): boolean => {
    const clusters = clustersOf(operations, initial)
    return typeof clusters !== 'string' && 'conflict' in solve(clusters)
  }
  const writes = conflict.filter((operation) => operation.f === 'write')
  const reads = conflict.filter((operation) => operation.f === 'read')
  const few = minimalSubset(reads, (subset) => isViolated([...writes, ...subset]))
  const core = reduceCore([...writes, ...few], (state, operation) => step(state, operation, initial))
  return { verdict: 'violated', core, ...explain(core, initial) }
}

/** The register's specification. The state is `[value]`, or empty before the first write. */
function step(state: readonly Value[], operation: Operation, initial: Value): ReturnType<ProcedureTransition> {
  if (operation.f === 'write') return [[operation.input]]
  return operation.output === undefined || equal(operation.output, state.length > 0 ? state[0] : initial) ? [state] : []
}

function explain(core: readonly Operation[], initial: Value): { failing: Operation; sentence: string } {
  const failing = lastToReturn(core)
  const writeOf = (value: Value): Operation | undefined => core.find((o) => o.f === 'write' && equal(o.input, value))
  for (const read of core) {
    if (read.f !== 'read' || read.output === undefined) continue
    const write = writeOf(read.output)
    const isInitial = equal(read.output, initial)
    if (write === undefined && !isInitial)
      return {
        failing: read,
        sentence: `thin-air read: ${nameActor(read)} read ${showValue(read.output)}, which had never been written`,
      }
    if (write !== undefined && read.return < write.call)
      return {
        failing: read,
        sentence: `future read: ${nameActor(read)} read ${showValue(read.output)} before its only write, by ${nameActor(write)}, started`,
      }
    const over = core.find((o) => o.f === 'write' && o !== write && o.return < read.call && (isInitial || o.call > (write?.return ?? 0)))
    if (over === undefined) continue
    const what = isInitial ? `the initial value ${showValue(initial)}` : showValue(read.output)
    return {
      failing: read,
      sentence: `stale read: ${nameActor(read)} read ${showValue(read.output)}, but ${nameActor(over)} had already overwritten ${what} with ${showValue(over.input)} before the read started`,
    }
  }
  const values = [...new Map(core.map((o) => [keyOf(valueOf(o)), valueOf(o)])).values()]
  const zones = values.map((value) =>
    describeZone(
      value,
      core.filter((o) => equal(valueOf(o), value)),
      equal(value, initial),
    ),
  )
  const texts = zones.toSorted((a, b) => Number(b.isForward) - Number(a.isForward)).map(({ text }) => text)
  return { failing, sentence: `the register would need two values at once: it must hold ${texts.join(', but also ')}` }
}

function valueOf(operation: Operation): Value {
  return operation.f === 'write' ? operation.input : (operation.output ?? null)
}

/** Describes a cluster's zone, such as `2 from the end of the write 2 by process 1 until the read by process 3 started`. */
function describeZone(value: Value, cluster: readonly Operation[], isInitial: boolean): { text: string; isForward: boolean } {
  const last = cluster.reduce((a, b) => (b.call > a.call ? b : a))
  const first = cluster.reduce((a, b) => (b.return < a.return ? b : a))
  const [firstText, lastText] = [`the ${describeInvocation(first)}`, `the ${describeInvocation(last)}`]
  const zone = (when: string, isForward: boolean) => ({ text: `${showValue(value)} ${when}`, isForward })
  if (isInitial) return zone(`from the beginning until ${lastText} started`, true)
  if (first === last) return zone(`at some point during ${firstText}`, false)
  if (first.return >= last.call) return zone(`at some point between the start of ${lastText} and the end of ${firstText}`, false)
  if (firstText === lastText) return zone(`for the whole time between two reads by ${nameActor(first)}`, true)
  return zone(`from the end of ${firstText} until ${lastText} started`, true)
}

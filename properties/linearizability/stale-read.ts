/**
 * Refutes a register's history without a search, in O(n log n). An operation that reads a value needs a write of that value to come last
 * before it. That is impossible if some other operation proves that the register held another value after all those writes had returned and
 * before the reader was called. Values may repeat, and other operations may be concurrent or crashed.
 */
import { firstWhere } from '../../core/bisect.ts'
import { shortKey, type Value } from '../../core/value.ts'
import type { Operation, Spec } from '../spec.ts'
import { specs } from '../specs/index.ts'
import type { Refutation } from './result.ts'

const staleReadName = 'stale read detection'

/** A completed operation, and the key of the value that the register held right after it. */
interface Sighting {
  readonly operation: Operation
  readonly value: number | string
}

/**
 * The names of the built-in specifications to which the proof applies. It trusts `access` to describe every effect, which is known only for
 * these specifications and for `plainOperations`.
 */
const plainSpecs: ReadonlySet<string> = new Set(['register', 'cas-register', 'key-value'])
const plainOperations: ReadonlySet<string> = new Set(['read', 'get', 'write', 'put', 'delete', 'cas'])

/**
 * Returns the first stale read, or null if there is none, which proves nothing.
 * @param operations in invocation order
 */
export function findStaleRead(spec: Spec, operations: readonly Operation[], initial: Value): Refutation | null {
  const { access, name } = spec
  if (access === null || !plainSpecs.has(name) || specs.get(name)?.operations !== spec.operations) return null
  if (!operations.every(({ f }) => plainOperations.has(f))) return null
  // A compare-and-set that completed without a result may have succeeded or failed.
  const isCertain = ({ f, completion, output }: Operation): boolean => completion === 'ok' && (f !== 'cas' || output !== undefined)
  // For each value: the last return of the writes of it that have been called so far.
  const lastReturns = new Map<number | string, number>([[shortKey(initial), -2]])
  // After each return: the sighting that was called last, and the last one of any other value.
  const returns: number[] = []
  const latest: (Sighting | undefined)[] = []
  const latestOther: (Sighting | undefined)[] = []
  let called = 0
  for (const operation of operations.filter(isCertain).sort((a, b) => a.return - b.return)) {
    for (let next = operations[called]; next !== undefined && next.call < operation.return; next = operations[++called]) {
      const { writes } = access(next)
      if (writes === undefined) continue
      const value = shortKey(writes)
      lastReturns.set(value, Math.max(lastReturns.get(value) ?? next.return, next.return))
    }
    const { reads, writes = reads } = access(operation)
    if (reads !== undefined) {
      const lastReturn = lastReturns.get(shortKey(reads))
      if (lastReturn === undefined) return buildRefutation(operation, findAttemptedWrites(spec, operations.slice(0, called), reads))
      const at = firstWhere(0, returns.length, (i) => (returns[i] as number) > operation.call) - 1
      const other = latest[at]?.value === shortKey(reads) ? latestOther[at] : latest[at]
      if (other !== undefined && other.operation.call > lastReturn)
        return buildRefutation(operation, [...findAttemptedWrites(spec, operations.slice(0, called), reads), other.operation])
    }
    if (writes === undefined) continue
    const sighting: Sighting = { operation, value: shortKey(writes) }
    let first = latest.at(-1)
    let second = latestOther.at(-1)
    if (first === undefined || operation.call > first.operation.call) {
      if (first?.value !== sighting.value) second = first
      first = sighting
    } else if (first.value !== sighting.value && (second === undefined || operation.call > second.operation.call)) second = sighting
    returns.push(operation.return)
    latest.push(first)
    latestOther.push(second)
  }
  return null
}

/**
 * Returns the operations that tried to write a value. A compare-and-set that failed is among them, because the proof relies on its
 * outcome: if that were unknown, it could have supplied the value.
 */
function findAttemptedWrites({ access }: Spec, operations: readonly Operation[], value: Value): Operation[] {
  return operations.filter((operation) => {
    const writes = access?.({ ...operation, completion: 'info', output: undefined }).writes
    return writes !== undefined && shortKey(writes) === shortKey(value)
  })
}

function buildRefutation(failing: Operation, others: readonly Operation[]): Refutation {
  return { verdict: 'violated', algorithm: staleReadName, failing, longest: [], states: [], suspects: others }
}

/**
 * Finds out which fields of `Operation` a custom specification reads. The searches merge operations that differ only in other fields, so
 * a check starts again if the specification turns out to read one that its flags do not declare. A check that ends without such a read
 * is right: the specification has done with each merged operation what it would have done with the others.
 */
import { getOrMake } from '../core/get-or-make.ts'
import type { Operation, Spec } from './spec.ts'

/** Records the reads of one specification. */
class FieldWatcher implements ProxyHandler<Operation> {
  readsKey = false
  readsProcess = false
  readsTimes = false
  readsPositions = false

  get(operation: Operation, name: string | symbol): unknown {
    if (name === 'key') this.readsKey ||= operation.key !== undefined
    else if (name === 'process') this.readsProcess = true
    else if (name === 'callTime' || name === 'returnTime') this.readsTimes = true
    else if (name === 'call' || name === 'return' || name === 'id') this.readsPositions = true
    return operation[name as keyof Operation]
  }
}

const watchers = new WeakMap<Spec['operations'], FieldWatcher>()

/** Returns the operation to pass to a custom specification. A proxy is much cheaper to create than a copy with getters. */
export function watchFields(operation: Operation, { operations }: Spec): Operation {
  return new Proxy(operation, getOrMake(watchers, operations, createWatcher))
}

function createWatcher(): FieldWatcher {
  return new FieldWatcher()
}

/** Whether the specification has been seen to read the key of an operation. */
export function readsKey({ operations }: Spec): boolean {
  return watchers.get(operations)?.readsKey === true
}

/** Returns the specification with the flags for the fields that it has been seen to read, or `spec` itself if it has them all. */
export function withObservedFlags(spec: Spec): Spec {
  const watcher = watchers.get(spec.operations)
  if (watcher === undefined) return spec
  const perProcess = spec.perProcess || watcher.readsProcess
  const timed = spec.timed || watcher.readsTimes
  const addsPositions = watcher.readsPositions && !spec.readsPositions
  if (perProcess === spec.perProcess && timed === spec.timed && !addsPositions) return spec
  return { ...spec, perProcess, timed, ...(addsPositions && { readsPositions: true }) }
}

/** Unwinds a check whose specification has read an undeclared field. */
class OutdatedFlags extends Error {}

/**
 * Runs a check with the observed flags, and again whenever it observes more.
 * @param check should call `poll` periodically, which ends it early in that case
 */
export function checkWithObservedFlags<Result>(given: Spec, check: (spec: Spec, poll: () => void) => Result): Result {
  const spec = withObservedFlags(given)
  const isCurrent = (): boolean => withObservedFlags(spec) === spec
  try {
    const result = check(spec, () => {
      if (!isCurrent()) throw new OutdatedFlags()
    })
    if (isCurrent()) return result
  } catch (error) {
    // Merged operations can also make a specification seem impure.
    if (isCurrent()) throw error
  }
  return checkWithObservedFlags(spec, check)
}

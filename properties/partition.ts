/** Divides a history into independent objects, and detects specifications for which the default division by key may be wrong. */
import { thrownText } from '../core/errors.ts'
import { HistoryError } from '../core/history-error.ts'
import { keyOf, type Value } from '../core/value.ts'
import type { Operation, Spec } from './spec.ts'
import { isCustomSpec } from './specs/index.ts'

/**
 * Returns a string that identifies the object on which the operation acts.
 * @throws HistoryError `specification` if `partition` throws or does not return plain data
 */
export function objectNameOf(operation: Operation, { name, partition }: Spec): string {
  const { f, input, key, process } = operation
  if (partition === undefined) return key === undefined ? '' : keyOf(key)
  const refuse = (problem: string): HistoryError =>
    new HistoryError(
      'specification',
      `${name}: partition failed for ${f} (event ${operation.call}): ${problem}; it must return plain data that names the operation's object`,
    )
  let object: Value | undefined
  try {
    object = partition({ f, input, key, process })
    if (object !== undefined) return keyOf(object, 'its result')
  } catch (error) {
    throw refuse(thrownText(error))
  }
  throw refuse('it returned undefined')
}

/** Labels each operation with its object, unless the objects are the keys. Those whose argument is unknown are set apart. */
export function assignObjects(operations: readonly Operation[], spec: Spec): readonly Operation[] {
  if (spec.partition === undefined) return operations
  const names = operations.map((operation) => (operation.isInputUnknown ? '' : objectNameOf(operation, spec)))
  if (operations.every(({ key }, i) => key !== undefined && keyOf(key) === names[i])) return operations
  return operations.map((operation, i) => ({ ...operation, objectName: names[i] as string }))
}

/** Returns the key under which a verdict about the operation's object is reported, or undefined if the object is not one key. */
export function reportedKeyOf(operation: Operation | null | undefined): Value | undefined {
  return operation?.objectName === undefined ? operation?.key : undefined
}

/** The operations of the specifications that have been seen to read `operation.key`. */
const keyReaders = new WeakSet<Spec['operations']>()

/** Returns the operation to pass to the specification: one that records a read of its key, if `requirePartition` needs to know. */
export function watchKey(operation: Operation, spec: Spec): Operation {
  const { key } = operation
  if (key === undefined || spec.partition !== undefined || keyReaders.has(spec.operations) || !isCustomSpec(spec)) return operation
  // A proxy is much cheaper to create than a copy with a getter.
  return new Proxy(operation, {
    get(target, name): unknown {
      if (name === 'key') keyReaders.add(spec.operations)
      return target[name as keyof Operation]
    },
  })
}

/**
 * Refuses a specification that has read a key and has no `partition`, since its operations may affect other keys.
 * @param objects the number of objects that were checked separately
 * @throws HistoryError `specification`
 */
export function requirePartition(spec: Spec, objects: number): void {
  if (objects < 2 || spec.partition !== undefined || !keyReaders.has(spec.operations)) return
  throw new HistoryError(
    'specification',
    `${spec.name} reads the key of an operation, so it must say whether keys affect each other; add "partition: () => null" to check ` +
      'all keys together, or "partition: ({ key = null }) => key" if they are independent',
  )
}

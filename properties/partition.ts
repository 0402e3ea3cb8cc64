/** Divides a history into independent objects, and detects specifications for which the default division by key may be wrong. */
import { thrownText } from '../core/errors.ts'
import { HistoryError } from '../core/history-error.ts'
import { keyOf, type Value } from '../core/value.ts'
import { readsKey } from './operation-fields.ts'
import type { Operation, Spec } from './spec.ts'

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

/**
 * Refuses a specification that has read a key and has no `partition`, since its operations may affect other keys.
 * @param objects the number of objects that were checked separately
 * @throws HistoryError `specification`
 */
export function requirePartition(spec: Spec, objects: number): void {
  if (objects < 2 || spec.partition !== undefined || !readsKey(spec)) return
  throw new HistoryError(
    'specification',
    `${spec.name} reads the key of an operation, so it must say whether keys affect each other; add "partition: () => null" to check ` +
      'all keys together, or "partition: ({ key = null }) => key" if they are independent',
  )
}

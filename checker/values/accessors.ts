/**
 * Generated functions that create, compare and read the records of one shape. Code that serves all shapes looks up each property by name,
 * which takes several times as long. Keys enter the code only as JSON string literals.
 */
import { tryCompile } from '../../core/compile.ts'

/** Generated functions that access the records of one shape. Values are listed in the order of the shape's keys. */
export interface RecordAccessors {
  build(values: readonly unknown[]): object
  /** Whether a record has the shape's class and enumerable keys. */
  hasKeys(record: object): boolean
  /** Whether a record has the shape's class and keys, and these values. */
  matches(record: object, values: readonly unknown[]): boolean
  read(record: object): unknown[]
}

/**
 * Generates the accessors of a shape. Returns `null` if the process forbids code generation.
 * @param keys must not include `__proto__` or any other key that the prototype has
 */
export function compileAccessors(prototype: object, keys: readonly string[]): RecordAccessors | null {
  const literals = keys.map((key) => JSON.stringify(key))
  const forEachKey = (format: (key: string, index: number) => string): string => literals.map(format).join('\n')
  // `Object.is`, in a form that V8 compiles without a call.
  const isSame = '(now === old ? Object.is(now, -0) === Object.is(old, -0) : now !== now && old !== old)'
  const source = `
    function Instance(values) {
      ${forEachKey((key, i) => `this[${key}] = values[${i}];`)}
    }
    Instance.prototype = prototype;
    function hasKeys(record) {
      let count = 0;
      for (const key in record) if (key !== keys[count++]) return false;
      return count === ${keys.length} && record.constructor === prototype.constructor;
    }
    return {
      hasKeys,
      build: (values) => ${prototype === Object.prototype ? `({ ${forEachKey((key, i) => `${key}: values[${i}],`)} })` : 'new Instance(values)'},
      matches(record, values) {
        let now, old;
        ${forEachKey((key, i) => `now = record[${key}]; old = values[${i}]; if (!${isSame}) return false;`)}
        return hasKeys(record);
      },
      read: (record) => [${forEachKey((key) => `record[${key}],`)}],
    };`
  return tryCompile<RecordAccessors>(source, { prototype, keys })
}

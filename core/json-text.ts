/** Writes JSON documents. It is apart from json.ts, which loads immer, so that commands without models start sooner. */

type Replacer = (this: unknown, key: string, value: unknown) => unknown

/** Serializes a document. Bigints are written as `{"#bigint": "..."}`, as in ITF. Other values pass through `replace`. */
export function jsonText(document: unknown, replace: Replacer = (_, value) => value): string {
  const replacer: Replacer = function (key, value) {
    return typeof value === 'bigint' ? { '#bigint': value.toString() } : replace.call(this, key, value)
  }
  return `${JSON.stringify(document, replacer, 2)}\n`
}

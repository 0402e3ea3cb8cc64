/** Writes JSON documents. It is apart from json.ts, which loads immer, so that commands without models start sooner. */

/** Serializes a document. Bigints are written as `{"#bigint": "..."}`, as in ITF. */
export function jsonText(document: unknown): string {
  return `${JSON.stringify(document, (_, value: unknown) => (typeof value === 'bigint' ? { '#bigint': value.toString() } : value), 2)}\n`
}

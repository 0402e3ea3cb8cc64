import { inspect } from 'node:util'

/** Formats an argument or a result on one line, for reports. */
export function formatValue(value: unknown): string {
  return inspect(value, { depth: 4, breakLength: Number.POSITIVE_INFINITY, compact: true, maxArrayLength: 20, maxStringLength: 200 })
}

import { inspect } from 'node:util'
import { redact } from '../redact.ts'

const options = { depth: 4, breakLength: Number.POSITIVE_INFINITY, compact: true, maxArrayLength: 20 }

/** Formats an argument or a result on one line, for reports. */
export function formatValue(value: unknown): string {
  const text = inspect(value, { ...options, maxStringLength: 200 })
  if (!text.includes(' more character')) return text
  // A secret that has been cut would no longer be recognized.
  const whole = inspect(value, { ...options, maxStringLength: null })
  const redacted = redact(whole)
  return redacted === whole ? text : redacted
}

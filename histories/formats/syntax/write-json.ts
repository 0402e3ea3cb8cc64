/** Writes plain values as JSON that round-trips through `JsonReader`. */
import type { Value } from '../../../properties/index.ts'
import { showDigits } from './digits.ts'

/** Formats a value as JSON, keeping every digit of integers. */
export function showJson(value: Value): string {
  if (typeof value === 'bigint' || typeof value === 'number') return showDigits(value)
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(showJson).join(',')}]`
  const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${showJson(member)}`)
  return `{${members.join(',')}}`
}

/** Parsers for numeric option values (`30s`, `4g`), and formatters for measurements. */
import { InvalidArgumentError } from 'commander'

/** Returns an option parser for safe integers of at least `minimum`. */
export function integerAtLeast(minimum: number): (text: string) => number {
  return (text) => {
    const value = /^-?\d+$/.test(text) ? Number(text) : Number.NaN
    if (Number.isSafeInteger(value) && value >= minimum) return value
    throw new InvalidArgumentError(`Expected a whole number${minimum > Number.MIN_SAFE_INTEGER ? ` of at least ${minimum}` : ''}.`)
  }
}

/** Parses the number of a step, which may have a fraction in the report of a cluster. */
export function parseStepNumber(text: string): number {
  if (/^\d+(\.\d+)?$/.test(text) && Number(text) >= 1) return Number(text)
  throw new InvalidArgumentError('Expected the number of a step, such as 7 or 7.12.')
}

/** Parses a duration such as `500ms`, `30s`, `5m` or `2h` into milliseconds. */
export function parseDuration(text: string): number {
  const milliseconds = parseQuantity(text, { ms: 1, s: 1000, m: 60_000, h: 3_600_000 })
  if (milliseconds === null) throw new InvalidArgumentError('Expected a duration such as 500ms, 30s, 5m or 2h.')
  return milliseconds
}

/** Parses a size such as `500m` or `4g` into bytes. The units are powers of 1024. */
export function parseBytes(text: string): number {
  const bytes = parseQuantity(text.toLowerCase().replace(/(?<=[kmg])i?b$/, ''), { k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 })
  if (bytes === null) throw new InvalidArgumentError('Expected a size such as 500m or 4g.')
  return bytes
}

/** Formats a duration: `0.21 s`, `34.3 s`, `2 min 5 s`. */
export function formatSeconds(seconds: number): string {
  if (seconds < 10) return `${seconds.toFixed(2)} s`
  if (seconds < 60) return `${seconds.toFixed(1)} s`
  const [hours, minutes, rest] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, Math.floor(seconds % 60)]
  return `${hours > 0 ? `${hours} h ` : ''}${minutes} min ${rest} s`
}

/** Formats a size in decimal units: `812 kB`, `1.2 GB`. */
export function formatBytes(bytes: number): string {
  const [unit, name] = bytes >= 1e9 ? [1e9, 'GB'] : bytes >= 1e6 ? [1e6, 'MB'] : [1e3, 'kB']
  const value = bytes / unit
  return `${value < 10 ? value.toFixed(1) : Math.round(value)} ${name}`
}

function parseQuantity(text: string, units: Readonly<Record<string, number>>): number | null {
  const [, number, unit] = /^(\d+(?:\.\d+)?)([a-z]+)$/.exec(text) ?? []
  const factor = unit !== undefined && Object.hasOwn(units, unit) ? units[unit] : undefined
  const value = factor === undefined ? 0 : Number(number) * factor
  return value > 0 && Number.isFinite(value) ? value : null
}

/** Returns an option parser that validates the text with `parse`, but keeps it unparsed. */
export function validatedText(parse: (text: string) => number): (text: string) => string {
  return (text) => {
    parse(text)
    return text
  }
}

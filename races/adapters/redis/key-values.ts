/** Converts the contents of keys to the values of a snapshot. */

import { isUtf8 } from 'node:buffer'
import { parseIfJson } from '../../../core/lossless-json.ts'
import { listPairs } from './commands.ts'

/** Converts a reply of `readKeyScript`. An absent key is `null`. */
export function parseKeyContent(content: unknown): unknown {
  const [type, hasTtl, data] = content as [Buffer, unknown, Buffer & Buffer[]]
  if (String(type) === 'none') return null
  const value = parseData(String(type), data)
  return Number(hasTtl) === 1 ? { value, expires: true } : value
}

function parseData(type: string, data: Buffer & Buffer[]): unknown {
  switch (type) {
    case 'hash':
      return parseFields(data)
    case 'list':
      return [...data].map(parseString)
    case 'set':
      return new Set([...data].map(parseString))
    case 'zset':
      return new Set(listPairs(data).map(([member, score]) => ({ member: parseString(member), score: String(score) })))
    case 'stream':
      // Entry IDs come from the server's real clock, so only their order counts.
      return (data as unknown as [Buffer, Buffer[]][]).map(([, fields]) => parseFields(fields))
    default:
      return parseString(data)
  }
}

function parseFields(data: Buffer[]): Record<string, unknown> {
  return Object.fromEntries(listPairs(data).map(([field, value]) => [String(field), parseString(value)]))
}

/** Parses JSON documents, so that one generated field does not make the oracle ignore the others. */
export function parseString(data: Buffer): unknown {
  return isUtf8(data) ? parseIfJson(data.toString()) : `0x${data.toString('hex')}`
}

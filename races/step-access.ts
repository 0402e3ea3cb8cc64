/** Names the data that a step uses. Footprints cannot do that, because they also cover locks, related tables and whole servers. */
import { isReadOnlyCommand } from './adapters/redis/commands.ts'
import { parseSql } from './adapters/sql/statement.ts'
import type { RaceLogEntry } from './scheduler/types.ts'

/** A step's use of data. The data of a `function` is unknown, so the text of its call stands for it. */
export interface StepAccess {
  readonly kind: 'table' | 'key' | 'file' | 'url' | 'function'
  readonly reads: readonly string[]
  /** The data that the step tries to change. */
  readonly writes: readonly string[]
}

/** Returns what a step uses, or `undefined` if its text does not tell. */
export function parseAccess({ text, result, footprint }: RaceLogEntry): StepAccess | undefined {
  const [, method = '', path] = /^(GET|HEAD|PUT|POST|PATCH|DELETE) (\/\S*)$/.exec(text) ?? []
  // A request without a result has a handler in this process, whose own steps follow.
  if (path !== undefined) return result === undefined ? undefined : createAccess('url', [path], /GET|HEAD/.test(method))
  if (footprint === undefined) return undefined
  const [resource = ''] = [...footprint.reads, ...footprint.writes]
  if (/^(postgres|mysql|sqlite)\//.test(resource)) return parseStatement(text)
  if (resource.startsWith('mongodb/')) {
    const [, upserted] = /^inserts into (\S+),/.exec(text) ?? []
    if (upserted !== undefined) return createAccess('table', [upserted], false)
    const [, collection, command = ''] = /^(?:startTransaction; )?([^\s(]+)\.(\w+)\(/.exec(text) ?? []
    return collection ? createAccess('table', [collection], !/^(insert|update|delete|findAndModify|drop)$/i.test(command)) : undefined
  }
  if (resource.startsWith('file/'))
    return createAccess(
      'file',
      text.replace(/^(open for writing|(copyFile|link) .* to|\S+) /, '').split(' to '),
      footprint.writes.length === 0,
    )
  if (/^[A-Z_]+[ ;]/.test(text)) return parseRedisCommands(text)
  if (!text.endsWith(')')) return undefined
  const isRead = splitFunctionName(text).some((word) => /^(get|read|find|load|fetch|list|count|has|is|exists|select|search)$/.test(word))
  return { kind: 'function', reads: [text], writes: isRead || /\(['"`](select|get|read)\b/i.test(text) ? [] : [text] }
}

/** Returns the lowercase words of the name in a call such as `db.saveUser(1)`. */
export function splitFunctionName(text: string): string[] {
  return (text.replace(/\(.*/s, '').match(/[A-Z]?[a-z]+/g) ?? []).map((word) => word.toLowerCase())
}

function createAccess(kind: StepAccess['kind'], names: readonly string[], isRead: boolean): StepAccess {
  return { kind, reads: isRead ? names : [], writes: isRead ? [] : names }
}

function parseStatement(text: string): StepAccess {
  // A step's text has lost the quotes of its names, and MySQL's rules preserve their case.
  const { tokens, spellings, targets } = parseSql(text.replace(/^(insert|update) or \w+/i, '$1'), 'mysql')
  const reads = tokens.flatMap((token, i) =>
    /^(from|join)$/.test(token) && tokens[i - 1] !== 'delete' && tokens[i + 1] !== '('
      ? (spellings[i + (tokens[i + 2] === '.' ? 3 : 1)] ?? [])
      : [],
  )
  return { kind: 'table', reads, writes: targets.map(({ name }) => name) }
}

function parseRedisCommands(text: string): StepAccess {
  const [reads, writes]: [string[], string[]] = [[], []]
  for (const [command] of text.matchAll(/(?:"[^"]*"|[^;])+/g)) {
    const [name = '', ...args] = command.match(/"[^"]*"|\S+/g) ?? []
    // These commands do not start with a key.
    if (/^(EVAL|FCALL|SCRIPT|S?PUBLISH|XREAD|XGROUP|SCAN|KEYS|SELECT|CLIENT|BITOP|B?[LZ]MPOP)/.test(name)) continue
    const keys = /^(MGET|DEL|UNLINK|EXISTS)$/.test(name) ? args : args.slice(0, 1)
    const names = isReadOnlyCommand({ name: name.toLowerCase(), args, keys }) ? reads : writes
    names.push(...keys)
  }
  return { kind: 'key', reads, writes }
}

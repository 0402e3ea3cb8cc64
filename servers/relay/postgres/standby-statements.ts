/** Rewrites the SQL that a replica gets. A read-only transaction refuses most of what a standby does, and these are the other commands. */
import { formatRefusal } from './replication-catalog.ts'
import { rewriteCode, statementStart } from './rewrite.ts'
import { analyzeStatement, type Statement } from './statements.ts'

export const serializableRefusal: string = formatRefusal('0A000', 'cannot use serializable mode in a hot standby')
const readWriteRefusal = formatRefusal('0A000', 'cannot set transaction read-write mode during recovery')

const matchCommands = (start: string): RegExp => new RegExp(String.raw`(${statementStart})((${start})\b[^;]*)`, 'gi')
const modeCommands = matchCommands(
  String.raw`begin|start\s+transaction|set\s+(?:local\s+|session\s+)?transaction(?:_isolation|_read_only)?`,
)
const writingCommands = matchCommands('listen|notify|vacuum|analy[sz]e|reindex|cluster|lock')
const weakLockMode = /\bin\s+(?:access\s+share|row\s+share|row\s+exclusive)\s+mode\b/i

const cache = new WeakMap<Statement, Statement>()

export function analyzeStandbyStatement(sql: string): Statement {
  const original = analyzeStatement(sql)
  const statement = cache.get(original) ?? { ...original, rewritten: rewriteForStandby(original.rewritten) }
  cache.set(original, statement)
  return statement
}

/** `transaction_read_only` is always on there, so it stands in for `in_hot_standby`. */
function rewriteForStandby(sql: string): string {
  const rewrite = (code: string, isNested: boolean): string =>
    isNested
      ? code
      : code
          .replace(modeCommands, (_, start: string, command: string) => start + rewriteModes(command))
          .replace(writingCommands, (text, start: string, command: string, verb: string) => {
            const name = verb.toUpperCase().replace('LOCK', 'LOCK TABLE').replace('YSE', 'YZE')
            return weakLockMode.test(command) ? text : start + formatRefusal('25006', `cannot execute ${name} during recovery`)
          })
          .replace(/\bshow\s+in_hot_standby\b/gi, "select current_setting('in_hot_standby') as in_hot_standby")
  return rewriteCode(sql, rewrite).replace(/(?<=\bcurrent_setting\s*\(\s*')in_hot_standby\b/gi, 'transaction_read_only')
}

/** The real transaction has a snapshot already, so its modes can no longer change. */
function rewriteModes(command: string): string {
  if (/\bserializable\b/i.test(command)) return serializableRefusal
  if (/\bread\s+write\b|_read_only\s*(?:=|to)\s*(?:off|false|0)\b/i.test(command)) return readWriteRefusal
  if (/transaction_isolation/i.test(command)) return 'set transaction read only'
  return command.replace(/\bread\s+(?:un)?committed\b|\b(?:not\s+)?(deferrable)\b/gi, (_, mode) => (mode ? 'read only' : 'repeatable read'))
}

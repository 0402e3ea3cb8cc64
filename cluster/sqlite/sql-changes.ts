/** Tells whether SQL would change a real file, for any binding of SQLite. A change is described by a noun phrase for the database. */

/** A function that returns the first row of a query on one connection, if there is a row. */
export type QueryRow = (sql: string) => unknown

const commentsAndQuotes = /--.*|\/\*[\s\S]*?\*\/|'[^']*'|"[^"]*"|`[^`]*`/g
const writingSql =
  /\b(insert|update|delete|replace\s+into|create|drop|alter|vacuum|reindex|analyze)\b|\b(journal_mode|user_version|application_id)\s*[=(]/i
/** Matches the statements that create a file from any connection. */
const creatingSql = /\battach\b(?!\s+(database\s+)?:memory:)|\bvacuum\b[^;]*\binto\b/i

/** Returns whether the database at a path or URI is in memory, or temporary. */
export function isInMemory(location: string): boolean {
  return /^$|:memory:|mode=memory/.test(location)
}

/** Describes the first file of a connection, if it has one. An unknown connection may have one. */
export function findFile(query: QueryRow | undefined): string | undefined {
  if (query === undefined) return 'a SQLite database through a statement that was prepared before the check'
  const [path] = Object.values(query("select file from pragma_database_list where file <> ''") ?? {})
  return path === undefined ? undefined : `the SQLite database ${path}`
}

/** Describes the file that SQL may create or change on a connection, if there is one. */
export function findChange(sql: unknown, query: QueryRow | undefined): string | undefined {
  const words = String(sql).replace(commentsAndQuotes, (text) => (/^'(:memory:)?'$/.test(text) ? ' :memory: ' : ' '))
  if (creatingSql.test(words)) return 'the SQLite database of an ATTACH or a VACUUM INTO'
  return writingSql.test(words) ? findFile(query) : undefined
}

/** The storage engine of the `recovery` model: a buffer pool over the file `data`, and a log buffer over the file `log`. */
import type { Disk, Id } from '../../checker/index.ts'

/** A page of data. `rows` has one counter per transaction. `version` counts the page's changes, and is its log sequence number. */
export type DataPage = { readonly version: number; readonly rows: readonly number[] }

/** An update adds 1 to a row and its compensation subtracts 1, so applying either twice is visible. */
type PageChange = {
  readonly kind: 'update' | 'compensation'
  readonly transaction: Id
  readonly page: number
  /** The version of the page after the change. */
  readonly version: number
  /** The page before its first change since the checkpoint. */
  readonly image?: DataPage
}

export type WalRecord =
  | PageChange
  | { readonly kind: 'commit'; readonly transaction: Id }
  | { readonly kind: 'checkpoint'; readonly uncommitted: readonly number[] }

export interface ServerMemory {
  /** A server that has panicked does nothing until its machine restarts. */
  phase: 'up' | 'panic' | 'down' | 'redo' | 'undo'
  /** The dirty pages, by page number. A clean page is read from the file. */
  pool: (DataPage | null)[]
  logBuffer: WalRecord[]
  /** The number of each transaction's updates that are neither committed nor compensated. Pages are updated in order. */
  uncommitted: number[]
  /** The positions of the log records that remain to be redone. */
  redoQueue: number[]
}

export interface StorageEngine extends ServerMemory {
  readonly disk: Disk<DataPage | WalRecord>
}

type StorageView = Pick<ServerMemory, 'pool'> & { readonly disk: Pick<StorageEngine['disk'], 'read'> }

export function readStoredPages(s: StorageView): (DataPage | 'corrupt')[] {
  return s.disk.read('data') as (DataPage | 'corrupt')[]
}

export function readPage(s: StorageView, page: number): DataPage | 'corrupt' {
  return s.pool[page] ?? readStoredPages(s)[page] ?? 'corrupt'
}

/** Returns the records before the first one whose checksum fails. */
export function readLog(s: StorageView): WalRecord[] {
  const records = s.disk.read('log')
  const end = records.indexOf('corrupt')
  return (end < 0 ? records : records.slice(0, end)) as WalRecord[]
}

export function stopServer(s: ServerMemory, phase: 'panic' | 'down'): void {
  s.phase = phase
  s.pool = s.pool.map(() => null)
  s.logBuffer = []
  s.uncommitted = s.uncommitted.map(() => 0)
  s.redoQueue = []
}

/** Returns false after a panic. */
export function syncOrPanic(s: StorageEngine, path: string): boolean {
  if (s.disk.sync(path)) return true
  stopServer(s, 'panic')
  return false
}

/** Returns false after a panic. Recovery discards the log after a damaged record, so a sync per record loses no behaviour. */
export function flushLog(s: StorageEngine): boolean {
  for (const record of s.logBuffer) {
    s.disk.append('log', record)
    if (!syncOrPanic(s, 'log')) return false
  }
  s.logBuffer = []
  return true
}

/** Evicts a page from the pool, without a sync. */
export function writePage(s: StorageEngine, page: number): void {
  const dirty = s.pool[page]
  if (dirty) s.disk.write('data', page, dirty)
  s.pool[page] = null
}

/** Logs and applies the next update of a transaction, or the compensation of its last one. */
export function changePage(s: StorageEngine, kind: PageChange['kind'], transaction: Id, logsImages: boolean): void {
  const count = s.uncommitted[transaction] ?? 0
  const page = kind === 'update' ? count : count - 1
  s.uncommitted[transaction] = count + deltas[kind]
  const before = readPage(s, page)
  // The page stays unreadable, which violates durability.
  if (before === 'corrupt') return
  const needsImage = logsImages && ![...readLog(s), ...s.logBuffer].some((record) => 'page' in record && record.page === page)
  const change: PageChange = { kind, transaction, page, version: before.version + 1, ...(needsImage && { image: before }) }
  s.logBuffer.push(change)
  s.pool[page] = applyChange(before, change)
}

/** Repeats the next logged change, after restoring its page if that is torn. */
export function redoChange(s: StorageEngine, checksVersion: boolean): void {
  const change = readLog(s)[s.redoQueue.shift() as number] as PageChange
  const stored = readPage(s, change.page)
  const page = stored === 'corrupt' ? change.image : stored
  if (page !== undefined && (!checksVersion || page.version < change.version)) s.pool[change.page] = applyChange(page, change)
}

/** Rebuilds an element of `ServerMemory.uncommitted` from the log. */
export function countUncommitted(log: readonly WalRecord[], transaction: Id): number {
  return log.reduce((count, record) => {
    if (record.kind === 'checkpoint') return record.uncommitted[transaction] ?? 0
    if (record.transaction !== transaction) return count
    return record.kind === 'commit' ? 0 : count + deltas[record.kind]
  }, 0)
}

/** Atomically replaces the log with a checkpoint record, which keeps the information that undo needs. */
export function truncateLog(s: StorageEngine): void {
  s.disk.writeFile('nextLog', [{ kind: 'checkpoint', uncommitted: s.uncommitted }])
  if (!syncOrPanic(s, 'nextLog')) return
  s.disk.rename('nextLog', 'log')
  s.disk.syncDirectory()
}

/** Removes an unfinished checkpoint and the log after its `length` valid records. Returns false after a panic. */
export function repairLog(s: StorageEngine, length: number): boolean {
  if (s.disk.exists('nextLog')) s.disk.remove('nextLog')
  s.disk.syncDirectory()
  s.disk.truncate('log', length)
  return syncOrPanic(s, 'log')
}

const deltas = { update: 1, compensation: -1 } as const

function applyChange({ rows }: DataPage, { kind, transaction, version }: PageChange): DataPage {
  return { version, rows: rows.map((value, row) => (row === transaction ? value + deltas[kind] : value)) }
}

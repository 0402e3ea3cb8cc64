/**
 * Checks what the clients of a real system observed, for consistency or for transaction isolation. Record a history with `recorder` and
 * pass it to `verify`, check a file with `verifyFile`, or test a running server with `checkDatabase`.
 *
 * @example
 * import { recorder, register, verify } from 'counterpoint/histories'
 *
 * const store = new Map<string, number>()
 * const record = recorder()
 * const client = record.client()
 * await client.call('write', 1, async () => void store.set('x', 1))
 * await client.call('read', null, async () => store.get('x'))
 * console.log(verify(record.history, register).verdict) // holds
 * @module
 */

// Specifications and checkers

export * from '../properties/checkers.ts'

// Recording

export {
  type CallOptions,
  type RecordedCall,
  type Recorder,
  type RecorderOptions,
  type RecordingClient,
  recorder,
} from '../histories/recording/recorder.ts'
export { saveHistory } from '../histories/recording/save-history.ts'
export { TimeoutError } from '../histories/recording/timeouts.ts'
export {
  type RecordedTransaction,
  type TransactionRecorder,
  type TransactionRecorderOptions,
  transactionRecorder,
} from '../histories/recording/transaction-recorder.ts'
export type { FaultEvent } from '../properties/recording.ts'

// Files

export type { FieldMap } from '../histories/formats/field-map.ts'
export type { FormatName } from '../histories/formats/formats.ts'
export type { Ties } from '../histories/formats/polylin.ts'
export type { SkippedLines } from '../histories/formats/syntax/text-source.ts'
export type { TimeUnit } from '../histories/formats/time-unit.ts'
export { type WrittenFormat, writeHistory } from '../histories/formats/write.ts'
export { fileChunks } from '../histories/reading/file-chunks.ts'
export {
  type OpenHistory,
  openHistory,
  type ReadHistory,
  type ReadOptions,
  readHistory,
  readHistoryFile,
} from '../histories/reading/read.ts'
export {
  type ReadTransactions,
  type ReadTransactionsOptions,
  readTransactions,
  readTransactionsFile,
  type TransactionModel,
} from '../histories/reading/read-transactions.ts'
export type { AnyVerdict } from '../histories/verdicts/any-verdict.ts'
export { type FileVerdict, type VerifyFileOptions, verifyFile } from '../histories/verdicts/verify-file.ts'
export {
  type TransactionsVerdict,
  type VerifyTransactionsOptions,
  verifyTransactionsFile,
} from '../histories/verdicts/verify-transactions.ts'
export { type VerifyWorkloadOptions, verifyWorkloadFile, type WorkloadVerdict } from '../histories/verdicts/verify-workload.ts'

// Text and reports

export { type ConsistencyTextOptions, showConsistency } from '../histories/drawing/show-history.ts'
export { type IsolationTextOptions, showAnomalies, showIsolation } from '../histories/drawing/show-isolation.ts'
export { type CheckedWorkload, showWorkload, type WorkloadTextOptions } from '../histories/drawing/show-workload.ts'
export { verdictReport } from '../reports/html/verdict-report.ts'

// Running databases

export { checkDatabase, type DatabaseCheckOptions, type DatabaseCheckResult } from '../databases/check-database.ts'

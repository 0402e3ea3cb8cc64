/** `counterpoint/traces`: traces, recorded histories, replays on real systems, and their drawings. */

// Traces: saved counterexamples

export { type TraceDocument, traceSchema, writeTrace } from '../traces/document/format.ts'
export { traceItf } from '../traces/document/itf.ts'
export { traceMermaid } from '../traces/document/mermaid.ts'
export { minimize, minimizing, minimizingResult } from '../traces/document/minimize.ts'
export { readTrace } from '../traces/document/read-trace.ts'
export { findingText, type Replay, replay, stepText } from '../traces/document/replay.ts'
export { traceTlc } from '../traces/document/tlc.ts'
export { type Drawable, selfContained, storedDrawable } from '../traces/drawing/drawable.ts'
export { type ShowOptions, showReplay, showTrace } from '../traces/drawing/show.ts'

// Histories: recording, reading, checking and display

export { type JudgementOptions, type OperationsOptions, showJudgement, showOperations } from '../histories/drawing/show-history.ts'
export { type IsolationTextOptions, isolationReason, showAnomalies, showIsolation } from '../histories/drawing/show-isolation.ts'
export { type JudgedWorkload, showWorkload, type WorkloadTextOptions, workloadLevel } from '../histories/drawing/show-workload.ts'
export type { FieldMap } from '../histories/formats/field-map.ts'
export { type Format, type FormatName, formats, listFormats } from '../histories/formats/formats.ts'
export type { Ties } from '../histories/formats/polylin.ts'
export type { SetAside } from '../histories/formats/text-source.ts'
export { nanosecondsIn, type TimeUnit } from '../histories/formats/time-unit.ts'
export { type WrittenFormat, writeHistory } from '../histories/formats/write.ts'
export { fileChunks } from '../histories/reading/file-chunks.ts'
export { type HistoryKind, historyKind } from '../histories/reading/history-kind.ts'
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
export { type AnyVerdict, anyDocument, cycleGraph, levelVerdicts } from '../histories/verdicts/any-verdict.ts'
export { jsonText, verdictDocument, worstVerdict } from '../histories/verdicts/verdict-document.ts'
export { type FileVerdict, type VerifyFileOptions, verifyFile } from '../histories/verdicts/verify-file.ts'
export {
  type TransactionsVerdict,
  type VerifyTransactionsOptions,
  verifyTransactionsFile,
} from '../histories/verdicts/verify-transactions.ts'
export { type VerifyWorkloadOptions, verifyWorkloadFile, type WorkloadVerdict } from '../histories/verdicts/verify-workload.ts'

// Real systems: replays, random walks, logs, Maelstrom nodes

export { checkDatabase, type DatabaseCheckOptions, type DatabaseCheckResult } from '../databases/check-database.ts'
export { readSchedule, type ScheduleDocument, writeSchedule } from '../maelstrom/document.ts'
export { strategies as maelstromStrategies } from '../maelstrom/explorer.ts'
export {
  type JudgedRun,
  type MaelstromOptions,
  type MaelstromResult,
  maelstromWorkloads,
  replayMaelstrom,
  runMaelstrom,
} from '../maelstrom/maelstrom.ts'
export { clocks as maelstromClocks } from '../maelstrom/program.ts'
export { showMaelstrom } from '../maelstrom/show-maelstrom.ts'
export type { RealVerdict, RecordedRow, RecordedRun } from '../traces/document/recorded-run.ts'
export { checkDriver, type DriverCheckOptions } from '../traces/drivers/check-driver.ts'
export type { ComparedVariables } from '../traces/drivers/implementation/driver-adapter.ts'
export {
  type DriverFuzzOptions,
  type DriverFuzzResult,
  fuzzDriver,
  type ImplementationReplay,
  type ImplementationReplayOptions,
  replayOnImplementation,
} from '../traces/drivers/implementation/run-implementation.ts'
export { type DriverReplay, type DriverReplayOptions, replayOnDriver } from '../traces/drivers/replay-driver.ts'
export type { DriverCheckResult } from '../traces/drivers/session.ts'
export { type Divergence, type FuzzOptions, type FuzzProgress, type FuzzResult, fuzz } from '../traces/fuzz/fuzz.ts'
export { type ImplementationSpec, implementation, isTarget, type StepSeen } from '../traces/fuzz/implementation.ts'
export { type FuzzTextOptions, showFuzz } from '../traces/fuzz/show-fuzz.ts'
export {
  type QuorumAnswer,
  type QuorumOperation,
  type QuorumOptions,
  type QuorumReplica,
  QuorumRequest,
  type QuorumVersion,
} from '../traces/replay/quorum/quorum-request.ts'
export { recordedRun } from '../traces/replay/recorded-run.ts'
export { type RealRun, replayOn } from '../traces/replay/replayer.ts'
export { ReusableTarget as ReadyTarget } from '../traces/replay/reusable-target.ts'
export type { ReplayedStep, Scenario } from '../traces/replay/scenario.ts'
export { type RunTextOptions, showRun } from '../traces/replay/show-run.ts'
export { type OpenTarget, scenarioOf, type Target, type TargetOptions } from '../traces/replay/target.ts'
export { targetNamed, targets } from '../traces/replay/targets.ts'
export type { Difference, Failure } from '../traces/validation/failure.ts'
export { type Log, type LogEvent, type LogHeader, readLog } from '../traces/validation/log.ts'
export type { SearchProgress } from '../traces/validation/search.ts'
export { showValidation, type ValidationTextOptions } from '../traces/validation/show-validation.ts'
export { type ValidateOptions, type Validation, validate, validating } from '../traces/validation/validate.ts'

// In a browser: reports and the explorer

export {
  type DriverExplorerOptions,
  type ExplorerOptions,
  exploreDriver,
  openBrowser,
  type RunningExplorer,
  startExplorer,
} from '../reports/explorer/index.ts'
export { checkReport, type ReportDocument, reportHtml, type TraceReportOptions, traceReport, verdictReport } from '../reports/html/index.ts'

// Files

export { writeFileAtomically } from '../io/whole-file.ts'

// Deprecated aliases

export {
  /** @deprecated use `writeFileAtomically` */
  writeFileAtomically as writeWhole,
} from '../io/whole-file.ts'
export type {
  /** @deprecated use `ReplayedStep` */
  ReplayedStep as TakenStep,
} from '../traces/replay/scenario.ts'

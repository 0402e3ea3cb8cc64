/** Released exports of `counterpoint/traces` that were renamed or moved, or that only Counterpoint needs. They keep working. */

export {
  /** @deprecated An internal utility. */
  jsonText,
} from '../../core/json-text.ts'
export {
  /** @deprecated Use `ConsistencyTextOptions` from `counterpoint/histories`. */
  type ConsistencyTextOptions as JudgementOptions,
  /** @deprecated An internal utility. */
  type OperationsOptions,
  /** @deprecated Use `showConsistency` from `counterpoint/histories`. */
  showConsistency as showJudgement,
  /** @deprecated An internal utility. */
  showOperations,
} from '../../histories/drawing/show-history.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type IsolationTextOptions,
  /** @deprecated An internal utility. */
  isolationReason,
  /** @deprecated Import it from `counterpoint/histories`. */
  showAnomalies,
  /** @deprecated Import it from `counterpoint/histories`. */
  showIsolation,
} from '../../histories/drawing/show-isolation.ts'
export {
  /** @deprecated Use `CheckedWorkload` from `counterpoint/histories`. */
  type CheckedWorkload as JudgedWorkload,
  /** @deprecated Import it from `counterpoint/histories`. */
  showWorkload,
  /** @deprecated Import it from `counterpoint/histories`. */
  type WorkloadTextOptions,
  /** @deprecated An internal utility. */
  workloadLevel,
} from '../../histories/drawing/show-workload.ts'
export type {
  /** @deprecated Import it from `counterpoint/histories`. */
  FieldMap,
} from '../../histories/formats/field-map.ts'
export {
  /** @deprecated An internal utility. */
  type Format,
  /** @deprecated Import it from `counterpoint/histories`. */
  type FormatName,
  /** @deprecated An internal utility. */
  formats,
  /** @deprecated An internal utility. */
  listFormats,
} from '../../histories/formats/formats.ts'
export type {
  /** @deprecated Import it from `counterpoint/histories`. */
  Ties,
} from '../../histories/formats/polylin.ts'
export type {
  /** @deprecated Use `SkippedLines` from `counterpoint/histories`. */
  SkippedLines as SetAside,
} from '../../histories/formats/syntax/text-source.ts'
export {
  /** @deprecated An internal utility. */
  nanosecondsIn,
  /** @deprecated Import it from `counterpoint/histories`. */
  type TimeUnit,
} from '../../histories/formats/time-unit.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type WrittenFormat,
  /** @deprecated Import it from `counterpoint/histories`. */
  writeHistory,
} from '../../histories/formats/write.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  fileChunks,
} from '../../histories/reading/file-chunks.ts'
export {
  /** @deprecated An internal utility. */
  type HistoryKind,
  /** @deprecated An internal utility. */
  historyKind,
} from '../../histories/reading/history-kind.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type OpenHistory,
  /** @deprecated Import it from `counterpoint/histories`. */
  openHistory,
  /** @deprecated Import it from `counterpoint/histories`. */
  type ReadHistory,
  /** @deprecated Import it from `counterpoint/histories`. */
  type ReadOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  readHistory,
  /** @deprecated Import it from `counterpoint/histories`. */
  readHistoryFile,
} from '../../histories/reading/read.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type ReadTransactions,
  /** @deprecated Import it from `counterpoint/histories`. */
  type ReadTransactionsOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  readTransactions,
  /** @deprecated Import it from `counterpoint/histories`. */
  readTransactionsFile,
  /** @deprecated Import it from `counterpoint/histories`. */
  type TransactionModel,
} from '../../histories/reading/read-transactions.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type CallOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  type RecordedCall,
  /** @deprecated Import it from `counterpoint/histories`. */
  type Recorder,
  /** @deprecated Import it from `counterpoint/histories`. */
  type RecorderOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  type RecordingClient,
  /** @deprecated Import it from `counterpoint/histories`. */
  recorder,
} from '../../histories/recording/recorder.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  saveHistory,
} from '../../histories/recording/save-history.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  TimeoutError,
} from '../../histories/recording/timeouts.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type RecordedTransaction,
  /** @deprecated Import it from `counterpoint/histories`. */
  type TransactionRecorder,
  /** @deprecated Import it from `counterpoint/histories`. */
  type TransactionRecorderOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  transactionRecorder,
} from '../../histories/recording/transaction-recorder.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type AnyVerdict,
  /** @deprecated An internal utility. */
  anyDocument,
  /** @deprecated An internal utility. */
  cycleGraph,
  /** @deprecated An internal utility. */
  levelVerdicts,
} from '../../histories/verdicts/any-verdict.ts'
export {
  /** @deprecated An internal utility. */
  verdictDocument,
  /** @deprecated An internal utility. */
  worstVerdict,
} from '../../histories/verdicts/verdict-document.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type FileVerdict,
  /** @deprecated Import it from `counterpoint/histories`. */
  type VerifyFileOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  verifyFile,
} from '../../histories/verdicts/verify-file.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type TransactionsVerdict,
  /** @deprecated Import it from `counterpoint/histories`. */
  type VerifyTransactionsOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  verifyTransactionsFile,
} from '../../histories/verdicts/verify-transactions.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  type VerifyWorkloadOptions,
  /** @deprecated Import it from `counterpoint/histories`. */
  verifyWorkloadFile,
  /** @deprecated Import it from `counterpoint/histories`. */
  type WorkloadVerdict,
} from '../../histories/verdicts/verify-workload.ts'
export {
  /** @deprecated An internal utility. */
  writeFileAtomically,
  /** @deprecated An internal utility. */
  writeFileAtomically as writeWhole,
} from '../../io/whole-file.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  readSchedule,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type ScheduleDocument,
  /** @deprecated Import it from `counterpoint/drivers`. */
  writeSchedule,
} from '../../maelstrom/document.ts'
export {
  /** @deprecated An internal utility. */
  strategies as maelstromStrategies,
} from '../../maelstrom/explorer.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type MaelstromOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type MaelstromResult,
  /** @deprecated Use `MaelstromRun` from `counterpoint/drivers`. */
  type MaelstromRun as JudgedRun,
  /** @deprecated An internal utility. */
  maelstromWorkloads,
  /** @deprecated Import it from `counterpoint/drivers`. */
  replayMaelstrom,
  /** @deprecated Import it from `counterpoint/drivers`. */
  runMaelstrom,
} from '../../maelstrom/maelstrom.ts'
export {
  /** @deprecated An internal utility. */
  clocks as maelstromClocks,
} from '../../maelstrom/program.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  showMaelstrom,
} from '../../maelstrom/show-maelstrom.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type DriverExplorerOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  exploreDriver,
  /** @deprecated An internal utility. */
  openBrowser,
} from '../../reports/explorer/index.ts'
export {
  /** @deprecated Import it from `counterpoint/histories`. */
  verdictReport,
} from '../../reports/html/index.ts'
export {
  /** @deprecated An internal utility. */
  traceSchema,
} from '../../traces/document/format.ts'
export {
  /** @deprecated An internal utility. */
  minimizing,
  /** @deprecated An internal utility. */
  minimizingResult,
} from '../../traces/document/minimize.ts'
export type {
  /** @deprecated Import it from `counterpoint/drivers`. */
  RealVerdict,
} from '../../traces/document/recorded-run.ts'
export {
  /** @deprecated An internal utility. */
  findingText,
  /** @deprecated An internal utility. */
  stepText,
} from '../../traces/document/replay.ts'
export {
  /** @deprecated An internal utility. */
  type Drawable,
  /** @deprecated An internal utility. */
  storedDrawable,
} from '../../traces/drawing/drawable.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  checkDriver,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type DriverCheckOptions,
} from '../../traces/drivers/check-driver.ts'
export type {
  /** @deprecated Import it from `counterpoint/drivers`. */
  ComparedVariables,
} from '../../traces/drivers/implementation/driver-adapter.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type DriverFuzzOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type DriverFuzzResult,
  /** @deprecated Import it from `counterpoint/drivers`. */
  fuzzDriver,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type ImplementationReplay,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type ImplementationReplayOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  replayOnImplementation,
} from '../../traces/drivers/implementation/run-implementation.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type DriverReplay,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type DriverReplayOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  replayOnDriver,
} from '../../traces/drivers/replay-driver.ts'
export type {
  /** @deprecated Import it from `counterpoint/drivers`. */
  DriverCheckResult,
} from '../../traces/drivers/session.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type Divergence,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type FuzzOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type FuzzProgress,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type FuzzResult,
  /** @deprecated Import it from `counterpoint/drivers`. */
  fuzz,
} from '../../traces/fuzz/fuzz.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type ImplementationSpec,
  /** @deprecated Use `ImplementationStep` from `counterpoint/drivers`. */
  type ImplementationStep as StepSeen,
  /** @deprecated Import it from `counterpoint/drivers`. */
  implementation,
  /** @deprecated An internal utility. */
  isTarget,
} from '../../traces/fuzz/implementation.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type FuzzTextOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  showFuzz,
} from '../../traces/fuzz/show-fuzz.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type QuorumAnswer,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type QuorumOperation,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type QuorumOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type QuorumReplica,
  /** @deprecated Import it from `counterpoint/drivers`. */
  QuorumRequest,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type QuorumVersion,
} from '../../traces/replay/quorum/quorum-request.ts'
export {
  /** @deprecated An internal utility. */
  recordedRun,
} from '../../traces/replay/recorded-run.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type RealRun,
  /** @deprecated Import it from `counterpoint/drivers`. */
  replayOn,
} from '../../traces/replay/replayer.ts'
export {
  /** @deprecated An internal utility. */
  ReusableTarget as ReadyTarget,
} from '../../traces/replay/reusable-target.ts'
export type {
  /** @deprecated Import it from `counterpoint/drivers`. */
  ReplayedStep,
  /** @deprecated Use `ReplayedStep` from `counterpoint/drivers`. */
  ReplayedStep as TakenStep,
  /** @deprecated Import it from `counterpoint/drivers`. */
  Scenario,
} from '../../traces/replay/scenario.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type RunTextOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  showRun,
} from '../../traces/replay/show-run.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type OpenTarget,
  /** @deprecated Import it from `counterpoint/drivers`. */
  scenarioOf,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type Target,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type TargetOptions,
} from '../../traces/replay/target.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  targetNamed,
  /** @deprecated Import it from `counterpoint/drivers`. */
  targets,
} from '../../traces/targets/targets.ts'
export type {
  /** @deprecated Import it from `counterpoint/drivers`. */
  Difference,
  /** @deprecated Import it from `counterpoint/drivers`. */
  Failure,
} from '../../traces/validation/failure.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type Log,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type LogEvent,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type LogHeader,
  /** @deprecated Import it from `counterpoint/drivers`. */
  readLog,
} from '../../traces/validation/log.ts'
export type {
  /** @deprecated An internal utility. */
  SearchProgress,
} from '../../traces/validation/search.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  showValidation,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type ValidationTextOptions,
} from '../../traces/validation/show-validation.ts'
export {
  /** @deprecated Import it from `counterpoint/drivers`. */
  type ValidateOptions,
  /** @deprecated Import it from `counterpoint/drivers`. */
  type Validation,
  /** @deprecated Import it from `counterpoint/drivers`. */
  validate,
  /** @deprecated An internal utility. */
  validating,
} from '../../traces/validation/validate.ts'

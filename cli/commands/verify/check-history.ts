/** Dispatches a history to the checker for operations, transactions or workload invariants, based on the options or else on its content. */

import type { AnyVerdict, TransactionModel, VerifyTransactionsOptions } from '../../../api/histories.ts'
import { pick } from '../../../core/collections.ts'
import { UserError } from '../../../core/errors.ts'
import type { LimitOptions } from '../../../core/history-options.ts'
import { launcher } from '../../../core/launcher.ts'
import { nanosecondsIn } from '../../../histories/formats/time-unit.ts'
import { describeUnusedOptions } from '../../../histories/reading/history-files.ts'
import { historyKind } from '../../../histories/reading/history-kind.ts'
import { BroadcastHistoryError } from '../../../histories/verdicts/infer-workload.ts'
import type { LevelName, Spec, WorkloadName } from '../../../properties/index.ts'
import { isolationLevels } from '../../../properties/isolation/lattice.ts'
import { finalStateLevels, levelNames, writeOrderLevels } from '../../../properties/levels/names.ts'
import { isCustomSpec } from '../../../properties/specs/index.ts'
import { loadSpec } from './load-spec.ts'
import { defaultTimeMs, flagOf, type VerifyFlags } from './options.ts'

/** The workloads are listed again here, so that only a check of an invariant loads their checkers. */
const workloads: Readonly<Record<WorkloadName, true>> = {
  bank: true,
  counter: true,
  set: true,
  'long-fork': true,
  kafka: true,
  broadcast: true,
}
export const workloadNames = Object.keys(workloads) as WorkloadName[]

/** The transaction models. In `list-append`, reads reveal the order of writes; in `rw-register` they do not. */
export const transactionModels: readonly TransactionModel[] = ['list-append', 'rw-register']

export interface HistorySource extends Required<Pick<VerifyTransactionsOptions, 'file' | 'merge' | 'onProgress' | 'onStage'>> {
  /** The path of the first file. */
  readonly path: string
  /** Whether the result is reported only as one line, without its counterexample. */
  readonly isBrief?: boolean
}

/** Loads the sequential specification that `--model` names. Returns `undefined` without `--model`, and for transactions and workloads. */
export async function loadSpecFromFlags(flags: VerifyFlags, cwd: string): Promise<Spec | undefined> {
  const { model } = flags
  return model === undefined || isTransactionModel(model) || isWorkloadCheck(flags) ? undefined : loadSpec(model, cwd)
}

export async function checkHistory(source: HistorySource, flags: VerifyFlags, spec: Spec | undefined): Promise<AnyVerdict> {
  const found = await (isWorkloadCheck(flags)
    ? checkInvariant(source, flags)
    : hasTransactions(source, flags)
      ? checkTransactions(source, flags)
      : checkOperations(source, flags, spec).catch((error: unknown) => {
          if (error instanceof BroadcastHistoryError && (flags.level ?? 'all') === 'all') return checkInvariant(source, flags)
          throw error
        }))
  return { ...found, warnings: [...found.warnings, ...describeUnusedFlags(source, flags, found)] }
}

/** Returns warnings about accepted flags that do not apply to this kind of history or level. The readers warn about their own flags. */
function describeUnusedFlags({ merge }: HistorySource, flags: VerifyFlags, found: AnyVerdict): string[] {
  const kind = 'kind' in found ? found.kind : 'operations'
  const { level = 'linearizable' } = flags
  const searches = kind === 'operations' && (level === 'linearizable' || level === 'all')
  const onlyOperations = 'it applies only to histories of single operations'
  return describeUnusedOptions([
    ['--merge', flags.merge === true && merge.length === 0, 'there is only one file'],
    ['--algorithm', flags.algorithm === 'general' && !searches, 'it applies only to linearizability'],
    ...(['k', 'delta', 'quiet'] as const).map(
      (name) => [flagOf(name), flags[name] !== undefined && kind !== 'operations', onlyOperations] as const,
    ),
  ])
}

/** Workloads that imply `--level invariant`. The other workload names are also names of sequential specifications. */
const invariantOnlyWorkloads: readonly (string | undefined)[] = ['long-fork', 'kafka', 'broadcast'] satisfies WorkloadName[]

function isWorkloadCheck({ model, level }: VerifyFlags): boolean {
  return level === 'invariant' || invariantOnlyWorkloads.includes(model)
}

function isTransactionModel(model: string): model is TransactionModel {
  return transactionModels.some((one) => one === model)
}

function hasTransactions({ path, file, merge }: HistorySource, flags: VerifyFlags): boolean {
  const { model, level } = flags
  if (model !== undefined) return isTransactionModel(model)
  const [isIsolationLevel, isOperationLevel] = [isolationLevels, levelNames].map((levels) => levels.some((one) => one === level))
  // The level decides only if it belongs to exactly one kind; `causal` belongs to both.
  if (isIsolationLevel !== isOperationLevel) return isIsolationLevel === true
  const options = { ...pick(flags, ['format', 'map', 'timeUnit', 'renumber']), ...limitsOf(flags) }
  return [{ path, file }, ...merge].some((part) => historyKind(part.path, { ...options, file: part.file }) === 'transactions')
}

async function checkOperations(
  { path, file, merge, onProgress, isBrief }: HistorySource,
  flags: VerifyFlags,
  spec: Spec | undefined,
): Promise<AnyVerdict> {
  const levels = selectLevels(levelNames, flags.level ?? 'linearizable')
  if (levels.length === 0)
    throw new UserError(
      'bad-option',
      `--level ${flags.level}: applies only to transactions (--model ${transactionModels.join(' or ')}), not to ${spec?.name}`,
    )
  rejectFlags(flags, ['anomalies', 'graph'], 'transaction histories')
  rejectFlags(flags, ['negativeBalances'], '--level invariant')
  if (!levels.some((level) => writeOrderLevels.includes(level)))
    rejectFlags(flags, ['versions'], `transaction histories, session guarantees, ${finalStateLevels.join(' and ')}`)
  const { delta, quiet, versions } = flags
  if (versions === 'linearizable' || versions === 'any')
    throw new UserError('bad-option', `--versions ${versions}: applies only to transaction histories; use real-time or sequential`)
  // With a custom specification, the position of the first failure decides how wrapped values are read.
  const skipsMinimizing = isBrief && levels.every((level) => level === 'linearizable') && !(spec && isCustomSpec(spec))
  const { verifyFile } = await import('../../../histories/verdicts/verify-file.ts')
  return verifyFile(path, {
    ...pick(flags, ['format', 'map', 'ties', 'timeUnit', 'independent', 'renumber', 'stream', 'algorithm', 'initial', 'k', 'accept']),
    ...(delta && { deltaNs: delta * nanosecondsIn.ms }),
    ...(versions && { versions }),
    ...(quiet !== undefined && { quietNs: quiet * nanosecondsIn.ms }),
    ...(spec && { spec }),
    ...(skipsMinimizing && { evidence: 'any' }),
    reading: pick(flags, ['fail', 'nil', 'neverWritten', 'deleted']),
    ...limitsOf(flags),
    levels,
    file,
    merge,
    onProgress,
  })
}

async function checkTransactions({ path, isBrief: _, ...source }: HistorySource, flags: VerifyFlags): Promise<AnyVerdict> {
  const levels = flags.level && selectLevels(isolationLevels, flags.level)
  if (levels?.length === 0)
    throw new UserError(
      'bad-option',
      `--level ${flags.level}: does not apply to transactions; choose an isolation level (see ${launcher()} verify --help)`,
    )
  rejectFlags(flags, ['fail', 'nil', 'deleted', 'timeUnit', 'independent', 'stream'], 'histories of single operations')
  rejectFlags(flags, ['negativeBalances'], '--level invariant')
  const model = transactionModels.find((one) => one === flags.model)
  const { verifyTransactionsFile } = await import('../../../histories/verdicts/verify-transactions.ts')
  return verifyTransactionsFile(path, {
    ...pick(flags, ['format', 'map', 'ties', 'initial', 'renumber', 'versions', 'neverWritten', 'anomalies', 'accept']),
    ...(model && { model }),
    ...limitsOf(flags),
    ...(levels && { levels }),
    ...source,
  })
}

async function checkInvariant({ path, file, merge, onProgress }: HistorySource, flags: VerifyFlags): Promise<AnyVerdict> {
  const { level = 'invariant' } = flags
  const model = workloadNames.find((name) => name === flags.model)
  if (flags.model !== undefined && model === undefined)
    throw new UserError('bad-option', `--level invariant: applies only to --model ${workloadNames.join(', ')}, not to ${flags.model}`)
  if (level !== 'invariant' && level !== 'all')
    throw new UserError(
      'bad-option',
      `--level ${level}: ${model} supports only --level invariant${model === 'long-fork' ? '; for isolation levels, use --model rw-register' : ''}`,
    )
  rejectFlags(
    flags,
    ['fail', 'neverWritten', 'deleted', 'timeUnit', 'versions', 'stream', 'anomalies', 'graph'],
    'levels other than invariant',
  )
  const options = pick(flags, ['format', 'map', 'ties', 'independent', 'initial', 'renumber', 'negativeBalances', 'nil', 'accept'])
  const { verifyWorkloadFile } = await import('../../../histories/verdicts/verify-workload.ts')
  return verifyWorkloadFile(path, { ...options, ...(model && { model }), ...limitsOf(flags), file, merge, onProgress })
}

function selectLevels<Level extends string>(levels: readonly Level[], name: string): readonly Level[] {
  return name === 'all' ? levels : levels.filter((level) => level === name)
}

function limitsOf({ time, memory }: VerifyFlags): LimitOptions {
  // The default time limit bounds only the search, so that a file of any size can be read.
  const reading = time === defaultTimeMs && { limits: { readSeconds: Number.POSITIVE_INFINITY } }
  return { timeMs: time, ...reading, ...(memory && { memoryBytes: memory }) }
}

/** Throws if one of the flags is set, because it would otherwise be ignored silently. */
function rejectFlags(flags: VerifyFlags, names: readonly (keyof VerifyFlags)[], appliesTo: string): void {
  const present = names.find((name) => flags[name] !== undefined)
  if (present !== undefined) throw new UserError('bad-option', `${flagOf(present)}: applies only to ${appliesTo}; remove it`)
}

/** The levels to which each option applies. */
const levelsByOption = {
  k: ['k-atomic', 'bounded-staleness'],
  delta: ['bounded-staleness'],
  quiet: finalStateLevels,
} as const satisfies Partial<Record<keyof VerifyFlags, readonly LevelName[]>>

/** @throws UserError `bad-option` if `--k`, `--delta` or `--quiet` does not apply to the chosen level */
export function validateLevelOptions(flags: VerifyFlags): void {
  const { level = 'linearizable' } = flags
  for (const [name, levels] of Object.entries(levelsByOption) as [keyof typeof levelsByOption, readonly string[]][])
    if (flags[name] !== undefined && level !== 'all' && !levels.includes(level))
      throw new UserError(
        'bad-option',
        `--${name}: applies only to --level ${levels.join(' or ')}, not to ${level}; remove --${name}, or change the level`,
      )
}

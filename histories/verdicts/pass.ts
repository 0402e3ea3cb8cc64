/** Definitions shared by the in-memory and the streaming check of a file. */

import type { Caveats } from '../../core/caveats.ts'
import type { HistoryEvent, Reading, Spec, Value, VerifyOperationsOptions } from '../../properties/index.ts'
import type { HistorySurvey, StartingPoint } from '../../properties/review/history-survey.ts'
import { specs } from '../../properties/specs/index.ts'
import type { FileHeader } from '../formats/file-header.ts'
import type { HistoryFiles } from '../reading/history-files.ts'
import type { FileVerdict } from './file-verdict.ts'

/** The inputs of one pass over a file. */
export interface FileCheck {
  readonly open: HistoryFiles
  /** The events of `open`; each is added to `survey` as it is read. */
  readonly events: Iterable<HistoryEvent<Value>>
  readonly survey: HistorySurvey
  readonly reading: Reading
  /** The parts of `reading` that the options state. */
  readonly statedReading: Reading
  readonly isInitialExplicit: boolean
  readonly options: VerifyOperationsOptions
}

export interface FileCheckResult extends Pick<FileVerdict, 'results' | 'operations' | 'unwrittenReads'> {
  readonly caveats: Caveats
  readonly initial: Value | undefined
}

export function withInitial<T extends object>(options: T, { initial }: StartingPoint): T {
  return initial === undefined ? options : { ...options, initial }
}

/**
 * Whether the initial state is certain: given as an option, or defined by a custom specification. Built-in ones have only a default, which
 * is certain if the test that saved the file used it.
 */
export function isStartKnown(spec: Spec, { initial }: VerifyOperationsOptions, header: FileHeader | null = null): boolean {
  return initial !== undefined || specs.get(spec.name) !== spec || header?.model === spec.name
}

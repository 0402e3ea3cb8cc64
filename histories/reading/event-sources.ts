/** Finds the line and the written time of each event. Only reports need them, so a check does not keep them, and the file is read again. */
import { statSync } from 'node:fs'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import { isRowFormat } from '../formats/formats.ts'
import type { EventSource } from '../formats/raw-event.ts'
import { type ReadContext, ReadNotes } from '../formats/read-notes.ts'
import { findEpochUnit } from '../formats/time-unit.ts'
import { openHistoryFiles, type ReadFileOptions } from './history-files.ts'

export interface LocatedEvent extends HistoryEvent<Value> {
  readonly source: EventSource
}

/** Yields the events of a checked history again, with the same indexes. It yields none if a file has changed since the check. */
export type EventLocator = () => Iterable<LocatedEvent>

/** Creates the locator for a history that `openHistoryFiles` has read with these arguments. */
export function createLocator(path: string, given: ReadFileOptions, streams: boolean, context: ReadContext): EventLocator {
  const { onProgress: _, ...options } = given
  const paths = [path, ...(options.merge ?? []).map((part) => part.path)]
  const checked = paths.map(describeVersion).join()
  return function* () {
    if (paths.map(describeVersion).join() !== checked) return
    // The file has been read within the limits once.
    const unlimited = { ...options, limits: { ...options.limits, readSeconds: Number.POSITIVE_INFINITY } }
    const { events, format, times } = openHistoryFiles(path, unlimited, streams, new ReadNotes({ ...context, keepsSources: true }))
    // Jepsen's times are nanoseconds. Those of tables and of Porcupine may be the ticks of any clock.
    const isNanoseconds = !isRowFormat(format) && format !== 'porcupine-json' && format !== 'polylin' && times.doubtful === null
    const hasUnit = isNanoseconds || options.timeUnit !== undefined || times.unit !== 'ns'
    for (const event of events as Iterable<LocatedEvent>) {
      const { file, ...source } = event.source
      const { time = '' } = source
      source.hasUnit ||= hasUnit || time.includes(':') || findEpochUnit(Number(time)) === 'ns'
      yield { ...event, source: paths.length > 1 ? { ...source, file } : source }
    }
  }
}

/** Returns text that changes when a file is written or removed. The contents of a pipe are cached, and never change. */
function describeVersion(path: string): string {
  const status = statSync(path, { throwIfNoEntry: false })
  return status?.isFile() ? `${status.size} ${status.mtimeMs}` : ''
}

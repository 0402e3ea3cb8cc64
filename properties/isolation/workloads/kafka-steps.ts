/** Parses the operations of a Kafka-style workload into the messages that they sent and polled. */
import { equal, isList, isRecord, showValue, type Value } from '../../../core/value.ts'
import { processName } from '../../operation-text.ts'
import type { FindingEvidence } from './findings.ts'
import { type Integer, integerOf } from './integer.ts'
import { malformed, type WorkloadOperation } from './objects.ts'

/** One send or poll of a message. `offset` is null if unknown. */
export interface KafkaEntry {
  readonly log: string
  readonly message: Value
  readonly offset: Integer | null
  readonly operation: WorkloadOperation
  readonly isPolled: boolean
}

export interface KafkaStep {
  readonly operation: WorkloadOperation
  readonly entries: readonly KafkaEntry[]
  /** Whether the operation has the result of a poll, even an empty one. Maelstrom's final polls complete without any. */
  readonly hasPollResult: boolean
}

/**
 * Returns the messages that an operation sent and polled. A transaction that failed or timed out may still report offsets and polls.
 * @throws HistoryError `history-operation` if the operation is malformed
 */
export function parseStep(operation: WorkloadOperation): KafkaStep {
  const { f, key, input, output, partialOutput, completion } = operation
  if (f !== 'send' && f !== 'poll' && f !== 'txn') return { operation, entries: [], hasPollResult: false }
  const entry = (log: Value, message: Value, offset: Value | undefined, isPolled: boolean): KafkaEntry => {
    const place = offset ?? null
    if (place !== null && integerOf(place) === null)
      throw malformed(operation.end, `found the offset ${showValue(place)}, expected an integer, or null if it is unknown`)
    return { log: logName(log), message, offset: integerOf(place), operation, isPolled }
  }
  const pairs = (log: Value, polled: Value | undefined): KafkaEntry[] =>
    listIn(polled, operation).map((pair) => {
      if (!isList(pair) || pair.length !== 2)
        throw malformed(operation.end, `a poll returned ${showValue(pair)}, expected pairs [offset message]`)
      return entry(log, pair[1] as Value, pair[0], true)
    })
  if (key !== undefined) {
    const entries = f === 'poll' ? pairs(key, output) : [entry(key, input, isList(output) ? output[0] : output, false)]
    return { operation, entries, hasPollResult: f === 'poll' && completion === 'ok' }
  }
  const hasPartialSteps = isList(partialOutput) && isList(input) && partialOutput.length === input.length && partialOutput.every(isList)
  let hasPollResult = false
  const entries = listIn(hasPartialSteps ? partialOutput : (output ?? input), operation).flatMap((step, i): KafkaEntry[] => {
    const [name, log = null, value = null] = isList(step) ? step : []
    // An unfinished step repeats its argument, which may itself be a list.
    const isFinished = completion === 'ok' || (hasPartialSteps && !equal(step, input[i]))
    if (/^:?send$/.test(String(name)))
      return [isList(value) && isFinished ? entry(log, value[1] ?? null, value[0], false) : entry(log, value, null, false)]
    if (!/^:?poll$/.test(String(name)))
      throw malformed(
        operation.call,
        `found ${showValue(step)}, expected [send log message] or [poll]; alternatively, set the key of every event to its log`,
      )
    if (!isFinished || (step as readonly Value[]).length < 2) return []
    if (log !== null && !isRecord(log) && !equal(log, []))
      throw malformed(operation.end, `a poll returned ${showValue(log)}, expected a map of [offset message] pairs by log`)
    hasPollResult = true
    return Object.entries(log ?? {}).flatMap(([one, polled]) => pairs(one, polled))
  })
  return { operation, entries, hasPollResult }
}

/** Returns the logs that an `assign` or `subscribe` selects. Returns null for other operations, and if it failed. */
export function assignedLogs({ f, input, completion }: WorkloadOperation): ReadonlySet<string> | null {
  return (f === 'assign' || f === 'subscribe') && completion !== 'fail' ? new Set((isList(input) ? input : []).map(logName)) : null
}

/** Normalizes a log's name to the string used as its key in a poll's result. */
export function logName(log: Value): string {
  return isList(log) || isRecord(log) ? showValue(log) : String(log).replace(/^:/, '')
}

/** Formats a clause such as `process 1 polled 7 at offset 3 of x`. */
export function describeEntry(entry: KafkaEntry | undefined): string {
  if (entry === undefined) return ''
  const { log, offset, message, operation, isPolled } = entry
  const place = offset === null ? 'an unknown offset' : `offset ${offset}`
  return `${processName(operation.process)} ${isPolled ? 'polled' : 'sent'} ${showValue(message)} at ${place} of ${log}`
}

/** Returns evidence that cites the operations of the given entries or steps. */
export function evidenceOf(sentence: string, ...cited: readonly (KafkaEntry | KafkaStep | undefined)[]): FindingEvidence {
  return { sentence, events: cited.flatMap((one) => (one === undefined ? [] : [one.operation.call, one.operation.end])) }
}

function listIn(value: Value | undefined, { f, call }: WorkloadOperation): readonly Value[] {
  if (value === undefined || value === null) return []
  if (isList(value)) return value
  throw malformed(call, `a ${f} has ${showValue(value)}, expected a list`)
}

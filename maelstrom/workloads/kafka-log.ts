/**
 * Checks the history of the kafka workload. In addition to the anomalies that `judgeKafka` finds, it reports polls that start before the
 * requested offset or skip a message after it, and committed offsets that no client could have committed.
 */
import { type HistoryEvent, isList, isRecord, judgeKafka, type Value } from '../../properties/index.ts'
import { type Integer, integerOf } from '../../properties/isolation/workloads/integer.ts'
import { completed } from './workload.ts'

interface Poll {
  readonly process: string | number
  readonly key: string
  /** The requested offset. */
  readonly from: Integer
  readonly offsets: readonly Integer[]
  readonly at: number
}

/** Returns one sentence for each problem in the history. */
export function kafkaProblems(history: readonly HistoryEvent<Value>[]): readonly string[] {
  const polls = pollsOf(history)
  const known = new Map<string, Set<Integer>>()
  const know = (key: string, offset: Integer): unknown => known.set(key, (known.get(key) ?? new Set()).add(offset))
  for (const { result } of completed(history, 'send')) {
    const { key, offset } = result as unknown as SentRecord
    know(key, offset)
  }
  for (const { key, offsets } of polls) for (const offset of offsets) know(key, offset)
  return [
    ...judgeKafka(history.flatMap(asTransaction)).findings.map(({ sentence }) => sentence),
    ...polls.flatMap((poll) => wrongStart(poll, known.get(poll.key) ?? new Set())),
    ...inventedCommits(history, polls),
  ]
}

interface SentRecord {
  readonly key: string
  readonly msg: Value
  readonly offset: Integer
}

interface Polled {
  readonly from: Readonly<Record<string, Integer>>
  readonly messages: Readonly<Record<string, Value>>
}

/** Converts an event to the transactional format of `judgeKafka`. Drops events other than sends and polls. */
function asTransaction(event: HistoryEvent<Value>): readonly HistoryEvent<Value>[] {
  const { f, key = null, type, value, ...rest } = event
  const isDone = type === 'ok'
  if (f === 'send') {
    const message = isDone ? [(value as unknown as SentRecord).offset, (value as unknown as SentRecord).msg] : value
    return [{ ...rest, type, f, value: [['send', key, message]] }]
  }
  if (f !== 'poll' && f !== 'poll-all') return []
  return [{ ...rest, type, f: 'poll', value: [isDone ? ['poll', (value as unknown as Polled).messages] : ['poll']] }]
}

function wrongStart({ process, key, from, offsets, at }: Poll, known: ReadonlySet<Integer>): readonly string[] {
  const [first] = offsets
  if (first === undefined) return []
  const begins = `the poll of ${key} by ${process} (event ${at}) begins at offset ${first}`
  if (first < from) return [`${begins}, before ${from}, the requested offset`]
  const skipped = [...known].filter((offset) => offset >= from && offset < first).sort((a, b) => (a < b ? -1 : 1))
  return skipped.length === 0 ? [] : [`${begins}, but from ${from}, the requested offset, the next message is at ${skipped[0]}`]
}

function inventedCommits(history: readonly HistoryEvent<Value>[], polls: readonly Poll[]): readonly string[] {
  return completed(history, 'list').flatMap(({ process, result, ended }) =>
    Object.entries(isRecord(result) ? result : {}).flatMap(([key, committed]) => {
      // Clients commit only offsets that they have polled. An offset of 0 may also mean that nothing was committed.
      const polled = polls.flatMap((poll) => (poll.key === key && poll.at < ended ? poll.offsets : []))
      const told = integerOf(committed) ?? 0
      return told > 0 && polled.every((offset) => offset < told)
        ? [`${process} reads ${committed} as the committed offset of ${key}, but no client has polled that far`]
        : []
    }),
  )
}

function pollsOf(history: readonly HistoryEvent<Value>[]): readonly Poll[] {
  return [...completed(history, 'poll'), ...completed(history, 'poll-all')].flatMap(({ process, result, ended }) => {
    const { from, messages } = result as unknown as Polled
    return Object.entries(messages).map(([key, pairs]) => ({
      process,
      key,
      from: from[key] ?? 0,
      at: ended,
      offsets: (isList(pairs) ? pairs : []).map((pair) => integerOf((pair as readonly Value[])[0]) ?? 0),
    }))
  })
}

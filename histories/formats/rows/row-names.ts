/** Recognizes the names that test harnesses give to the columns of a row. */
import { isOutcomeField, splitWords } from '../../../properties/outcome-fields.ts'
import type { RowField } from '../field-map.ts'
import type { TimeUnit } from '../time-unit.ts'

const unitWords: readonly (readonly [TimeUnit, RegExp])[] = [
  ['ns', /\b(?:ns|nsecs?|nanos?|nanoseconds)\b/],
  ['us', /(?:\b(?:us|usecs?|micros?|microseconds)|[µμ]s)\b/],
  ['ms', /\b(?:ms|msecs?|millis?|milliseconds)\b/],
  ['s', /\b(?:s|secs?|seconds)\b/],
]

/** Returns the unit in a name such as `latency_ms` or `Start (s)`. */
export function findUnitInName(name: string): TimeUnit | undefined {
  const words = splitWords(name)
  return unitWords.find(([, pattern]) => pattern.test(words))?.[0]
}

/** The patterns that classify a column by its name. They are matched against its words, joined without separators and without a unit. */
const patterns: readonly (readonly [RowField, RegExp])[] = [
  ['process', /^(?:process|proc|client|thread|worker|session|goroutine|actor|pid|tid|cid)(?:id|name|no|num|number|index|idx)?$/],
  ['f', /^(?:f|fn|func|function|op|operation|method|cmd|command|action|verb)(?:name|type|kind|code)?$/],
  ['key', /^(?:key|k)(?:name|id)?$/],
  ['value', /^(?:value|val|v)$/],
  ['input', /^(?:input|in|args?|arguments?|params?|written|write|new|to|request|req)(?:value|val)?$|^valuewritten$/],
  ['output', /^(?:output|out|result|res|ret|returned|response|resp|reply|read|observed|got)(?:value|val)?$|^(?:returnvalue|valueread)$/],
  ['expected', /^(?:expected|expect|from|compare)(?:value|val)?$/],
  ['start', /^(?:t|ts|time|op)?(?:start(?:ed)?|begin|began|call(?:ed)?|invoked?|invocation|sent|send)(?:at|time|ts|timestamp)?$/],
  ['start', /^(?:t0|request(?:time|ts)|requestedat)$/],
  [
    'end',
    /^(?:t|ts|time|op)?(?:end(?:ed)?|finish(?:ed)?|stop(?:ped)?|return|completed?|completion|done|recv|received?)(?:at|time|ts|timestamp)?$/,
  ],
  ['end', /^(?:response|returned|reply)(?:at|ts)$/],
  ['duration', /^(?:duration|dur|latency|elapsed|took|rtt)(?:time)?$/],
  ['type', /^(?:type|kind|event|phase)$/],
  ['time', /^(?:time|timestamp|ts|t)$/],
  ['transaction', /^(?:transaction|txn?|xid)(?:id|no|num|number)?$/],
]

/** Returns the field that a column's name suggests, or null. `status` stands for every column that reports an outcome. */
export function guessField(name: string): RowField | null {
  const words = unitWords.reduce((rest, [, unit]) => rest.replace(unit, ''), splitWords(name))
  const joined = words.replace(/\b(?:unix|epoch|utc)\b| /g, '')
  return patterns.find(([, pattern]) => pattern.test(joined))?.[0] ?? (isOutcomeField(name) ? 'status' : null)
}

const objectName =
  /^(?:object|obj|register|reg|item|entity|resource|variable|var|path|bucket|table|collection|namespace|queue|topic|account|lock|counter|row|cell|slot|doc|document|key|tenant)(?: ?(?:id|name|key))?$/

/** Whether a field such as `table` or `bucket_id` may identify the object of an operation. */
export function isObjectName(name: string): boolean {
  return objectName.test(splitWords(name))
}

const operationAliases: ReadonlyMap<string, string> = new Map([
  ['set', 'put'],
  ['del', 'delete'],
  ['incr', 'increment'],
  ['incrby', 'increment'],
  ['decr', 'decrement'],
  ['decrby', 'decrement'],
  ['enq', 'enqueue'],
  ['deq', 'dequeue'],
  ['compare-and-set', 'cas'],
  ['compare-and-swap', 'cas'],
])

/** Converts an operation's name to the spelling of the built-in specifications: `pushBack` becomes `push-back`, and `SET` becomes `put`. */
export function normalizeOperation(name: string): string {
  const words = splitWords(name).replaceAll(' ', '-')
  return operationAliases.get(words) ?? words
}

export function isTransactionEnd(f: string): boolean {
  return f === 'commit' || f === 'abort' || f === 'rollback'
}

/** Whether an operation begins or ends a transaction, and so has no key. */
export function isTransactionControl(f: string): boolean {
  return f === 'begin' || isTransactionEnd(f)
}

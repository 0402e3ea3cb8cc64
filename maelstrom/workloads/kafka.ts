/** The kafka workload: append-only logs. Clients send messages, poll from their current offsets, and commit those offsets. */
import type { Random } from '../../core/random.ts'
import { isList, isRecord, showValue, type Value } from '../../properties/index.ts'
import { integerOf, minus, plus } from '../../properties/isolation/workloads/integer.ts'
import { findKafkaProblems } from './kafka-log.ts'
import {
  BadAnswer,
  type ClientRequest,
  type ClientSession,
  completedRequests,
  requireAcknowledgement,
  requireField,
  resultFromProblems,
  type Workload,
} from './workload.ts'

const keys = ['k1', 'k2']

export const kafka: Workload = {
  name: 'kafka',
  about: 'append-only logs with increasing offsets, read without gaps',
  operations,
  request: ({ f, key = null, value }, session) => {
    switch (f) {
      case 'send':
        return { type: 'send', key, msg: value }
      case 'poll':
        return { type: 'poll', offsets: Object.fromEntries(keys.map((item) => [item, session.get(item) ?? 0])) }
      case 'poll-all':
        return { type: 'poll', offsets: Object.fromEntries(keys.map((item) => [item, 0])) }
      case 'commit':
        return { type: 'commit_offsets', offsets: lastPolledOffsets(session) }
      default:
        return { type: 'list_committed_offsets', keys }
    }
  },
  // Some languages serialize an empty map or list as null.
  answer: ({ f, key = null, value }, reply, session) => {
    switch (f) {
      case 'send':
        return { key, msg: value, offset: requireOffset(requireField(reply, 'offset', 'send_ok')) }
      case 'poll':
        return parsePoll(requireField(reply, 'msgs', 'poll_ok') ?? {}, session)
      case 'poll-all':
        return parsePoll(requireField(reply, 'msgs', 'poll_ok') ?? {}, new Map())
      case 'commit':
        requireAcknowledgement(reply, 'commit_offsets_ok')
        return lastPolledOffsets(session)
      default:
        return requireOffsets(requireField(reply, 'offsets', 'list_committed_offsets_ok') ?? {})
    }
  },
  final: [{ f: 'poll-all', value: null }],
  judge: ({ history }) => {
    const sends = completedRequests(history, 'send').length
    const polls = [...completedRequests(history, 'poll'), ...completedRequests(history, 'poll-all')]
    return resultFromProblems(
      'no message is lost, duplicated, moved or out of order',
      findKafkaProblems(history),
      `${sends} messages were sent; ${polls.length} polls are in order and skip none of them`,
      polls.filter(({ result }) => hasMessages(result)).length,
    )
  },
}

function operations(random: Random, count: number): readonly ClientRequest[] {
  return Array.from({ length: count }, (_, i): ClientRequest => {
    const kind = i === 0 ? 0 : random(10)
    if (kind < 5) return { f: 'send', key: keys[random(keys.length)] as string, value: i }
    return { f: kind < 8 ? 'poll' : kind < 9 ? 'commit' : 'list', value: null }
  })
}

/** Returns the last offset that the client has polled for each key. */
function lastPolledOffsets(session: ClientSession): Value {
  return Object.fromEntries([...session].map(([key, next]) => [key, minus(next, 1)]))
}

/** Validates a poll reply and advances the client's offsets past it. Returns the messages with the offsets that were requested. */
function parsePoll(messages: Value, session: ClientSession): Value {
  if (!isRecord(messages)) throw new BadAnswer(`expected lists of [offset message] by key, found ${showValue(messages)}`)
  const from = Object.fromEntries(keys.map((item) => [item, session.get(item) ?? 0]))
  for (const [key, pairs] of Object.entries(messages)) {
    if (pairs === null) continue
    if (!isList(pairs)) throw new BadAnswer(`expected pairs [offset message], found ${showValue(pairs)} for ${key}`)
    for (const pair of pairs) {
      const offset = isList(pair) && pair.length === 2 ? integerOf(pair[0]) : null
      if (offset === null) throw new BadAnswer(`expected pairs [offset message], found ${showValue(pairs)} for ${key}`)
      if (offset >= (session.get(key) ?? 0)) session.set(key, plus(offset, 1))
    }
  }
  return { from, messages }
}

function hasMessages(result: Value): boolean {
  const messages = isRecord(result) ? result['messages'] : undefined
  return isRecord(messages) && Object.values(messages).some((pairs) => isList(pairs) && pairs.length > 0)
}

function requireOffsets(value: Value): Value {
  if (isRecord(value) && Object.values(value).every((item) => integerOf(item) !== null)) return value
  throw new BadAnswer(`expected an offset for each key, found ${showValue(value)}`)
}

function requireOffset(value: Value): Value {
  if (integerOf(value) !== null) return value
  throw new BadAnswer(`expected an offset, found ${showValue(value)}`)
}

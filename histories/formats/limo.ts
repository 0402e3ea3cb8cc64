/**
 * Reads LiMo's format: `[thread] call push(1)` and `[thread] return 1`. If a thread calls again before returning, the first call stays
 * pending forever and the thread continues as a new process: `3'2` is the second process of thread 3.
 * Source: the histories published with "Efficient Linearizability Monitoring" (Abdulla et al., PLDI 2025).
 */
import { equal } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { operationOfMethod, parseScalar } from './container-names.ts'
import { type RawEvent, rawEvent } from './raw-event.ts'
import type { ReadNotes } from './read-notes.ts'
import { quoted, type TextSource } from './syntax/text-source.ts'

const eventLine = /^\s*\[\s*([^\]\s]+)\s*\]\s*(call|return)\b\s*(.*?)\s*$/
const call = /^([A-Za-z_][\w-]*)\s*(?:\(\s*(.*?)\s*\)|(.*))$/

interface Thread {
  readonly process: number | string
  readonly calls: number
  readonly open: boolean
  /** The result announced by the open call: `undefined` for a removal without an argument, and null if the call is not a removal. */
  readonly taken: Value | undefined
}

const removals = new Set(['pop', 'dequeue'])

export function isLimoEvent(line: string): boolean {
  return eventLine.test(line)
}

export function* limoEvents(source: TextSource, model: string | null, notes: ReadNotes): Generator<RawEvent, void, undefined> {
  /** The threads that have an open call, or have left one pending. */
  const threads = new Map<string, Thread>()
  for (let line = source.nextLine(), number = source.lineNumber; line !== null; line = source.nextLine(), number++) {
    const match = eventLine.exec(line)
    if (match === null) {
      if (/^\s*(?:#|$)/.test(line)) continue
      throw source.refuse(
        number,
        line.search(/\S/) + 1,
        `found ${quoted(line.trim())}, expected a line such as [1] call push(1) or [1] return 1`,
      )
    }
    const [, thread = '', kind = '', rest = ''] = match
    const event = rawEvent(number, line.indexOf('[') + 1)
    if (kind === 'call') {
      const [, method, inParentheses, bare = ''] = call.exec(rest) ?? []
      if (method === undefined)
        throw source.refuse(number, event.column, `found the call ${quoted(rest)}, expected a method such as push(1) or pop`)
      event.type = 'invoke'
      event.f = operationOfMethod(method, model)
      const given = parseArgument((inParentheses ?? bare).trim())
      // Some files give the result of a removal as the argument of its call.
      const taken = removals.has(event.f) ? (given ?? undefined) : null
      event.process = beginCall(threads, thread, taken)
      // A missing argument stays undefined, so that it is reported if the operation needs one.
      event.value = taken !== null ? null : (given ?? undefined)
    } else if (rest === '' && source.isTruncated && threads.has(thread) && threads.get(thread)?.taken === undefined) {
      source.setAside(line)
      return
    } else {
      event.type = 'ok'
      const announced = threads.get(thread)?.taken ?? null
      event.value = rest === '' ? announced : parseResult(rest)
      if (announced !== null && !equal(announced, event.value))
        notes.warn(
          'announced',
          () =>
            `Some removals have an argument that differs from their result, first at ${source.file}:${number}. The argument was ignored.`,
        )
      event.process = endCall(threads, thread)
    }
    yield event
  }
}

function beginCall(threads: Map<string, Thread>, thread: string, taken: Value | undefined): number | string {
  const last = threads.get(thread)
  const calls = last?.open ? last.calls + 1 : (last?.calls ?? 1)
  const process = calls === 1 ? processOf(thread) : `${thread}'${calls}`
  threads.set(thread, { process, calls, open: true, taken })
  return process
}

function endCall(threads: Map<string, Thread>, thread: string): number | string {
  const last = threads.get(thread)
  if (last === undefined) return processOf(thread)
  if (last.calls === 1) threads.delete(thread)
  else threads.set(thread, { ...last, open: false })
  return last.process
}

function processOf(thread: string): number | string {
  const process = parseScalar(thread)
  return typeof process === 'bigint' ? thread : process
}

function parseArgument(text: string): Value {
  if (text === '') return null
  return text.includes(',') ? text.split(',').map((part) => parseScalar(part.trim())) : parseScalar(text)
}

function parseResult(text: string): Value {
  if (text === '' || text === 'empty') return null
  return text === 'true' ? true : text === 'false' ? false : parseScalar(text)
}

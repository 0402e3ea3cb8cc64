/**
 * Reads register transactions in the format of Plume, IsoVista and PolySI: one step per line, `r(key,value,session,transaction)`.
 * Transaction numbers are local to their session, and -1 marks an aborted step. There are no times, so only the transactions of one session
 * are ordered.
 * Source: the histories published with "PolySI" (Huang et al., VLDB 2023) and "Plume" (Liu et al., OOPSLA 2024).
 */
import type { Value } from '../../properties/index.ts'
import { abortedEvents, committedEvents, type RegisterStep } from '../reading/transaction-events.ts'
import { parseScalar } from './container-names.ts'
import type { RawEvent } from './raw-event.ts'
import { quoted, type TextSource } from './syntax/text-source.ts'

const stepLine = /^\s*([rw])\(\s*(-?\d+)\s*,\s*(-?\d+)\s*,\s*(-?\d+)\s*,\s*(-?\d+)\s*\)\s*$/

/** The four fields of a step. */
type StepFields = [key: Value, value: Value, session: number | string, transaction: number | string]

interface Session {
  readonly process: number | string
  /** The transaction whose steps are being read. */
  transaction: number | string
  steps: RegisterStep[]
  line: number
  column: number
  /** The transaction numbers seen in this session, including the current one. */
  readonly seenTransactions: Set<number | string>
}

export function isPlumeStep(line: string): boolean {
  return stepLine.test(line)
}

export function* plumeEvents(source: TextSource): Generator<RawEvent, void, undefined> {
  const sessions = new Map<number | string, Session>()
  const numbers: StepFields = [0, 0, 0, 0]
  for (let line = source.nextLine(), number = source.lineNumber; line !== null; line = source.nextLine(), number++) {
    let f = parseSimpleStep(line, numbers)
    if (f === null) {
      f = parseStep(line, numbers)
      if (f === null) {
        if (/^\s*(?:#|$)/.test(line)) continue
        throw source.refuse(
          number,
          columnOf(line),
          `found ${quoted(line.trim())}, expected a line such as r(1,2,3,4): a read or a write with key, value, session and transaction`,
        )
      }
    }
    const [key, value, name, transaction] = numbers
    if (transaction === '-1') {
      // Aborted steps cannot be grouped into transactions, and an aborted read constrains nothing.
      if (f === 'w') yield* abortedEvents(processOf(name), [f, key, value], number, columnOf(line))
      continue
    }
    let session = sessions.get(name)
    if (session === undefined) {
      const steps: RegisterStep[] = []
      session = {
        process: processOf(name),
        transaction,
        steps,
        line: number,
        column: columnOf(line),
        seenTransactions: new Set([transaction]),
      }
      sessions.set(name, session)
    } else if (session.transaction !== transaction) {
      if (session.seenTransactions.has(transaction))
        throw source.refuse(
          number,
          columnOf(line),
          `found another step of transaction ${transaction} of session ${name} after its transaction ${session.transaction} began; the transactions of a session cannot interleave, so group their steps`,
          'history-events',
        )
      yield* committedEvents(session.process, session.steps, session.line, session.column)
      session.seenTransactions.add(transaction)
      session.transaction = transaction
      session.steps = []
      session.line = number
      session.column = columnOf(line)
    }
    session.steps.push([f, key, value])
  }
  for (const { process, steps, line, column } of sessions.values()) yield* committedEvents(process, steps, line, column)
}

const openParenthesis = 40
const comma = 44
const closeParenthesis = 41
const zero = 48

/** The most digits that the fast path and `parseId` convert to a number. A longer number may not be exact as a double. */
const digitsMax = 15

/**
 * The fast path, for lines without spaces, signs or large numbers. Fills `numbers` and returns the step's type, or null for other lines.
 */
function parseSimpleStep(line: string, numbers: StepFields): 'r' | 'w' | null {
  const f = line.charCodeAt(0) === 114 ? 'r' : line.charCodeAt(0) === 119 ? 'w' : null
  if (f === null || line.charCodeAt(1) !== openParenthesis) return null
  let at = 2
  for (let i = 0; i < 4; i++) {
    const start = at
    let value = 0
    let digit = line.charCodeAt(at) - zero
    while (digit >= 0 && digit <= 9) {
      value = 10 * value + digit
      digit = line.charCodeAt(++at) - zero
    }
    const length = at - start
    if (length === 0 || length > digitsMax || (length > 1 && line.charCodeAt(start) === zero)) return null
    if (line.charCodeAt(at++) !== (i === 3 ? closeParenthesis : comma)) return null
    numbers[i] = value
  }
  return at === line.length ? f : null
}

/**
 * Parses a step in any valid notation into `numbers`, and returns its type. It must produce the same values as `parseSimpleStep` for lines
 * that both accept.
 */
function parseStep(line: string, numbers: StepFields): 'r' | 'w' | null {
  const match = stepLine.exec(line)
  if (match === null) return null
  const [, f, key = '', value = '', session = '', transaction = ''] = match
  numbers[0] = parseScalar(key)
  numbers[1] = parseScalar(value)
  numbers[2] = parseId(session)
  numbers[3] = parseId(transaction)
  return f as 'r' | 'w'
}

/** Parses a session or transaction ID. It stays text unless it is a small canonical number, so that distinct spellings stay distinct. */
function parseId(text: string): number | string {
  return /^(?:0|[1-9]\d*)$/.test(text) && text.length <= digitsMax ? Number(text) : text
}

function columnOf(line: string): number {
  return line.search(/\S/) + 1
}

function processOf(name: number | string): number | string {
  const process = parseScalar(String(name))
  return typeof process === 'bigint' ? name : process
}

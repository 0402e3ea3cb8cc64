/**
 * Reads register transactions in the format of AWDIT's tests. Each line is a step, `w key value` or `r key value`; `-----` separates
 * transactions and `=====` separates sessions. All transactions are committed and have no times. Source: the repository of "AWDIT" (PLDI
 * 2025).
 */
import { committedEvents, type RegisterStep } from '../reading/transaction-events.ts'
import { parseScalar } from './container-names.ts'
import type { RawEvent } from './raw-event.ts'
import { quoted, type TextSource } from './syntax/text-source.ts'

const stepLine = /^\s*([rw])\s+(-?\d+)\s+(-?\d+)\s*$/

export function isAwditStep(line: string): boolean {
  return stepLine.test(line)
}

export function* awditEvents(source: TextSource): Generator<RawEvent, void, undefined> {
  let session = 0
  let steps: RegisterStep[] = []
  let first = 1
  for (let line = source.nextLine(), number = source.lineNumber; line !== null; line = source.nextLine(), number++) {
    const match = stepLine.exec(line)
    if (match !== null) {
      const [, f, key = '', value = ''] = match
      if (steps.length === 0) first = number
      steps.push([f as 'r' | 'w', parseScalar(key), parseScalar(value)])
      continue
    }
    const text = line.trim()
    if (text === '' || text.startsWith('#')) continue
    const isSession = /^={3,}$/.test(text)
    if (!isSession && !/^-{3,}$/.test(text))
      throw source.refuse(
        number,
        line.search(/\S/) + 1,
        `found ${quoted(text)}, expected a line such as w 1 2 (key and value), ----- between transactions or ===== between sessions`,
      )
    if (steps.length > 0) yield* committedEvents(session, steps, first, 1)
    steps = []
    if (isSession) session++
  }
  if (steps.length > 0) yield* committedEvents(session, steps, first, 1)
}

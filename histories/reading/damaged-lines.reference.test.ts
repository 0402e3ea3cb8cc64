/**
 * Damages one line or word of a container or transaction file. The file must be rejected, or get the verdict of a brute-force reference
 * that parses only the simplest lines.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { FormatName } from '../formats/formats.ts'
import { errorOf } from '../testing/read-text.ts'
import { type Action, hasLinearization } from '../testing/try-all-orders.ts'
import { verifyFile } from '../verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../verdicts/verify-transactions.ts'

const folder = mkdtempSync(join(tmpdir(), 'damaged-lines-'))
afterAll(() => rmSync(folder, { recursive: true }))

const choices = fc.array(fc.record({ client: fc.nat(2), adds: fc.boolean(), isWrong: fc.nat(9).map((n) => n === 0) }), {
  minLength: 6,
  maxLength: 12,
})
type Steps = readonly { readonly client: number; readonly adds: boolean; readonly isWrong: boolean }[]

interface Damage {
  readonly kind: string
  readonly line: number
  readonly to: number
  readonly word: number
}

interface Verdict {
  readonly verdict: string
  readonly operations: number
}

const damages = fc.record({
  kind: fc.constantFrom('none', 'drop line', 'move line', 'drop word', 'change word', 'swap words'),
  line: fc.nat(),
  to: fc.nat(),
  word: fc.nat(),
})

function damaged(lines: readonly string[], { kind, line, to, word }: Damage): readonly string[] {
  const at = line % lines.length
  const text = lines[at] as string
  const words = [...text.matchAll(/[\w-]+/g)]
  const chosen = words[word % words.length]
  const other = words[(word + 1) % words.length]
  if (chosen === undefined || other === undefined) return lines
  const replaced = (word: string) => lines.with(at, text.slice(0, chosen.index) + word + text.slice(chosen.index + chosen[0].length))
  switch (kind) {
    case 'none':
      return lines
    case 'drop line':
      return lines.toSpliced(at, 1)
    case 'move line':
      return lines.toSpliced(at, 1).toSpliced(to % lines.length, 0, text)
    case 'drop word':
      return replaced('')
    case 'change word':
      return replaced('77')
    default: {
      let i = 0
      return lines.with(
        at,
        text.replace(/[\w-]+/g, (same) => {
          const place = words[i++]
          return place === chosen ? other[0] : place === other ? chosen[0] : same
        }),
      )
    }
  }
}

/** Generates a stack history in which each step calls or completes an operation of one client. */
function limoLines(steps: Steps): string[] {
  const open = new Map<number, number | 'pop'>()
  const stack: number[] = []
  const lines = ['# @object atomic-stack']
  steps.forEach(({ client, adds, isWrong }, i) => {
    const call = open.get(client)
    if (call === undefined) {
      open.set(client, adds ? i : 'pop')
      lines.push(`[${client}] call ${adds ? `push(${i})` : 'pop'}`)
      return
    }
    open.delete(client)
    if (call !== 'pop') stack.push(call)
    lines.push(`[${client}] return${call === 'pop' ? ` ${isWrong ? 1 : (stack.pop() ?? 'empty')}` : ''}`)
  })
  return lines
}

function limoVerdict(lines: readonly string[]): Verdict | 'unclear' {
  const actions: { call: number; return: number; push: string | undefined; result: string | undefined }[] = []
  const open = new Map<string, (typeof actions)[number]>()
  for (const [at, line] of lines.entries()) {
    if (/^#|^$/.test(line)) continue
    const [, thread, push, pop, returned] = /^\[(\w+)\] (?:call push\(([\w-]+)\)|(call pop)|return ?([\w-]*))$/.exec(line) ?? []
    if (thread === undefined) return 'unclear'
    if (push !== undefined || pop !== undefined) {
      const action = { call: at, return: Number.POSITIVE_INFINITY, push, result: undefined as string | undefined }
      open.set(thread, action)
      actions.push(action)
      continue
    }
    const action = open.get(thread)
    if (action === undefined) return 'unclear'
    open.delete(thread)
    action.return = at
    action.result = returned === '' ? 'empty' : returned
  }
  const applied = actions.map(({ push, result, ...interval }) => ({
    ...interval,
    apply: (state: string) => {
      const items = JSON.parse(state) as string[]
      if (push !== undefined) return JSON.stringify([...items, push])
      const top = items.pop() ?? 'empty'
      return result === undefined || result === top ? JSON.stringify(items) : undefined
    },
  }))
  return { verdict: hasLinearization(applied, '[]') ? 'holds' : 'violated', operations: actions.length }
}

/** Generates a queue history with start and end times. */
function polylinLines(steps: Steps): string[] {
  const queue: number[] = []
  return [
    '# queue',
    ...steps.slice(0, 7).map(({ client, adds, isWrong }, i) => {
      if (adds) queue.push(i)
      return `${adds ? 'enq' : 'deq'} ${adds ? i : isWrong ? 1 : (queue.shift() ?? -1)} ${10 * i} ${10 * i + 5 + 9 * client}`
    }),
  ]
}

function polylinVerdict(lines: readonly string[]): Verdict | 'unclear' {
  const actions: Action[] = []
  for (const line of lines) {
    if (/^#|^$/.test(line)) continue
    const [, f, value, start, end] = /^(enq|deq) (-?\d+) (-?\d+) (-?\d+)$/.exec(line) ?? []
    if (f === undefined || Number(start) > Number(end)) return 'unclear'
    actions.push({
      call: Number(start),
      return: Number(end),
      apply: (state) => {
        const items = JSON.parse(state) as string[]
        if (f === 'enq') return JSON.stringify([...items, value])
        return (items.shift() ?? '-1') === value ? JSON.stringify(items) : undefined
      },
    })
  }
  return { verdict: hasLinearization(actions, '[]') ? 'holds' : 'violated', operations: actions.length }
}

type StepTuple = readonly [f: string, key: string | number, value: string | number]

/** Generates serial transactions of two steps. A faulty one reads the value `wrong`. */
function transactionsOf(steps: Steps, wrong: number): { readonly client: number; readonly steps: readonly StepTuple[] }[] {
  const registers: [number, number] = [0, 0]
  return steps.slice(0, 6).map(({ client, adds, isWrong }, i) => {
    const key = i % 2
    const read: StepTuple = ['r', key, isWrong ? wrong : (registers[key] as number)]
    if (!adds) return { client, steps: [read, ['r', 1 - key, registers[1 - key] as number]] }
    registers[key] = i + 1
    return { client, steps: [read, ['w', key, i + 1]] }
  })
}

function serializable(transactions: readonly (readonly StepTuple[])[], initial: string | undefined): Verdict {
  if (transactions.length === 0) return { verdict: 'unknown', operations: 0 }
  const actions = transactions.map((steps) => ({
    call: 0,
    return: 0,
    apply: (state: string) => {
      const registers = JSON.parse(state) as Record<string, string | number>
      for (const [f, key, value] of steps) {
        if (f === 'w') registers[key] = value
        else if ((registers[key] ?? initial) !== value) return undefined
      }
      return JSON.stringify(registers)
    },
  }))
  return { verdict: hasLinearization(actions, '{}') ? 'holds' : 'violated', operations: transactions.length }
}

function plumeLines(steps: Steps): string[] {
  return transactionsOf(steps, 0).flatMap((transaction, i) =>
    transaction.steps.map(([f, key, value]) => `${f}(${key},${value},${transaction.client},${i})`),
  )
}

function plumeVerdict(lines: readonly string[]): Verdict | 'unclear' {
  const transactions = new Map<string, StepTuple[]>()
  const last = new Map<string, string>()
  for (const line of lines) {
    const [, f, key = '', value = '', session = '', number = ''] = /^([rw])\((\d+),(\d+),(\d+),(\d+)\)$/.exec(line) ?? []
    if (f === undefined) return 'unclear'
    const name = `${session} ${number}`
    if (transactions.has(name) && last.get(session) !== name) return 'unclear'
    last.set(session, name)
    transactions.set(name, [...(transactions.get(name) ?? []), [f, key, value]])
  }
  return serializable([...transactions.values()], '0')
}

function awditLines(steps: Steps): string[] {
  // The initial value is null, which this format cannot express.
  const transactions = transactionsOf(steps, 50).map((one) => ({ ...one, steps: one.steps.filter(([, , value]) => value !== 0) }))
  const sessions = [0, 1, 2].map((client) =>
    transactions
      .filter((one) => one.client === client && one.steps.length > 0)
      .map((one) => one.steps.map((words) => words.join(' ')).join('\n')),
  )
  return sessions
    .map((session) => session.join('\n-----\n'))
    .join('\n=====\n')
    .split('\n')
}

function awditVerdict(lines: readonly string[]): Verdict | 'unclear' {
  const transactions: StepTuple[][] = [[]]
  for (const line of lines) {
    if (line === '') continue
    const [, f, key = '', value = ''] = /^([rw]) (\d+) (\d+)$/.exec(line) ?? []
    if (f !== undefined) transactions.at(-1)?.push([f, key, value])
    else if (line === '-----' || line === '=====') transactions.push([])
    else return 'unclear'
  }
  return serializable(
    transactions.filter(({ length }) => length > 0),
    undefined,
  )
}

function checkOperationsFile(path: string, format: FormatName): Verdict {
  const [result] = verifyFile(path, {
    format,
    evidence: 'any',
    accept: ['no-reads', 'no-updates', 'unread-updates', 'unordered-calls'],
  }).results
  return { verdict: `${result?.verdict}`, operations: result?.operations ?? 0 }
}

function checkTransactionsFile(path: string, format: FormatName): Verdict {
  const { levels, transactions } = verifyTransactionsFile(path, {
    format,
    levels: ['serializable'],
    accept: ['no-reads', 'no-updates', 'unread-updates', 'unordered-calls'],
  }).result
  return { verdict: `${levels[0]?.verdict}`, operations: transactions.committed }
}

it.each<[FormatName, (steps: Steps) => string[], (lines: string[]) => Verdict | 'unclear', typeof checkOperationsFile]>([
  ['limo', limoLines, limoVerdict, checkOperationsFile],
  ['polylin', polylinLines, polylinVerdict, checkOperationsFile],
  ['plume', plumeLines, plumeVerdict, checkTransactionsFile],
  ['awdit', awditLines, awditVerdict, checkTransactionsFile],
])('a damaged file in %s gets the reference verdict, or is rejected', (format, linesOf, verdictOf, verifyCase) => {
  const seen = { holds: 0, violated: 0, refused: 0, unknown: 0 }
  const path = join(folder, format)
  fc.assert(
    fc.property(choices, damages, (steps, damage) => {
      const text = damaged(linesOf(steps), damage).join('\n')
      writeFileSync(path, text)
      let found: Verdict | undefined
      const error = errorOf(() => {
        found = verifyCase(path, format)
      })
      if (found === undefined) {
        seen.refused++
        expect(damage.kind === 'none' ? `${error}\n${text}` : '').toBe('')
        return
      }
      seen[found.verdict as keyof typeof seen]++
      const right = verdictOf(text.split('\n'))
      expect({ text, ...found }).toEqual({ text, ...(right === 'unclear' ? { verdict: 'unclear' } : right) })
    }),
    { seed: 7, numRuns: effort(400) },
  )
  // Each outcome must occur often enough for the test to be meaningful.
  for (const count of [seen.holds, seen.violated, seen.refused]) expect(count).toBeGreaterThan(15)
})

/**
 * A monitor for the isolation level of a model's transactions. Its state holds only the information that the level needs: the set of
 * finished transactions, plus their session order if the level has one, plus their real-time order if the level is strict.
 */
import { HistoryError } from '../../core/history-error.ts'
import { keyOf } from '../../core/value.ts'
import { storyOfLevel } from '../isolation/evidence/story-of-level.ts'
import { judgeIsolation } from '../isolation/judge-isolation.ts'
import { meaningOf } from '../isolation/lattice.ts'
import type { IsolationLevel } from '../isolation/level.ts'
import { tableOf } from '../isolation/table/table-builder.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from '../isolation/table/transaction.ts'
import { type Answer, impossible, inserted, openOf, type Plain, type Process, without } from './monitor.ts'

interface Running {
  readonly process: Process
  readonly steps: readonly Read[]
  readonly began: number
}

/** A micro-operation in Jepsen's format: `['r' or 'w', key, value]`. */
type Read = readonly ['r' | 'w', Plain, Plain]

interface Ended {
  /** `null` if the level ignores session order. */
  readonly process: Process | null
  readonly status: TransactionStatus
  readonly steps: readonly Read[]
  readonly began: number
  readonly ended: number
}

export interface TransactionsValue {
  readonly running: readonly Running[]
  /** In canonical order: by session if the level has session order, otherwise by content. */
  readonly ended: readonly Ended[]
  /** A logical clock that advances when a transaction begins after another has ended. Always 0 if the level ignores real time. */
  readonly time: number
}

export interface TransactionsMonitor {
  readonly name: string
  readonly initial: TransactionsValue
  readonly events: {
    readonly begin: (value: TransactionsValue, process: Process) => TransactionsValue
    /** Records a read. `null` stands for the key's initial value. */
    readonly read: (value: TransactionsValue, process: Process, key: Plain, seen: Plain) => TransactionsValue
    readonly write: (value: TransactionsValue, process: Process, key: Plain, written: Plain) => TransactionsValue
    readonly commit: (value: TransactionsValue, process: Process) => TransactionsValue
    readonly abort: (value: TransactionsValue, process: Process) => TransactionsValue
    /** Ends the transaction with an indeterminate outcome. The process then starts a new session. */
    readonly info: (value: TransactionsValue, process: Process) => TransactionsValue
  }
  readonly questions: {
    /** Checks the transactions so far against the isolation level. */
    readonly isolated: (value: TransactionsValue) => Answer
    readonly isQuiet: (value: TransactionsValue) => boolean
  }
}

/**
 * Creates a monitor for transactions that read and write registers. Each write to a key must use a distinct value, so that every read
 * identifies its writer.
 * @example
 * const { initial, events, questions } = transactions('serializable')
 * const written = events.write(events.begin(initial, 0), 0, 'x', 1)
 * questions.isolated(events.commit(written, 0)) // true
 */
export function transactions(level: IsolationLevel = 'serializable'): TransactionsMonitor {
  const { order, base } = meaningOf(level)
  // Every variant of causal consistency includes session order.
  const keepsSessions = order !== 'none' || base === 'causal'
  const keepsTime = order === 'real-time'
  const add = (value: TransactionsValue, process: Process, step: Read): TransactionsValue => {
    const transaction = runningOf(value, process)
    return { ...value, running: inserted(without(value.running, process), { ...transaction, steps: [...transaction.steps, step] }) }
  }
  const end = (value: TransactionsValue, process: Process, status: TransactionStatus): TransactionsValue => {
    const { steps, began } = runningOf(value, process)
    const one: Ended = { process: keepsSessions ? process : null, status, steps, began, ended: keepsTime ? value.time : 0 }
    return { ...value, running: without(value.running, process), ended: inOrder([...value.ended, one], keepsSessions) }
  }
  return {
    name: `${level} transactions`,
    initial: { running: [], ended: [], time: 0 },
    events: {
      begin: (value, process) => {
        if (openOf(value.running, process)) impossible(process, 'begins a transaction while another is running')
        const time = keepsTime && value.ended.some(({ ended }) => ended === value.time) ? value.time + 1 : value.time
        return { ...value, time, running: inserted(value.running, { process, steps: [], began: time }) }
      },
      read: (value, process, key, seen) => add(value, process, ['r', key, seen]),
      write: (value, process, key, written) => add(value, process, ['w', key, written]),
      commit: (value, process) => end(value, process, 'committed'),
      abort: (value, process) => end(value, process, 'aborted'),
      info: (value, process) => crashed(end(value, process, 'unknown'), process, keepsSessions),
    },
    questions: {
      isolated: (value) => answer(value, level, keepsTime),
      isQuiet: ({ running }) => running.length === 0,
    },
  }
}

function runningOf({ running }: TransactionsValue, process: Process): Running {
  return openOf(running, process) ?? impossible(process, 'has no transaction running')
}

/** Ends the process's session by renaming it, so that the process ID can start a new one. */
function crashed(value: TransactionsValue, process: Process, keepsSessions: boolean): TransactionsValue {
  if (!keepsSessions) return value
  const taken = new Set(value.ended.map((one) => one.process))
  let name = `${process} crashed`
  while (taken.has(name)) name += ' again'
  const ended = value.ended.map((one) => (one.process === process ? { ...one, process: name } : one))
  return { ...value, ended: inOrder(ended, true) }
}

/** Sorts stably by session, or by content if the level ignores sessions. */
function inOrder(ended: readonly Ended[], keepsSessions: boolean): readonly Ended[] {
  const named = ended.map((one, at) => ({ one, at, name: keyOf(keepsSessions ? one.process : one) }))
  return named.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.at - b.at)).map(({ one }) => one)
}

function answer({ running, ended }: TransactionsValue, level: IsolationLevel, keepsTime: boolean): Answer {
  const open = running.map((one): Ended => ({ ...one, status: 'unknown', ended: 0 }))
  const judgement = judgeIsolation(tableOf([...ended, ...open].map((one, at) => transactionOf(one, keepsTime, at >= ended.length))), {
    levels: [level],
  })
  const [found] = judgement.levels
  // The check is inapplicable until a transaction commits, which is not a violation.
  if (found?.verdict === 'holds' || found?.because.kind === 'inapplicable') return true
  if (found?.verdict !== 'violated') throw new HistoryError('option', `cannot decide whether the transactions are ${level}`)
  const story = storyOfLevel(found, judgement)
  if (story === null) return `the transactions are not ${level}`
  const { title, lets, because, conclusion } = story.explanation
  return [`${title}. Let ${lets.map(trimmed).join('; ')}.`, ...because.map(trimmed), conclusion].join(' ').trim()
}

function trimmed(text: string): string {
  return text.trim()
}

/** Converts to the isolation checker's format. The reads of a running transaction are left unknown, because it may still abort. */
function transactionOf({ process, status, steps, began, ended }: Ended, keepsTime: boolean, isRunning: boolean): Transaction {
  return {
    process,
    status,
    steps: steps.map(
      ([f, key, value]): TransactionOperation =>
        f === 'w' ? { f: 'write', key, value } : { f: 'read', key, value: isRunning ? undefined : value },
    ),
    // Within one tick of the logical clock, all begins precede all ends.
    began: keepsTime ? 2 * began : null,
    ended: keepsTime && !isRunning && status !== 'unknown' ? 2 * ended + 1 : null,
  }
}

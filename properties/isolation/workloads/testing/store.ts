/**
 * Simulates concurrent clients of a store. Each operation takes effect atomically between its invocation and completion. A bug can be
 * injected into one operation.
 */
import type { Value } from '../../../../core/value.ts'
import type { HistoryEvent } from '../../../history.ts'

/** The index of the latest state when an operation was invoked, and a random number. */
export interface Moment {
  readonly called: number
  readonly choice: number
}

export interface Store<State> {
  readonly initial: State
  /** Generates the next operation from the number of earlier operations and a random number. */
  readonly command: (count: number, choice: number) => { readonly f: string; readonly input: Value; readonly isRead: boolean }
  /** Returns the state after an update, given all states so far. */
  readonly update: (states: readonly State[], input: Value, moment: Moment) => State
  readonly read: (states: readonly State[], input: Value, moment: Moment) => Value
  /** The injectable bugs, by name. */
  readonly bugs: Readonly<Record<string, Bug<State>>>
}

export interface Bug<State> {
  readonly update?: Store<State>['update']
  readonly read?: Store<State>['read']
  /** Whether an update takes effect although it is reported as failed. */
  readonly failed?: true
}

export interface StoreRun {
  readonly history: HistoryEvent<Value>[]
  /** The invocation index of the faulty operation, or null if the bug was not triggered. */
  readonly planted: number | null
}

interface Client {
  process: number
  readonly open: {
    readonly f: string
    readonly input: Value
    readonly isRead: boolean
    readonly called: number
    readonly call: number
  } | null
  readonly output: Value | undefined
}

const clientsCount = 4

/**
 * Runs the simulation. Each number selects a client, which invokes, applies, completes, fails or crashes.
 * @param bug the bug to inject, after `after` eligible operations have run correctly
 */
export function simulateStore<State>(
  store: Store<State>,
  numbers: readonly number[],
  bug: { readonly name: string; readonly after: number } | null,
): StoreRun {
  const history: HistoryEvent<Value>[] = []
  const states: State[] = [store.initial]
  const wrong = bug === null ? {} : (store.bugs[bug.name] as Bug<State>)
  const clients = Array.from({ length: clientsCount }, (_, process): Client => ({ process, open: null, output: undefined }))
  let planted: number | null = null
  let waiting = bug?.after ?? 0
  let calls = 0
  numbers.forEach((number) => {
    const at = number % clientsCount
    const choice = Math.floor(number / clientsCount)
    const client = clients[at] as Client
    const { open, output, process } = client
    if (open === null) {
      const command = store.command(calls++, choice)
      clients[at] = { process, open: { ...command, called: states.length - 1, call: history.length }, output: undefined }
      record(process, 'invoke', command.f, command.input)
    } else if (output !== undefined) {
      clients[at] = { process, open: null, output: undefined }
      record(process, 'ok', open.f, output)
    } else if (!open.isRead && choice % 7 === 0) {
      if (wrong.failed && isReached(open.call)) states.push(store.update(states, open.input, { called: open.called, choice }))
      clients[at] = { process, open: null, output: undefined }
      record(process, 'fail', open.f, open.input)
    } else if (!open.isRead && choice % 11 === 0) {
      if (choice % 2 === 0) states.push(store.update(states, open.input, { called: open.called, choice }))
      clients[at] = { process: process + clientsCount, open: null, output: undefined }
      record(process, 'info', open.f, open.input)
    } else {
      const moment = { called: open.called, choice }
      const instead = open.isRead ? wrong.read : wrong.update
      const isWrong = instead !== undefined && isReached(open.call)
      if (open.isRead) {
        clients[at] = { ...client, output: (isWrong && wrong.read ? wrong.read : store.read)(states, open.input, moment) }
      } else {
        states.push((isWrong && wrong.update ? wrong.update : store.update)(states, open.input, moment))
        clients[at] = { ...client, output: open.input }
      }
    }
  })
  return { history, planted }

  function record(process: number, type: HistoryEvent['type'], f: string, value: Value): void {
    history.push({ index: history.length, process, type, f, value })
  }

  function isReached(call: number): boolean {
    if (planted !== null || waiting-- > 0) return false
    planted = call
    return true
  }
}

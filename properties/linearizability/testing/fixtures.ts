/** Histories, specifications and a reference implementation for the tests of the complete searches. */
import fc from 'fast-check'
import { onTestFinished } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import type { Value } from '../../../core/value.ts'
import { defineSpec, type Operation, type Spec } from '../../spec.ts'
import { casRegister, registerAccess } from '../../specs/register.ts'
import { type Clients, histories } from '../../testing/histories.ts'
import { parseHistoryLine } from '../../testing/recorded.ts'
import type { CallEntry } from '../depth-first.ts'
import type { SpecMachine } from '../machine.ts'
import { statesAfter } from '../witness.ts'

/** A compare-and-set register that starts at 0. It also has `add`, and `pick`, which stores any one of a list of values. */
export const cell: Spec = defineSpec<Value>({
  name: 'cell',
  initial: 0,
  operations: {
    ...casRegister.operations,
    add: (value, amount: number) => ({ state: Number(value) + amount }),
    pick: (_, values: Value[]) => values.map((state) => ({ state })),
  },
  observers: ['read'],
})

/** Like `cell`, but declares its blind writes, and that a write is an unconditional compare-and-set. */
export const annotatedCell: Spec = {
  ...cell,
  access: (operation) => (operation.f === 'pick' ? {} : registerAccess(operation)),
  unconditional: (operation) =>
    operation.f === 'cas' ? { ...operation, f: 'write', input: (operation.input as [Value, Value])[1] } : null,
}

/**
 * Parses a history of consecutive rounds. The operations of a round are concurrent, and return in call order. An operation is written as
 * `write 1`, as `read = 1` if it has a result, or as `crashed write 1`.
 */
export function parseRounds(...rounds: readonly (string | readonly string[])[]): Operation[] {
  const events = rounds.flatMap((round) => {
    const operations = [round].flat().map((text) => /^(crashed )?(.+?)(?: = (.+))?$/.exec(text) ?? [])
    return [
      ...operations.map(([, , call], process) => `${process} ${call}`),
      ...operations.flatMap(([, crashed, , result = 'null'], process) => (crashed ? [] : [`${process} ok ${result}`])),
    ]
  })
  return parseHistoryLine(events.join(', '))
}

/** Returns `count` copies of a text, in which `#` stands for the numbers from 1. */
export function repeat(count: number, text: string): string[] {
  return Array.from({ length: count }, (_, i) => text.replaceAll('#', String(i + 1)))
}

export function entriesOf(machine: SpecMachine, operations: readonly Operation[]): CallEntry[] {
  return operations.map((operation) => ({ classId: machine.classId(operation), call: operation.call, return: operation.return }))
}

/** Generates short histories of `cell`, with and without violations. Half of them only read and write. */
export function sampleCellHistories(): Operation[][] {
  const plain: Clients['calls'] = [['read', null], (n) => ['write', n % 3]]
  const mixed: Clients['calls'] = [...plain, (n) => ['cas', [n % 3, (n >> 1) % 3]], ['add', 1], ['pick', [0, 1, 2]]]
  const shape = { processes: 4, ticks: 30, changes: 3, crashes: 11 }
  return [plain, mixed].flatMap((calls) => fc.sample(histories({ spec: cell, calls }, shape), effort(60)))
}

/** Returns the position of the first return that no order of a history of `cell` can pass, or `Infinity`. It uses no pruning. */
export function findGreatestFrontier(remaining: readonly Operation[], state: Value = 0, visited: Set<string> = new Set()): number {
  const frontier = Math.min(...remaining.map((operation) => operation.return))
  const key = [state, ...remaining.map(({ id }) => id)].join()
  if (frontier === Number.POSITIVE_INFINITY || visited.has(key)) return frontier
  visited.add(key)
  const later = remaining.flatMap((operation, i) =>
    operation.call < frontier
      ? statesAfter([operation], cell, state).map((next) => findGreatestFrontier(remaining.toSpliced(i, 1), next, visited))
      : [],
  )
  return Math.max(frontier, ...later)
}

/** Makes all multiplicative hashes collide until the current test ends. A spy would be slow, because it records every call. */
export function useCollidingHashes(): void {
  const { imul } = Math
  Math.imul = () => 0
  onTestFinished(() => {
    Math.imul = imul
  })
}

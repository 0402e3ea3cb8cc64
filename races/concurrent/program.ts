/** Generated tests of concurrent clients, and how they shrink. Each client runs its operations in sequence. */
import { showValue, type Value } from '../../properties/index.ts'
import { shortened } from '../../properties/operation-text.ts'

/** One operation of a generated test: its name `f` and its argument. */
export interface ClientCall {
  readonly f: string
  readonly input: Value
  /** The object that the operation applies to, if the system has several. */
  readonly key?: Value
}

/** Prints as `client 0: write 1, read; client 1: read`. */
export class ConcurrentProgram {
  readonly clients: readonly (readonly ClientCall[])[]

  constructor(clients: readonly (readonly ClientCall[])[]) {
    this.clients = clients
  }

  toString(): string {
    return this.clients.map((calls, client) => `client ${client}: ${calls.map(formatCall).join(', ')}`).join('; ')
  }
}

/** Returns text such as `write 1` or `x: read`. */
export function formatCall({ f, input, key }: ClientCall): string {
  const argument = input === null ? '' : ` ${shortened(showValue(input), 30)}`
  return `${key === undefined ? '' : `${shortened(showValue(key), 20)}: `}${f}${argument}`
}

/** An operation of a generated test that is being shrunk. */
interface Ranked {
  /** The index of its command. Lower ranks are simpler. */
  readonly rank: number
}

/**
 * Yields the tests that are one shrinking step smaller. A step removes operations, moves an operation to an earlier client, or moves
 * a simpler operation forward, in that order. The minimal test therefore does not depend on which client ran which operation.
 */
export function* shrinkProgram<T extends Ranked>(
  clients: readonly (readonly T[])[],
): Generator<readonly (readonly T[])[], void, undefined> {
  if (clients.length > 1) for (const i of clients.keys()) yield clients.toSpliced(i, 1)
  for (const [i, j] of listOperations(clients)) yield removeCall(clients, i, j)
  const sorted = clients.toSorted((a, b) => b.length - a.length || compareRanks(a, b))
  if (sorted.some((calls, i) => calls !== clients[i])) yield sorted
  for (const [i, j, moved] of listOperations(clients)) {
    const rest = removeCall(clients, i, j, true)
    for (const [to, calls] of rest.slice(0, i).entries())
      for (let at = calls.length; at >= 0; at--) yield removeIdleClients(rest.with(to, calls.toSpliced(at, 0, moved)))
  }
  for (const [i, j, first] of listOperations(clients))
    for (const [k, l, second] of listOperations(clients))
      if ((k > i || (k === i && l > j)) && second.rank < first.rank) yield replaceCall(replaceCall(clients, i, j, second), k, l, first)
}

/** Compares two clients with equally many operations lexicographically by rank. */
function compareRanks(a: readonly Ranked[], b: readonly Ranked[]): number {
  const at = a.findIndex(({ rank }, i) => rank !== b[i]?.rank)
  return at < 0 ? 0 : (a[at]?.rank ?? 0) - (b[at]?.rank ?? 0)
}

/** Returns a copy of the test in which one operation is replaced. */
export function replaceCall<T>(clients: readonly (readonly T[])[], client: number, at: number, call: T): readonly (readonly T[])[] {
  return clients.map((calls, i) => (i === client ? calls.with(at, call) : calls))
}

function* listOperations<T>(clients: readonly (readonly T[])[]): Generator<readonly [number, number, T], void, undefined> {
  for (const [i, calls] of clients.entries()) for (const [j, call] of calls.entries()) yield [i, j, call]
}

function removeCall<T>(
  clients: readonly (readonly T[])[],
  client: number,
  at: number,
  keepsIdleClients = false,
): readonly (readonly T[])[] {
  const rest = clients.map((calls, i) => (i === client ? calls.toSpliced(at, 1) : calls))
  return keepsIdleClients ? rest : removeIdleClients(rest)
}

function removeIdleClients<T>(clients: readonly (readonly T[])[]): readonly (readonly T[])[] {
  return clients.filter((calls) => calls.length > 0)
}

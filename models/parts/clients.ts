/** Sequential clients of a register. */
import type { Call, Party } from '../../checker/index.ts'

/** A register value. `null` means never written. */
export type Content = number | null

export interface Client {
  /** Number of completed operations. */
  answers: number
  isWaiting: boolean
}

export const idle: Client = { answers: 0, isWaiting: false }

export interface RegisterOperation {
  readonly f: 'write' | 'read'
  readonly value: Content
}

/** Returns the write of client i. It writes i + 1, so all written values are distinct. */
export function write(client: number): RegisterOperation {
  return { f: 'write', value: client + 1 }
}

export function reads(count: number): readonly RegisterOperation[] {
  return Array.from({ length: count }, () => ({ f: 'read', value: null }))
}

/** Returns the client's next operation as a one-element list, or an empty list if it is waiting or finished. */
export function next<O>({ answers, isWaiting }: Client, operations: readonly O[]): readonly O[] {
  return isWaiting ? [] : operations.slice(answers, answers + 1)
}

type Clients = Pick<readonly Readonly<Client>[], number | 'flatMap'>

/**
 * Derives the request and reply arrows of a step for diagrams, in models whose clients bypass the network.
 * @param serverOf returns the server that handles a client in this step
 * @param reply the label of a reply's arrow
 */
export function requests(before: Clients, after: Clients, serverOf: (client: number) => Party, reply: string = 'answer'): Call[] {
  return after.flatMap((now, i) => {
    const was = before[i] ?? idle
    const isAnswered = now.answers > was.answers
    const hasAsked = !was.isWaiting && (now.isWaiting || isAnswered)
    if (!hasAsked && !isAnswered) return []
    const [client, server]: [Party, Party] = [['client', i], serverOf(i)]
    return [...(hasAsked ? [{ from: client, to: server }] : []), ...(isAnswered ? [{ from: server, to: client, message: reply }] : [])]
  })
}

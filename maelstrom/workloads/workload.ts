/** What clients ask of nodes, what they make of the answers, and by what the history is judged. */
import type { Random } from '../../core/random.ts'
import { printed, span, visible, wrap } from '../../core/text/text.ts'
import type { HistoryEvent, OracleVerdict, Value } from '../../properties/index.ts'
import type { Integer } from '../../properties/isolation/workloads/integer.ts'
import { type Body, bodyText } from '../message.ts'

export interface ClientRequest {
  readonly f: string
  readonly value: Value
  readonly key?: Value
}

export interface Workload {
  readonly name: string
  readonly about: string
  /** What clients do, one after the other whoever is free. */
  operations(random: Random, count: number): readonly ClientRequest[]
  /** @param session what this client remembers, such as how far it has read */
  request(operation: ClientRequest, session: ClientSession): Body
  /**
   * What the operation returned.
   * @throws BadAnswer for an answer that is not as the workload wants it
   */
  answer(operation: ClientRequest, reply: Body, session: ClientSession): Value
  /** The result that an error is, such as that of a key which does not exist; none by default. */
  resultOfError?(operation: ClientRequest, code: Integer): { readonly value: Value } | null
  /** Sent to each node at the start, and to be acknowledged. */
  setup?(node: string, nodes: readonly string[]): Body
  /** Asked of every node at the end, when all messages have arrived. */
  readonly final: readonly ClientRequest[]
  judge(observed: Observed, options: WorkloadJudgeOptions): WorkloadResult
  /** Of transactions: the isolation level that is promised unless another one is asked for. */
  readonly defaultLevel?: string
}

export type ClientSession = Map<string, Integer>

export interface Observed {
  readonly history: readonly HistoryEvent<Value>[]
  /** The node that each process talks to. */
  readonly nodeOf: ReadonlyMap<string, string>
  /** The index of the first event of the final operations. */
  readonly finalFrom: number
}

export interface WorkloadJudgeOptions {
  /** Of transactions: the isolation level. */
  readonly level?: string
}

export interface WorkloadResult {
  readonly verdict: OracleVerdict
  /** Why, in one sentence. */
  readonly reason: string
  /** How many answers could have shown that something is wrong; none where requests were refused. */
  readonly checked: number
  /** The evidence, ready to print. */
  show(options: TextOptions): string
}

export interface TextOptions {
  readonly width: number
  readonly colours: boolean
}

export class BadAnswer extends Error {
  override readonly name = 'BadAnswer'
}

/** The field of an answer. */
export function field(reply: Body, name: string, type: string): Value {
  if (reply.type !== type) throw new BadAnswer(`expected ${type}, found ${bodyText(reply)}`)
  const value = reply[name]
  if (value === undefined) throw new BadAnswer(`${type} has no ${name}: ${bodyText(reply)}`)
  return value
}

export function errorCode(reply: Body): Integer {
  const code = field(reply, 'code', 'error')
  if (typeof code === 'number' || typeof code === 'bigint') return code
  throw new BadAnswer(`expected the code of an error, a number, found ${bodyText(reply)}`)
}

/** An answer that says only that it is done. */
export function acknowledged(reply: Body, type: string): null {
  if (reply.type !== type) throw new BadAnswer(`expected ${type}, found ${bodyText(reply)}`)
  return null
}

/** What is judged without an oracle of its own: it holds where nothing was found. */
export function judgedBy(property: string, problems: readonly string[], note: string, checked: number): WorkloadResult {
  const isViolated = problems.length > 0
  return {
    verdict: isViolated ? 'violated' : 'holds',
    reason: problems[0] ?? note,
    checked,
    show: ({ width, colours }) => {
      const head = span(`${isViolated ? '✗ violated' : '✓ holds'}: ${property}`, isViolated ? 'red' : 'green')
      const shown = problems.slice(0, shownMax)
      const more = problems.length - shown.length
      const texts = [...(isViolated ? shown : [note]), ...(more > 0 ? [`and ${more} more`] : [])]
      const lines = texts.flatMap((text) => wrap([span(`  ${visible(text)}`)], { width, indent: 4 }))
      return printed([...wrap([head], { width }), ...lines], colours)
    },
  }
}

const shownMax = 5

/** Of a node that did not answer the final read: it may know everything, or nothing. */
export function unanswered(property: string, node: string, checked: number): WorkloadResult {
  const reason = `${node} did not answer the final read, although the network is not partitioned`
  return { ...judgedBy(property, [reason], reason, checked), verdict: 'unknown' }
}

/** The operations that completed, each with its argument and its result. */
export function completed(history: readonly HistoryEvent<Value>[], f: string): readonly CompletedRequest[] {
  const open = new Map<string | number, HistoryEvent<Value>>()
  const found: CompletedRequest[] = []
  for (const event of history) {
    if (event.type === 'invoke') open.set(event.process, event)
    const call = open.get(event.process)
    if (event.type === 'ok' && event.f === f && call !== undefined)
      found.push({ process: event.process, argument: call.value, result: event.value, called: call.index, ended: event.index })
  }
  return found
}

export interface CompletedRequest {
  readonly process: string | number
  readonly argument: Value
  readonly result: Value
  /** Indexes of events. */
  readonly called: number
  readonly ended: number
}

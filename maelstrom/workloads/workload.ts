/** The interface of a workload: the requests that clients send, how replies are parsed, and how the history is checked. */
import type { Random } from '../../core/random.ts'
import { renderLines, span, visible, wrap } from '../../core/text/text.ts'
import type { HistoryEvent, OracleVerdict, Value } from '../../properties/index.ts'
import type { Integer } from '../../properties/isolation/workloads/integer.ts'
import type { SampleCaveats } from '../../properties/review/sample.ts'
import { type Body, bodyText } from '../message.ts'

export interface ClientRequest {
  readonly f: string
  readonly value: Value
  readonly key?: Value
}

export interface Workload {
  readonly name: string
  readonly about: string
  /** Generates the operations for one run. */
  operations(random: Random, count: number): readonly ClientRequest[]
  /**
   * Builds the request body for an operation.
   * @param session the client's own state, such as its poll offsets
   */
  request(operation: ClientRequest, session: ClientSession): Body
  /**
   * Extracts the operation's result from a reply.
   * @throws BadAnswer if the reply is malformed
   */
  answer(operation: ClientRequest, reply: Body, session: ClientSession): Value
  /** Returns the result if an error code is a regular outcome, such as a read of a missing key, otherwise null. */
  resultOfError?(operation: ClientRequest, code: Integer): { readonly value: Value } | null
  /** Whether each node receives a `topology` request after `init`, which it must acknowledge. */
  readonly hasTopology?: true
  /** The operations to run on every node after recovery. */
  readonly final: readonly ClientRequest[]
  /**
   * Returns the operation with which the final readers continue, or null if they have read enough. A reader makes progress if the reply
   * changes its session.
   */
  continueFinal?(observed: ObservedRun): ClientRequest | null
  check(observed: ObservedRun, options: WorkloadCheckOptions): WorkloadResult
  /** The default isolation level. Only transactional workloads have one. */
  readonly defaultLevel?: string
}

export type ClientSession = Map<string, Integer>

/** The part of a run that a workload checks. */
export interface ObservedRun {
  readonly history: readonly HistoryEvent<Value>[]
  /** The node that each process sends its requests to. */
  readonly nodeOf: ReadonlyMap<string, string>
  /** The index of the first event of the final operations. */
  readonly finalFrom: number
}

export interface WorkloadCheckOptions {
  /** The isolation level, for transactional workloads. */
  readonly level?: string
}

export interface WorkloadResult {
  readonly verdict: OracleVerdict
  /** A one-sentence explanation of the verdict. */
  readonly reason: string
  /** The number of replies that could have revealed a violation. It is 0 if, for example, all requests were refused. */
  readonly checked: number
  /**
   * The caveats of the verdict, if it is that of a consistency or isolation level.
   * @hidden
   */
  readonly review?: SampleCaveats
  /** Formats the evidence for printing. */
  show(options: TextOptions): string
}

export interface TextOptions {
  /** The maximum width in columns. */
  readonly width: number
  /** Whether to use ANSI colours. */
  readonly colours: boolean
}

export class BadAnswer extends Error {
  override readonly name = 'BadAnswer'
}

/**
 * Returns a field of a reply.
 * @throws BadAnswer if the reply has a different type or lacks the field
 */
export function requireField(reply: Body, name: string, type: string): Value {
  if (reply.type !== type) throw new BadAnswer(`expected ${type}, found ${bodyText(reply)}`)
  const value = reply[name]
  if (value === undefined) throw new BadAnswer(`${type} has no ${name}: ${bodyText(reply)}`)
  return value
}

export function errorCode(reply: Body): Integer {
  const code = requireField(reply, 'code', 'error')
  if (typeof code === 'number' || typeof code === 'bigint') return code
  throw new BadAnswer(`expected a numeric error code, found ${bodyText(reply)}`)
}

/** Checks the type of a reply that carries no result. */
export function requireAcknowledgement(reply: Body, type: string): null {
  if (reply.type !== type) throw new BadAnswer(`expected ${type}, found ${bodyText(reply)}`)
  return null
}

/** Builds a result from a list of problems. The property holds if the list is empty. */
export function resultFromProblems(property: string, problems: readonly string[], note: string, checked: number): WorkloadResult {
  const isViolated = problems.length > 0
  return {
    verdict: isViolated ? 'violated' : 'holds',
    reason: problems[0] ?? note,
    checked,
    show: ({ width, colours }) => {
      const head = span(`${isViolated ? '✗ violated' : '✓ holds'}: ${property}`, isViolated ? 'red' : 'green')
      const shown = problems.slice(0, maxProblemsShown)
      const more = problems.length - shown.length
      const texts = [...(isViolated ? shown : [note]), ...(more > 0 ? [`and ${more} more`] : [])]
      const lines = texts.flatMap((text) => wrap([span(`  ${visible(text)}`)], { width, indent: 4 }))
      return renderLines([...wrap([head], { width }), ...lines], colours)
    },
  }
}

const maxProblemsShown = 5

/** Builds the `unknown` result for a node that did not answer its final read. */
export function unansweredResult(property: string, node: string, checked: number): WorkloadResult {
  const reason = `${node} did not reply to the final read, although the network is not partitioned`
  return { ...resultFromProblems(property, [reason], reason, checked), verdict: 'unknown' }
}

/** Returns the successful operations named `f`, with their arguments and results. */
export function completedRequests(history: readonly HistoryEvent<Value>[], f: string): readonly CompletedRequest[] {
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
  /** The indexes of the invocation and completion events. */
  readonly called: number
  readonly ended: number
}

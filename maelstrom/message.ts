/**
 * Messages of the Maelstrom protocol, which nodes read and write as lines of JSON. See Kingsbury's Maelstrom (Jepsen) documentation for the
 * protocol and its services.
 */

import { redact } from '../core/redact.ts'
import { clip } from '../core/text/characters.ts'
import { isRecord } from '../core/value.ts'
import { parseJson } from '../histories/formats/syntax/json.ts'
import { showJson } from '../histories/formats/syntax/write-json.ts'
import type { Value } from '../properties/index.ts'
import type { Integer } from '../properties/isolation/workloads/integer.ts'

/** A message body. These fields are required only in messages to clients and services; between nodes, any fields are allowed. */
export interface Body {
  readonly type?: Value
  readonly msg_id?: Value
  readonly in_reply_to?: Value
  readonly [field: string]: Value | undefined
}

export interface Message {
  readonly src: string
  readonly dest: string
  readonly body: Body
}

/** A node exited, hung or violated the protocol, which is a failure under any workload. The message is one line of user-facing text. */
export class NodeFault extends Error {
  override readonly name = 'NodeFault'
  readonly node: string
  readonly kind: FaultKind

  constructor(node: string, kind: FaultKind, message: string) {
    super(message)
    this.node = node
    this.kind = kind
  }
}

export type FaultKind =
  | 'ended'
  | 'not-json'
  | 'not-a-message'
  | 'unknown-sender'
  | 'unknown-receiver'
  | 'unasked'
  | 'bad-answer'
  | 'no-rest'

/**
 * Parses a line that a node wrote.
 * @throws NodeFault if it is not a valid message
 */
export function readMessage(node: string, line: string): Message {
  const data = parseJson(line, () => {
    throw new NodeFault(node, 'not-json', `${node} sent invalid JSON: ${truncate(line)}`)
  })
  if (!isRecord(data)) throw malformed(node, 'form', line)
  const { src, dest, body } = data
  if (typeof src !== 'string') throw malformed(node, 'src', line)
  if (typeof dest !== 'string') throw malformed(node, 'dest', line)
  if (!isRecord(body)) throw malformed(node, 'body', line)
  return { src, dest, body }
}

/**
 * Checks the body fields that a message to a client or service must have.
 * @throws NodeFault naming the invalid field
 */
export function requireFields(node: string, { body }: Message, receiver: 'client' | 'service', line: string): void {
  if (typeof body.type !== 'string') throw malformed(node, 'body.type', line)
  if (receiver === 'service') return
  if (!isInteger(body.in_reply_to)) throw malformed(node, 'body.in_reply_to', line)
  if (body.msg_id !== undefined && !isInteger(body.msg_id)) throw malformed(node, 'body.msg_id', line)
}

function malformed(node: string, field: string, line: string): NodeFault {
  return new NodeFault(node, 'not-a-message', `${node} sent a message with an invalid ${field}: ${truncate(line)}`)
}

function isInteger(value: Value | undefined): boolean {
  return typeof value === 'bigint' || Number.isSafeInteger(value)
}

/** The error codes that guarantee that the operation had no effect. All other codes are indeterminate. */
export const definiteErrors: ReadonlySet<Integer> = new Set([1, 10, 11, 12, 14, 20, 21, 22, 30])

/** The error codes that only mean that the node cannot serve the request now, for example because it is not the leader. */
export const refusalCodes: ReadonlySet<Integer> = new Set([1, 11, 14, 30])

const errorNames: Readonly<Record<number, string>> = {
  0: 'timeout',
  1: 'node not found',
  10: 'not supported',
  11: 'temporarily unavailable',
  12: 'malformed request',
  13: 'crash',
  14: 'abort',
  20: 'key does not exist',
  21: 'key already exists',
  22: 'precondition failed',
  30: 'transaction conflict',
}

/** Describes an error reply, such as `error 20, key does not exist`. */
export function errorText({ code, text }: Body): string {
  const name = typeof code === 'number' ? errorNames[code] : undefined
  const words = name ?? (typeof text === 'string' ? truncate(text, 60) : '')
  return `error ${String(code)}${words === '' ? '' : `, ${words}`}`
}

/** Redacts and shortens a node's output for a message. */
export function truncate(text: string, max: number = 120): string {
  return clip(redact(text), max)
}

export function bodyJson(body: Body): string {
  return showJson(body as Value)
}

/** Formats a body for an error message, truncating it if necessary. */
export function bodyText(body: Body): string {
  return truncate(bodyJson(body))
}

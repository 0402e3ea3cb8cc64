/** The requests that the relay sends to the server for a client's command or transaction. */
import { decodeMessage, encodeValue, type RespValue, splitElements } from '../../wire/resp.ts'
import type { RedisLink } from './link.ts'

/** The means to execute a command, alone or in a transaction. */
export interface Plan {
  /** The request for the server, if it takes one. */
  readonly request?: Buffer
  /** Words among which are all the keys that the request reads. Without them, it may read any. */
  readonly words?: readonly string[] | undefined
  /** The keys to reserve, if the request may write. A script has none here, since it reserves its keys as it runs. */
  readonly written?: readonly string[] | undefined
  /** Applies the command's effects on the relay, and returns the client's reply from the server's. */
  finish(reply: Buffer): RespValue
}

/** One command, or the commands of a transaction. */
export interface Batch {
  readonly plans: readonly Plan[]
  readonly isTransaction: boolean
  readonly link: RedisLink
  /** The version of RESP. */
  readonly version: number
}

export const ok: Buffer = Buffer.from('+OK\r\n')
export const multi: Buffer = encodeValue(['multi'])
export const exec: Buffer = encodeValue(['exec'])
const ping = encodeValue(['ping'])

/** Sends a batch in one round trip, and returns its reply. The relay's own plans `before` and `after` form one transaction with it. */
export async function sendBatch(batch: Batch, before: readonly Plan[] = [], after: readonly Plan[] = []): Promise<Buffer> {
  const { plans, isTransaction, link, version } = batch
  const all = [...before, ...plans, ...after]
  if (!isTransaction && all.length === 1) {
    const { request, finish } = all[0] as Plan
    return encodeValue(finish(request === undefined ? ok : await link.send([request], version)), version)
  }
  const reply = await link.send([multi, ...all.map(({ request }) => request ?? ping), exec], version)
  const replies = splitElements(reply)
  if (replies.length === 0) return reply
  const values = all.map(({ finish }, i) => finish(replies[i] as Buffer)).slice(before.length, before.length + plans.length)
  return encodeValue(isTransaction ? values : (values[0] as RespValue), version)
}

/** Returns the plan of a command whose reply is known without the server. */
export function planReply(reply: RespValue): Plan {
  return { finish: () => reply }
}

export function encodeError(message: string): Buffer {
  return Buffer.from(`-${message.replace(/[\r\n]/g, ' ')}\r\n`, 'latin1')
}

export function isNull(reply: Buffer): boolean {
  return reply.length <= 5 && decodeMessage(reply) === null
}

export function isError(reply: Buffer): boolean {
  return reply[0] === '-'.charCodeAt(0)
}

/** Returns a word with one character per byte. */
export function toText(word: Buffer): string {
  return word.toString('latin1')
}

/** Splits the bytes of a client into requests, and describes requests and replies. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { clip } from '../../../core/text/characters.ts'
import { decodeReply, formatArgument, formatRequest } from '../../redis/redis-commands.ts'
import { decodeMessage, decodeWords, isRequest, measureMessage } from '../../wire/resp.ts'
import { WireBuffer } from '../../wire/wire-buffer.ts'
import type { RelayRequest, ReplyText, RequestText } from '../relay.ts'
import { digestScript } from './claimed-database.ts'

/** A command. Its strings have one character per byte. */
export interface RedisRelayRequest extends RelayRequest {
  /** The name in lower case. It is empty if the bytes are not RESP. */
  readonly name: string
  readonly args: readonly string[]
  readonly bytes: Buffer
  /** Whether reports show the request and its reply. The commands of a transaction appear in its EXEC. */
  readonly isShown: boolean
  /**
   * The script of EVAL or EVALSHA. An EVALSHA whose script is unknown as it is sent gets NOSCRIPT, as if it had arrived at once. Otherwise a
   * script could run that no step of a model has recognized.
   */
  readonly source?: string | undefined
}

/** Matches the commands that only set up, check or end a connection, or that load code. */
const handshake = /^(hello|auth|client|select|info|ping|quit|reset|command|readonly|readwrite|script|function|)$/
const maxShownLength = 300
/** The texts of scripts by their sources. Libraries send the same long ones in every run. */
const scriptTexts = new Map<string, RequestText>()

export class RedisRequestSplitter {
  readonly #unread: WireBuffer = new WireBuffer()
  /** The server's scripts by their digests. */
  readonly #loaded: ReadonlyMap<string, string>
  /** The scripts that this connection has sent, which the server will have when a later request arrives. */
  readonly #sent: Map<string, string> = new Map()
  /** The requests since MULTI. */
  #queued: RedisRelayRequest[] | undefined

  constructor(loaded: ReadonlyMap<string, string>) {
    this.#loaded = loaded
  }

  split(chunk: Buffer): RedisRelayRequest[] {
    const requests: RedisRelayRequest[] = []
    this.#unread.append(chunk)
    for (let { bytes } = this.#unread; bytes.length > 0; { bytes } = this.#unread) {
      const length = bytes[0] === '*'.charCodeAt(0) ? measureMessage(bytes) : bytes.length
      if (length === 0) break
      requests.push(this.#parse(this.#unread.take(length)))
    }
    return requests
  }

  #parse(bytes: Buffer): RedisRelayRequest {
    const [word = '', ...args] = isRequest(bytes) ? decodeWords(bytes) : []
    const name = word.toLowerCase()
    const first = args[0] ?? ''
    const isEval = name === 'eval' || name === 'eval_ro'
    const sent = isEval ? first : name === 'script' && /^load$/i.test(first) ? args[1] : undefined
    if (sent !== undefined) this.#sent.set(digestScript(sent), sent)
    if (name === 'script' && /^flush$/i.test(first)) this.#sent.clear()
    const digest = name.startsWith('evalsha') ? first.toLowerCase() : ''
    const source = isEval ? first : (this.#loaded.get(digest) ?? this.#sent.get(digest))
    const queued = this.#queued
    const isShown = queued === undefined ? name !== 'multi' && !handshake.test(name) : name === 'exec'
    const describe = (): RequestText | undefined =>
      isShown ? (queued ? describeTransaction(queued) : describeCommand(request)) : undefined
    const request = { name, args, bytes, source, isShown, describe }
    if (name === 'multi') this.#queued ??= []
    else if (name === 'exec' || name === 'discard' || name === 'reset') this.#queued = undefined
    else queued?.push(request)
    return request
  }
}

function describeTransaction(requests: readonly RedisRelayRequest[]): RequestText {
  const texts = requests.filter(({ name }) => !handshake.test(name)).map(describeCommand)
  const join = (part: keyof RequestText): string => ['MULTI', ...texts.map((text) => text[part]), 'EXEC'].join('; ')
  return { shown: clip(join('shown'), maxShownLength), code: join('code') }
}

function describeCommand({ name, args, source }: RedisRelayRequest): RequestText {
  if (name.startsWith('evalsha') && source === undefined) return { shown: 'EVALSHA of an unknown script', code: '', isUnknown: true }
  const decode = (words: readonly string[]): Buffer[] => words.map((word) => Buffer.from(word, 'latin1'))
  if (source === undefined) {
    const code = formatRequest({ name, args: decode(args) })
    return { shown: clip(code, maxShownLength), code }
  }
  const { shown, code } = getOrMake(scriptTexts, source, () => describeScript(Buffer.from(source, 'latin1').toString()))
  return { shown: clip([shown, ...decode(args.slice(2)).map(formatArgument)].join(' '), maxShownLength), code }
}

/** A script's name is the first line of its opening comment, or else the beginning of its code. */
function describeScript(source: string): RequestText {
  const flatten = (text: string): string => text.replace(/\s+/g, ' ').trim()
  const title = /^(?:#!.*)?\s*--[-[=\s]*(.*)/.exec(source)?.[1] ?? source
  return { shown: `EVAL ${formatArgument(clip(flatten(title), 50))}`, code: flatten(source) }
}

/** Describes a reply or a published message. */
export function describeRedisReply(bytes: Buffer): ReplyText {
  const value = decodeReply(decodeMessage(bytes))
  const isEmpty = (one: unknown): boolean => (Array.isArray(one) ? one.every(isEmpty) : one === null || one === 0)
  const format = (one: unknown): string =>
    Array.isArray(one) ? `[${one.map(format).join(', ')}]` : one === null ? 'nil' : formatArgument(String(one))
  return { shown: clip(format(value), maxShownLength), isEmpty: isEmpty(value) }
}

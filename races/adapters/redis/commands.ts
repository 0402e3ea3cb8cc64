/** Classifies Redis commands, independently of the client library. */

import { isUtf8 } from 'node:buffer'
import { redact } from '../../../core/redact.ts'
import { describeError, describeValue } from '../../scheduler/step-facts.ts'
import type { StepRequest, StepResult } from '../../scheduler/types.ts'

export type RedisArgument = string | Buffer

export interface RedisRequest {
  /** The name of the command, in lower case. */
  readonly name: string
  readonly args: readonly RedisArgument[]
  /** The keys among the arguments, as `encodeKey` returns them. */
  readonly keys: readonly string[]
}

/** Converts a key, which may be binary, to a string with one character per byte. */
export function encodeKey(key: RedisArgument): string {
  return Buffer.from(key).toString('latin1')
}

export function keyBytes(key: string): Buffer {
  return Buffer.from(key, 'latin1')
}

/** Groups the elements of a flat map. */
export function listPairs<T>(data: readonly T[]): [T, T][] {
  return data.flatMap((first, i) => (i % 2 === 0 ? [[first, data[i + 1]] as [T, T]] : []))
}

function nameSet(names: string): ReadonlySet<string> {
  return new Set(names.trim().split(/\s+/))
}

const readOnly = nameSet(`
  get mget getrange strlen getbit bitcount bitpos exists type ttl pttl expiretime pexpiretime dump watch
  hget hmget hgetall hexists hkeys hvals hlen hstrlen hscan lindex llen lpos lrange
  scard sismember smismember smembers sscan sdiff sinter sintercard sunion
  zcard zcount zlexcount zscore zmscore zrank zrevrank zscan zrange zrangebyscore zrangebylex zrevrange zrevrangebyscore zrevrangebylex
  xlen xrange xrevrange xread xpending geodist geohash geopos geosearch`)
/** The further commands that leave the values of their keys as they are. Some change a time to live, or return a random member. */
const valueKeepers = nameSet(`
  expire pexpire expireat pexpireat persist getex touch object memory sort_ro substr lcs bitfield_ro pfcount xinfo
  srandmember hrandfield zrandmember zdiff zinter zintercard zunion georadius_ro georadiusbymember_ro
  hexpire hpexpire hexpireat hpexpireat hpersist hgetex httl hpttl hexpiretime hpexpiretime`)
/** Matches the commands of modules that write their first argument. Any other is taken for a read. */
const moduleWriter = /\.m?(set|add|merge|create|insert|reserve|\w*incrby|\w*append|arrinsert)(nx)?$/
/** The commands that reply 0 if they have changed nothing. */
const conditionalWriters = nameSet('setnx msetnx hsetnx renamenx copy smove sadd srem hdel lrem zrem xdel xack')
const connectionOnly = nameSet('multi exec discard unwatch ping echo quit time')
const scripts = nameSet('eval eval_ro evalsha evalsha_ro fcall fcall_ro')
/** The commands that can access keys other than those that they name in the current database. */
const farReaching = nameSet('sort sort_ro move copy migrate')
const clockUsers = nameSet('setex psetex expire pexpire expireat pexpireat ttl pttl expiretime pexpiretime time rename renamenx')
/** The commands that set or read times to live, or move them between databases, in ways that the virtual clock does not follow. */
const realClockUsers = nameSet(`
  evalsha evalsha_ro fcall fcall_ro move copy migrate restore restore-asking msetex
  hexpire hpexpire hexpireat hpexpireat hsetex hgetex httl hpttl hexpiretime hpexpiretime`)
const subscriptions = nameSet('subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe monitor')
const timeoutLast = nameSet('blpop brpop brpoplpush blmove bzpopmin bzpopmax')

export function isReadOnlyCommand({ name }: RedisRequest): boolean {
  return readOnly.has(name)
}

/**
 * Returns the keys whose values a command other than a script has written, as far as its reply shows. A key that has only got a new time to
 * live is not among them.
 */
export function listWrittenKeys(request: RedisRequest, reply: unknown): readonly string[] {
  const { name, args, keys } = request
  if (reply instanceof Error || readOnly.has(name) || valueKeepers.has(name) || scripts.has(name)) return []
  const hasOption = (option: string): boolean => args.slice(2).some((arg) => String(arg).toLowerCase() === option)
  if (name === 'getset' || (name === 'set' && hasOption('get'))) return reply === null || !hasOption('nx') ? keys : []
  if (reply === null || (conditionalWriters.has(name) && String(reply) === '0')) return []
  if (name.includes('.')) return moduleWriter.test(name) ? args.slice(0, 1).map(encodeKey) : []
  // These commands only read their other keys.
  if (/store$|^pfmerge$/.test(name)) return args.slice(0, 1).map(encodeKey)
  if (name === 'copy' || name === 'bitop') return args.slice(1, 2).map(encodeKey)
  return /^(sort|georadius)/.test(name) ? keys.slice(1) : keys
}

export function isScript({ name }: RedisRequest): boolean {
  return scripts.has(name)
}

export function isSubscription({ name }: RedisRequest): boolean {
  return subscriptions.has(name)
}

/** Returns whether a command only gives up what the server releases when a connection ends. */
export function isRelease({ name }: RedisRequest): boolean {
  return /^(quit|discard|unwatch|[ps]?unsubscribe)$/.test(name)
}

/** Returns whether a command sets up, checks or ends a connection. How many of them a client sends depends on its pool and on real time. */
export function isSessionCommand({ name }: RedisRequest): boolean {
  return /^(hello|auth|client|readonly|readwrite|ping|quit|reset)$/.test(name)
}

export function changesAllKeys({ name }: RedisRequest): boolean {
  return /^(flushdb|flushall|swapdb)$/.test(name)
}

export function isPublish({ name }: RedisRequest): boolean {
  return name === 'publish' || name === 'spublish'
}

export function canAccessAnyKey(request: RedisRequest): boolean {
  return isScript(request) || farReaching.has(request.name) || (request.keys.length === 0 && !connectionOnly.has(request.name))
}

/** Returns whether a command other than a script reads the clock, or reads or sets a time to live. */
export function usesClock({ name, args }: RedisRequest): boolean {
  if (name !== 'set' && name !== 'getex') return clockUsers.has(name)
  return args.slice(name === 'set' ? 2 : 1).some((arg) => /^[ep]x(at)?$/i.test(String(arg)))
}

export function usesRealClock({ name }: RedisRequest): boolean {
  return realClockUsers.has(name)
}

/** Returns whether a command tests or returns how long a stream's entry, a consumer or a key has been idle, which is real time. */
export function usesIdleTime({ name, args }: Omit<RedisRequest, 'keys'>): boolean {
  if (name === 'xclaim' || name === 'xautoclaim') return Number(String(args[3])) > 0
  if (name === 'xpending') return args.length > 2
  if (!/^(xreadgroup|xinfo|object)$/.test(name)) return false
  const words = args.map((arg) => String(arg).toLowerCase())
  if (name !== 'xreadgroup') return words[0] === 'consumers' || words[0] === 'idletime' || words[2] === 'full'
  return words.slice(3, words.indexOf('streams', 3)).some((word, i, options) => word === 'claim' && Number(options[i + 1]) > 0)
}

/** Returns the position and value of a blocking command's timeout, where 0 means none. Returns `null` if the command cannot block. */
export function findTimeout({ name, args }: RedisRequest): { readonly index: number; readonly ms: number } | null {
  let [index, unitMs] = [-1, 1000]
  if (timeoutLast.has(name)) index = args.length - 1
  else if (name === 'blmpop' || name === 'bzmpop') index = 0
  else if (name === 'xread' || name === 'xreadgroup') {
    const words = args.map((arg) => String(arg).toLowerCase())
    const option = words.indexOf('block', words[0] === 'group' ? 3 : 0)
    if (option >= 0 && option < words.lastIndexOf('streams')) [index, unitMs] = [option + 1, 1]
  }
  const ms = Math.ceil(Number(String(args[index])) * unitMs)
  return ms >= 0 ? { index, ms } : null
}

const maxArgumentLength = 80

/** Formats a command for reports, without passwords. */
export function formatRequest({ name, args }: RedisRequest): string {
  if (/^(auth|hello|acl|config|migrate)$/.test(name)) return name.toUpperCase()
  return [name.toUpperCase(), ...args.map(formatArgument)].join(' ')
}

function formatArgument(arg: RedisArgument): string {
  const whole = decodeBytes(arg)
  // A secret is not recognized once it has been cut or has lost its line breaks.
  const text = (whole.length > maxArgumentLength ? redact(whole) : whole).replace(/\s+/g, ' ').trim()
  const short = text.length > maxArgumentLength ? `${text.slice(0, maxArgumentLength)}…` : text
  return short === '' || short.includes(' ') ? `"${short}"` : short
}

/** Returns the name of a key in the log. */
export function nameKey(key: string): string {
  return formatArgument(keyBytes(key))
}

/** Returns the keys that the commands of a step name, for the log. What a script does with its keys is unknown. */
export function describeCommands(requests: readonly RedisRequest[]): StepRequest {
  const listKeys = (isRead: boolean): string[] =>
    requests.flatMap((one) => (isScript(one) || isPublish(one) || isReadOnlyCommand(one) !== isRead ? [] : one.keys.map(nameKey)))
  return { kind: 'key', reads: listKeys(true), writes: listKeys(false) }
}

/** Describes the reply to a command, for the log. */
export function describeReply({ name }: RedisRequest, reply: unknown): StepResult {
  if (reply instanceof Error) return describeError(reply.message)
  const value = decodeReply(reply)
  if (value === 'OK') return { result: value }
  // For other commands, such as DECR, 0 is a new value.
  const countsKeys = readOnly.has(name) || conditionalWriters.has(name) || /^(del|unlink|p?expire(at)?)$/.test(name)
  return value === 0 ? { result: '0', isEmpty: countsKeys } : describeValue(value)
}

/** Converts the buffers in a reply to strings. */
function decodeReply(reply: unknown): unknown {
  if (Array.isArray(reply)) return reply.map(decodeReply)
  if (reply instanceof Error) return `error: ${reply.message}`
  return Buffer.isBuffer(reply) ? decodeBytes(reply) : reply
}

/** Whether a command or a script sets a key only if it is absent, which is how a lock is taken. */
export function isConditionalCreate(request: RedisRequest): boolean {
  const { name, args } = request
  if (isScript(request)) return /["'](set)?nx["']/i.test(String(args[0]))
  return name === 'setnx' || (name === 'set' && args.slice(2).some((arg) => /^nx$/i.test(String(arg))))
}

function decodeBytes(data: RedisArgument): string {
  const isText = typeof data === 'string' || (isUtf8(data) && !data.includes(0))
  return isText ? String(data) : `<${data.length} bytes>`
}

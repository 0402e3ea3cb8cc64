/** Classifies Redis commands, independently of the client library. */

import { decodeReply, formatArgument, type RedisArgument, type RedisCommand } from '../../../servers/redis/redis-commands.ts'
import { describeError, describeValue } from '../../scheduler/step-facts.ts'
import type { StepRequest, StepResult } from '../../scheduler/types.ts'

export interface RedisRequest extends RedisCommand {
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
export function usesIdleTime({ name, args }: RedisCommand): boolean {
  if (name === 'xclaim' || name === 'xautoclaim') return Number(String(args[3])) > 0
  if (name === 'xpending') return args.length > 2
  if (!/^(xreadgroup|xinfo|object)$/.test(name)) return false
  const words = args.map((arg) => String(arg).toLowerCase())
  if (name !== 'xreadgroup') return words[0] === 'consumers' || words[0] === 'idletime' || words[2] === 'full'
  return words.slice(3, words.indexOf('streams', 3)).some((word, i, options) => word === 'claim' && Number(options[i + 1]) > 0)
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

/** Whether a command or a script sets a key only if it is absent, which is how a lock is taken. */
export function isConditionalCreate(request: RedisRequest): boolean {
  const { name, args } = request
  if (isScript(request)) return /["'](set)?nx["']/i.test(String(args[0]))
  return name === 'setnx' || (name === 'set' && args.slice(2).some((arg) => /^nx$/i.test(String(arg))))
}

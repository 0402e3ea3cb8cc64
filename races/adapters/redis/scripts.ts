/**
 * Gives Redis a virtual clock. A key that expires `t` virtual milliseconds after the start of the calls is parked: it gets the real expiry
 * time `parkedEpochMs + t`, which is hours later. The server thus does not expire it during the run, but still applies its own rules for NX,
 * KEEPTTL, PERSIST and overwriting. Other keys can live as long, so a key counts as parked only if its `t` is one that the search has set.
 *
 * Scripts can set and read times to live too, so the translation is written in Lua, as a replacement for `redis.call`. Plain commands
 * that use the clock are sent as scripts, and share it.
 */
import { createHash } from 'node:crypto'
import type { RedisArgument } from '../../../servers/redis/redis-commands.ts'
import { encodeKey, listWrittenKeys, type RedisRequest, usesClock } from './commands.ts'

export interface RedisClock {
  /** The Unix time that corresponds to virtual time 0. */
  readonly epochMs: number
  readonly nowMs: number
  /** Whether new times to live are virtual. If not, commands only see the existing virtual ones. */
  readonly parksKeys: boolean
  readonly parkedEpochMs: number
  /** The virtual times at which parked keys can expire. */
  readonly deadlines: readonly number[]
  /** The command's keys that an earlier command may have parked, with a deadline that is unknown until its reply arrives. */
  readonly unconfirmedKeys: readonly string[]
}

/** The effect of a script on a key. */
export interface KeyAccess {
  readonly key: string
  /** The key's content before the script, as `readKeyScript` returns it. */
  readonly before: unknown
  /** The virtual time to live that the script set, or 0. */
  readonly ttlMs: number
  /** Whether the key exists after the script. */
  readonly exists: boolean
}

/** The channel and the content of a message, and the number of clients that have received it. */
export type PublishedMessage = readonly [channel: RedisArgument, content: RedisArgument, receivers: unknown]

interface ScriptOutcome {
  /** An `Error` if the script failed. */
  readonly reply: unknown
  readonly accesses: readonly KeyAccess[]
  readonly messages: readonly PublishedMessage[]
  /** The keys whose values the script has written. */
  readonly written: readonly string[]
  /** The script's commands that may use an idle time. */
  readonly commands: readonly Omit<RedisRequest, 'keys'>[]
}

/** The value that `epilogue` returns. The `outcome` of a command that has keys and has succeeded is empty for nil, 0 for 0, and otherwise 1. */
type WrappedReply = readonly [
  accesses: readonly [key: Buffer, before: unknown, ttlMs: unknown, count: unknown][],
  messages: readonly PublishedMessage[],
  commands: readonly Buffer[][],
  performed: readonly [words: (Buffer | number)[], keys: Buffer[], outcome: unknown[]][],
  result?: unknown,
]

/** The latest virtual time at which a key is parked, in about 140,000 years. Lua would round later ones, which keep their real expiry. */
export const maxDeadlineMs: number = 2 ** 52

/** Defines `read`, which returns a key's type, whether it has a time to live, and its data. */
const readFunction = `
local function read(key)
  local kind = redis.call('type', key).ok
  local how = ({ string = {'get'}, hash = {'hgetall'}, set = {'smembers'}, list = {'lrange', 0, -1},
    zset = {'zrange', 0, -1, 'withscores'}, stream = {'xrange', '-', '+'} })[kind] or {'dump'}
  return {kind, redis.call('pttl', key) >= 0 and 1 or 0, redis.call(how[1], key, unpack(how, 2))}
end`

export const readKeyScript: string = `${readFunction} return read(KEYS[1])`

/** Gives keys real times to live if they are still parked. The arguments are `parkedEpochMs`, the deadlines in JSON, and each key's virtual time. */
export const unparkScript: string = `
local known = {}
for _, deadline in ipairs(cjson.decode(ARGV[2])) do known[deadline] = true end
for i, key in ipairs(KEYS) do
  local deadline = redis.call('pexpiretime', key) - ARGV[1]
  if known[deadline] then redis.call('pexpire', key, string.format('%.0f', deadline - ARGV[2 + i])) end
end`

/**
 * The Lua code that precedes an application's script to make it follow the virtual clock. It is joined into one line, so that errors have
 * the line numbers of the application's script. It therefore has no comments.
 *
 * The server must accept a translated command if and only if it accepts the original. Redis lets an option be repeated and reads only its
 * last value, but refuses two different units, and integers in any but the plain decimal form.
 */
const prelude = `
if not redis.REDIS_VERSION then return {err = 'ERR checkRaces needs Redis 7 or newer for scripts and times to live'} end
${readFunction}
local real, clock, known, unconfirmed = redis, cjson.decode(table.remove(ARGV)), {}, {}
local parks, now, epoch, parked = clock.parksKeys, clock.nowMs, clock.epochMs, clock.parkedEpochMs
for _, deadline in ipairs(clock.deadlines) do known[deadline] = true end
for _, key in ipairs(clock.unconfirmedKeys) do unconfirmed[key] = true end
local accesses, byKey, messages, commands, performed = {}, {}, {}, {}, {}
local units = { ex = 1000, px = 1, exat = 1000, pxat = 1, setex = 1000, psetex = 1, expire = 1000, pexpire = 1, expireat = 1000,
  pexpireat = 1, ttl = 1000, pttl = 1, expiretime = 1000, pexpiretime = 1 }
local function format(number) return string.format('%.0f', number) end
local function deadlineOf(key)
  local at = real.call('pexpiretime', key)
  return at > parked and (known[at - parked] or unconfirmed[key]) and at - parked or nil
end
local function toDeadline(unit, amount)
  amount = (type(amount) == 'number' or tostring(amount):match('^[1-9]%d*$')) and tonumber(amount)
  local deadline = amount and amount > 0 and amount % 1 == 0 and amount * units[unit] + (unit:sub(-2) == 'at' and -epoch or now)
  return deadline and deadline <= ${maxDeadlineMs} and deadline
end
local function park(unit, amount)
  local deadline = parks and toDeadline(unit, amount)
  if not deadline then return nil end
  known[deadline] = true
  return deadline > now and format(parked + deadline) or '1'
end
local function resolveComparison(name, args)
  local flag, wanted = nil, toDeadline(name, args[3])
  for i = 4, #args do
    local option = tostring(args[i]):lower()
    if option ~= 'xx' then flag = (flag or option) == option and option or '' end
  end
  if not wanted or (flag ~= 'gt' and flag ~= 'lt') or real.call('pttl', args[2]) < 0 then return args end
  local current = deadlineOf(args[2]) or (name:sub(-2) == 'at' and real.call('pexpiretime', args[2]) - epoch)
    or now + real.call('pttl', args[2])
  local holds = flag == 'gt' and wanted > current or flag == 'lt' and wanted < current
  return {args[1], args[2], args[3], holds and 'xx' or 'nx'}
end
local function translate(name, args)
  if name == 'set' or name == 'getex' then
    local i, positions, unit = name == 'set' and 4 or 3, {}, nil
    while i < #args do
      local option = tostring(args[i]):lower()
      local isUnit = option:match('^[ep]x$') or option:match('^[ep]xat$')
      if isUnit and (unit or option) ~= option then return args end
      if isUnit then unit = option table.insert(positions, i) end
      i = i + ((isUnit or option:match('^if')) and 2 or 1)
    end
    local at = unit and park(unit, args[positions[#positions] + 1])
    for _, position in ipairs(at and positions or {}) do args[position], args[position + 1] = 'pxat', at end
    return args, at
  elseif units[name] and (name:match('setex$') and #args == 4 or name:match('expirea?t?$') and args[3]) then
    if name:match('expire') then args = resolveComparison(name, args) end
    local at = park(name, args[3])
    if at and name:match('setex') then return {'set', args[2], args[4], 'pxat', at}, at end
    if at then args[1], args[3] = 'pexpireat', at return args, at end
  end
  return args
end
local function perform(send, ...)
  local name = tostring((...)):lower()
  if name == 'time' then return {format(math.floor((epoch + now) / 1000)), format((epoch + now) % 1000 * 1000)} end
  local keys, deadlines = real.pcall('command', 'getkeys', ...), {}
  for i, key in ipairs(keys) do
    if not byKey[key] then byKey[key] = {key, read(key), 0} table.insert(accesses, byKey[key]) end
    deadlines[i] = deadlineOf(key)
  end
  if deadlines[1] and name:match('^p?ttl$') then return math.floor((deadlines[1] - now) / units[name] + 0.5) end
  if deadlines[1] and name:match('^p?expiretime$') then return math.floor((deadlines[1] + epoch) / units[name] + 0.5) end
  local args, at = translate(name, {...})
  local reply = send(unpack(args))
  if keys[1] and not (type(reply) == 'table' and reply.err) then
    table.insert(performed, {args, keys, reply and {reply == 0 and 0 or 1} or {}})
  end
  if name:match('^x') and name ~= 'xadd' or name == 'object' then table.insert(commands, args) end
  if name:match('^s?publish$') and type(reply) == 'number' then table.insert(messages, {tostring(args[2]), tostring(args[3]), reply}) end
  for i, key in ipairs(keys) do
    local deadline = deadlineOf(key)
    if deadline and (deadline ~= deadlines[i] or (at and reply and reply ~= 0)) then byKey[key][3] = deadline - now end
  end
  return reply
end
local redis = setmetatable({ call = function(...) return perform(real.call, ...) end,
  pcall = function(...) return perform(real.pcall, ...) end }, { __index = real })
local server = redis
local ok, result = pcall(function(...) `.replace(/\s+/g, ' ')

const epilogue = `
end)
if not ok then
  local message = type(result) == 'table' and result.err or tostring(result)
  result = {err = message:match('^%u+ ') and message or 'ERR ' .. message}
end
for _, access in ipairs(accesses) do access[4] = real.call('exists', access[1]) end
return {accesses, messages, commands, performed, result}`

/** The source of each Lua script that any search has seen, keyed by SHA-1 digest. A server cannot be asked for a script's source. */
const sources = new Map<string, string>()

/** Converts EVALSHA to EVAL if the source is known, so that the server's script cache cannot change a schedule. */
export function resolveScript(request: RedisRequest): RedisRequest {
  const { name, args } = request
  const isLoad = name === 'script' && String(args[0]).toLowerCase() === 'load'
  if (isLoad || name === 'eval' || name === 'eval_ro') {
    const source = String(args[isLoad ? 1 : 0])
    sources.set(createHash('sha1').update(source).digest('hex'), source)
  }
  const source = name.startsWith('evalsha') ? sources.get(String(args[0]).toLowerCase()) : undefined
  return source === undefined ? request : { ...request, name: name.replace('sha', ''), args: [source, ...args.slice(1)] }
}

/** Returns whether a command is `TIME`, or a script that may call it. */
export function readsTime({ name, args }: RedisRequest): boolean {
  return name === 'time' || (name.startsWith('eval') && /\(\s*['"]time['"]\s*\)/i.test(String(args[0])))
}

/** Returns a script that performs a command with the virtual clock, or `null` if it needs none. Pass its reply to `unwrapReply`. */
export function wrapInClock(request: RedisRequest, readClock: () => RedisClock): RedisRequest | null {
  const { name, args, keys } = request
  const isEval = (name === 'eval' || name === 'eval_ro') && args.length >= 2
  if (!isEval && !usesClock(request)) return null
  const [source, ...rest] = isEval ? args : ['return redis.pcall(unpack(ARGV))', '0', name, ...args]
  const [, shebang = '', body] = /^(#![^\n]*\n)?(.*)$/s.exec(Buffer.from(source ?? '').toString('latin1')) as RegExpExecArray
  // This encoding restores the bytes of the source and of the keys.
  const script = Buffer.from(shebang + prelude + body + epilogue, 'latin1')
  const clock = Buffer.from(JSON.stringify(readClock()), 'latin1')
  return { name: isEval ? name : 'eval', args: [script, ...rest, clock], keys }
}

/** Splits the reply of a wrapped command. */
export function unwrapReply(wrapped: unknown): ScriptOutcome {
  if (!Array.isArray(wrapped)) return { reply: wrapped, accesses: [], messages: [], written: [], commands: [] }
  const [rows, messages, sent, performed, reply = null] = wrapped as unknown as WrappedReply
  const accesses = rows.map(([key, before, ttlMs, count]) => ({
    key: encodeKey(key),
    before,
    ttlMs: Number(ttlMs),
    exists: Number(count) > 0,
  }))
  const written = performed.flatMap(([words, keys, [outcome = null]]) =>
    listWrittenKeys({ ...toCommand(words), keys: keys.map(encodeKey) }, outcome),
  )
  return { reply, accesses, messages, written, commands: sent.map(toCommand) }
}

function toCommand([name, ...args]: readonly (Buffer | number)[]): Omit<RedisRequest, 'keys'> {
  return { name: String(name).toLowerCase(), args: args.map((arg) => (typeof arg === 'number' ? String(arg) : arg)) }
}

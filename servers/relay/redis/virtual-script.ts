/**
 * Wraps a Lua script, so that it sees the simulator's clock and randomness and stays in its database. A plain command that involves those is
 * sent as a script too, so each translation is written once.
 *
 * - A deadline is stored centuries late. The server never reaches it, but still applies its rules for NX, GT, KEEPTTL and overwriting.
 * - The times at which consumers and pending entries of streams were last active are fields of a hidden key.
 * - Replies whose order depends on the seed of the server's hash function follow the seed of the run instead.
 * - That seed gives each name a *rank*, and the cursor of a scan is a rank. A scan therefore misses no name that exists throughout.
 * - Messages never reach the server's channels. The script matches them with the subscriptions, and the relay delivers them.
 */
import { type LedgerDetail, ledgerFunctions } from './ledger.ts'

export interface CommandFacts {
  /** The number of words, or its minimum negated. */
  readonly arity: number
  /** What the command does to the keys that it names. One without keys may reach beyond the database. */
  readonly access: 'read' | 'write' | 'none'
  /** Whether its first argument is its only key. */
  readonly hasOneKey: boolean
  /** The arity of each subcommand, by a name such as `client|id`. */
  readonly subcommands: ReadonlyMap<string, number>
}

/** The last argument of a wrapped script, as JSON. */
export interface ScriptInput {
  readonly now: number
  /** The microseconds after `now` that the first reading of TIME shows, and those that each further one adds. */
  readonly micros: readonly [first: number, step: number]
  /** The seed of the ranks. Without one, replies are sorted, and a scan returns everything at once. */
  readonly order: string | undefined
  /** From 1 to 2^31 - 2. */
  readonly seed: number
  /** The keys for which blocked commands wait. */
  readonly awaited: Readonly<Record<string, true>>
  /** The command that has made each subscription, and its channel or pattern. */
  readonly subscriptions: readonly (readonly [kind: string, name: string])[]
  /** Whether a write ends the check, or gets the error of a replica. */
  readonly onWrite: 'refuse' | 'reject' | undefined
  /** The reply to WAIT. A replica has none. */
  readonly replicas: number | undefined
}

/** The second element of a wrapped script's reply. The first is the script's own reply. */
export type ScriptEffects = readonly [
  /** 0 if the script has only read, 1 if it may have written, and 2 if it may have written a key that is awaited. */
  writes: number,
  deadlines: readonly (readonly [key: Buffer, dateMs: number])[],
  messages: readonly (readonly [subscription: number, channel: Buffer, content: Buffer])[],
  /** The words of each PUBLISH and SPUBLISH. */
  published: readonly (readonly Buffer[])[],
  /** The microseconds after `now` of the last reading of TIME, or -1. */
  micros: number,
  /** The command that the relay has refused, and its key if the reason is that another client owns that key. */
  refusal: readonly [what?: Buffer, key?: Buffer],
]

export const readOnlyError = "READONLY You can't write against a read only replica."
export const waitOnReplicaError = 'ERR WAIT cannot be used with replica instances.'

/**
 * Declares `shift`, by which deadlines are stored late, and `expire`, given the functions of the ledger. `expire` deletes a key or its fields
 * with `write` if their deadlines have passed, gives the other deadlines to `note`, and returns whether the key has expired.
 */
export const expiryFunctions: string = `
local shift = 1e13
local function expire(key, now, write, note)
  local at = call('pexpiretime', key) - shift
  if at > -shift and at < now then write('del', key) return true elseif at > -shift then note(key, at) end
  for _, field in ipairs(hasFieldTimes(key) and call('hkeys', key) or {}) do
    at = call('hpexpiretime', key, 'fields', 1, field)[1] - shift
    if at > -shift and at < now then write('hdel', key, field) elseif at > -shift then note(key, at) end
  end
end`

/** The Lua code that performs each command, from its `name` and its words `a`. `call` executes a command on the server, and throws errors. */
const translations: Readonly<Record<string, string>> = {
  time: `
    if a[2] then return call(unpack(a)) end
    micros = micros < 0 and input.micros[1] or micros + input.micros[2]
    return {format(math.floor((now * 1000 + micros) / 1e6)), format((now * 1000 + micros) % 1e6)}`,
  'set getex msetex hsetex hgetex': `
    local i, keys, at = name == 'set' and 4 or 3, {a[2]}
    if name == 'msetex' then
      keys = {}
      for _ = 1, math.min(tonumber(a[2]) or 0, #a) do keys[#keys + 1], i = a[i], i + 2 end
    end
    local given, first = {unpack(a)}
    while i < #a and lower(a[i]) ~= 'fields' do
      local option = lower(a[i])
      if units[option] then
        if (first or option) ~= option or not isTime(a[i + 1], units[option]) or tonumber(a[i + 1]) < (name:find('^h') and 0 or 1) then return call(unpack(given)) end
        first, a[i], a[i + 1], at = option, 'pxat', store(a[i + 1], units[option], option:find('at'))
      end
      i = i + ((units[option] or option:find('^if')) and 2 or 1)
    end
    local reply = call(unpack(a))
    for _, key in ipairs(at and keys or {}) do noteDeadline(key, at) end
    return reply`,
  'setex psetex': `
    if #a ~= 4 or not isTime(a[3], name == 'setex' and 1000 or 1) or tonumber(a[3]) < 1 then return call(unpack(a)) end
    return translate('set', {'set', a[2], a[4], name == 'setex' and 'ex' or 'px', a[3]})`,
  'expire pexpire expireat pexpireat hexpire hpexpire hexpireat hpexpireat': `
    local prefix, unit, at = name:match('^h?'), name:find('^h?p') and 1 or 1000
    if not isTime(a[3], unit) or prefix == 'h' and tonumber(a[3]) < 0 then return call(unpack(a)) end
    a[1], a[3], at = prefix .. 'pexpireat', store(a[3], unit, name:find('at$'))
    local reply = call(unpack(a))
    noteDeadline(a[2], at)
    return reply`,
  'ttl pttl expiretime pexpiretime httl hpttl hexpiretime hpexpiretime': `
    local prefix, unit = name:match('^h?'), name:find('^h?p') and 1 or 1000
    local function convert(at)
      return at < 0 and at or math.floor((at - shift - (name:find('ttl') and now or 0) + math.floor(unit / 2)) / unit)
    end
    local reply = call(prefix .. 'pexpiretime', unpack(a, 2))
    if prefix == '' then return convert(reply) end
    for i, at in ipairs(reply) do reply[i] = convert(at) end
    return reply`,
  restore: `
    local at
    if isTime(a[3], 1) and tonumber(a[3]) > 0 then a[#a + 1], a[3], at = 'absttl', store(a[3], 1, find(a, 'absttl', 5)) end
    local reply = call(unpack(a))
    noteDeadline(a[2], at or now)
    return reply`,
  'rename renamenx copy': `
    if find(a, 'db', 4) then refuse('COPY with DB') end
    local reply = call(unpack(a))
    if reply == 0 then return reply end
    noteDeadline(a[3], now)
    local prefix = a[2] .. '\\0'
    for _, field in ipairs(call('type', a[3]).ok == 'stream' and call('hkeys', stamps) or {}) do
      if field:sub(1, #prefix) == prefix then write('hset', stamps, a[3] .. field:sub(#prefix), call('hget', stamps, field)) end
    end
    return reply`,
  // The relay's own command, for the `KEYS` that may be due. It returns those that have expired.
  'counterpoint.expire': `
    local expired = {}
    for _, key in ipairs(KEYS) do
      if expire(key, now, write, noteDeadline) then table.insert(expired, key) end
      if input.awaited[key] then writes = 2 end
    end
    return expired`,

  xadd: `
    local i = 3
    while xaddOptions[lower(a[i])] do i = i + xaddOptions[lower(a[i])] + ((a[i + 1] == '~' or a[i + 1] == '=') and 1 or 0) end
    if a[i] ~= '*' then return call(unpack(a)) end
    a[i] = format(now) .. '-*'
    local reply = redis.pcall(unpack(a))
    if type(reply) ~= 'table' then return reply end
    if reply.err:find('smaller') then
      local info = call('xinfo', 'stream', a[2])
      a[i] = info[find(info, 'last-generated-id', 1) + 1]:match('%d+') .. '-*'
    end
    return call(unpack(a))`,
  xreadgroup: `
    local streams = find(a, 'streams', 5) or #a
    if (find(a, 'claim', 5) or streams) < streams then refuse('XREADGROUP with CLAIM') end
    local reply, group = call(unpack(a)), find(a, 'group', 2)
    for i = streams + 1, (streams + #a) / 2 do stamp(a[i], a[group + 1], 'seen ' .. a[group + 2]) end
    for _, stream in ipairs(reply or {}) do stampEntries(stream[1], a[group + 1], a[group + 2], stream[2]) end
    return reply`,
  xclaim: `
    if not isInteger(a[5]) then return call(unpack(a)) end
    local words, i, at = {name, a[2], a[3], a[4], 0, '0-0'}, 6, now
    while a[i] and tostring(a[i]):find('^%d') do
      local pending = call('xpending', a[2], a[3], a[i], a[i], 1)[1]
      if not pending or isDeleted(a[2], pending[1]) or idle(a[2], a[3], pending[1]) >= tonumber(a[5]) then table.insert(words, a[i]) end
      i = i + 1
    end
    for j = i, #a do
      local option, amount = lower(a[j]), tonumber(a[j + 1] or '')
      at = amount and (option == 'idle' and now - amount or option == 'time' and amount) or at
      table.insert(words, a[j])
    end
    local reply = call(unpack(words))
    stampEntries(a[2], a[3], a[4], reply, at >= 0 and math.min(at, now))
    return reply`,
  xautoclaim: `
    local option = find(a, 'count', 7)
    local count = tonumber(option and a[option + 1] or 100)
    if not isInteger(a[5]) or not count or count < 1 then return call(unpack(a)) end
    local pending, ids, deleted, i = call('xpending', a[2], a[3], a[6], '+', format(10 * count + 1)), {'0-0'}, {}, 1
    while pending[i] and i <= 10 * count and #ids <= count do
      local id = pending[i][1]
      if isDeleted(a[2], id) then table.insert(deleted, id) end
      if deleted[#deleted] == id or idle(a[2], a[3], id) >= tonumber(a[5]) then table.insert(ids, id) end
      i = i + 1
    end
    if find(a, 'justid', 7) then table.insert(ids, 'justid') end
    local claimed = call('xclaim', a[2], a[3], a[4], 0, unpack(ids))
    stampEntries(a[2], a[3], a[4], claimed)
    return {pending[i] and pending[i][1] or '0-0', claimed, deleted}`,
  xpending: `
    local least, count = 0, math.huge
    if lower(a[4]) == 'idle' and isInteger(a[5]) and isInteger(a[8]) then least, count, a[5], a[8] = tonumber(a[5]), tonumber(a[8]), 0, 2147483647 end
    local reply, kept = call(unpack(a)), {}
    if #a == 3 then return reply end
    for _, row in ipairs(reply) do
      row[3] = idle(a[2], a[3], row[1])
      if row[3] >= least and #kept < count then table.insert(kept, row) end
    end
    return kept`,
  xgroup: `
    local reply = call(unpack(a))
    if lower(a[2]) == 'createconsumer' and reply == 1 then stamp(a[3], a[4], 'seen ' .. a[5]) end
    return reply`,
  xinfo: `
    if lower(a[2]) == 'stream' and a[4] then refuse('XINFO STREAM with FULL') end
    local reply = call(unpack(a))
    for _, row in ipairs(lower(a[2]) == 'consumers' and reply or {}) do
      row[6] = idle(a[3], a[4], 'seen ' .. row[2])
      if row[8] and row[8] >= 0 then row[8] = idle(a[3], a[4], 'active ' .. row[2]) end
    end
    return reply`,
  object: `
    if lower(a[2]) == 'idletime' or lower(a[2]) == 'freq' then refuse('OBJECT ' .. a[2]:upper()) end
    return call(unpack(a))`,

  'keys smembers sinter sunion sdiff': `
    local reply = call(unpack(a))
    if name == 'smembers' and call('object', 'encoding', a[2]) == 'intset' then return reply end
    return arrange(name == 'keys' and keepOwn(reply) or reply, 1)`,
  'hgetall hkeys hvals': `
    local reply = call(unpack(a))
    if not isLarge(a[2]) then return reply end
    if name ~= 'hvals' then return arrange(reply, name == 'hkeys' and 1 or 2) end
    for i, field in ipairs(arrange(call('hkeys', a[2]), 1)) do reply[i] = call('hget', a[2], field) end
    return reply`,
  // Each page reads all the names, so a scan has about 20 pages at most, whatever its COUNT. The same request gets the same page. A server
  // repeats names only after it has resized a table, so the cursor also tells the size of a collection, modulo 64. Any client can resize
  // the table of keys.
  'scan sscan hscan zscan': `
    local at, all, count, step = name == 'scan' and 2 or 3, {}, 10, name:find('^[hz]') and 2 or 1
    local cursor, page = tonumber(a[at]) or 0, call(unpack(a))
    if name == 'sscan' and call('object', 'encoding', a[2]) == 'listpack' then return {'0', arrange(page[2], 1)} end
    if name ~= 'scan' and not isLarge(a[2]) then return page end
    local i = at + 1
    while a[i] do
      local option = lower(a[i])
      if option == 'count' then count = tonumber(a[i + 1]) end
      if option:find('^no') then step, i = 1, i + 1 else i = i + 2 end
    end
    a[at], a[i], a[i + 1] = '0', 'count', '1000000'
    repeat
      page = call(unpack(a))
      a[at] = page[1]
      for _, item in ipairs(page[2]) do all[#all + 1] = item end
    until page[1] == '0'
    if name == 'scan' then all = keepOwn(all) end
    if not input.order then return {'0', sort(all, step)} end
    local from, size = math.floor(cursor / 64), #all / step
    local function draw(what) return rank(what .. format(from)) / ranks end
    local width = math.ceil(ranks * math.max(1 / 16, count / math.max(count, size)) * (0.25 + 1.5 * draw('width')))
    if from < ranks and draw('empty') < 0.2 then return {format((from + 1) * 64 + size % 64), {}} end
    local first = (name == 'scan' or cursor % 64 ~= size % 64) and draw('repeat') < 0.25 and from - width / 2 or from
    return {from + width < ranks and format((from + width) * 64 + size % 64) or '0', arrange(all, step, first, from + width)}`,
  'randomkey spop srandmember hrandfield zrandmember': `
    if name == 'spop' and (a[4] or a[3] and (tonumber(a[3]) or -1) < 0) then return call(unpack(a)) end
    if name == 'spop' then a[1] = 'srandmember' end
    call(unpack(a))
    local all = name == 'randomkey' and keepOwn(call('keys', '*')) or name == 'zrandmember' and call('zrange', a[2], 0, -1)
      or call(name == 'hrandfield' and 'hkeys' or 'smembers', a[2])
    local count, picked = tonumber(a[3] or 1), {}
    all = sort(all, 1)
    for _ = 1, math.abs(count) do
      if #all == 0 then break end
      local i = random(#all)
      table.insert(picked, all[i])
      if a[4] then table.insert(picked, (call(name == 'hrandfield' and 'hget' or 'zscore', a[2], all[i]))) end
      if name == 'spop' then call('srem', a[2], all[i]) end
      if count > 0 then all[i] = all[#all] all[#all] = nil end
    end
    return a[3] and picked or picked[1] or false`,
  dbsize: "call(unpack(a)) return #keepOwn(call('keys', '*'))",
  'flushdb flushall': `
    if a[3] or a[2] and not lower(a[2]):find('^a?sync$') then return {err = 'ERR syntax error'} end
    for _, key in ipairs(keepOwn(call('keys', '*'))) do write('del', key) end
    writes = 2
    return {ok = 'OK'}`,

  'publish spublish': `
    if #a ~= 3 then return call(unpack(a)) end
    local before = #messages
    table.insert(published, {name, tostring(a[2]), tostring(a[3])})
    for i, one in ipairs(input.subscriptions) do
      local isPattern = one[1] == 'psubscribe'
      if (one[1] == 'ssubscribe') == (name == 'spublish') and (isPattern and matches(one[2], a[2]) or not isPattern and one[2] == a[2]) then
        table.insert(messages, {i - 1, a[2], tostring(a[3])})
      end
    end
    return #messages - before`,
  wait: `
    call(unpack(a))
    return input.replicas or error({err = '${waitOnReplicaError}'})`,
  pubsub: `
    local what, counts, names, reply = lower(a[2]), {}, {}, {}
    local kind = what == 'numpat' and 'psubscribe' or what:find('^shard') and 'ssubscribe' or 'subscribe'
    for _, one in ipairs(input.subscriptions) do
      if one[1] == kind then counts[one[2]] = (counts[one[2]] or 0) + 1 end
      if one[1] == kind and matches(a[3] or '*', one[2]) then table.insert(names, one[2]) end
    end
    if what == 'numpat' then return #sort(names, 1) elseif what:find('channels$') then return arrange(names, 1) end
    if not what:find('numsub$') then return call(unpack(a)) end
    for i = 3, #a do reply[2 * i - 5], reply[2 * i - 4] = a[i], counts[a[i]] or 0 end
    return reply`,
}

const translated: ReadonlySet<string> = new Set(Object.keys(translations).join(' ').split(' '))

/** Returns whether a plain command must be sent as `commandScript`. */
export function needsScript(name: string, args: readonly string[]): boolean {
  if (name === 'set') return args.length > 3
  if (name === 'xinfo') return args.length > 2
  return translated.has(name)
}

/** Performs the command that its arguments are. */
export const commandScript = 'return redis.pcall(unpack(ARGV))'

/** Returns a script that calls the function of a library that its first argument names. Without one, it lists the functions and their flags. */
export function writeFunctionScript(library: string): string {
  return `local registered = {} function redis.register_function(name, callback)
      table.insert(registered, type(name) == 'table' and name or {function_name = name, callback = callback}) end;
    (function(registered, KEYS, ARGV, ...) `
    .replace(/\s+/g, ' ')
    .concat(
      library.replace(/^#!.*/, ''),
      `
    end)()
    local wanted, rows = table.remove(ARGV), {}
    for i, one in ipairs(registered) do
      if one.function_name == wanted then return one.callback(KEYS, ARGV) end
      rows[i] = {one.function_name, one.flags or {}}
    end
    return rows`,
    )
}

/** Returns the name of the hidden key with the times of streams. */
export function nameStampsKey(owner: string): string {
  return `${owner}:stamps`
}

/** Returns a function that wraps scripts. The script comes first, so that it keeps its line numbers and sees none of the wrapper's variables. */
export function createWrapper(
  owner: string,
  detail: LedgerDetail,
  commands: ReadonlyMap<string, CommandFacts>,
): (source: string) => string {
  const isWrite = (name: string, access: string): boolean => access === 'write' || name.startsWith('flush')
  // Each command's kind is r if it reads, w if it writes and x if it is refused. It is in upper case if the command is translated.
  const kinds = [...commands, ['counterpoint.expire', { access: 'write' }] as const].map(([name, { access }]) => {
    if (translated.has(name)) return ` ${name}=${isWrite(name, access) ? 'W' : 'R'}`
    return ` ${name}=${access !== 'none' ? access[0] : /^(ping|echo)$/.test(name) ? 'r' : 'x'}`
  })
  const withOtherKeys = [...commands].flatMap(([name, { access, hasOneKey }]) => (isWrite(name, access) && !hasOneKey ? name : []))
  const branches = Object.entries(translations).map(
    ([names, code]) => `if name == '${names.replaceAll(' ', "' or name == '")}' then ${code} end`,
  )
  const wrapper = `
end
local input, owner, detail, kinds = cjson.decode(table.remove(ARGV)), '${owner}', '${detail}', '${kinds.sort().join('')}'
local call, now, seed, version, writes, deadlines, messages, refusal = redis.call, input.now, input.seed, 2, 0, {}, {}, {}
local stamps, published, micros, ranks = '${nameStampsKey(owner)}', {}, -1, 2 ^ 24 ${ledgerFunctions} ${expiryFunctions}
local units = {ex = 1000, px = 1, exat = 1000, pxat = 1}
local xaddOptions = {nomkstream = 1, keepref = 1, delref = 1, acked = 1, maxlen = 2, minid = 2, limit = 2}
local function refuse(what, key) refusal = refusal[1] and refusal or {what, key} error(what) end
local function write(name, key, ...) return (reserve(key) or refuse(name:upper(), key)) and call(name, key, ...) end
local function lower(word) return tostring(word):lower() end
local function format(number) return string.format('%.0f', number) end
local function isInteger(word) return type(word) == 'number' and word % 1 == 0 or word == '0' or tostring(word):find('^%-?[1-9]%d*$') end
-- A time near the limit of 64 bits goes to the server as it is.
local function isTime(word, unit) return isInteger(word) and math.abs(word * unit) < 9.22e18 end
local function find(words, option, from) for i = from, #words do if lower(words[i]) == option then return i end end end
local function random(low, high)
  if low and tonumber(high or low) < tonumber(high and low or 1) then error('bad argument #' .. (high and 2 or 1) .. " to 'random' (interval is empty)", 2) end
  seed = seed * 48271 % 2147483647
  if not high then low, high = low and 1, low end
  return low and low + math.floor(seed / 2147483647 * (high - low + 1)) or seed / 2147483647
end
-- Returns the expiry time for the server, and the virtual one.
local function store(amount, unit, isAbsolute)
  local at = amount * unit + (isAbsolute and 0 or now)
  return at > now and format(at + shift) or '1', at
end
-- The server deletes a key whose time has passed only when a command touches it.
local function noteDeadline(key, at)
  if at <= now then call('exists', key) end
  if at < 2 ^ 53 then table.insert(deadlines, {tostring(key), at}) end
end
local function stamp(key, group, what, at) write('hset', stamps, key .. '\\0' .. group .. '\\0' .. what, format(at or now)) end
local function idle(key, group, what) return math.max(0, now - (call('hget', stamps, key .. '\\0' .. group .. '\\0' .. what) or now)) end
local function stampEntries(key, group, consumer, entries, at)
  stamp(key, group, 'seen ' .. consumer)
  if #entries > 0 then stamp(key, group, 'active ' .. consumer) end
  for _, entry in ipairs(entries) do stamp(key, group, type(entry) == 'table' and entry[1] or entry, at) end
end
local function isDeleted(key, id) return #call('xrange', key, id, id) == 0 end
-- Lua compares strings by the server's locale.
local function precedes(a, b)
  for i = 1, math.min(#a, #b) do if a:byte(i) ~= b:byte(i) then return a:byte(i) < b:byte(i) end end
  return #a < #b
end
-- Sorts single items or pairs, and drops repetitions.
local function sort(items, step, compare)
  local names, values, sorted = {}, {}, {}
  for i = 1, #items, step do
    if not values[items[i]] then values[items[i]], names[#names + 1] = items[i + step - 1], items[i] end
  end
  table.sort(names, compare or 'a' < 'B' and precedes or nil)
  for i, name in ipairs(names) do sorted[step * i], sorted[step * (i - 1) + 1] = values[name], name end
  return sorted
end
local function rank(name) return tonumber(redis.sha1hex(input.order .. name):sub(1, 7), 16) / 16 end
-- Orders single items or pairs by their ranks, and keeps those from the rank first up to, but without, the rank last.
local function arrange(items, step, first, last)
  if not input.order then return sort(items, step) end
  local kept, of = {}, {}
  for i = 1, #items, step do
    local one = rank(items[i])
    if not first or one >= first and one < last then of[items[i]], kept[#kept + step], kept[#kept + 1] = one, items[i + step - 1], items[i] end
  end
  return sort(kept, step, function(a, b) return of[a] < of[b] or of[a] == of[b] and precedes(a, b) end)
end
local function isLarge(key)
  local encoding = call('object', 'encoding', key)
  return encoding == 'hashtable' or encoding == 'skiplist'
end
local function keepOwn(keys)
  local kept = {}
  for _, key in ipairs(keys) do if key ~= stamps and isOwn(key) then kept[#kept + 1] = key end end
  return kept
end
local function matches(glob, text)
  local isInSet = false
  return text:find('^' .. glob:gsub('(\\\\?)(.)', function(escape, char)
    local special = escape == '' and (isInSet and {[']'] = ']', ['^'] = '^', ['-'] = '-'} or {['*'] = '.*', ['?'] = '.', ['['] = '['})[char]
    if special == '[' or special == ']' then isInSet = special == '[' end
    return special or char:gsub('%p', '%%%0')
  end) .. (isInSet and ']$' or '$'))
end
local function translate(name, a)
${branches.join('\n')}
end
-- Translations work in RESP 2.
local function translateInResp3(name, a)
  local isSet = name:find('^s[midu]') and not name:find('^sp') or name == 'spop' and a[3]
  if name == 'xinfo' or name == 'xreadgroup' or name:find('^[hz]rand') and a[4] then refuse(name:upper() .. ' after redis.setresp(3)') end
  redis.setresp(2)
  local ok, reply = pcall(translate, name, a)
  redis.setresp(3)
  if not ok then error(reply, 0) elseif not isSet and name ~= 'hgetall' then return reply or nil end
  local items = {}
  for i = 1, #reply, isSet and 1 or 2 do items[reply[i]] = isSet and true or reply[i + 1] end
  return {[isSet and 'set' or 'map'] = items}
end
local function toError(thrown)
  local message = type(thrown) == 'table' and thrown.err or tostring(thrown)
  return {err = message:find('^%u+ ') and message or 'ERR ' .. message}
end
-- The server rejects the command if it finds no keys in it, or if the script may not write.
local function reserveKeys(word, ...)
  local hasOthers = (' ${withOtherKeys.sort().join(' ')} '):find(' ' .. word:lower() .. ' ', 1, true)
  if version == 3 then redis.setresp(2) end
  for _, key in ipairs(hasOthers and redis.pcall('command', 'getkeys', word, ...) or {(...)}) do
    local ok, isReserved = pcall(reserve, key)
    if ok and not isReserved then refuse(word:upper(), tostring(key)) end
  end
  if version == 3 then redis.setresp(3) end
end
local known, isAwaited = {}, next(input.awaited)
local function perform(send, word, ...)
  if not word then return send() end
  local kind = known[word]
  if not kind then
    local _, last = kinds:find(' ' .. lower(word) .. '=', 1, true)
    kind = last and kinds:sub(last + 1, last + 1) or 'r'
    known[word] = kind
  end
  if kind == 'x' then refuse(word:upper()) end
  if kind == 'w' or kind == 'W' then
    if input.onWrite == 'refuse' then refuse(word:upper()) end
    if input.onWrite then return (send == call and error or toError)({err = "${readOnlyError}"}) end
    reserveKeys(word, ...)
    writes = math.max(writes, 1)
    if isAwaited then for _, one in ipairs({...}) do if input.awaited[tostring(one)] then writes = 2 end end end
  end
  if kind == 'r' or kind == 'w' then return send(word, ...) end
  local ok, reply = pcall(version == 2 and translate or translateInResp3, word:lower(), {word, ...})
  if ok then return reply elseif send == call then error(toError(reply)) end
  return toError(reply)
end
local api = setmetatable({
  call = function(...) return perform(call, ...) end,
  pcall = function(...) return perform(redis.pcall, ...) end,
  setresp = function(number) redis.setresp(number) version = tonumber(number) end,
}, {__index = redis, __metatable = false})
local seeded = setmetatable({random = random, randomseed = function(number) seed = math.floor(number) % 2147483646 + 1 end}, {__index = math})
local function refuseLoad() refuse('loadstring') end
local globals = setmetatable({redis = api, server = api, math = seeded}, {__index = _G, __metatable = false})
-- The server's pcall would turn the error of a command into a string.
local _, reply = xpcall(
  function() return (main(api, api, seeded, {clock = function() refuse('os.clock') end}, refuseLoad, refuseLoad, globals)) end,
  function(thrown) return type(thrown) == 'table' and thrown.err and thrown or {err = 'ERR ' .. tostring(thrown)} end)
-- A nil would end the array, and false is null only in RESP 2.
if reply == nil then redis.setresp(2) reply = false end
return {reply, {writes, deadlines, messages, published, micros, refusal}}`
  return (source) => {
    const shebang = /^#![^\n]*\n/.exec(source)?.[0] ?? ''
    return `${shebang}local function main(redis, server, math, os, load, loadstring, _G, ...) ${source.slice(shebang.length)}${wrapper}`
  }
}

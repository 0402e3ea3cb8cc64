/**
 * The Lua scripts that record on the server which keys belong to a check, so that anyone can remove them after the check has died.
 *
 * The *claim* is a key whose value is the *owner*: the random name of the check's connection. The *ledger* is keys that begin with that name:
 *
 * - `saved` holds the *image* of each key that `prepare` has left, which is its expiry time and its dump.
 * - `changed` holds the names of the keys that may have changed since. A key enters it before it is written.
 * - `digests` holds a digest of each key as the check has left it. On a user's server, a key with other contents is *unowned*, and is neither
 *   written nor deleted.
 * - `touched` and `stashed` exist only within a transaction. They name the keys that it may write, and those that it has moved aside.
 */

/**
 * What the ledger records. The `names` of the keys suffice on a private server. Their `changes` take digests, and are needed for commits.
 * `owners` also compares the digests before each write.
 */
export type LedgerDetail = 'names' | 'changes' | 'owners'

/** The image of a key that does not exist. */
export const absentImage = ''
/** Stands for the image that `prepare` has left. */
export const savedImage = 'saved'

export const changedSuffix = ':changed'
const claim = 'counterpoint:claim'

/**
 * Declares the functions of the ledger, given the variables `owner`, `detail` and `call`. They work in RESP 2. `reserve` must precede each
 * write. It returns false if the key is unowned, and throws in a script that may not write.
 */
export const ledgerFunctions: string = `
local saved, changed, digests, touched = owner .. ':saved', owner .. '${changedSuffix}', owner .. ':digests', owner .. ':touched'
local function isOwn(key) return call('hexists', saved, key) == 1 or call('sismember', changed, key) == 1 end
-- The first byte of a dump is its format, and these are the formats of a hash without times.
local function hasFieldTimes(key) return call('type', key).ok == 'hash' and not call('dump', key):find('^[\\4\\16]') end
-- A dump would not do, since it varies with rehashing, compression, the real times in a stream and the cache of PFCOUNT.
local function digest(key)
  local kind, parts = call('type', key).ok, {}
  if kind == 'none' then return false
  elseif kind == 'string' then parts = call('get', key):gsub('^(HYLL....)........', '%1')
  elseif kind == 'list' then parts = call('lrange', key, 0, -1)
  elseif kind == 'zset' then parts = call('zrange', key, 0, -1, 'withscores')
  elseif kind == 'set' then parts = call('smembers', key) table.sort(parts)
  elseif kind == 'hash' then
    local all, hasTimes = call('hgetall', key), hasFieldTimes(key)
    for i = 1, #all, 2 do parts[#parts + 1] = cmsgpack.pack(all[i], all[i + 1], hasTimes and call('hpexpiretime', key, 'fields', 1, all[i])) end
    table.sort(parts)
  elseif kind == 'stream' then
    parts[1] = call('xinfo', 'stream', key)
    for i, group in ipairs(call('xinfo', 'groups', key)) do
      parts[i + 1] = {group, call('xpending', key, group[2], '-', '+', 2147483647)}
      for _, row in ipairs(parts[i + 1][2]) do row[3] = 0 end
    end
  else parts = redis.pcall('json.get', key) end
  return redis.sha1hex(cmsgpack.pack(kind, call('pexpiretime', key), parts))
end
local function reserve(key)
  local isNew = detail ~= 'names' and call('sadd', touched, key) == 1
  if isNew and detail == 'owners' and digest(key) ~= call('hget', digests, key) then call('srem', touched, key) return false end
  return call('sadd', changed, key)
end`

/** Each script takes the owner and the `LedgerDetail` as its first arguments. */
export const ledgerHeader: string = `local owner, call = table.remove(ARGV, 1), redis.call
local detail, stashed = table.remove(ARGV, 1), owner .. ':stashed' ${ledgerFunctions}
local function takeImage(key)
  local dump = call('dump', key)
  return dump and string.format('%.0f ', math.min(math.max(0, call('pexpiretime', key)), 9.2e18)) .. dump or '${absentImage}'
end
local function putImage(key, image)
  local expiry, dump = (image == '${savedImage}' and (call('hget', saved, key) or '') or image):match('^(%d+) (.*)')
  if not dump then return call('del', key) end
  call('restore', key, expiry, dump, 'absttl', 'replace')
  -- A hash table that has shrunk comes back as a listpack, in an order that depends on the seed of the server's hash function.
  local fields = dump:byte() == 4 and call('object', 'encoding', key) == 'listpack' and call('hkeys', key) or {}
  table.sort(fields)
  for i = 2, #fields do
    local value = call('hget', key, fields[i])
    call('hdel', key, fields[i])
    call('hset', key, fields[i], value)
  end
end
-- Returns whether the key has changed.
local function recordDigest(key)
  local old, new = call('hget', digests, key), digest(key)
  if new then call('hset', digests, key, new) else call('hdel', digests, key) end
  return new ~= old
end
-- Takes a key out of the ledger if another client has written it, and returns whether it has.
local function disown(key)
  local found = digest(key)
  if not found or found == call('hget', digests, key) then return false end
  call('hdel', saved, key) call('hdel', digests, key) call('srem', changed, key)
  return true
end
local function stash(key)
  if call('sadd', stashed, key) == 1 and call('exists', key) == 1 then call('rename', key, stashed .. ':' .. key) end
end
-- Returns one of the keys that it has brought back.
local function unstash()
  local keys = call('smembers', stashed)
  for _, key in ipairs(keys) do
    if call('exists', stashed .. ':' .. key) == 1 then call('rename', stashed .. ':' .. key, key) else call('del', key) end
  end
  call('del', stashed)
  return keys[1]
end`

/** Deletes everything that the owner has created on a user's server. It does nothing the second time. */
export const releaseScript: string = `${ledgerHeader}
  for _, key in ipairs(call('hkeys', digests)) do if not disown(key) then call('del', key) end end
  call('del', saved, changed, digests, touched)
  if call('get', '${claim}') == owner then call('del', '${claim}') end`

/** Returns the owner of the database, after claiming it if it is empty. Returns nil if it has keys, but no owner. */
export const claimScript: string = `${ledgerHeader}
  if call('dbsize') == 0 then call('set', '${claim}', owner) end
  return call('get', '${claim}')`

/** Reserves the keys that the further arguments name. The rest of the transaction cannot be stopped, so it moves the unowned ones aside. */
export const reserveScript: string = `${ledgerHeader}
  for _, key in ipairs(ARGV) do if not reserve(key) then stash(key) end end`

/** Ends a transaction that may have written, and returns its `Writes`. They have images only if there is a further argument. */
export const sealScript: string = `${ledgerHeader}
  local keys, images = call('smembers', touched), {}
  for _, key in ipairs(keys) do if recordDigest(key) and ARGV[1] then table.insert(images, {key, takeImage(key)}) end end
  call('del', touched)
  return {#keys, images, unstash()}`

export type Writes = readonly [keyCount: number, changes: readonly (readonly [key: Buffer, image: Buffer])[], unownedKey?: Buffer]

/** Takes pairs of a key and an image, and gives each key its image, up to the first unowned one, which it returns. */
export const rewindScript: string = `${ledgerHeader}
  local unowned
  for i = 1, #ARGV, 2 do
    if not reserve(ARGV[i]) then unowned = ARGV[i] break end
    putImage(ARGV[i], ARGV[i + 1])
    recordDigest(ARGV[i])
  end
  call('del', touched)
  return unowned`

/** Records the data with which every run begins. The keys still count as changed, since restoring one can change its encoding. */
export const saveScript: string = `${ledgerHeader}
  for _, key in ipairs(call('smembers', changed)) do
    if call('exists', key) == 1 then call('hset', saved, key, takeImage(key)) end
  end`

/** Restores the keys that may have changed. */
export const restoreScript: string = `${ledgerHeader}
  for _, key in ipairs(call('smembers', changed)) do
    if detail ~= 'owners' or not disown(key) then
      putImage(key, '${savedImage}')
      if detail ~= 'names' then recordDigest(key) end
    end
  end
  call('del', changed, touched)`

/**
 * Returns the number of keys that are unowned, less those that another client has deleted, and nil if the claim is gone. Without a further
 * argument, it reads only the keys that may have changed.
 */
export const surplusScript: string = `${ledgerHeader}
  for _, key in ipairs(ARGV[1] and call('hkeys', digests) or call('smembers', changed)) do disown(key) end
  return call('get', '${claim}') == owner and call('dbsize') - call('exists', '${claim}', saved, changed, digests) - call('hlen', digests)`

/** Returns an unowned key. */
export const unownedKeyScript: string = `${ledgerHeader}
  for _, key in ipairs(call('keys', '*')) do
    if not isOwn(key) and key ~= '${claim}' and key:find(owner, 1, true) ~= 1 then return key end
  end`

/** Compares the replies that clients get through the relay with those that they get from the server itself. */
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { expect, it } from 'vitest'
import { encodeRequest } from '../../servers/wire/resp.ts'
import type { Untyped } from '../disk.ts'
import { describeServer, redisProducts, runOnNode } from './testing/redis-servers.ts'

// A line is a command. `2>` selects another connection, and `&` does not wait for the reply. Quotes enclose a word.
const conversations = {
  strings: `set a 1; get a; get none; incrby a 9007199254740993; lpush a x; get; nothing 1 2; set b 1 ex 100 nx get; ttl b; set b 2 keepttl; ttl b
    set b 1 ex 0; set b 1 ex 1 px 1; set b 1 ex 1.5; set b 1 ex; set b 1 ex 5 ex 70; ttl b; setex c 50 v; ttl c; setex c 0 v; psetex c 70000 v; getex c; ttl c
    getex c persist; ttl c; getex c ex 30; ttl c; expire c 10 gt; expire c 10 lt; expire c 20 nx; ttl c; expire c x; expire c 5 what; ttl none
    expireat c 4000000000; expiretime c; pexpiretime c; rename c d; expiretime d; copy d e; pexpiretime e; pexpireat e 5; exists e; expire d -1; exists d
    set f 1 pxat 5; get f; dbsize; set g "é ü" px 90000; get g; keys g*; type g; object encoding g; ping; ping x; echo x; wait 0 0; flushdb; dbsize; keys *; randomkey; scan 0`,
  collections: `hset h b 1 a 2; hgetall h; hkeys h; hvals h; hgetall none; sadd s 10 9 1; smembers s; smembers h; sadd t x; sunion t none; sinter s t
    srandmember t; srandmember t -3; srandmember t 0; spop t -1; spop t 2; spop t; spop t 1; zadd z 1.5 m; zrandmember z 2 withscores; zrandmember z; zscan z 0
    hset i f v; hrandfield i 1 withvalues; hrandfield i -2; hrandfield none; hscan i 0; sscan s 0 match 9; scan 0 match z count 100; scan x; zscore z m; sort s`,
  fields: `hset h a 1 b 2; hexpire h 100 fields 2 a none; httl h fields 3 a b none; hpexpireat h 4000000000000 gt fields 1 a; hexpiretime h fields 1 a
    hexpire h -1 fields 1 a; hpersist h fields 1 a; hgetex h ex 50 fields 2 a none; httl h fields 1 a; hsetex h fnx px 70000 fields 1 ex 3; httl h fields 1 ex
    hexpire h 0 fields 1 b; hgetall h; msetex 2 ex 1 k 2 ex 40; ttl ex; ttl k; set k 3 ifeq 2 ex 9; ttl k`,
  transactions: `multi; set a 1 ex 100; ttl a; lpop a; blpop none 0; ping; eval "return 1" 0; exec; exec; discard; multi; set a 2; get; exec; get a; multi; exec
    watch a; 2> set a 3; multi; set a 4; exec; watch a; 2> get a; multi; incr a; exec; watch a; unwatch; 2> del a; multi; incr a; exec; multi; incr a; discard; get a`,
  scripts: `eval "return {1, 'a', false, {ok = 'fine'}, {err = 'NO way'}, 2.5}" 0; eval return 0; eval "return true" 0; eval "return {KEYS, ARGV}" 1 k a b; eval "return 1" 1
    eval "return 1" x; eval "return redis.call('get')" 0; eval "return redis.pcall('nothing')" 0; eval "return missing" 0; eval "return redis.error_reply('MY error')" 0; eval "x y" 0
    evalsha 0000000000000000000000000000000000000000 0; script load "return 7"; evalsha 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 0; script exists 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 ff
    eval "redis.call('SET', 'k', 1, 'PX', 90000) return redis.call('TTL', 'k')" 0; eval "return redis.pcall('expire', 'k', 'x')" 0; eval_ro "return redis.call('del', 'k')" 0
    eval "#!lua flags=no-writes\\nreturn redis.call('ttl', 'k')" 0; hset h a 1; eval "redis.setresp(3) return {redis.call('hgetall', 'h'), redis.call('smembers', 's'), redis.call('hget', 'h', 'x') == nil}" 0
    function load "#!lua name=lib\\nredis.register_function('f', function(k, a) return redis.call('setex', k[1], a[1], 1) end) redis.register_function{function_name = 'g', flags = {'no-writes'}, callback = function(k) return redis.call('ttl', k[1]) end}"
    fcall f 1 x 60; fcall_ro g 1 x; fcall_ro f 1 x 1; fcall none 0; function delete lib; fcall g 1 x; function delete lib; script flush; evalsha 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 0`,
  blocking: `blpop l 0.01; blmove l m left left 0.01; blpop l -1; 3> & blpop k l 0; 2> & brpop l 0; 2> & get x; rpush l a b c; lrange l 0 -1
    2> & blpop q 0; 3> & brpoplpush p q 0; eval "return redis.call('lpush', 'p', 'v')" 0; 2> & bzpopmin z 0; set z 1; del z; multi; zadd z 2 b; zadd z 1.5 a; exec
    2> & blmpop 0 1 n left count 2; rename l n; bzmpop 0 1 z min; xadd s 1-1 f v; 2> & xread block 0 streams s t $ $; xadd t 5-1 f v; xread block 10 streams s $`,
  consumers: `xgroup create s g $ mkstream; 3> & xreadgroup group g a block 0 streams s >; 2> & xreadgroup group g b count 1 block 0 streams s >
    xtrim s maxlen 5; xadd s 1-1 f v; xadd s 2-1 f v; xpending s g`,
  streams: `xgroup create s g $ mkstream; xreadgroup group g a streams s >; 2> & xreadgroup group g a block 0 streams s >; xadd s 1-1 f v; xadd s 2-1 f v; xadd s 3-1 f v; xadd s 4-1 f v
    xreadgroup group g b count 5 streams s >; xpending s g; xpending s g idle 100000 - + 10; xclaim s g c 100000 1-1; xclaim s g c 0 1-1 idle 200000; xclaim s g d 100000 1-1 2-1 justid
    xdel s 2-1; xreadgroup group g b streams s 0; xautoclaim s g e 100000 0; xautoclaim s g e 0 0 count 2; xautoclaim s g e 0 4-1 justid; xautoclaim s none e 0 0; xack s g 1-1; xpending s g
    xreadgroup group none a streams s >; xinfo groups s; xadd s 9000000000000-5 f v; xadd s maxlen = 1 * f *; xadd none nomkstream * f v; 2> & xreadgroup group g a block 0 streams s >`,
}

function parse(text: string) {
  return text.split(/; |\n/).map((line) => {
    const words = (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replace(/^"|"$/g, '').replaceAll('\\n', '\n'))
    const connection = words[0]?.endsWith('>') ? Number.parseInt(words.shift() as string, 10) - 1 : 0
    return { connection, waits: words[0] !== '&', words: words.filter((word) => word !== '&') }
  })
}

// The server adds a script's position to its errors, and Valkey has its own words for a nested MULTI.
const normalize = (text: string) =>
  text.replace(/ script: (\w+, )?on @user_\w+:\d+\./g, '').replace(/Command 'multi' not allowed.*/, 'MULTI calls can not be nested')

interface Client {
  send(words: string[]): Promise<unknown>
  listen(log: unknown[]): Promise<void>
  close(): void
}
type OpenClient = (node: Untyped, url: string, version: number) => Promise<Client>

const clients: Record<'ioredis' | 'node-redis', OpenClient> = {
  ioredis: async (node, url, protocol) => {
    const redis = new node.Redis(url, { protocol })
    await redis.ping()
    const listen = async (log: unknown[]) => {
      redis.on('message', (...event: unknown[]) => log.push(event)).on('pmessage', (...event: unknown[]) => log.push(event))
      log.push(await redis.subscribe('news', 'other'), await redis.psubscribe('n[a-f]w?', 'x.*'))
    }
    return { send: (words) => redis.call(...words), listen, close: () => redis.disconnect() }
  },
  'node-redis': async (node, url, RESP) => {
    const redis = await node.createClient({ url, RESP }).connect()
    const listen = async (log: unknown[]) => {
      await redis.subscribe(['news', 'other'], (...event: unknown[]) => log.push(event))
      await redis.pSubscribe(['n[a-f]w?', 'x.*'], (...event: unknown[]) => log.push(event))
    }
    return { send: (words) => redis.sendCommand(words), listen, close: () => redis.destroy() }
  },
}

async function converse(node: Untyped, url: string, open: OpenClient, version: number, text: string) {
  const connections: [Client, Client, Client] = [
    await open(node, url, version),
    await open(node, url, version),
    await open(node, url, version),
  ]
  const log = []
  for (const { connection, waits, words } of parse(text)) {
    const reply = (connections[connection] as Client).send(words).catch((error) => `error: ${normalize(error.message)}`)
    log.push(reply.then((value) => `${words.join(' ')} -> ${JSON.stringify(value)}`))
    if (waits) await reply
    // A command that the server has read before this round trip has blocked by its end.
    else await node.sleep(20).then(() => connections[0].send(['ping']))
  }
  const replies = await Promise.all(log)
  for (const { close } of connections) close()
  return replies
}

/** Returns the bytes that answer a pipeline. */
async function pipe(node: Untyped, url: string, version: number, text: string) {
  const { hostname, port } = new URL(url)
  const socket = node.connect(Number(port || 6379), hostname)
  const lines = parse(`hello ${version}; echo start; ${text}; quit`)
  socket.write(Buffer.concat(lines.map(({ words: [name = '', ...args] }) => encodeRequest(name, args))))
  let received = ''
  for await (const chunk of socket) received += chunk
  return normalize(received.slice(received.indexOf('start'))).split('\r\n')
}

for (const product of Object.keys(redisProducts))
  describeServer(product, (locate) => {
    async function compare(talk: (node: Untyped, url: string) => Promise<unknown[]>) {
      const admin = new Redis(locate(0))
      await admin.flushdb().finally(() => admin.disconnect())
      const direct = await talk({ Redis, createClient, connect, sleep }, locate(0))
      expect(await runOnNode({ server: locate(1) }, (node) => talk(node, 'redis://db'))).toEqual(direct)
      expect(direct.length).toBeGreaterThan(5)
    }
    const variants = (['ioredis', 'node-redis'] as const).flatMap((client) => [2, 3].map((version) => [client, version] as const))

    for (const [topic, text] of Object.entries(conversations)) {
      it.each(variants)(`%s in RESP %i gets the server's replies on ${topic}`, (client, version) =>
        compare((node, url) => converse(node, url, clients[client], version, text)),
      )
      if (!/\d>/.test(text))
        it.each([2, 3])(`the bytes of RESP %i are the server's on ${topic}`, (version) =>
          compare((node, url) => pipe(node, url, version, text)),
        )
    }

    it.each([2, 3])("the bytes of RESP %i are the server's on the state of a connection", (version) => {
      const text = `client getname; client setname me; client getname; select x; unsubscribe; subscribe a b; psubscribe p*; ssubscribe s; ping; get a; unsubscribe a; punsubscribe; sunsubscribe
        unsubscribe; multi; multi; discard; blpop l 0.01; xread block 1 streams s $; xgroup create s g $ mkstream; xreadgroup group g c streams s >; hello 4; reset; get a`
      return compare((node, url) => pipe(node, url, version, text))
    })

    it.each(variants)("%s in RESP %i gets the server's messages", (client, version) =>
      compare(async (node, url) => {
        const [listener, speaker] = [await clients[client](node, url, version), await clients[client](node, url, version)]
        const [heard, replies]: [unknown[], unknown[]] = [[], []]
        await listener.listen(heard)
        const text = `publish news 1; publish xyz 2; publish x.z 3; eval "return redis.call('publish', 'newt', 4)" 0; multi; publish other 5; exec; pubsub numsub news none; pubsub numpat; pubsub channels o*`
        for (const { words } of parse(text)) replies.push(await speaker.send(words))
        await listener.send(['ping'])
        for (const { close } of [listener, speaker]) close()
        return [...heard, ...replies]
      }),
    )
  })

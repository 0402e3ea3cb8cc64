/** Tests the replicas of Redis: against a real one whose stream is held back, and under the faults of a cluster. */
import { createHash } from 'node:crypto'
import { Redis } from 'ioredis'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { redisRemedy } from '../../servers/redis/redis-server.ts'
import type { Untyped } from '../disk.ts'
import { createProject } from '../testing/project.ts'
import { followScenario, openRealPair, openSimulatedPair } from './testing/redis-pairs.ts'
import { describeServer, redisProducts, runOnNode } from './testing/redis-servers.ts'

const library = `"#!lua name=lib\\nredis.register_function('put', function(k) return redis.call('incr', k[1]) end) redis.register_function{function_name = 'see', flags = {'no-writes'}, callback = function(k) return redis.call('get', k[1]) end}"`
const writer = '#!lua\nreturn 1'

/** The scenarios of `followScenario`. The last one ends the replication. */
const scenarios: Readonly<Record<string, string>> = {
  prefixes: `set a 1; incr a; setnx a 9; del none; rename a b; r> mget a b; apply 1; r> mget a b; r> dbsize; apply 2; r> mget a b; mget a b; r> keys *; apply 5; r> keys *; r> randomkey
    multi; set c 1; del b; exec; eval "redis.call('incr', 'c') redis.call('set', 'd', 1)" 0; r> mget b c d; apply 9; r> mget b c d; apply 10; r> mget b c d; flushdb; r> exists c d; dbsize`,
  collections: `hset h b 1 a 2; sadd s 3 1 2; zadd z 1 a 2 b; rpush l 2 1; mset w1 x w2 y; pfadd p a b; apply 6; hdel h b; srem s 1 2 3; zincrby z 5 a; lpop l; set w1 new; pfadd p c
    r> hgetall h; r> smembers s; r> zrange z 0 -1 withscores; r> zunion 2 z s withscores; r> sort_ro l get w*; r> pfcount p; r> type s; r> object encoding s; r> sscan s 0; hgetall h; type s`,
  deadlines: `set a 1 ex 1000; set b 1 px 50; set c 1 px 50; set d 1; apply 4; persist a; persist b; pexpire d 50; sleep 60; r> mget a b c d; mget a b c d; r> ttl b; r> exists b c; r> keys [bc]
    r> eval "return redis.call('ttl', 'a') > 900" 0; ttl a; apply 7; r> mget a c d; r> ttl a`,
  pops: `q> & blpop l 0; rpush l a b; r> lrange l 0 -1; lpush l c; apply 1; r> lrange l 0 -1; apply 2; r> lrange l 0 -1`,
  streams: `xadd s 1-1 f v; xgroup create s g 0; xreadgroup group g a streams s >; xack s g 1-1; xadd s 2-1 f v; apply 1; r> xinfo groups s; s> & xread block 0 streams s $; apply 3; r> xpending s g
    r> xread block 20 streams s $; r> xrange s - +; apply 4; r> xpending s g; apply 5; r> xlen s`,
  writes: `set a 1; apply 1; r> set a 2; r> set; r> del none; r> blpop l 0; r> getex a; r> sort l; r> flushall; r> xgroup create s g $; r> xreadgroup group g a streams s >; r> function flush; r> wait 0 0; r> readonly
    r> multi; r> get a; r> incr a; r> exec; incr a; r> multi; r> get a; r> eval "return redis.call('del', 'a')" 0; r> ttl a; r> exec`,
  scripts: `set a 1; function load ${library}; fcall put 1 a; r> fcall see 1 a; apply 2; r> fcall see 1 a; r> fcall_ro see 1 a; r> fcall put 1 a; r> fcall_ro put 1 a; function flush; r> fcall see 1 a
    r> eval "return redis.call('get', 'a')" 0; r> eval "return redis.pcall('set', 'a', 5)" 0; r> eval "redis.call('expire', 'a', 5)" 0; r> eval_ro "return redis.call('del', 'a')" 0
    r> eval "#!lua flags=no-writes\\nreturn redis.call('get', 'a')" 0; r> eval "#!lua\\nreturn 1" 0; r> script load "#!lua\\nreturn 1"; r> evalsha ${createHash('sha1').update(writer).digest('hex')} 0
    script load "return 7"; apply 16; r> evalsha 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 0; r> fcall see 1 a`,
  messages: `s> subscribe news; publish news 1; eval "redis.call('set', 'a', 1) return redis.call('publish', 'news', 2)" 0; r> publish news own; s> ping; apply 1; s> ping; apply 2; s> ping; s> unsubscribe`,
  watches: `set a 1; watch a; r> get a; multi; incr a; exec; watch a; q> incr a; r> get a; multi; incr a; exec; watch a; r> keys *; q> del a; multi; ping; exec`,
  waits: `wait 1 0; wait 2 20; wait x 0; wait 1 -1; set a 1; wait 1 20; wait 0 0; multi; wait 1 0; exec; eval "return redis.pcall('wait', 2, 0)" 0; q> set a 1; q> wait 1 20; & wait 1 0; & get a; apply 6`,
  failover: `set a 1 ex 1000; rpush l x; set brief 1 px 50; apply 3; del a; rpush l y; set b 1; persist brief; function load ${library}; failover; mget a b; lrange l 0 -1; fcall see 1 a
    eval "return redis.call('ttl', 'a') > 900" 0; sleep 60; get brief; incr a`,
}

for (const [product, program] of Object.entries(redisProducts))
  describeServer(product, (locate) => {
    it("gives the replies of a real replica, on a user's server, and leaves nothing there", async () => {
      const [real, simulated] = [await openRealPair(program as string), await openSimulatedPair(locate(0))]
      for (const [topic, text] of Object.entries(scenarios))
        expect.soft(await followScenario(simulated, text), topic).toEqual(await followScenario(real, text))
      await simulated.relay.close()
      const redis = new Redis(locate(0))
      expect(await redis.keys('*').finally(() => redis.disconnect())).toEqual([])
    })

    it('makes a commit of each request that has changed something, and of no other', async () => {
      const pair = await openSimulatedPair(locate(1))
      const fill = `eval "for i = 1, 600 do redis.call('sadd', 's', 'm' .. i) end" 0`
      const idle = `sadd s m1; sadd s m2; pfcount p; pfadd p a; xreadgroup group g a streams x >; set s 1 nx; lpop none; incr s; multi; set t 1; del t; exec; sleep 20; get e`
      const replies = await followScenario(
        pair,
        `${fill}; pfadd p a; xgroup create x g $ mkstream; xgroup createconsumer x g a; set e 1 px 10; ${idle}; q> & blpop l 0; rpush l a`,
      )
      const commits = pair.relay.takeCommits().map(({ requests }) => requests[0]?.describe()?.shown.replace(/ .*/, ''))
      expect(commits, String(replies)).toEqual(['EVAL', 'PFADD', 'XGROUP', 'XGROUP', 'SET', 'RPUSH', 'BLPOP'])
    })

    it("keeps another client's value while a replica reads the key, and in a failover", async () => {
      const [pair, other] = [await openSimulatedPair(locate(3)), new Redis(locate(3))]
      onTestFinished(() => other.disconnect())
      await followScenario(pair, 'set a 1; apply 1; set a 2')
      await other.set('a', 'theirs')
      const replies: string[] = []
      await pair.connect(true, (bytes) => replies.push(String(bytes)))(['get', 'a'], false)
      await expect(pair.failover()).rejects.toThrow('another client has written the key a')
      await pair.relay.close()
      expect([replies, await other.get('a'), await other.dbsize()]).toEqual([['$1\r\n1\r\n'], 'theirs', 1])
    })

    it('answers WAIT without a replica after its timeout', async () => {
      const seen = await runOnNode({ server: locate(2) }, async (node) => {
        const start = Date.now()
        return [await new node.Redis('redis://db').wait(1, 60_000), Math.round((Date.now() - start) / 1000)]
      })
      expect(seen).toEqual([0, 60])
    })
  })

describe.skipIf(redisProducts.Redis === null)(`on a private server${redisProducts.Redis === null ? ` (${redisRemedy})` : ''}`, () => {
  it('tells the roles and offsets of the simulation, and counts only the replicas that run', async () => {
    const pair = await openSimulatedPair(undefined)
    const replies = await followScenario(pair, 'set a 1; set a 2; apply 1; role; r> role; r> hello; info replication; r> info replication')
    expect(replies.slice(2)).toEqual([
      'role -> ["master",2,[["replica","6379","1"]]]',
      'r> role -> ["slave","db",6379,"connected",1]',
      expect.stringContaining('"role","replica"'),
      expect.stringMatching(/role:master.*connected_slaves:1.*slave0:ip=replica,port=6379,state=online,offset=1,.*master_repl_offset:2/),
      expect.stringMatching(/role:slave.*master_host:db.*master_link_status:up.*slave_repl_offset:1/),
    ])
    expect(await followScenario(pair, 'stop; wait 1 10; role')).toEqual(['wait 1 10 -> 0', 'role -> ["master",0,[]]'])
  })

  it('gives a hash that has been large the same order on every server', async () => {
    const text = `hset h e 1 d 1 c 1 b 1 a ${'x'.repeat(99)}; hset h a 1; apply 2; del h; r> hkeys h; failover; hkeys h`
    const replies = await followScenario(await openSimulatedPair(undefined), text)
    expect(replies.slice(-2)).toEqual(['r> hkeys h -> ["a","b","c","d","e"]', 'hkeys h -> ["a","b","c","d","e"]'])
  })

  it('refuses WATCH on a replica', async () => {
    await expect(followScenario(await openSimulatedPair(undefined), 'r> watch a')).rejects.toThrow('a node sent WATCH to a replica')
  })

  const service = `import { Redis } from 'ioredis'
    export const redis = new Redis('redis://db', { autoResendUnfulfilledCommands: false, commandTimeout: 5000 }).on('error', () => {})`

  function describeService(options: Partial<ClusterProgramOptions>): ClusterProgramOptions {
    const entry = createProject({ 'service.mjs': service })('service.mjs')
    const programs = { service: { entry, count: 2 }, db: { server: 'redis' }, replica: { replicaOf: 'db' } }
    return { programs, timeMs: 3_600_000, quiet: true, ...options }
  }

  it('gives a lock two holders after a failover, and not without one', async () => {
    const options: Partial<ClusterProgramOptions> = {
      calls: {
        lock: {
          nodes: 'service',
          run: (node, id) => node.redis.set(`lock:${id >> 1}`, id, 'PX', 1e8, 'NX').then((won: unknown) => won && id >> 1),
        },
      },
      always: {
        oneHolder(_, history) {
          const locks = history.filter(({ type, value }) => type === 'ok' && value !== null).map(({ value }) => value)
          return new Set(locks).size === locks.length
        },
      },
    }
    const check = checkCluster(describeService({ ...options, faults: ['lag', 'failover'], runs: 500 }))
    await expect(check).rejects.toMatchObject({ property: 'oneHolder', message: expect.stringMatching(/SET lock:\d+/) })
    await checkCluster(describeService({ ...options, faults: ['lag', 'crash'], runs: 20 }))
  })

  it('observes a replica at its own position and date', async () => {
    const seen = new Set<string>()
    const entry = createProject({
      'app.mjs': `import { Redis } from 'ioredis'\nnew Redis('redis://db').set('a', 1, 'PX', 2000)\nsetInterval(() => {}, 1000)`,
    })('app.mjs')
    const observe = (redis: Redis): Promise<unknown> => redis.exists('a')
    const record = ({ db, replica }: Untyped): boolean => seen.add(`${db[0]?.state} ${replica[0]?.state}`).size > 0
    const programs = { app: { entry }, db: { server: 'redis', observe }, replica: { replicaOf: 'db', observe } }
    const ends = ({ replica }: Untyped): boolean => seen.has('1 1') && replica[0].state === 0
    await checkCluster({ programs, always: { record }, eventually: { ends }, faults: [], runs: 1, quiet: true })
    expect([...seen].filter((states) => !states.includes('undefined'))).toEqual(['0 0', '1 0', '1 1'])
  })
})

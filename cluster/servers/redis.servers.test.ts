/** Tests Redis as a node: its clock, its randomness, its crashes, the search, and the safety of a user's server. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { Redis } from 'ioredis'
import { expect, it, onTestFinished } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import { counter } from '../../properties/index.ts'
import { RedisRequestSplitter } from '../../servers/relay/redis/requests.ts'
import { encodeValue } from '../../servers/wire/resp.ts'
import type { Untyped } from '../disk.ts'
import { epochMs } from '../engine/simulator.ts'
import type { ClusterProgram } from '../programs/options.ts'
import { createProject } from '../testing/project.ts'
import { describeServer, redisProducts, runOnNode } from './testing/redis-servers.ts'

const hourMs = 3_600_000

const sortNames = (names: string[]): string[] => names.toSorted()

function connect(url: string): Redis {
  const redis = new Redis(url)
  onTestFinished(() => redis.disconnect())
  return redis
}

function runWithClient<T>(db: ClusterProgram, body: (redis: Untyped, node: Untyped) => Promise<T>): Promise<T> {
  return runOnNode(db, (node) => body(new node.Redis('redis://db'), node))
}

const service = `
import { randomUUID } from 'node:crypto'
import { Redis } from 'ioredis'
const connect = () => new Redis('redis://db', { autoResendUnfulfilledCommands: false, commandTimeout: 5000 }).on('error', () => {})
const redis = connect()
const guarded = (code) => "if redis.call('get', 'lock') == ARGV[1] then " + code + " return 1 end"
export const read = async () => Number(await redis.get('n'))
const increments = {
  'reads and writes': async () => redis.set('n', (await read()) + 1),
  INCR: () => redis.incr('n'),
  async locks() {
    while (!(await redis.set('lock', 1, 'PX', 500, 'NX'))) await new Promise((resolve) => setTimeout(resolve, 200))
    await redis.set('n', (await read()) + 1)
    await redis.del('lock')
  },
  async 'locks with a token'() {
    const token = randomUUID()
    while (!(await redis.set('lock', token, 'PX', 500, 'NX'))) await new Promise((resolve) => setTimeout(resolve, 200))
    if (!(await redis.eval(guarded("redis.call('set', 'n', ARGV[2]) redis.call('del', 'lock')"), 0, token, (await read()) + 1))) throw new Error('lost')
  },
}
export const increment = async () => void (await increments[process.env.HOW]())`

function describeService(server: string, how: string): ClusterProgramOptions {
  const entry = createProject({ 'service.mjs': service })('service.mjs')
  return {
    programs: { service: { entry, count: 2, env: { HOW: how } }, db: { server } },
    calls: { increment: { nodes: 'service', run: (node) => node.increment() }, read: { nodes: 'service', run: (node) => node.read() } },
    linearizable: counter,
    timeMs: hourMs,
    quiet: true,
  }
}

/** Makes runs without faults of a program whose function `main` gets a client, and returns the result of each. */
async function collectResults(db: ClusterProgram, main: string, options: Partial<ClusterProgramOptions> = {}) {
  const entry = createProject({
    'app.mjs': `import { Redis } from 'ioredis'
      import { createClient } from 'redis'
      export const seen = {}
      setInterval(() => {}, 10_000)
      ;(${main})(new Redis('redis://db')).then((result) => { seen.result = JSON.stringify(result ?? null) })`,
  })('app.mjs')
  const results = new Set<string>()
  const ends = ({ app }: Untyped): boolean => app[0].seen.result !== undefined && results.add(app[0].seen.result).size > 0
  const programs = { app: { entry }, db }
  const { warnings } = await checkCluster({ programs, eventually: { ends }, faults: [], runs: 20, timeMs: hourMs, quiet: true, ...options })
  return { results: [...results].map((text) => JSON.parse(text)), warnings }
}

/** Starts a check in another process, which stops after its first run until its input ends. */
async function startOtherCheck(url: string) {
  const locateFile = createProject({
    'app.mjs': "import { Redis } from 'ioredis'\nnew Redis('redis://db').on('error', () => {}).set('a', 1).catch(() => {})",
    'check.mjs': `import { checkCluster } from '${new URL('../../api/cluster.ts', import.meta.url)}'
      let runs = 0
      const ended = new Promise((resolve) => process.stdin.on('end', resolve).resume())
      const beforeRun = () => ++runs === 2 && (console.log('waiting'), ended)
      const programs = { app: { entry: './app.mjs' }, db: { server: process.argv[2] } }
      await checkCluster({ programs, always: { holds: () => true }, faults: [], runs: 2, beforeRun, quiet: true })`,
  })
  const child = spawn(process.execPath, ['--import', 'tsx', 'check.mjs', url], { cwd: locateFile('.'), stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  return child
}

/** Returns a URL that leads to a server through a proxy, and a function that ends the proxy. */
async function createProxy(url: string): Promise<{ url: string; cut(): void }> {
  const sockets: Socket[] = []
  const proxy = createServer((near) => {
    const far = createConnection(Number(new URL(url).port), '127.0.0.1')
    for (const socket of [near, far]) sockets.push(socket.setNoDelay().on('error', () => {}))
    near.pipe(far).pipe(near)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const cut = (): void => {
    proxy.close()
    for (const socket of sockets) socket.destroy()
  }
  onTestFinished(cut)
  return { url: url.replace(/:\d+\//, `:${(proxy.address() as AddressInfo).port}/`), cut }
}

it('shows a script by its name, and matches neither its loading, its absence nor the commands of MULTI', () => {
  const source = '--[[\n  Take a job.\n]]\nreturn  1'
  const digest = (text: string): string => createHash('sha1').update(text).digest('hex')
  const call = ['evalsha', digest(source), '1', 'jobs', 'a b']
  const requests = [
    ['hello', '3', 'auth', 'me', 'secret'],
    call,
    ['script', 'load', source],
    call,
    ['multi'],
    ['incr', 'n'],
    call,
    ['exec'],
  ]
  const split = new RedisRequestSplitter(new Map()).split(Buffer.concat(requests.map((words) => encodeValue(words))))
  const [shown, code] = ['EVAL "Take a job." jobs "a b"', '--[[ Take a job. ]] return 1']
  expect(split.map((request) => request.describe())).toEqual([
    undefined,
    expect.objectContaining({ isUnknown: true }),
    undefined,
    { shown, code },
    ...Array(3),
    { shown: `MULTI; INCR n; ${shown}; EXEC`, code: `MULTI; INCR n; ${code}; EXEC` },
  ])
})

for (const product of Object.keys(redisProducts))
  describeServer(product, (locate) => {
    it('ends times to live in virtual time, also those that scripts have set or keys have inherited', async () => {
      const seen = await runWithClient({ server: locate(0) }, async (redis, { sleep }) => {
        await redis.multi().set('a', 1, 'EX', 3600).setex('b', 7200, 1).setex('kept', 1, 1).persist('kept').rename('b', 'c').exec()
        await redis.eval("redis.call('sadd', 'd', 1) redis.call('pexpireat', 'd', redis.call('time')[1] * 1000 + ARGV[1])", 0, hourMs)
        await redis.restore('e', hourMs, await redis.dumpBuffer('a'))
        const seen = []
        for (const ms of [hourMs - 5000, 10_000, hourMs])
          seen.push(await sleep(ms).then(() => Promise.all([redis.keys('*').then(sortNames), redis.ttl('c')])))
        return [...seen, Math.abs((await redis.time())[0] * 1000 - Date.now()) < 1100]
      })
      expect(seen).toEqual([[['a', 'c', 'd', 'e', 'kept'], 3605], [['c', 'kept'], 3595], [['kept'], -2], true])
    })

    if (product === 'Valkey')
      it('ends the fields of a hash in virtual time', async () => {
        const seen = await runWithClient({ server: locate(0) }, async (redis, { sleep }) => {
          await redis.call('hsetex', 'h', 'ex', 100, 'fields', 2, 'a', 1, 'b', 2)
          await redis.eval("redis.call('hexpire', 'h', 200, 'fields', 1, 'b')", 0)
          await sleep(150_000)
          return [
            await redis.hkeys('h'),
            await redis.call('httl', 'h', 'fields', 1, 'b'),
            await sleep(51_000).then(() => redis.exists('h')),
          ]
        })
        expect(seen).toEqual([['b'], [50], 0])
      })

    it('announces an expired key at its deadline, and aborts the transaction that watches it', async () => {
      const seen = await runWithClient({ server: locate(3) }, async (redis) => {
        const listener = redis.duplicate()
        await listener.subscribe('__keyevent@0__:expired')
        await redis.set('a', 1, 'PX', hourMs)
        await redis.watch('a')
        const start = Date.now()
        return [await once(listener, 'message'), Math.round((Date.now() - start) / 1000), await redis.multi().incr('n').exec()]
      })
      expect(seen).toEqual([['__keyevent@0__:expired', 'a'], 3600, null])
    })

    it.each([
      ['', 0],
      ['K', 0],
      ['Kx', 0],
      ['Ex', 1],
    ])('follows a node that sets notify-keyspace-events to "%s"', async (events, count) => {
      const heard = await runWithClient({ server: locate(3) }, async (redis, { sleep }) => {
        const [listener, heard]: [Untyped, string[]] = [redis.duplicate(), []]
        await redis.config('SET', 'notify-keyspace-events', events)
        await listener.on('message', (_: string, key: string) => heard.push(key)).subscribe('__keyevent@0__:expired')
        await redis.set('a', 1, 'PX', 100)
        return sleep(1000).then(() => heard)
      })
      expect(heard).toHaveLength(count)
    })

    it('times out a blocked command, and measures the IDs and idle times of a stream, in virtual time', async () => {
      const seen = await runWithClient({ server: locate(0) }, async (redis) => {
        await redis.xgroup('CREATE', 's', 'g', '$', 'MKSTREAM')
        const id = await redis.xadd('s', '*', 'f', 'v')
        await redis.xreadgroup('GROUP', 'g', 'ann', 'STREAMS', 's', '>')
        const claim = async (): Promise<number> => (await redis.xautoclaim('s', 'g', 'bob', hourMs, 0))[1].length
        const seen = [Math.round((Number.parseInt(id, 10) - epochMs) / 1000), await claim(), await redis.blpop('l', 3601)]
        const idle = [(await redis.xpending('s', 'g', '-', '+', 1))[0][2], (await redis.xinfo('CONSUMERS', 's', 'g'))[0][5]]
        return [...seen, ...idle.map((ms) => Math.round(ms / 1000)), await claim(), await redis.xclaim('s', 'g', 'ann', 1000, id)]
      })
      expect(seen).toEqual([0, 0, null, 3601, 3601, 1, []])
    })

    it('keeps data, deadlines and functions in a crash, and loses connections and scripts', async () => {
      const crash = {
        kind: 'crash',
        node: 1,
        atMs: 1000,
        durationMs: 500,
        effects: 0,
        lagMs: 0,
        links: 'all',
        offset: 0,
        direction: 'both',
        rate: 1,
        amountMs: 0,
      } as const
      const body = async ({ Redis: Client, sleep }: Untyped): Promise<unknown[]> => {
        const redis = new Client('redis://db').on('error', () => {})
        const digest = await redis.script('LOAD', 'return 1')
        await redis.function('LOAD', "#!lua name=lib\nredis.register_function('f', function() return redis.call('ttl', 'a') end)")
        await redis.set('a', 1, 'EX', 100)
        await Promise.all([new Promise((resolve) => redis.once('close', resolve)), sleep(10_000)])
        return [await redis.fcall('f', 0), await redis.evalsha(digest, 0).catch(String)]
      }
      expect(await runOnNode({ server: locate(0) }, body, [crash])).toEqual([90, expect.stringContaining('NOSCRIPT')])
    })

    const draw = async (redis: Untyped): Promise<unknown[]> => {
      const names = Array.from({ length: 600 }, (_, i) => `m${i}`)
      const pairs = names.flatMap((name, i) => [name, i])
      await redis.multi().sadd('s', names).hset('h', pairs).mset(pairs).zadd('z', pairs.toReversed()).exec()
      const commands =
        'time,time,spop s 3,srandmember s -3,randomkey,hrandfield h 3,zrandmember z,keys *,scan 0,smembers s,sunion s,hgetall h,hvals h,hscan h 0,zscan z 0,sscan s 0'
      const replies = commands.split(',').map((command) => redis.call(...command.split(' ')))
      const script = "redis.setresp(3) return {math.random(1e6), redis.call('spop', 's'), redis.call('hgetall', 'h')}"
      return Promise.all([...replies, redis.eval(script, 0), redis.eval(script, 0)])
    }

    it('gives the same random replies on another server', async () => {
      const replies = (await runWithClient({ server: locate(0) }, draw)) as unknown[][]
      expect(await runWithClient({ server: 'redis' }, draw).then((other) => other.slice(0, -2))).toEqual(replies.slice(0, -2))
      expect(await runWithClient({ server: locate(1) }, draw)).toEqual(replies)
      expect(replies.at(-1)?.[0]).not.toBe(replies.at(-2)?.[0])
    })

    it('pages, empties, repeats and orders scans by the seed, and misses nothing that stays while others come and go', async () => {
      const main = `async (redis) => {
        const names = Array.from({ length: 600 }, (_, i) => 'm' + i)
        const pairs = names.flatMap((name) => [name, 1])
        await redis.multi().mset(pairs).sadd('s', names).hset('h', pairs).zadd('z', pairs.toReversed()).exec()
        const scans = []
        for (const words of [['scan'], ['sscan', 's'], ['hscan', 'h'], ['zscan', 'z']]) {
          const pages = []
          let cursor = '0'
          do {
            const page = await redis.call(...words, cursor, 'MATCH', 'm*', 'COUNT', 100)
            const [gone, added] = [names.pop(), 'm+' + names.length]
            await redis.multi().del(gone).srem('s', gone).hdel('h', gone).zrem('z', gone).set(added, 1).exec()
            cursor = page[0]
            pages.push(page[1].filter((item) => item !== '1'))
          } while (cursor !== '0')
          const all = new Set(pages.flat())
          const hasEmptyPage = pages.slice(0, -1).some((page) => page.length === 0)
          scans.push({ isWhole: names.every((name) => all.has(name)), isPaged: pages.length > 2, hasEmptyPage, repeats: all.size < pages.flat().length })
        }
        return { scans, firsts: [(await redis.keys('m?'))[0], (await redis.smembers('s'))[0], (await redis.hkeys('h'))[0]] }
      }`
      const { results } = await collectResults({ server: locate(0) }, main)
      for (const i of [0, 1, 2, 3]) {
        const list = (fact: string): unknown[] => [...new Set(results.map(({ scans }) => scans[i][fact]))].sort()
        expect(['isWhole', 'isPaged', 'hasEmptyPage', 'repeats'].map(list)).toEqual([[true], [true], [false, true], [false, true]])
      }
      for (const i of [0, 1, 2]) expect(new Set(results.map(({ firsts }) => firsts[i])).size).toBeGreaterThan(3)
    })

    it('repeats no member of a set that stays as it is', async () => {
      const main = `async (redis) => {
        await redis.sadd('s', Array.from({ length: 300 }, (_, i) => 'm' + i))
        return (await redis.sscanStream('s', { count: 50 }).toArray()).flat().length
      }`
      expect((await collectResults({ server: locate(0) }, main, { runs: 10 })).results).toEqual([300])
    })

    it('lets the iterators of ioredis and node-redis find every key', async () => {
      const main = `async (redis) => {
        await redis.mset(Array.from({ length: 50 }, (_, i) => ['k' + i, 1]).flat())
        const other = await createClient({ url: 'redis://db' }).connect()
        const found = [new Set(), new Set()]
        for (const [i, pages] of [redis.scanStream(), other.scanIterator()].entries())
          for await (const page of pages) for (const key of page) found[i].add(key)
        return found.map(({ size }) => size)
      }`
      expect((await collectResults({ server: locate(0) }, main, { runs: 10 })).results).toEqual([[50, 50]])
    })

    it('gives prepare and observe sorted and whole scans', async () => {
      const names = Array.from({ length: 50 }, (_, i) => `k${i}`).sort()
      const seen = new Set<string>()
      const observe = async (redis: Redis): Promise<void> => void seen.add(String(await redis.scan(0)))
      const prepare = async (url: string): Promise<void> => {
        const redis = new Redis(url)
        await redis.mset(names.flatMap((name) => [name, 1]))
        await observe(redis).then(() => redis.quit())
      }
      await collectResults({ server: locate(0), prepare, observe }, 'async () => {}', { runs: 3 })
      expect([...seen]).toEqual([`0,${names}`])
    })

    it('restores the keys that any kind of write has changed, and leaves the others alone', async () => {
      const prepare = async (url: string): Promise<void> => {
        const redis = new Redis(url)
        await redis.multi().mset('idle', 1, 'a', 1, 'b', 2).rpush('l', 2, 1).set('brief', 1, 'PX', 1).zadd('z', 1, 'm').exec()
        await redis.quit()
      }
      const main = `async (redis) => {
        const before = [(await redis.keys('*')).sort(), await redis.mget('a', 'b'), await redis.lrange('l', 0, -1), await redis.zcard('z')]
        await redis.multi().rename('a', 'c').sort('l', 'STORE', 'sorted').zunionstore('u', 1, 'z').xgroup('CREATE', 's', 'g', '$', 'MKSTREAM').exec()
        await redis.eval("redis.call('incr', 'b') redis.call('lmove', 'l', 'm', 'left', 'left') redis.call('mset', 1, 1, 2, 2)", 0)
        await redis.bzmpop(0, 1, 'z', 'MIN')
        return before.map((one) => (Array.isArray(one) ? one.filter((name) => name !== 'brief') : one))
      }`
      const watcher = connect(locate(0))
      let runs = 0
      let reply: unknown
      const beforeRun = async (): Promise<void> => {
        if (++runs === 2) await watcher.watch('idle')
        if (runs === 4) reply = await watcher.multi().exists('brief').exec()
      }
      const { results } = await collectResults({ server: locate(0), prepare }, main, { runs: 4, beforeRun })
      expect(results).toEqual([[['a', 'b', 'idle', 'l', 'z'], ['1', '2'], ['2', '1'], 1]])
      expect([reply, await watcher.dbsize()]).toEqual([[[null, 0]], 0])
    })

    it('hides, keeps and reports a key that another client writes during the only run', async () => {
      const other = connect(locate(8))
      const main = "async (redis) => [await redis.set('a', 1), await redis.keys('*'), await redis.flushall(), await redis.dbsize()]"
      const db = { server: locate(8), observe: () => other.set('theirs', 1) }
      const { results, warnings } = await collectResults(db, main, { runs: 1 })
      expect(results).toEqual([['OK', ['a'], 'OK', 0]])
      expect(warnings).toEqual([expect.stringContaining('programs.db.server: another client has written keys such as theirs')])
      expect(await other.keys('*')).toEqual(['theirs'])
    })

    it.each(["del('a', 'theirs')", "set('theirs', 2, 'EX', 5)", `eval("redis.pcall('del', 'a', 'theirs')", 0)`])(
      "refuses %s on another client's key",
      async (call) => {
        const other = connect(locate(9))
        const check = collectResults({ server: locate(9) }, `(redis) => redis.${call}`, { beforeRun: () => other.set('theirs', 1) })
        await expect(check).rejects.toThrow('another client has written the key theirs')
        expect([await other.getdel('theirs'), await other.dbsize()]).toEqual(['1', 0])
      },
    )

    const prepareKeys = async (url: string): Promise<void> => {
      const redis = new Redis(url)
      await redis.multi().set('text', 1).rpush('list', 1).sadd('set', 'a').hset('hash', 'f', 1).zadd('zset', 1, 'a').exec()
      await redis.multi().xadd('stream', '1-1', 'f', 1).set('timed', 1, 'EX', 1000).exec()
      await redis.quit()
    }

    it.each([1, 3])("keeps and reports another client's changes to the keys of prepare before run %i of 3", async (run) => {
      const other = connect(locate(11))
      let runs = 0
      const changes = other.multi().set('text', 2).rpush('list', 2).sadd('set', 'b').hset('hash', 'f', 2).zadd('zset', 2, 'a')
      const beforeRun = () => ++runs === run && changes.xgroup('CREATE', 'stream', 'g', '$').persist('timed').exec()
      const { warnings } = await collectResults({ server: locate(11), prepare: prepareKeys }, 'async () => {}', { runs: 3, beforeRun })
      expect(warnings).toEqual([expect.stringContaining('another client has written keys such as')])
      expect([sortNames(await other.keys('*')), await other.get('text')]).toEqual([
        ['hash', 'list', 'set', 'stream', 'text', 'timed', 'zset'],
        '2',
      ])
      await other.flushdb()
    })

    it("names another client's change in the report of a violation", async () => {
      const other = connect(locate(11))
      const more = { beforeRun: () => other.set('text', 2), always: { fails: () => false } }
      const check = collectResults({ server: locate(11), prepare: prepareKeys }, 'async () => {}', more)
      await expect(check).rejects.toThrow(/note: .*another client has written keys such as text/)
      expect([await other.getdel('text'), await other.dbsize()]).toEqual(['2', 0])
    })

    it.each([
      "incr('text')",
      "mset('a', 1, 'text', 1)",
      `eval("redis.call('del', 'text')", 0)`,
      'flushall()',
      "multi().del('text').del('text').exec()",
    ])('refuses %s after another client has changed what the node has written', async (call) => {
      const other = connect(locate(12))
      const observe = async (redis: Redis) => (await redis.get('text')) === '5' && other.set('text', 7)
      const check = collectResults({ server: locate(12), observe }, `(redis) => redis.set('text', 5).then(() => redis.${call})`)
      await expect(check).rejects.toThrow('another client has written the key text')
      expect([await other.getdel('text'), await other.dbsize()]).toEqual(['7', 0])
    })

    it("keeps another client's change to a key of the previous run", async () => {
      const other = connect(locate(13))
      let runs = 0
      const beforeRun = () => ++runs === 2 && other.set('text', 'theirs')
      const check = collectResults({ server: locate(13), prepare: prepareKeys }, "(redis) => redis.set('text', 5)", { beforeRun })
      await expect(check).rejects.toThrow('another client has written the key text')
      expect([await other.getdel('text'), await other.dbsize()]).toEqual(['theirs', 0])
    })

    it("keeps another client's change to a key that a lost check has left", async () => {
      const { url, cut } = await createProxy(locate(14))
      let runs = 0
      const check = collectResults({ server: url, prepare: prepareKeys }, 'async () => {}', { beforeRun: () => ++runs === 2 && cut() })
      await expect(check).rejects.toThrow('was lost during the check')
      const other = connect(locate(14))
      await other.rpush('list', 2)
      await expect(runOnNode({ server: locate(14) }, async () => {})).rejects.toThrow('the database has keys that belong to no check')
      expect([await other.lrange('list', 0, -1), await other.dbsize()]).toEqual([['1', '2'], 1])
    })

    it('ends the check if another client empties the database', async () => {
      const other = connect(locate(0))
      const check = collectResults({ server: locate(0) }, 'async () => {}', { beforeRun: () => other.flushdb() })
      await expect(check).rejects.toThrow('another client has deleted keys')
    })

    it('reports a lost connection, and the next check removes what has been left', async () => {
      const { url, cut } = await createProxy(locate(10))
      let runs = 0
      const check = collectResults({ server: url }, "(redis) => redis.set('a', 1)", { beforeRun: () => ++runs === 2 && cut() })
      await expect(check).rejects.toThrow(`db.server: the connection to ${url} was lost during the check`)
      const redis = connect(locate(10))
      expect(await redis.get('a')).toBe('1')
      expect(await runWithClient({ server: locate(10) }, (client) => client.get('a'))).toBe(null)
      expect(await redis.dbsize()).toBe(0)
    })

    it('begins every run with the data and the deadlines of prepare, and shows properties the result of observe', async () => {
      let prepared = 0
      const prepare = async (url: string): Promise<void> => {
        prepared++
        const redis = new Redis(url)
        await redis.multi().set('lease', 1, 'PX', 5000).set('n', 10).exec()
        await redis.quit()
      }
      const states: string[] = []
      const db = { server: locate(0), prepare, observe: async (redis: Untyped) => `${await redis.keys('*')} ${await redis.get('n')}` }
      const entry = createProject({
        'app.mjs': "import { Redis } from 'ioredis'\nsetTimeout(() => new Redis('redis://db').incr('n'), 9000)\nsetTimeout(() => {}, 7000)",
      })('app.mjs')
      const record = ({ db: [node] }: Untyped): boolean => node === undefined || states.at(-1) === node.state || states.push(node.state) > 0
      await checkCluster({
        programs: { app: { entry }, db },
        calls: { idle: () => {} },
        always: { record },
        faults: [],
        durationMs: 10_000,
        runs: 2,
        quiet: true,
      })
      expect(states.slice(0, 6)).toEqual(['lease,n 10', 'n 10', 'n 11', 'lease,n 10', 'n 10', 'n 11'])
      expect(prepared).toBe(1)
    })

    it('confines the nodes to their database and their channels, and leaves it empty', async () => {
      const [neighbour, listener] = [connect(locate(5)), connect(locate(5))]
      const heard: string[] = []
      await neighbour.set('mine', 1)
      await listener.on('message', (_, message) => heard.push(message)).subscribe('news')
      const digest = await neighbour.script('LOAD', 'return 5')
      const seen = await runWithClient({ server: locate(4) }, async (redis) => {
        await redis.select(5)
        const seen = [await redis.get('mine'), await redis.publish('news', 'node'), await redis.keys('*'), await redis.randomkey()]
        await redis.pipeline().flushall().script('FLUSH').function('FLUSH').eval("_G.redis.call('FLUSHALL')", 0).set('left', 1).exec()
        return [...seen, await redis.dbsize()]
      })
      expect(seen).toEqual([null, 0, [], null, 1])
      await neighbour.publish('news', 'last')
      await expect.poll(() => heard).toEqual(['last'])
      expect([await neighbour.getdel('mine'), await neighbour.evalsha(digest as string, 0), await connect(locate(4)).dbsize()]).toEqual([
        '1',
        5,
        0,
      ])
    })

    it.each([
      ...['swapdb 0 1', 'move a 1', 'shutdown nosave', 'monitor', 'replicaof no one'].map((line) => [
        line,
        line.replace(/ .*/, '').toUpperCase(),
      ]),
      ['copy a b db 1', 'COPY with DB'],
      ['config set maxmemory 1', 'CONFIG SET maxmemory'],
      ['info keyspace', 'INFO KEYSPACE'],
      ['client kill type normal', 'CLIENT KILL'],
      ['object idletime a', 'OBJECT IDLETIME'],
      ["eval redis.pcall('select',1) 0", 'SELECT'],
      ["eval pcall(redis.call,'swapdb',0,1) 0", 'SWAPDB'],
      ['subscribe __keyevent@0__:set', 'a subscription to __keyevent@0__:set'],
      ['get a; select 1; get a', 'commands to the databases 0 and 1'],
    ])('refuses %s by name', async (text, name) => {
      const check = runWithClient({ server: locate(0) }, (redis) =>
        Promise.all(text.split('; ').map((line) => redis.call(...line.split(' ')))),
      )
      await expect(check).rejects.toMatchObject({
        name: 'UserError',
        message: expect.stringContaining(`a node sent ${name}, which cannot`),
      })
      expect(await connect(locate(0)).dbsize()).toBe(0)
    })

    it.each(['', 'server', 'Replication cluster', 'memory', 'nothing'])('answers INFO %s with lines of the real reply', async (names) => {
      const sections = names.split(' ').filter(Boolean)
      const real = (await connect(locate(0)).info(...sections)).split('\r\n')
      const lines = (await runWithClient<string>({ server: locate(0) }, (redis) => redis.info(...sections))).split('\r\n')
      expect(lines[0]).toBe(real[0])
      expect(lines.filter((line) => !real.includes(line) && line !== 'redis_mode:standalone')).toEqual([])
    })

    it.each<[string, ClusterProgram, string]>([
      ['a prepare that throws', { prepare: () => Promise.reject(new Error('no schema')) }, 'db.prepare: no schema'],
      ['an observe that writes', { observe: (redis) => redis.incr('n').catch(() => 0) }, 'db.observe sent INCR; it may only read keys'],
      ['an observe that fails', { observe: (redis) => redis.llen() }, 'db.observe: ERR wrong number'],
    ])('reports %s', async (_, db, message) => {
      await expect(runOnNode({ server: locate(0), ...db }, async () => {})).rejects.toThrow(message)
      expect(await connect(locate(0)).dbsize()).toBe(0)
    })

    it('refuses a database that has keys, and keeps them', async () => {
      const redis = connect(locate(6))
      await redis.set('mine', 1)
      await expect(runOnNode({ server: locate(6) }, async () => {})).rejects.toThrow('the database has keys')
      expect(await redis.keys('*')).toEqual(['mine'])
    })

    it('reports a wrong password without showing it', async () => {
      const message = await runOnNode({ server: locate(0).replace('//', '//me:hunter2@') }, async () => {}).catch(String)
      expect(message).toContain('rejected the connection')
      expect(message).not.toContain('hunter2')
    })

    if (product !== 'Redis') return

    it.each(['SIGKILL', 'SIGINT'] as const)("deletes a check's keys, and no others, after %s", async (signal) => {
      const child = await startOtherCheck(locate(7))
      const redis = connect(locate(7))
      expect(await redis.get('a')).toBe('1')
      await redis.set('theirs', 1)
      child.kill(signal)
      await expect.poll(() => redis.keys('*'), { timeout: 120_000 }).toEqual(['theirs'])
      await redis.del('theirs')
    })

    it('waits until the check of another process has ended, or until its signal', async () => {
      const child = await startOtherCheck(locate(7))
      const exit = once(child, 'exit')
      const db = { server: locate(7) }
      await expect(collectResults(db, 'async () => {}', { signal: AbortSignal.abort(new Error('enough')) })).rejects.toThrow('enough')
      const check = collectResults(db, "(redis) => redis.get('a')", { runs: 2 })
      const redis = connect(locate(7))
      await expect.poll(() => redis.client('LIST'), { timeout: 120_000 }).toMatch(/name=counterpoint:.*cmd=client\|list/)
      child.stdin.end()
      expect([(await check).results, await exit]).toEqual([[null], [0, null]])
    })

    it('refuses two programs with one database', async () => {
      const programs = {
        app: { entry: createProject({ 'app.mjs': '' })('app.mjs') },
        db: { server: locate(0) },
        cache: { server: locate(0) },
      }
      await expect(checkCluster({ programs, calls: { idle: () => {} } })).rejects.toThrow('another program or check in this process')
    })

    it.each([
      ['reads and writes', 'INCR'],
      ['locks', 'locks with a token'],
    ])(
      'finds the lost update of a service that %s, repeats it on another server, and passes the one with %s',
      { tags: 'smoke' },
      async (bug, fix) => {
        const error = await checkCluster({ ...describeService(locate(0), bug), runs: 2000 }).catch((thrown) => thrown)
        expect(error.message).toMatch(/linearizable.*SET n/s)
        expect(await connect(locate(0)).dbsize()).toBe(0)
        const replayed = await checkCluster({ ...describeService('redis', bug), replay: error.replay }).catch((thrown) => thrown)
        expect(replayed).toMatchObject({ runs: 1, message: error.message })
        expect(await checkCluster({ ...describeService(locate(0), fix), runs: 100 })).toMatchObject({ warnings: [], untested: [] })
      },
    )
  })

/** A primary and a replica of Redis whose replication a test controls, either real or simulated, and scenarios that run on both. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import { decodeReply } from '../../../servers/redis/redis-commands.ts'
import { RedisServer } from '../../../servers/redis/redis-server.ts'
import { openRedisRelay } from '../../../servers/relay/redis/redis-relay.ts'
import type { Relay, RelayClock, RelayReplica } from '../../../servers/relay/relay.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { decodeMessage, encodeValue, measureMessage } from '../../../servers/wire/resp.ts'
import { WireBuffer } from '../../../servers/wire/wire-buffer.ts'
import { epochMs } from '../../engine/simulator.ts'

interface Pair {
  /** Empties both nodes, and ends their connections. */
  reset(): Promise<void>
  /** Returns a function that sends a command. If it is going to block, the function resolves only once it has. */
  connect(isReplica: boolean, receive: (bytes: Buffer) => void): (words: string[], blocks: boolean) => Promise<void>
  /** Lets time pass, if that takes a call, until a condition holds. */
  waitUntil(holds: () => boolean): Promise<void>
  sleep(ms: number): Promise<void>
  readPosition(): Promise<number>
  apply(position: number): Promise<void>
  /** Gives the primary the data of the replica. */
  failover(): Promise<void>
  /** Stops the replica. */
  stop?(): Promise<void>
}

/**
 * Returns the replies to a scenario, which is a list of these:
 *
 * - A command, in which quotes enclose a word. `q>` selects a second connection to the primary, `r>` and `s>` select connections to the replica,
 *   and `&` does not wait for the reply.
 * - `apply N`, which lets the replica have the effects of the first N commands to the primary.
 * - `sleep MS`, `failover` and `stop`.
 */
export async function followScenario(pair: Pair, text: string): Promise<string[]> {
  await pair.reset()
  const connections = new Map<string, ReturnType<typeof openConnection>>()
  const positions = [0]
  const results: { line: string; replies: unknown[] }[] = []
  for (const line of text.split(/; |\n */)) {
    const words = (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replace(/^"|"$/g, '').replaceAll('\\n', '\n'))
    const name = words[0]?.endsWith('>') ? (words.shift() as string) : 'p>'
    const blocks = words[0] === '&' && words.shift() !== undefined
    const isReplica = name >= 'r'
    if (words[0] === 'apply') await pair.apply(positions[Number(words[1])] ?? (positions.at(-1) as number))
    else if (words[0] === 'sleep') await pair.sleep(Number(words[1]))
    else if (words[0] === 'stop') await pair.stop?.()
    else if (words[0] === 'failover') await pair.failover().then(() => connections.clear())
    else {
      if (!connections.has(name)) connections.set(name, openConnection(pair, isReplica))
      const replies = await connections.get(name)?.(words, blocks)
      results.push({ line, replies: replies as unknown[] })
      if (!isReplica && !blocks) positions.push(await pair.readPosition())
    }
  }
  await pair.waitUntil(() => results.every(({ replies }) => replies.length > 0))
  // The server adds a script's position to its errors, and advice to that of WAIT.
  return results.map(({ line, replies }) =>
    `${line} -> ${replies.map((one) => JSON.stringify(one))}`.replace(/ script: (\w+, )?on @user_\w+:\d+\.| Please also note[^"]*/g, ''),
  )
}

/** Returns a function that sends a command, and returns the list that gets its reply, after the messages that have preceded it. */
function openConnection(pair: Pair, isReplica: boolean): (words: string[], blocks: boolean) => Promise<unknown[]> {
  const [unread, pending, messages]: [WireBuffer, unknown[][], unknown[]] = [new WireBuffer(), [], []]
  const send = pair.connect(isReplica, (chunk) => {
    unread.append(chunk)
    for (let length = measureMessage(unread.bytes); length > 0; length = measureMessage(unread.bytes)) {
      const reply = decodeReply(decodeMessage(unread.take(length)))
      if (Array.isArray(reply) && reply[0] === 'message') messages.push(reply)
      else pending.shift()?.push(...messages.splice(0), reply)
    }
  })
  return async (words, blocks) => {
    const replies: unknown[] = []
    await send(words, pending.push(replies) === 1 && blocks)
    if (!blocks) await pair.waitUntil(() => replies.length > 0)
    return replies
  }
}

/** Starts two servers. The replica gets the primary's stream through a proxy, which passes it up to the offset that has been applied. */
export async function openRealPair(program: string): Promise<Pair> {
  const sandbox = new ServerSandbox('redis-test')
  onTestFinished(() => sandbox.close())
  const [primary, replica] = [await RedisServer.start(sandbox, program), await RedisServer.start(sandbox, program)]
  const sockets: Socket[] = []
  const waitUntil = (holds: () => unknown): Promise<void> => expect.poll(holds, { interval: 2, timeout: 60_000 }).toBeTruthy()
  /** The bytes that the proxy holds, and the offset of the first. */
  let held: { readonly bytes: WireBuffer; offset: number } | undefined
  let downstream: Socket
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect({ ...(primary.address as { port: number }), noDelay: true })
    downstream = near.on('error', () => {}).on('close', () => far.destroy())
    near.pipe(far).on('error', () => {})
    far.on('data', (chunk: Buffer) => (held === undefined ? near.write(chunk) : held.bytes.append(chunk)))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    proxy.close()
    for (const socket of sockets) socket.destroy()
  })
  let master = primary
  const ask = async (server: RedisServer, ...words: string[]): Promise<string> => {
    const socket = connect(server.port, '127.0.0.1').end(encodeValue(words))
    return Buffer.concat(await socket.toArray()).toString()
  }
  const read = async (server: RedisServer, fact: string): Promise<number> =>
    Number(new RegExp(`^${fact}:(\\d+)`, 'm').exec(await ask(server, 'info'))?.[1])
  const pair: Pair = {
    async reset() {
      for (const socket of sockets.splice(0)) socket.destroy()
      if (held !== undefined) downstream.write(held.bytes.bytes)
      held = undefined
      for (const words of [['flushall'], ['function', 'flush']]) await ask(primary, ...words)
      const offset = await pair.readPosition()
      await waitUntil(async () => (await ask(primary, 'info')).includes(`state=online,offset=${offset},`))
      await waitUntil(async () => (await read(replica, 'slave_repl_offset')) === offset)
      held = { bytes: new WireBuffer(), offset }
    },
    connect(isReplica, receive) {
      const server = isReplica ? replica : master
      const socket = connect({ port: server.port, host: '127.0.0.1', noDelay: true }).on('data', receive)
      sockets.push(socket)
      return async (words, blocks) => {
        socket.write(encodeValue(words))
        if (blocks) await waitUntil(() => read(server, 'blocked_clients'))
      }
    },
    waitUntil,
    sleep,
    readPosition: () => read(primary, 'master_repl_offset'),
    async apply(offset) {
      const stream = held as NonNullable<typeof held>
      await waitUntil(() => stream.offset + stream.bytes.bytes.length >= offset)
      downstream.write(stream.bytes.take(offset - stream.offset))
      stream.offset = offset
      await waitUntil(async () => (await read(replica, 'slave_repl_offset')) >= offset)
    },
    async failover() {
      await ask(replica, 'replicaof', 'no', 'one')
      master = replica
    },
  }
  await ask(replica, 'replicaof', '127.0.0.1', String((proxy.address() as AddressInfo).port))
  await waitUntil(async () => (await ask(replica, 'info')).includes('master_link_status:up'))
  return pair
}

/** Opens a relay with one replica, on the server at `url` or on a private one. */
export async function openSimulatedPair(url: string | undefined): Promise<Pair & { readonly relay: Relay }> {
  const relay = await openRedisRelay({
    ...{ context: 'db', host: 'db', url, prepare: undefined, observe: undefined, losesUnsyncedWrites: false },
    ...{ replicas: [{ context: 'replica', host: 'replica', observe: undefined }], preparedAtMs: epochMs, runPrepare: async () => {} },
  })
  onTestFinished(() => relay.close())
  const replica = relay.replicas[0] as RelayReplica
  const timers = new Set<{ readonly dueMs: number; fire(): Promise<void> }>()
  const clock: RelayClock & { dateMs: number } = {
    dateMs: epochMs,
    startTimer(delayMs, _text, fire) {
      const timer = { dueMs: clock.dateMs + delayMs, fire }
      timers.add(timer)
      return () => timers.delete(timer)
    },
  }
  const pair: Pair = {
    async reset() {
      await relay.reset(1)
      for (const node of [relay, replica]) await node.start(clock)
    },
    connect(isReplica, receive) {
      const session = (isReplica ? replica : relay).accept({ write: ({ bytes }) => receive(bytes), end: () => {} })
      return async (words) => {
        for (const request of session.split(encodeValue(words))) await session.execute(request)
      }
    },
    async waitUntil(holds) {
      while (!holds()) {
        const [timer] = [...timers].sort((a, b) => a.dueMs - b.dueMs)
        if (timer === undefined) throw new Error('a command has no reply')
        timers.delete(timer)
        clock.dateMs = Math.max(clock.dateMs, timer.dueMs)
        await timer.fire()
      }
    },
    async sleep(ms) {
      clock.dateMs += ms
    },
    readPosition: async () => ((await openConnection(pair, false)(['role'], false)) as [[string, number]])[0][1],
    apply: (position) => replica.apply(position),
    async failover() {
      await relay.stop()
      await relay.rewind(replica.position)
      await relay.start(clock)
    },
    stop: () => replica.stop(),
  }
  return { ...pair, relay }
}

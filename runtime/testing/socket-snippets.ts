/** Programs that use sockets, for the differential tests. Each returns observations that do not depend on speed or on the ports that it gets. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { randomUUID } from 'node:crypto'
import dgram from 'node:dgram'
import { type EventEmitter, once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'

const host = '127.0.0.1'

async function listen(server: net.Server): Promise<number> {
  await once(server.listen(0, host), 'listening')
  return (server.address() as net.AddressInfo).port
}

async function bind(socket: dgram.Socket, port = 0): Promise<number> {
  await once(socket.bind(port, host), 'listening')
  return socket.address().port
}

async function closeAll(...sockets: (net.Server | dgram.Socket)[]): Promise<void> {
  await Promise.all(sockets.map((socket) => once(socket.close(), 'close')))
}

/** Returns both ends of a new connection, whose server has stopped listening. */
async function connectPair(options: net.ServerOpts = {}): Promise<{ client: net.Socket; accepted: net.Socket; server: net.Server }> {
  const server = net.createServer(options)
  const client = net.connect(await listen(server), host)
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'ready')])
  return { client, accepted, server: server.close() }
}

/** Resolves with a socket's events once it has closed. */
function recordEvents(socket: net.Socket, events: unknown[] = []): Promise<unknown[]> {
  for (const name of ['connect', 'ready', 'timeout', 'end', 'finish', 'error']) socket.on(name, (error) => events.push(error?.code ?? name))
  return new Promise((resolve) => socket.on('close', (hadError) => resolve([...events, hadError])))
}

/** Resolves with the message and the members of the next error, with a placeholder for the port. */
async function describeNextError(emitter: EventEmitter, port?: number): Promise<object> {
  const [{ message, code, errno, syscall, address = null, port: reported }] = await once(emitter, 'error')
  return { message: message.replace(`:${port}`, ':PORT'), code, errno, syscall, address, hasPort: reported === port }
}

function listErrorCodes(...actions: (() => unknown)[]): unknown[] {
  return actions.map((action) => {
    try {
      action()
      return null
    } catch (error) {
      return (error as NodeJS.ErrnoException).code
    }
  })
}

/** Resolves with the store that the listeners of the next such event see. */
function readStoreAt(storage: AsyncLocalStorage<string>, emitter: EventEmitter, event: string): Promise<string> {
  return new Promise((resolve) => emitter.once(event, () => resolve(`${event}: ${storage.getStore()}`)))
}

export const socketSnippets: Record<string, () => Promise<unknown>> = {
  async 'a TCP echo returns and counts every byte'() {
    const server = net.createServer((socket) => socket.pipe(socket))
    const client = net.connect(await listen(server), host)
    client.write('é'.repeat(2000))
    const buffered = client.bytesWritten
    const [events, echo] = await Promise.all([recordEvents(client), text(client.end('!'))])
    await closeAll(server)
    return [events, echo === `${'é'.repeat(2000)}!`, buffered, client.bytesWritten, client.bytesRead]
  },

  async 'a write during the handshake completes after the connect event'() {
    const server = net.createServer((socket) => socket.resume())
    const client = net.connect(await listen(server), host)
    const events: unknown[] = []
    const closed = recordEvents(client, events)
    client.write('early', () => events.push('written'))
    client.end()
    await closed
    await closeAll(server)
    return events
  },

  async 'a refused connection names its address and fails a waiting write'() {
    // No server can listen on the port of an open client.
    const pair = await connectPair()
    const port = pair.client.localPort as number
    const client = net.connect(port, host)
    const written = new Promise((resolve) => client.write('early', (error) => resolve(Object(error).code)))
    return Promise.all([describeNextError(client, port), recordEvents(client), written]).finally(() => pair.client.end())
  },

  async 'a closed socket can connect again'() {
    const server = net.createServer((socket) => socket.end('hello'))
    const port = await listen(server)
    const client = new net.Socket()
    const first = await recordEvents(client.connect({ port, host }).resume())
    const second = await recordEvents(client.connect(port, host).resume())
    await closeAll(server)
    return [first, second, client.bytesRead]
  },

  async 'a socket that is destroyed at once never reaches the server'() {
    let connections = 0
    const server = net.createServer((socket) => socket.end(String(++connections)))
    const port = await listen(server)
    const events = await recordEvents(net.connect(port, host).destroy())
    const reply = await text(net.connect(port, host))
    await closeAll(server)
    return [events, reply, connections]
  },

  async 'a socket has addresses only while it is connected'() {
    const server = net.createServer()
    const client = net.connect({ port: await listen(server), host: 'localhost', family: 4 })
    const describe = (socket: net.Socket): string => `${socket.readyState} ${socket.pending} ${socket.remoteAddress} ${socket.remoteFamily}`
    const states = [describe(client)]
    const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')])
    states.push(describe(client), `${client.localAddress} ${client.remotePort === accepted.localPort}`)
    await Promise.all([once(client.end(), 'close'), once(accepted, 'close'), closeAll(server)])
    return [...states, describe(client), describe(accepted), client.address(), server.address()]
  },

  async 'a half-open socket can reply after the end of the request'() {
    const { client, accepted } = await connectPair({ allowHalfOpen: true })
    const results = Promise.all([recordEvents(accepted), recordEvents(client), text(client.end('request'))])
    await once(accepted.resume(), 'end')
    accepted.end(accepted.readyState)
    return results
  },

  async 'writes to a peer that has closed fail with EPIPE'() {
    const { client, accepted } = await connectPair({ allowHalfOpen: true })
    client.destroy()
    await once(accepted.resume(), 'end')
    const timer = setInterval(() => accepted.write('late'), 5)
    return describeNextError(accepted).finally(() => clearInterval(timer))
  },

  async 'resetAndDestroy fails the peer with ECONNRESET'() {
    const { client, accepted } = await connectPair()
    return Promise.all([describeNextError(accepted), recordEvents(accepted), recordEvents(client.resetAndDestroy())])
  },

  async 'an idle timeout leaves the socket open, and a timeout of 0 removes its listener'() {
    const { client } = await connectPair()
    const destroy = (): unknown => client.destroy()
    client.setTimeout(5, destroy).setTimeout(0, destroy)
    await once(client.setTimeout(5), 'timeout')
    return [client.readyState, client.timeout, await recordEvents(client.setTimeout(0).end())]
  },

  async 'a server closes only after its last connection'() {
    const { client, accepted, server } = await connectPair({ pauseOnConnect: true })
    const countConnections = promisify(server.getConnections.bind(server))
    const events: unknown[] = [server.listening, accepted.isPaused()]
    server.on('close', () => events.push('server closes'))
    events.push(await countConnections())
    client.end()
    return [await recordEvents(accepted.resume(), events), await countConnections()]
  },

  async 'a server drops connections beyond maxConnections'() {
    const server = Object.assign(net.createServer(), { maxConnections: 1 })
    const port = await listen(server)
    const first = net.connect(port, host)
    await once(server, 'connection')
    const [[dropped], events] = await Promise.all([once(server, 'drop'), recordEvents(net.connect(port, host))])
    first.end()
    await closeAll(server)
    return [Object.keys(dropped), dropped.localPort === port, events]
  },

  async 'a signal closes a server, which cannot be closed again'() {
    const controller = new AbortController()
    const server = net.createServer().listen({ port: 0, host, signal: controller.signal }, () => controller.abort())
    await once(server, 'close')
    return new Promise((resolve) => server.close((error) => resolve(Object(error).code)))
  },

  async 'TCP rejects a used port and wrong calls'() {
    const server = net.createServer()
    const port = await listen(server)
    const socket = new net.Socket()
    const codes = listErrorCodes(
      () => server.listen(0, host),
      () => net.createServer().listen(65_536, host),
      () => socket.connect(Number.NaN, host),
      () => socket.setTimeout(-1),
    )
    socket.destroy()
    const error = await describeNextError(net.createServer().listen(port, host), port)
    await closeAll(server)
    return [codes, error]
  },

  async 'Unix sockets are told apart by their paths'() {
    const prefix = join(tmpdir(), randomUUID())
    const servers = ['a', 'b'].map((name) =>
      net.createServer((socket) => socket.end(`${name} ${socket.remoteAddress}`)).listen(prefix + name),
    )
    const replies = await Promise.all(['a', 'b', 'c'].map((name) => text(net.connect(prefix + name)).catch((error) => error.code)))
    const names = servers.map((server) => String(server.address()).slice(prefix.length))
    await closeAll(...servers)
    return [replies, names]
  },

  async 'TCP events keep the AsyncLocalStorage of listen and connect'() {
    const storage = new AsyncLocalStorage<string>()
    const server = net.createServer((socket) => socket.on('data', () => socket.end(String(storage.getStore()))))
    const port = await storage.run('server', listen, server)
    const client = storage.run('client', () => net.connect(port, host))
    client.write('?')
    const stores = ['connect', 'data', 'end', 'close'].map((event) => readStoreAt(storage, client, event))
    const reply = once(client, 'data').then(String)
    const observed = await Promise.all([readStoreAt(storage, server, 'connection'), reply, ...stores])
    await closeAll(server)
    return observed
  },

  async 'HTTP requests share a connection, but not their AsyncLocalStorage'() {
    const storage = new AsyncLocalStorage<string>()
    const server = http.createServer(async (request, response) => response.end(`${request.url} ${await text(request)}`))
    const port = await listen(server)
    const replies: unknown[] = []
    for (const path of ['/a', '/b']) {
      const request = storage.run(path, () => http.request({ host, port, path, method: 'POST' }).end('body'))
      request.on('response', (response) => {
        replies.push(response.statusCode, request.reusedSocket, storage.getStore())
        response.on('data', (body) => replies.push(String(body))).on('end', () => replies.push(storage.getStore()))
      })
      await once(request, 'close')
    }
    await closeAll(server)
    return replies
  },

  async 'an HTTP server that is closing finishes its requests'() {
    const server = http.createServer()
    const request = http.get({ host, port: await listen(server), agent: false })
    const [, response] = await once(server, 'request')
    const closed = closeAll(server).then(() => response.writableEnded)
    setTimeout(() => response.end('late'), 5)
    return Promise.all([closed, once(request, 'response').then(([reply]) => text(reply))])
  },

  async 'an unanswered HTTP request times out, and fails when its connection closes'() {
    const server = http.createServer()
    const request = http.get({ host, port: await listen(server), timeout: 5 })
    await Promise.all([once(server, 'request'), once(request, 'timeout')])
    server.closeAllConnections()
    const [[error]] = await Promise.all([once(request, 'error'), closeAll(server)])
    return [error.code, error.message]
  },

  async 'a UDP echo names its sender and keeps the AsyncLocalStorage of the socket'() {
    const storage = new AsyncLocalStorage<string>()
    const server = storage.run('server', () => dgram.createSocket('udp4'))
    server.on('message', (bytes, from) => server.send([bytes, Uint16Array.of(0x2121), `${storage.getStore()}`], from.port, from.address))
    const port = await storage.run('server', () => bind(server))
    const client = dgram.createSocket('udp4')
    client.send(Buffer.from('[ping]'), 1, 4, port, host)
    const [bytes, from] = await once(client, 'message')
    await closeAll(server, client)
    return [String(bytes), { ...from, port: from.port === port }]
  },

  async 'UDP sockets share a port only with reuseAddr'() {
    const create = (reuseAddr: boolean): dgram.Socket => dgram.createSocket({ type: 'udp4', reuseAddr })
    const [first, second, exclusive] = [create(true), create(true), create(false)]
    const port = await bind(second, await bind(first))
    const observed = await describeNextError(exclusive.bind(port, host), port)
    await closeAll(first, second, exclusive)
    return observed
  },

  async 'a connected UDP socket receives only from its peer'() {
    const [socket, peer, stranger] = [dgram.createSocket('udp4'), dgram.createSocket('udp4'), dgram.createSocket('udp4')]
    const port = await bind(socket)
    socket.connect(await bind(peer), host)
    await once(socket, 'connect')
    stranger.send('stranger', port, host, () => setTimeout(() => peer.send('peer', port, host), 20))
    const [bytes] = await once(socket, 'message')
    await closeAll(socket, peer, stranger)
    return String(bytes)
  },

  async 'a datagram is lost if its socket closes right after send'() {
    const [receiver, sender] = [dgram.createSocket('udp4'), dgram.createSocket('udp4')]
    const [port] = await Promise.all([bind(receiver), bind(sender)])
    sender.send('first', port, host)
    sender.close()
    setTimeout(() => receiver.send('second', port, host), 20)
    const [bytes] = await once(receiver, 'message')
    await closeAll(receiver)
    return String(bytes)
  },

  async 'a UDP socket reports its buffers and rejects wrong calls'() {
    const socket = dgram.createSocket({ type: 'udp4', recvBufferSize: 10_000 })
    const unbound = listErrorCodes(() => socket.address())
    const port = await bind(socket)
    socket.setSendBufferSize(20_000)
    const sizes = [socket.getRecvBufferSize() >= 10_000, socket.getSendBufferSize() >= 20_000, socket.getSendQueueSize()]
    const bound = listErrorCodes(
      () => socket.bind(0, host),
      () => socket.send('data', 0, host),
      () => socket.send({} as string, port, host),
      () => socket.remoteAddress(),
      () => socket.disconnect(),
    )
    const tooLong = await new Promise((resolve) => socket.send(Buffer.alloc(70_000), port, host, (error) => resolve(Object(error).code)))
    await closeAll(socket)
    return [unbound, sizes, bound, tooLong, listErrorCodes(() => socket.close())]
  },
}

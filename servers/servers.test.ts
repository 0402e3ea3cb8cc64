import { spawn } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { connect, createServer, Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Link } from './link.ts'
import { ServerError, ServerSandbox } from './server-sandbox.ts'

const closing: (() => Promise<unknown>)[] = []
afterEach(async () => {
  for (const close of closing.splice(0)) await close()
})

function makeSandbox(): ServerSandbox {
  const made = new ServerSandbox('test')
  closing.push(() => made.close())
  return made
}

const isAlive = (pid: number): boolean => {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

const until = (isSo: () => boolean): Promise<void> => expect.poll(isSo).toBe(true)

const listening = (port: number) => `require('node:net').createServer((s) => s.pipe(s)).listen(${port}, '127.0.0.1')`
const canConnect = (port: number) => () =>
  new Promise<boolean>((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.destroy()
      resolve(true)
    }).on('error', () => resolve(false))
  })

describe('ServerSandbox', () => {
  it('starts a server, waits until it is ready, and leaves nothing behind', async () => {
    const sandbox = new ServerSandbox('test')
    const port = await sandbox.freePort()
    const options = { name: 'echo', command: process.execPath, args: ['-e', listening(port)], isReady: canConnect(port) }
    const server = await sandbox.start(options)
    expect(await canConnect(port)()).toBe(true)
    await sandbox.close()
    expect([isAlive(server.pid), existsSync(sandbox.folder)]).toEqual([false, false])
  })

  it('never hands out a port that another sandbox has reserved', async () => {
    const ports = new Set<number>()
    for (const sandbox of [makeSandbox(), makeSandbox()]) for (let i = 0; i < 300; i++) ports.add(await sandbox.freePort())
    expect(ports.size).toBe(600)
  })

  it('reports the output of a server that exits during startup, without stack frames', async () => {
    const sandbox = makeSandbox()
    const script = 'console.log("no such database" + "\\n\\tat Main.run(Main.java:1)".repeat(9)); process.exit(1)'
    const options = { name: 'broken', command: process.execPath, args: ['-e', script] }
    const start = sandbox.start({ ...options, isReady: () => Promise.resolve(false) })
    await expect(start).rejects.toThrow(new ServerError('broken exited during startup: no such database'))
  })

  it('reports a missing executable and a startup timeout', async () => {
    const sandbox = makeSandbox()
    const isReady = () => Promise.resolve(false)
    await expect(sandbox.start({ name: 'none', command: '/no/such/program', args: [], isReady })).rejects.toThrow('none exited')
    const slow = { name: 'slow', command: process.execPath, args: ['-e', 'setTimeout(() => {}, 60000)'], isReady, readyWithinMs: 50 }
    await expect(sandbox.start(slow)).rejects.toThrow('slow was not ready after 0.05 s')
  })

  it('pauses and resumes a server', async () => {
    const sandbox = makeSandbox()
    const port = await sandbox.freePort()
    const server = await sandbox.start({
      name: 'echo',
      command: process.execPath,
      args: ['-e', listening(port)],
      isReady: canConnect(port),
    })
    const socket = connect(port, '127.0.0.1')
    let heard = ''
    socket.on('data', (chunk) => {
      heard += String(chunk)
    })
    server.pause()
    socket.write('hello')
    await sleep(50)
    expect(heard).toBe('')
    server.resume()
    await until(() => heard === 'hello')
    socket.destroy()
  })

  it('cleans up if its owning process is killed', { tags: 'slow' }, async () => {
    const sandbox = makeSandbox()
    const script = join(sandbox.folder, 'run.mts')
    const module = join(import.meta.dirname, 'server-sandbox.ts')
    writeFileSync(
      script,
      `import { ServerSandbox } from ${JSON.stringify(module)}
const sandbox = new ServerSandbox('killed')
const server = await sandbox.start({ name: 'sleeper', command: process.execPath, args: ['-e', 'setTimeout(() => {}, 60000)'], isReady: async () => true })
console.log(JSON.stringify([server.pid, sandbox.folder]))
setTimeout(() => {}, 60000)`,
    )
    const run = spawn(process.execPath, ['--import', 'tsx', script], { stdio: ['ignore', 'pipe', 'inherit'] })
    const line = await new Promise<string>((resolve) => run.stdout.once('data', (chunk) => resolve(String(chunk))))
    const [pid, folder] = JSON.parse(line) as [number, string]
    expect([isAlive(pid), existsSync(folder)]).toEqual([true, true])
    run.kill('SIGKILL')
    await until(() => !isAlive(pid) && !existsSync(folder))
  })
})

describe('Link', () => {
  async function pair() {
    const received: string[] = []
    let other: Socket | undefined
    const target = createServer((socket) => {
      other = socket
      socket.on('data', (chunk) => received.push(String(chunk)))
      socket.on('error', () => {})
    })
    await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve))
    const link = new Link((target.address() as { port: number }).port)
    const port = await link.listen()
    const socket = connect(port, '127.0.0.1')
    const heard: string[] = []
    let isReset = false
    socket.on('data', (chunk) => heard.push(String(chunk)))
    socket.on('error', () => {
      isReset = true
    })
    closing.push(async () => {
      socket.destroy()
      await link.close()
      target.close()
    })
    await until(() => other !== undefined)
    return { link, port, socket, received, heard, answer: (text: string) => other?.write(text), isReset: () => isReset }
  }

  it('passes data in both directions', async () => {
    const { link, socket, received, heard, answer } = await pair()
    socket.write('a')
    await until(() => received.join('') === 'a')
    answer('b')
    await until(() => heard.join('') === 'b')
    expect(link.passed).toEqual({ there: 1, back: 1 })
  })

  it('holds data in one direction and releases it in order', async () => {
    const { link, socket, received, heard, answer } = await pair()
    link.set('there', 'hold')
    socket.write('a')
    await until(() => link.held.there === 1)
    socket.write('b')
    answer('c')
    await until(() => heard.join('') === 'c' && link.held.there === 2)
    expect(received).toEqual([])
    link.set('there', 'pass')
    await until(() => received.join('') === 'ab')
    expect(link.held.there).toBe(0)
  })

  it('discards both new and held data in drop mode', async () => {
    const { link, socket, received, heard, answer } = await pair()
    link.set('there', 'hold')
    socket.write('a')
    await until(() => link.held.there === 1)
    link.set('there', 'drop')
    socket.write('b')
    // The link has read `b` by the time it has passed on a later answer.
    answer('x')
    await until(() => heard.length > 0)
    link.set('there', 'pass')
    socket.write('c')
    await until(() => received.join('') === 'c')
  })

  it('leaks no socket if it is closed while a connection is ending', async () => {
    const open = (): number => process.getActiveResourcesInfo().filter((name) => name === 'TCPSocketWrap').length
    const before = open()
    const { link, port, socket } = await pair()
    const end = Socket.prototype.end
    const closed = new Promise<void>((resolve) => {
      vi.spyOn(Socket.prototype, 'end').mockImplementation(function (this: Socket, ...args) {
        const ended = end.apply(this, args)
        if (this.localPort === port) void link.close().then(resolve)
        return ended
      })
    })
    socket.end()
    await closed
    vi.restoreAllMocks()
    await until(() => open() <= before)
  })

  it('resets connections when cut and refuses new ones until healed', async () => {
    const { link, port, received, isReset } = await pair()
    link.cut()
    await until(isReset)
    const connected = async (): Promise<boolean> => {
      const socket = connect(port, '127.0.0.1').on('error', () => {})
      socket.write('a')
      await until(() => socket.destroyed || received.length > 0)
      return received.length > 0
    }
    expect(await connected()).toBe(false)
    link.heal()
    expect(await connected()).toBe(true)
  })
})

import crypto from 'node:crypto'
import { once } from 'node:events'
import fs from 'node:fs'
import net from 'node:net'
import zlib from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { observeRuns } from '../testing/check.ts'
import { createProject } from '../testing/project.ts'

/** Starts a real server. `intrude` tries to reach it and to write a real file, and `listLeaks` waits for that attempt. */
async function createOutside() {
  const clientPorts: unknown[] = []
  const server = net.createServer((socket) => {
    clientPorts.push(socket.remotePort)
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as net.AddressInfo
  const path = createProject({ data: 'intact' })('data')
  const attempted = once(server, 'attempt')
  const intrude = async () => {
    await null
    net.connect(port, '127.0.0.1').on('error', () => {})
    try {
      fs.writeFileSync(path, 'damaged')
    } catch {}
    server.emit('attempt')
  }
  const listLeaks = async () => {
    await attempted
    // The server accepts connections in order, so a leaked one precedes this one.
    await once(net.connect(port, '127.0.0.1').resume(), 'close')
    return { connections: clientPorts.length - 1, file: fs.readFileSync(path, 'utf8') }
  }
  return { intrude, listLeaks }
}

const noLeaks = { connections: 0, file: 'intact' }

it.each<[string, (resume: () => void) => unknown]>([
  ['fs.promises.readFile', (resume) => fs.promises.readFile('LICENSE').then(resume)],
  ['fs.readFile', (resume) => fs.readFile('LICENSE', resume)],
  ['crypto.pbkdf2', (resume) => crypto.pbkdf2('a', 'b', 1, 8, 'sha256', resume)],
  ['crypto.subtle.digest', (resume) => crypto.subtle.digest('SHA-256', Buffer.alloc(1)).then(resume)],
  ['zlib.gzip', (resume) => zlib.gzip('a', resume)],
])('keeps a node in the sandbox after its check was rejected for %s', async (_, wait) => {
  const { intrude, listLeaks } = await createOutside()
  await expect(observeRuns({ nodes: 1, start: () => wait(intrude) })).rejects.toMatchObject({ code: 'impure' })
  expect(await listLeaks()).toEqual(noLeaks)
})

it('keeps a program in the sandbox after its check was rejected', async () => {
  const { intrude, listLeaks } = await createOutside()
  const programs = { app: { entry: createProject({ 'main.mjs': '' })('main.mjs') } }
  // Only the function that was saved before the check is real in a program.
  const { pbkdf2 } = crypto
  const wait = () => pbkdf2('a', 'b', 1, 8, 'sha256', intrude)
  await expect(checkCluster({ programs, calls: { wait }, quiet: true })).rejects.toThrow('an asynchronous crypto call')
  expect(await listLeaks()).toEqual(noLeaks)
})

it('keeps a node in the sandbox after a dynamic import', async () => {
  const { intrude, listLeaks } = await createOutside()
  const path = createProject({ 'client.mjs': '' })('client.mjs')
  await expect(observeRuns({ nodes: 1, start: () => import(path).then(intrude) })).rejects.toThrow()
  expect(await listLeaks()).toEqual(noLeaks)
})

it.each(['after its check', 'during another check'])('keeps a node in the sandbox if the test resumes it %s', async (when) => {
  const { intrude, listLeaks } = await createOutside()
  let resume!: () => void
  const ready = new Promise<void>((resolve) => (resume = resolve))
  await observeRuns({ nodes: 1, start: () => void ready.then(intrude) })
  if (when === 'after its check') resume()
  else expect(await observeRuns({ nodes: 1, start: () => ({}), beforeRun: resume })).toMatchObject({ warnings: [] })
  expect(await listLeaks()).toEqual(noLeaks)
})

it('rejects a check whose node is resumed by the test', async () => {
  let resume: (() => void) | undefined
  const start = () => void new Promise<void>((resolve) => (resume = resolve)).then(() => setTimeout(() => {}, 1))
  await expect(observeRuns({ nodes: 1, start, beforeRun: () => resume?.() })).rejects.toThrow('node 0 waited for something outside')
})

/**
 * The worker thread that owns a driver's pipes. Model functions are synchronous, so the main thread blocks in `Atomics.wait` while this
 * thread does the asynchronous I/O and enforces the timeout. Each request gets exactly one response, after which `signal` is set to 1.
 */
import type { MessagePort } from 'node:worker_threads'

export interface PipeThreadData {
  readonly command: string
  readonly cwd: string
  readonly maxLineLength: number
  readonly port: MessagePort
  readonly signal: Int32Array
}

export type PipeRequest =
  /** Starts the process, or a new one after `stop`. Responds with its PID. */
  | { readonly kind: 'spawn' }
  /** Writes `text`, and responds with the next `count` non-blank lines. The timeout applies to each line. */
  | { readonly kind: 'exchange'; readonly text: string; readonly count: number; readonly timeoutMs: number }
  /** Responds with the end of stderr, and forgets it. */
  | { readonly kind: 'stderr' }
  /** Closes stdin, and then sends the process group SIGTERM and SIGKILL as needed. Responds with the end of stderr. */
  | { readonly kind: 'stop' }

export type PipeProblem =
  | { readonly kind: 'timeout'; readonly partial: string }
  | { readonly kind: 'exit'; readonly status: number | null; readonly signal: string | null; readonly partial: string }
  | { readonly kind: 'spawn'; readonly message: string }
  | { readonly kind: 'surplus'; readonly line: string }
  | { readonly kind: 'overlong' }

export interface PipeResponse {
  readonly pid?: number
  readonly lines?: readonly string[]
  readonly stderr?: string
  /** The first problem so far. Once there is one, no further line is read. */
  readonly problem: PipeProblem | null
}

/** The thread's program. It is a string so that it runs unchanged from the sources, from the build and under any test runner. */
export const pipeThreadScript = `
const { spawn } = require('node:child_process')
const { command, cwd, maxLineLength, port, signal } = require('node:worker_threads').workerData
let child, closed, timer
let waiting = null, problem = null, partial = '', stderr = '', lines = []

function respond(response) {
  clearTimeout(timer)
  waiting = null
  port.postMessage({ ...response, problem })
  Atomics.store(signal, 0, 1)
  Atomics.notify(signal, 0)
}
function fail(found) {
  problem ??= found
  child.stdout.pause()
  if (waiting !== null) respond({ lines: lines.splice(0) })
}
function restartTimer() {
  clearTimeout(timer)
  timer = setTimeout(() => fail({ kind: 'timeout', partial }), waiting.timeoutMs)
}
function onOutput(chunk) {
  const parts = chunk.split('\\n')
  parts[0] = partial + parts[0]
  partial = parts.pop()
  for (const line of parts.map((part) => part.trim()).filter(Boolean)) {
    if (problem !== null) return
    if (lines.length >= allowed) return fail({ kind: 'surplus', line })
    lines.push(line)
    if (waiting !== null) restartTimer()
  }
  if (partial.length > maxLineLength) return fail({ kind: 'overlong' })
  deliver()
}
// The number of lines that the driver may print before the next request. It speaks first, so initially this is 1.
let allowed = 1
function deliver() {
  if (waiting === null || lines.length < waiting.count) return
  allowed = 0
  respond({ lines: lines.splice(0) })
}
// A grandchild may hold the pipes open after the driver has exited, so do not wait long for them to close.
const drain = (ms = 250) => Promise.race([closed, new Promise((resolve) => setTimeout(resolve, ms))])
function signalGroup(name) {
  try { process.kill(-child.pid, name) } catch {}
}

port.on('message', async (request) => {
  if (request.kind === 'spawn') {
    child?.stdout.destroy()
    ;[problem, partial, stderr, lines, allowed] = [null, '', '', [], 1]
    child = spawn(command, { shell: true, cwd, detached: true })
    closed = new Promise((resolve) => child.once('close', resolve))
    child.on('error', (error) => fail({ kind: 'spawn', message: error.message }))
    child.on('exit', (status, signal) => drain().then(() => fail({ kind: 'exit', status, signal, partial })))
    child.stdin.on('error', () => {})
    child.stdout.setEncoding('utf8').on('data', onOutput)
    child.stderr.setEncoding('utf8').on('data', (chunk) => { stderr = (stderr + chunk).slice(-8192) })
    respond({ pid: child.pid })
  } else if (request.kind === 'stderr') {
    // The event loop polls the pipe between two immediates, and so reads what was written before the last reply.
    await new Promise((resolve) => setImmediate(setImmediate, resolve))
    respond({ stderr })
    stderr = ''
  } else if (request.kind === 'stop') {
    const before = problem
    child.stdout.off('data', onOutput).resume()
    child.stdin.end()
    // A driver that has hung or exited will not read the end of its input.
    if (problem === null) await drain(2000)
    signalGroup('SIGTERM')
    await drain(2000)
    signalGroup('SIGKILL')
    await drain()
    if (problem?.kind === 'exit') problem = before
    respond({ stderr })
  } else if (problem !== null) respond({ lines: lines.splice(0) })
  else {
    waiting = request
    allowed = request.count
    restartTimer()
    child.stdin.write(request.text)
    deliver()
  }
})
`

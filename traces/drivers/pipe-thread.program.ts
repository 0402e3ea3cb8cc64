/**
 * The worker thread that owns a driver's pipes. Model functions are synchronous, so the main thread blocks in `Atomics.wait` while this
 * thread does the asynchronous I/O and enforces the timeout. Each request gets exactly one response, after which `signal` is set to 1.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { type MessagePort, workerData } from 'node:worker_threads'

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
  readonly pid?: number | undefined
  readonly lines?: readonly string[]
  readonly stderr?: string
  /** The first problem so far. Once there is one, no further line is read. */
  readonly problem: PipeProblem | null
}

type Exchange = Extract<PipeRequest, { readonly kind: 'exchange' }>

const { command, cwd, maxLineLength, port, signal } = workerData as PipeThreadData
const stderrLengthMax = 8192

/** The driver's process. The request `spawn`, which always comes first, starts it. */
let child: ChildProcessWithoutNullStreams
let closed: Promise<unknown>
let timer: NodeJS.Timeout | undefined
/** The exchange that has no response yet. */
let waiting: Exchange | null = null
let problem: PipeProblem | null = null
let lines: string[] = []
/** The output after the last newline. */
let partial = ''
let stderr = ''
/** The number of lines that the driver may print before the next request. It speaks first, so initially this is 1. */
let allowed = 1

port.on('message', (request: PipeRequest) => {
  if (request.kind === 'spawn') start()
  else if (request.kind === 'stderr') void takeStderr()
  else if (request.kind === 'stop') void stop()
  else if (problem !== null) respond({ lines: lines.splice(0) })
  else exchange(request)
})

function start(): void {
  child?.stdout.destroy()
  ;[problem, partial, stderr, lines, allowed] = [null, '', '', [], 1]
  child = spawn(command, { shell: true, cwd, detached: true })
  closed = new Promise((resolve) => child.once('close', resolve))
  child.on('error', (error) => fail({ kind: 'spawn', message: error.message }))
  child.on('exit', (status, signal) => void drain().then(() => fail({ kind: 'exit', status, signal, partial })))
  child.stdin.on('error', () => {})
  child.stdout.setEncoding('utf8').on('data', readOutput)
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
    stderr = (stderr + chunk).slice(-stderrLengthMax)
  })
  respond({ pid: child.pid })
}

function exchange(request: Exchange): void {
  waiting = request
  allowed = request.count
  restartTimer(request)
  child.stdin.write(request.text)
  deliver()
}

async function takeStderr(): Promise<void> {
  // The event loop polls the pipe between two immediates, and so reads what was written before the last reply.
  await setImmediate()
  await setImmediate()
  respond({ stderr })
  stderr = ''
}

async function stop(): Promise<void> {
  const before = problem
  child.stdout.off('data', readOutput).resume()
  child.stdin.end()
  // A driver that has hung or exited will not read the end of its input.
  if (before === null) await drain(2000)
  signalGroup('SIGTERM')
  await drain(2000)
  signalGroup('SIGKILL')
  await drain()
  if (problem?.kind === 'exit') problem = before
  respond({ stderr })
}

function readOutput(chunk: string): void {
  const parts = chunk.split('\n')
  parts[0] = partial + parts[0]
  partial = parts.pop() ?? ''
  for (const line of parts.map((part) => part.trim()).filter(Boolean)) {
    if (problem === null && lines.length >= allowed) fail({ kind: 'surplus', line })
    if (problem !== null) return
    lines.push(line)
    if (waiting !== null) restartTimer(waiting)
  }
  if (partial.length > maxLineLength) fail({ kind: 'overlong' })
  else deliver()
}

function deliver(): void {
  if (waiting === null || lines.length < waiting.count) return
  allowed = 0
  respond({ lines: lines.splice(0) })
}

function fail(found: PipeProblem): void {
  problem ??= found
  child.stdout.pause()
  if (waiting !== null) respond({ lines: lines.splice(0) })
}

function respond(response: Omit<PipeResponse, 'problem'>): void {
  clearTimeout(timer)
  waiting = null
  port.postMessage({ ...response, problem } satisfies PipeResponse)
  Atomics.store(signal, 0, 1)
  Atomics.notify(signal, 0)
}

function restartTimer({ timeoutMs }: Exchange): void {
  clearTimeout(timer)
  timer = setTimeout(() => fail({ kind: 'timeout', partial }), timeoutMs)
}

/** Waits for the pipes to close, but not for long: a grandchild may hold them open after the driver has exited. */
function drain(ms = 250): Promise<unknown> {
  return Promise.race([closed, sleep(ms)])
}

function signalGroup(name: NodeJS.Signals): void {
  try {
    if (child.pid !== undefined) process.kill(-child.pid, name)
  } catch {
    // The group has exited.
  }
}

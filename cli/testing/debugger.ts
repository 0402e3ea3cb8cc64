/** Drives a child process through Node's inspector, as an editor's debugger does. */
import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { onTestFinished } from 'vitest'
import WebSocket from 'ws'
import type { ProcessResult } from './process.ts'

interface CallFrame {
  readonly callFrameId: string
  readonly location: { readonly scriptId: string; readonly lineNumber: number }
}

/** A process that has stopped at a breakpoint of Counterpoint. */
export interface PausedProcess {
  /** Returns the JSON value of an expression in the innermost frame. */
  evaluate(expression: string): Promise<unknown>
  /** Steps into calls until the innermost frame is in a file with this ending, and returns the number of steps. */
  stepInto(file: string): Promise<number>
}

const maxSteps = 200

/**
 * Runs Node with an inspector on a free port of the loopback interface, and calls `onPause` at each of Counterpoint's breakpoints.
 * @param args the arguments of Node, which must make the process open its inspector
 */
export async function debugProcess(
  args: readonly string[],
  cwd: string,
  onPause: (paused: PausedProcess) => Promise<void>,
): Promise<Omit<ProcessResult, 'signal'> & { readonly pauses: number }> {
  const child = spawn(process.execPath, ['--inspect-port=127.0.0.1:0', ...args], { cwd, env: { ...process.env, NO_COLOR: '1' } })
  onTestFinished(() => void child.kill('SIGKILL'))
  const texts = { stdout: '', stderr: '' }
  const closed = once(child, 'close')
  const url = await new Promise<string | undefined>((resolve) => {
    void closed.then(() => resolve(undefined))
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        texts[stream] += text
        const found = /(ws:\/\/127\.0\.0\.1:\S+)\s/.exec(texts.stderr)?.[1]
        if (found !== undefined) resolve(found)
      })
  })
  const pauses = url === undefined ? 0 : await attach(url, onPause)
  const [status] = await closed
  return { status, pauses, ...texts }
}

/** Returns the number of pauses, once the process is about to exit. */
async function attach(url: string, onPause: (paused: PausedProcess) => Promise<void>): Promise<number> {
  const socket = new WebSocket(url)
  const messages = on(socket, 'message')
  await once(socket, 'open')
  const scripts = new Map<string, string>()
  let lastId = 0
  const send = (method: string, params: object = {}): number => {
    socket.send(JSON.stringify({ id: ++lastId, method, params }))
    return lastId
  }
  // biome-ignore lint/suspicious/noExplicitAny: each method of the protocol has its own form
  const receive = async (isAwaited: (message: any) => boolean): Promise<any> => {
    for (;;) {
      const message = JSON.parse(String((await messages.next()).value[0]))
      if (message.method === 'Debugger.scriptParsed') scripts.set(message.params.scriptId, message.params.url)
      if (isAwaited(message)) return message
    }
  }
  const awaitPause = async (): Promise<CallFrame | undefined> =>
    (await receive(({ method }) => method === 'Debugger.paused' || method === 'NodeRuntime.waitingForDisconnect')).params.callFrames?.[0]
  const isIn = (frame: CallFrame | undefined, file: string): boolean => scripts.get(frame?.location.scriptId ?? '')?.endsWith(file) === true
  send('NodeRuntime.notifyWhenWaitingForDisconnect', { enabled: true })
  send('Debugger.enable')
  // Node announces its address just before it begins to wait, and ignores a request that arrives in between.
  const starter = setInterval(() => send('Runtime.runIfWaitingForDebugger'), 100)
  const first = await awaitPause().finally(() => clearInterval(starter))
  let pauses = 0
  for (let frame = first; frame !== undefined; frame = await awaitPause()) {
    const evaluate = async (expression: string): Promise<unknown> => {
      const id = send('Debugger.evaluateOnCallFrame', { callFrameId: frame?.callFrameId, expression, returnByValue: true })
      const { result } = (await receive((message) => message.id === id)).result
      return result.value ?? result.description
    }
    const stepInto = async (file: string): Promise<number> => {
      let steps = 0
      for (; !isIn(frame, file) && steps < maxSteps; steps++) {
        send('Debugger.stepInto')
        frame = await awaitPause()
      }
      return steps
    }
    if (isIn(frame, 'counterpoint-breakpoint.js')) {
      pauses++
      await onPause({ evaluate, stepInto })
    }
    send('Debugger.resume')
  }
  socket.close()
  return pauses
}

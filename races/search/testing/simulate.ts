/** Runs a random program on the real scheduler, with a simulated server. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Footprint } from '../../scheduler/footprint.ts'
import { type OperationControl, scheduleOperation } from '../../scheduler/operation.ts'
import type { LockMonitor, RunCall, ServerOperation } from '../../scheduler/run.ts'
import { executeRun } from '../../scheduler/runtime.ts'
import { createRun } from '../../scheduler/scheduled-run.ts'
import type { SchedulingStrategy } from '../../scheduler/types.ts'
import type { SimulatedInstruction, SimulatedProgram, SimulatedRequest } from './programs.ts'

export function footprintOf(request: SimulatedRequest): Footprint {
  if (request.kind === 'unlock') return { reads: [], writes: [`lock/${request.lock}/`] }
  const key = [`key/${request.key}/`]
  if (request.kind === 'lock') return { reads: key, writes: [`lock/${request.lock}/`] }
  return request.kind === 'get' ? { reads: key, writes: [] } : { reads: [], writes: key }
}

class SimulatedServer implements LockMonitor {
  readonly keys: string[] = ['', 'initial']
  /** The queue of each lock, as functions that grant it: the holder's, followed by those of the waiters. */
  readonly #queues: Map<number, (() => void)[]> = new Map()
  readonly #waiting: Set<ServerOperation> = new Set()

  async areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
    return operations.every((operation) => this.#waiting.has(operation))
  }

  async perform(request: SimulatedRequest, value: string, { operation, pause }: OperationControl): Promise<string> {
    const { keys } = this
    if (request.kind === 'unlock') {
      const queue = this.#queues.get(request.lock)
      queue?.shift()
      queue?.[0]?.()
      return 'ok'
    }
    const { key } = request
    if (request.kind === 'lock')
      return new Promise((resolve) => {
        const grant = (): void => {
          this.#waiting.delete(operation)
          resolve(keys[key] as string)
        }
        this.#waiting.add(operation)
        if (getOrMake(this.#queues, request.lock, () => []).push(grant) === 1) grant()
      })
    if (request.kind === 'getExpiring' && keys[key] !== '' && operation.call.run.decide({ ttlMs: 1, isWithinCall: true })) keys[key] = ''
    const before = keys[key] as string
    if (request.kind === 'append') await pause('commit', () => footprintOf(request))
    if (request.kind === 'append' || request.kind === 'set') keys[key] = request.kind === 'set' ? value : before + value
    return request.kind === 'set' ? 'ok' : before
  }
}

/** Returns what each call saw, whether it finished, and the final keys and variable, as JSON. It requires `withSchedulerRuntime`. */
export async function simulateProgram(
  { calls, connections, areCallsSeparate }: SimulatedProgram,
  strategy: SchedulingStrategy,
  declareFootprint: (request: SimulatedRequest) => Footprint = footprintOf,
): Promise<string> {
  const run = createRun({ latencyMs: 100, areCallsSeparate, maxSteps: 100, idleTimeoutMs: 0 })
  const server = new SimulatedServer()
  const sockets = calls.map(() => ({}))
  const seen = calls.map((): string[] => [])
  let shared = ''

  async function interpret(instructions: readonly SimulatedInstruction[], call: RunCall): Promise<void> {
    const mine = seen[call.index] as string[]
    const connection = sockets[connections[call.index] ?? -1]
    const send = async (request: SimulatedRequest): Promise<void> => {
      const value = `${call.index}(${mine})`
      const reply = await scheduleOperation(call, {
        text: () => request.kind,
        footprint: () => declareFootprint(request),
        send: (control) => server.perform(request, value, control),
        describe: (result) => ({ result }),
        locks: server,
        ...(connection && { connection }),
      })
      mine.push(reply)
    }
    for (let at = 0; at < instructions.length; at++) {
      const instruction = instructions[at] as SimulatedInstruction
      if (instruction.kind === 'skipIfEmpty') at += mine.at(-1) === '' ? 1 : 0
      else if (instruction.kind === 'swap') shared = `${call.index}:${mine.push(shared)}`
      else if (instruction.kind === 'sleep') await new Promise((resolve) => setTimeout(resolve, instruction.ms))
      else if (instruction.kind === 'both') await Promise.all(instruction.requests.map(send))
      else if (instruction.kind === 'timeout')
        await new Promise((resolve) => {
          const timer = setTimeout(() => resolve(mine.push('timeout')), instruction.ms)
          void send(instruction.request).then(() => resolve(clearTimeout(timer)))
        })
      else await send(instruction)
    }
  }

  const bodies = calls.map((instructions, i) => [String(i), () => interpret(instructions, run.calls[i] as RunCall)] as const)
  await executeRun(run, bodies, strategy)
  return JSON.stringify([seen, run.calls.map(({ outcome }) => outcome?.isError === false), server.keys, shared])
}

/** Computes the outcomes of a sequential program from its state graph. It shares no code with the scheduler or the search. */
import type { SimulatedProgram } from './programs.ts'

interface CallState {
  /** `local` runs the call's own code up to its next request, after it has received `reply`. */
  phase: 'local' | 'send' | 'commit' | 'blocked' | 'done'
  at: number
  reply: string | null
  readonly seen: string[]
}

interface ProgramState {
  readonly calls: CallState[]
  readonly keys: string[]
  /** The queue of each lock: its holder, followed by its waiters. */
  readonly queues: { readonly call: number; readonly key: number }[][]
  shared: string
}

/** Returns the outcomes in the format of `simulateProgram`. */
export function listReferenceOutcomes(program: SimulatedProgram): Set<string> {
  const calls = program.calls.map((): CallState => ({ phase: 'local', at: 0, reply: null, seen: [] }))
  const states = new Set([JSON.stringify({ calls, keys: ['', 'initial'], queues: [[], []], shared: '' })])
  const outcomes = new Set<string>()
  for (const text of states) {
    const state: ProgramState = JSON.parse(text)
    const ready = [...state.calls.keys()].filter((i) => !/blocked|done/.test(state.calls[i]?.phase ?? ''))
    for (const i of ready) for (const expires of [false, true]) states.add(JSON.stringify(advance(program, JSON.parse(text), i, expires)))
    const areDone = state.calls.map(({ phase }) => phase === 'done')
    if (ready.length === 0) outcomes.add(JSON.stringify([state.calls.map(({ seen }) => seen), areDone, state.keys, state.shared]))
  }
  return outcomes
}

function advance(program: SimulatedProgram, state: ProgramState, i: number, expires: boolean): ProgramState {
  const { calls, keys, queues } = state
  const call = calls[i] as CallState
  const answer = (to: number, reply: string | undefined): unknown => Object.assign(calls[to] as CallState, { phase: 'local', reply })
  if (call.phase === 'local') {
    if (call.reply !== null) call.seen.push(call.reply)
    for (call.reply = null; call.phase === 'local'; call.at++) {
      const kind = program.calls[i]?.[call.at]?.kind
      if (kind === 'skipIfEmpty') call.at += Number(call.seen.at(-1) === '')
      else if (kind === 'swap') state.shared = `${i}:${call.seen.push(state.shared)}`
      else call.phase = kind === undefined ? 'done' : 'send'
    }
    return state
  }
  const request = program.calls[i]?.[call.at - 1]
  const value = `${i}(${call.seen})`
  switch (request?.kind) {
    case 'get':
    case 'getExpiring':
      if (expires && request.kind === 'getExpiring') keys[request.key] = ''
      answer(i, keys[request.key])
      break
    case 'set':
      keys[request.key] = value
      answer(i, 'ok')
      break
    case 'append':
      if (call.phase === 'send') Object.assign(call, { phase: 'commit', reply: keys[request.key] })
      else {
        keys[request.key] = call.reply + value
        call.phase = 'local'
      }
      break
    case 'lock':
      call.phase = 'blocked'
      if (queues[request.lock]?.push({ call: i, key: request.key }) === 1) answer(i, keys[request.key])
      break
    case 'unlock': {
      const next = queues[request.lock]?.[1]
      queues[request.lock]?.shift()
      if (next !== undefined) answer(next.call, keys[next.key])
      answer(i, 'ok')
      break
    }
    default:
      throw new Error(`the reference does not model ${request?.kind}`)
  }
  return state
}

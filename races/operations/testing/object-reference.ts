/**
 * A brute-force reference for the search of `operations`, with which it shares no code. It interprets small objects with two cells,
 * enumerates the interleavings of their calls, and decides linearizability by trying every order.
 */

/** A call's register holds its latest read. `write` stores the register plus `value`, and `throwIf` throws if it has reached `value`. */
export type Instruction =
  | { readonly kind: 'pause' }
  | { readonly kind: 'read'; readonly cell: 0 | 1 }
  | { readonly kind: 'write'; readonly cell: 0 | 1; readonly value: number }
  | { readonly kind: 'throwIf'; readonly value: number }

/** An operation. It returns the values that it has read. */
export interface Program {
  readonly instructions: readonly Instruction[]
  /** Whether it holds the object's only lock, and so blocks while another call does. */
  readonly isLocked: boolean
  /** Whether it returns only its first read. */
  readonly returnsFirstRead?: boolean
}

/** The operations of an object, by name. */
export type Programs = Readonly<Record<string, Program>>

/** The names of the calls of each client, for each phase. A phase begins when the previous one has ended. */
export type Phases = readonly (readonly (readonly string[])[])[]

/** A call of a history. If it stays blocked, its result is absent and `to` is infinite. */
export interface TimedCall {
  readonly name: string
  readonly from: number
  readonly to: number
  readonly result: string | undefined
}

/** Applies a call atomically. It returns the next state, or nothing if the call cannot have its result in this state. */
type Transition = (state: readonly number[], call: TimedCall) => readonly number[] | undefined

/** The progress of a call. */
interface Frame {
  readonly position: number
  readonly reads: readonly number[]
  readonly result?: string
}

interface Client {
  /** The calls that have not returned. */
  readonly names: readonly string[]
  readonly running?: { readonly from: number; readonly frame: Frame }
}

const firstFrame: Frame = { position: 0, reads: [] }

/** Runs a call until its next pause or its end, and modifies `cells`. */
function advance({ instructions, returnsFirstRead }: Program, frame: Frame, cells: number[]): Frame {
  const reads = [...frame.reads]
  let { position } = frame
  for (const instruction of instructions.slice(position)) {
    const register = reads.at(-1) ?? 0
    position++
    if (instruction.kind === 'pause') return { position, reads }
    if (instruction.kind === 'read') reads.push(cells[instruction.cell] as number)
    else if (instruction.kind === 'write') cells[instruction.cell] = register + instruction.value
    else if (register >= instruction.value) return { position, reads, result: `Error: found ${register}` }
  }
  return { position, reads, result: (returnsFirstRead ? reads.slice(0, 1) : reads).join() }
}

/** Runs a whole call, modifies `cells`, and returns its result or its error as text. */
export function runAtomically(program: Program, cells: number[]): string {
  let frame = firstFrame
  while (frame.result === undefined) frame = advance(program, frame, cells)
  return frame.result
}

/** Returns whether some permutation of the calls respects real time and is allowed by `apply`. */
function hasOrder(calls: readonly TimedCall[], state: readonly number[], apply: Transition): boolean {
  return (
    calls.length === 0 ||
    calls.some((call, index) => {
      const next = calls.some(({ to }) => to < call.from) ? undefined : apply(state, call)
      return next !== undefined && hasOrder(calls.toSpliced(index, 1), next, apply)
    })
  )
}

export function isLinearizable(programs: Programs, history: readonly TimedCall[]): boolean {
  return hasOrder(history, [0, 0], (state, { name, result }) => {
    const cells = [...state]
    return runAtomically(programs[name] as Program, cells) === result ? cells : undefined
  })
}

/** Lists the final states of all orders of whole calls, regardless of real time. */
export function listFinalStates(programs: readonly Program[], state: readonly number[] = [0, 0]): string[] {
  if (programs.length === 0) return [state.join()]
  return programs.flatMap((program, index) => {
    const cells = [...state]
    runAtomically(program, cells)
    return listFinalStates(programs.toSpliced(index, 1), cells)
  })
}

/** Decides a history of `acquire` and `release` on a semaphore that starts empty. A call may stay blocked only if no permit is left. */
export function isSemaphoreHistory(history: readonly TimedCall[]): boolean {
  const last = Number.MAX_SAFE_INTEGER
  const calls = history.map((call) => (call.result === undefined ? { ...call, from: last } : call))
  return hasOrder(calls, [0], ([permits = 0], { name, result }) => {
    if (result === undefined) return name === 'acquire' && permits === 0 ? [0] : undefined
    if (name === 'release') return [permits + 1]
    return permits > 0 ? [permits - 1] : undefined
  })
}

/**
 * Returns whether some interleaving is not linearizable. A call lasts from its first instruction to its last. A wait for the lock would
 * only lengthen it, and so allow more orders.
 */
export function hasViolation(programs: Programs, phases: Phases): boolean {
  const visit = (
    phase: number,
    clients: readonly Client[],
    state: readonly number[],
    history: readonly TimedCall[],
    now: number,
  ): boolean => {
    if (clients.every(({ names }) => names.length === 0)) {
      const next = phases[phase]?.map((names) => ({ names }))
      return next === undefined ? !isLinearizable(programs, history) : visit(phase + 1, next, state, history, now)
    }
    const isLockHeld = clients.some(({ names: [name = ''], running }) => running !== undefined && programs[name]?.isLocked)
    return clients.some(({ names, running }, index) => {
      const [name = '', ...rest] = names
      const program = programs[name]
      if (program === undefined || (running === undefined && program.isLocked && isLockHeld)) return false
      const cells = [...state]
      const from = running?.from ?? now
      const frame = advance(program, running?.frame ?? firstFrame, cells)
      const { result } = frame
      if (result === undefined) return visit(phase, clients.with(index, { names, running: { from, frame } }), cells, history, now + 1)
      return visit(phase, clients.with(index, { names: rest }), cells, [...history, { name, from, to: now, result }], now + 1)
    })
  }
  return visit(0, [], [0, 0], [], 0)
}

/**
 * A depth-first search for a linearization of a register-like object, guided by the values that its operations read and write. The search
 * is incomplete, so it never reports a violation. The specification validates every step, so a misleading `access` can only make it fail.
 *
 * The urgent operation is the remaining one that returns first. Four rules keep the search close to linear:
 *
 * 1. A legal observer is linearized without trying alternatives.
 * 2. Another write is tried before the urgent operation only if an operation that could come next reads its value. Crashed writes of
 * values that nobody reads therefore cause no branching.
 * 3. An urgent blind write may be hidden: placed immediately before the latest blind write, if it had been called by then.
 * 4. A step is rejected if it leaves a later read without any write that could supply its value.
 *
 * The first attempt uses a crashed operation whenever it helps. That can waste one that is needed much later, beyond the reach of
 * backtracking, so each further attempt searches longer for an alternative first.
 */
import type { Budget } from '../../core/budget.ts'
import { Interner } from '../../core/interner.ts'
import { shortKey, type Value } from '../../core/value.ts'
import type { Operation, Spec } from '../spec.ts'
import type { CallEntry } from './depth-first.ts'
import { illegal, type SpecMachine } from './machine.ts'
import type { FoundLinearization } from './result.ts'

const guidedName = 'value-guided search'

/** The value ID for an operation that reads or writes nothing. */
const none = -1
/** The number of steps that is added to the budget whenever the search reaches a later return, so that progress is not interrupted. */
const stepsPerAdvance = 1 << 14
/** The base number of moves and backtracks to try before a crashed operation. It doubles with each attempt. */
const firstPatience = 32
/** The number of crashed writes to try for an observer that only needs the value to change. */
const maxArbitraryWrites = 4
const iterationsPerCheck = 1 << 12
/** The estimated size of an entry of the visited set. */
const bytesPerVisit = 40

/** Whether `access` gives the written value of every operation that may change the state. */
export function isRegisterLike({ access, observers }: Spec, operations: readonly Operation[]): boolean {
  if (access === null) return false
  return operations.every((one) => observers.has(one.f) || access({ ...one, completion: 'ok', output: undefined }).writes !== undefined)
}

/** An operation in the search. It is an element of up to three lists, each of which holds only operations that are not linearized. */
interface Candidate {
  readonly operation: Operation
  readonly classId: number
  readonly reads: number
  readonly writes: number
  readonly call: number
  readonly return: number
  readonly hash: number
  readonly links: Link[]
}

/** A node of a circular doubly linked list. The sentinel has no candidate. */
class Link {
  next: Link = this
  previous: Link = this
  readonly candidate: Candidate | null

  constructor(candidate: Candidate | null = null) {
    this.candidate = candidate
  }

  append(candidate: Candidate): void {
    const link = new Link(candidate)
    link.previous = this.previous
    link.next = this
    this.previous.next = link
    this.previous = link
    candidate.links.push(link)
  }
}

interface Move {
  readonly candidate: Candidate
  /** Whether the move places a write immediately before the latest blind write, so that no read sees it (rule 3). */
  readonly isHidden: boolean
  /** The priority of the move. Lower ranks are tried first. */
  readonly rank: number
}

/** A configuration on the current path, with the move that led to it. */
interface Frame {
  readonly move: Move | null
  readonly state: number
  readonly value: number
  /** The sum of the hashes of the completed operations on the path. */
  readonly hash: number
  /** The position before which a blind write must have been called in order to be hidden (rule 3). */
  readonly hiddenBefore: number
  readonly crashesUsed: number
  /** The earliest return among the remaining operations. */
  bound: number
  /** The untried moves, best last. */
  moves: Move[]
}

export class GuidedSearch {
  readonly #machine: SpecMachine
  readonly #budget: Budget
  readonly #maxVisits: number
  /** The completed operations, in call order. */
  readonly #remaining = new Link()
  /** The completed operations that read each value, in return order. */
  readonly #readers: Link[]
  /** The completed operations that write each value, in call order. */
  readonly #writers: Link[]
  /**
   * The crashed operations that write each value, with one list in call order for each class of operations. The search only ever tries the
   * first of a class.
   */
  readonly #crashedWriters: Link[][]
  /** Maps each value to the values that crashed conditional updates can change it to. */
  readonly #crashedSuccessors: number[][]
  /** The values that have crashed writers. */
  readonly #crashedValues: readonly number[]
  /** Maps each value to the number of the last call of `#findMoves` in which a candidate read it, so that a call handles it once. */
  readonly #wantedIn: Int32Array
  #round = 0
  readonly #path: Frame[] = []
  /** The fewest crashed operations with which each configuration was reached, by hash. A collision can only hide a linearization. */
  readonly #visited = new Map<number, number>()
  /** The bounds of the frames in which crashed operations are tried, besides those up to `#crashesUntil`. */
  readonly #crashesAt = new Set<number>()
  #crashesUntil = 0
  #attempts = 0
  #credit = 0
  #iterations = 0

  /** @param entries the classes and positions of `operations` */
  constructor(
    access: NonNullable<Spec['access']>,
    machine: SpecMachine,
    operations: readonly Operation[],
    entries: readonly CallEntry[],
    start: number,
    budget: Budget,
  ) {
    this.#machine = machine
    this.#maxVisits = Math.min(budget.bytes / 4 / bytesPerVisit, 1 << 22)
    this.#budget = budget
    const values = new Interner<Value>(shortKey)
    const value = values.id(machine.state(start))
    const idOf = (one: Value | undefined): number => (one === undefined ? none : values.id(one))
    const candidates = operations.map((operation, i): Candidate => {
      const { reads, writes } = access(operation.completion === 'info' ? { ...operation, completion: 'ok' } : operation)
      const { classId, call, return: end } = entries[i] as CallEntry
      return { operation, classId, reads: idOf(reads), writes: idOf(writes), call, return: end, hash: scramble(i), links: [] }
    })
    const createLists = (): Link[] => values.values.map(() => new Link())
    this.#readers = createLists()
    this.#writers = createLists()
    this.#crashedWriters = values.values.map(() => [])
    this.#crashedSuccessors = values.values.map(() => [])
    this.#wantedIn = new Int32Array(values.size)
    const readers: Candidate[] = []
    const crashedByClass = new Map<number, Link>()
    for (const candidate of candidates) {
      const isCrashed = candidate.return === Number.POSITIVE_INFINITY
      if (!isCrashed) this.#remaining.append(candidate)
      if (!isCrashed && candidate.reads !== none) readers.push(candidate)
      if (candidate.writes === none) continue
      if (isCrashed && !crashedByClass.has(candidate.classId)) {
        const list = new Link()
        crashedByClass.set(candidate.classId, list)
        this.#crashedWriters[candidate.writes]?.push(list)
        this.#crashedSuccessors[candidate.reads]?.push(candidate.writes)
      }
      const writers = isCrashed ? crashedByClass.get(candidate.classId) : this.#writers[candidate.writes]
      writers?.append(candidate)
    }
    this.#crashedValues = this.#crashedWriters.flatMap((lists, id) => (lists.length > 0 ? [id] : []))
    for (const reader of readers.sort((a, b) => a.return - b.return)) this.#readers[reader.reads]?.append(reader)
    const hiddenBefore = Number.NEGATIVE_INFINITY
    this.#enter({ move: null, state: start, value, hash: 0, hiddenBefore, crashesUsed: 0, bound: 0, moves: [] })
  }

  /** Makes one attempt, which ends after about `steps` steps without progress. Returns null if it finds no linearization. */
  run(steps: number): FoundLinearization | null {
    const path = this.#path
    const patience = this.#attempts === 0 ? 0 : Math.min(firstPatience * 2 ** this.#attempts, steps / 256)
    this.#attempts++
    this.#crashesUntil = patience === 0 ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY
    this.#crashesAt.clear()
    this.#retryFrom(0)
    // The greatest bound so far, and the iterations and the least depth since it was reached.
    let frontier = Number.NEGATIVE_INFINITY
    let stalled = 0
    let shallowest = 0
    let retries = 0
    for (this.#credit = steps; this.#credit > 0 && this.#visited.size < this.#maxVisits; this.#credit--) {
      if (this.#remaining.next === this.#remaining) return { verdict: 'holds', algorithm: guidedName, order: this.#buildOrder() }
      if (++this.#iterations % iterationsPerCheck === 0 && this.#budget.exhausted() !== null) break
      const frame = path[path.length - 1] as Frame
      if (frame.bound > frontier) {
        frontier = frame.bound
        stalled = 0
        retries = 0
        shallowest = path.length - 1
        this.#credit = Math.min(steps, this.#credit + stepsPerAdvance)
      }
      const isExhausted = path.length === 1 && frame.moves.length === 0
      if (patience > 0 && retries < 2 && (++stalled > patience || isExhausted)) {
        // Allow crashed operations for the operation that is stuck, and if that fails, also before it.
        if (retries++ === 0) this.#crashesAt.add(frontier)
        else this.#crashesUntil = frontier
        stalled = -patience
        this.#retryFrom(shallowest)
        continue
      }
      if (isExhausted) break
      const move = frame.moves.pop()
      if (move !== undefined) this.#tryMove(frame, move)
      else this.#backtrack()
      shallowest = Math.min(shallowest, path.length - 1)
    }
    return null
  }

  #backtrack(): void {
    relink(((this.#path.pop() as Frame).move as Move).candidate)
  }

  /** Returns to the frame at `depth`, and makes all its moves available again. */
  #retryFrom(depth: number): void {
    while (this.#path.length > depth + 1) this.#backtrack()
    this.#visited.clear()
    this.#enter(this.#path.pop() as Frame)
  }

  #tryMove(frame: Frame, move: Move): void {
    const { candidate, isHidden } = move
    const step = this.#machine.step(frame.state, candidate.classId)
    if (step < 0) return
    const state = isHidden ? frame.state : step
    const value = isHidden || candidate.writes === none ? frame.value : candidate.writes
    const isCrashed = candidate.return === Number.POSITIVE_INFINITY
    const hash = isCrashed ? frame.hash : (frame.hash + candidate.hash) % hashModulus
    const crashesUsed = frame.crashesUsed + (isCrashed ? 1 : 0)
    const hiddenBefore = !isHidden && this.#machine.isBlindWriteClass(candidate.classId) ? frame.bound : frame.hiddenBefore
    const key = hash + state + 2 ** 24 * (Math.max(0, hiddenBefore) % 2 ** 24)
    if ((this.#visited.get(key) ?? Number.POSITIVE_INFINITY) <= crashesUsed) return
    unlink(candidate)
    const abandoned = isHidden ? candidate.writes : frame.value
    if (abandoned !== value && this.#lacksWriter(abandoned)) {
      relink(candidate)
      return
    }
    this.#visited.set(key, crashesUsed)
    this.#enter({ move, state, value, hash, hiddenBefore, crashesUsed, bound: 0, moves: [] })
  }

  #enter(frame: Frame): void {
    this.#path.push(frame)
    frame.moves = this.#findMoves(frame)
  }

  /** Whether the next reader of the value returns before any of its remaining writers is called. */
  #lacksWriter(value: number): boolean {
    const reader = this.#readers[value]?.next.candidate
    if (!reader) return false
    const isTooLate = (list: Link | undefined): boolean => firstCall(list) > reader.return
    return isTooLate(this.#writers[value]) && (this.#crashedWriters[value] as Link[]).every(isTooLate)
  }

  /** Returns the moves from a frame, best last, and sets its `bound`. */
  #findMoves(frame: Frame): Move[] {
    const machine = this.#machine
    const round = ++this.#round
    const minimal: Candidate[] = []
    let urgent: Candidate | null = null
    for (let link = this.#remaining.next; link.candidate !== null; link = link.next) {
      const { candidate } = link
      if (urgent !== null && candidate.call > urgent.return) break
      this.#credit--
      const mayMatch = candidate.reads === none || candidate.reads === frame.value
      if (mayMatch && machine.observes(candidate.classId) && machine.step(frame.state, candidate.classId) !== illegal)
        return [{ candidate, isHidden: false, rank: 0 }]
      if (urgent === null || candidate.return < urgent.return) urgent = candidate
      minimal.push(candidate)
    }
    if (urgent === null) return []
    frame.bound = urgent.return
    const wanted: number[] = []
    const want = (value: number): void => {
      if (value === none || value === frame.value || this.#wantedIn[value] === round) return
      this.#wantedIn[value] = round
      wanted.push(value)
    }
    for (const { reads } of minimal) want(reads)
    // An observer that reads no value, such as a failed compare-and-set, may need any change of state.
    const needsAnyChange = minimal.some(({ reads, writes }) => reads === none && writes === none)
    const allowsCrashed = frame.bound <= this.#crashesUntil || this.#crashesAt.has(frame.bound)
    const moves: Move[] = []
    const classRound = machine.newRound()
    const target = urgent.reads
    const propose = (candidate: Candidate, rank: number): void => {
      if (!machine.mark(candidate.classId, classRound)) moves.push({ candidate, isHidden: false, rank })
    }
    const proposeCrashed = (value: number): void => {
      if (!allowsCrashed) return
      for (const list of this.#crashedWriters[value] as Link[]) {
        const { candidate } = list.next
        if (candidate === null || candidate.call > frame.bound) continue
        if (candidate.reads !== none && candidate.reads !== frame.value) want(candidate.reads)
        else propose(candidate, (value === target ? 5 : 9) + (candidate.reads === none ? 1 : 0))
      }
    }
    // `want` appends to the list during the loop, to follow chains of crashed conditional updates.
    for (const value of wanted) proposeCrashed(value)
    if (needsAnyChange && allowsCrashed) {
      // A conditional update from the current value may be needed later, and this may be its only chance.
      for (const value of this.#crashedSuccessors[frame.value] as number[]) proposeCrashed(value)
      const enough = moves.length + maxArbitraryWrites
      for (const value of this.#crashedValues) {
        if (moves.length >= enough) break
        if (value !== frame.value) proposeCrashed(value)
      }
    }
    const isBlind = machine.isBlindWriteClass(urgent.classId)
    const isBlocked = target !== none && target !== frame.value
    const enablers = isBlocked ? minimal.filter(({ writes }) => writes === target).map(({ reads }) => reads) : []
    const usable = minimal.filter(({ reads, writes }) => writes !== none && (reads === none || reads === frame.value))
    for (const candidate of usable.sort((a, b) => a.return - b.return)) {
      const { reads, writes } = candidate
      if (candidate === urgent) propose(candidate, 2)
      else if (isBlocked && writes === target) propose(candidate, reads === none ? 2 : 1)
      else if (reads !== none && (isBlind || isBlocked))
        propose(candidate, isBlind || firstCall(this.#writers[target]) < frame.bound ? 0 : 4)
      else if (enablers.includes(writes)) propose(candidate, 4)
      else if (reads !== none || needsAnyChange || this.#wantedIn[writes] === round) propose(candidate, 7)
    }
    if (isBlind && urgent.call < frame.hiddenBefore) {
      const isUseful = this.#wantedIn[urgent.writes] === round || this.#nextRead(urgent.writes) < this.#nextRead(frame.value)
      moves.push({ candidate: urgent, isHidden: true, rank: isUseful ? 3 : -1 })
    }
    this.#credit -= moves.length
    return moves.sort((a, b) => a.rank - b.rank).reverse()
  }

  #nextRead(value: number): number {
    return this.#readers[value]?.next.candidate?.return ?? Number.POSITIVE_INFINITY
  }

  /** Walks the path backwards, so that each hidden write is collected before the blind write that hides it. */
  #buildOrder(): Operation[] {
    const reversed: Operation[] = []
    let hidden: Operation[] = []
    for (const { move } of this.#path.toReversed()) {
      if (move === null) break
      ;(move.isHidden ? hidden : reversed).push(move.candidate.operation)
      if (move.isHidden || !this.#machine.isBlindWriteClass(move.candidate.classId)) continue
      for (const operation of hidden) reversed.push(operation)
      hidden = []
    }
    return reversed.reverse()
  }
}

function firstCall(list: Link | undefined): number {
  return list?.next.candidate?.call ?? Number.POSITIVE_INFINITY
}

function unlink({ links }: Candidate): void {
  for (const { next, previous } of links) {
    previous.next = next
    next.previous = previous
  }
}

/** Undoes `unlink`. Candidates must be relinked in the reverse order of their removal. */
function relink({ links }: Candidate): void {
  for (const link of links) {
    link.previous.next = link
    link.next.previous = link
  }
}

/** The modulus of hashes. It is small enough that sums of hashes are exact in a double. */
const hashModulus = 2 ** 50

/** Maps an index to a pseudo-random integer below `hashModulus`. */
function scramble(index: number): number {
  const mix = (x: number): number => {
    const y = Math.imul(x ^ (x >>> 16), 0x85ebca6b)
    const z = Math.imul(y ^ (y >>> 13), 0xc2b2ae35)
    return (z ^ (z >>> 16)) >>> 7
  }
  return mix(2 * index + 1) * 2 ** 25 + mix(2 * index + 2)
}

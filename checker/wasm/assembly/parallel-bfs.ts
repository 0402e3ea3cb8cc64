/**
 * The parallel BFS protocol. It produces the same state IDs, parents and counts as the sequential search.
 *
 * A phase is a range of states from one BFS level, divided into consecutively numbered rounds. Any thread takes the next round by
 * incrementing `NEXT_ROUND` and runs it in one of its own workspaces. Only the coordinator (thread 0) can call the model. A round goes
 * through these stages:
 *
 *     FREE     -> CLAIMED   owner: expands the states and claims their successors (`claims.ts`)
 *     CLAIMED  -> SEIZED    owner or coordinator, by compare-and-swap: locks the round
 *     SEIZED   -> CLAIMED   owner: has retried the states that missed the cache
 *     SEIZED   -> NUMBERED  coordinator: resolves remaining misses and assigns the IDs of the new states
 *     NUMBERED -> STORED    owner: writes the new states and confirms their index entries
 *     STORED   -> FREE      coordinator: accepts the round, merging its parents, counts and sleep sets
 *     SEIZED   -> FREE      coordinator, in `close`: abandons the round and withdraws its claims
 *
 * Invariants:
 * - Rounds are numbered and accepted in order. When a round is numbered, all earlier rounds have made their claims, so its winners are
 *   final.
 * - Round numbers keep increasing across phases, and the stage word includes the number, so a stale stage is never mistaken for a current
 *   one.
 * - A thread does not wait for its round to advance. It starts another while it has a free workspace.
 * - Memory that workers read does not move between `open` and `close`.
 *
 * The coordinator calls `open`, then `numberNext` and `acceptNext` until `isOver`, then `shut`, and keeps accepting until `isQuiet` before
 * it calls `close`. Phases of other kinds use the same work counter to rebuild the index and to move memory.
 */

import { recordsPruned, reportPruned } from './canonical-form'
import { addCounts, generated } from './counts'
import { headAt } from './expansion'
import {
  clearRange,
  indexOverflow,
  insertPartition,
  OVERFLOW,
  PARTITION,
  PARTITION_STATES,
  partitionStates,
  prefetchRange,
  RANGES,
} from './indexing'
import { candidates, heads, PLACE, parents, rounds, scratch, switchWorkspace } from './layout'
import {
  abandon,
  expandRound,
  isWorthRetrying,
  numberRound,
  QUERIES,
  RESERVED,
  RESERVED_MAX,
  retryRound,
  roundIn,
  SharedRound,
  SLEEP,
  sleepAfterRound,
  storeRound,
  workspaceOf,
} from './rounds'
import { loadGlobals, tell } from './shared-globals'
import { appendSleep, asleep, resolveIndependence, seekSleepSet, skipSleepSets } from './sleep'
import { addRepresented, move, resize, size } from './states'

export { PARTITION_STATES } from './indexing'
export * from './search'

/** This thread's index in its pool. The coordinator is 0. */
export let thread: u32 = 0
/** ID of the worker pool that this thread belongs to. */
export let team: u32 = 0
/** Number of workspaces per thread. */
export let placesEach: u32 = 0

// Addresses of the shared control words, in the first 2 KB of memory (`rounds.ts` has more). Groups of frequently written words are on
// separate cache lines.
/** The next round to start. `ROUND_LIMIT` is the first that must not start, and `ROUNDS_ENDED` counts completed first passes. */
const NEXT_ROUND: usize = 256
const ROUND_LIMIT: usize = 260
const ROUNDS_ENDED: usize = 264
/** The address of a flag that is set once a worker has failed, so that the coordinator does not wait for its round. */
const FAILED: usize = 268
// Two futexes, for the coordinator and for the workers. Each is a sequence word followed by a count of waiters. Threads wait in JavaScript,
// because on Node 20 a loop that waited in WebAssembly resumed with corrupted locals.
export const FIRST_BELL: usize = 384
export const OTHERS_BELL: usize = 448
/** ID of the active pool. Threads of an earlier pool may still be running while they are terminated. */
const ACTIVE_POOL: usize = 640
const PHASE: usize = 644
const GLOBALS: usize = 768
/** Ring buffer with the workspace address of each round in flight, indexed by round number modulo `IN_FLIGHT_MAX`. */
const IN_FLIGHT: usize = 1024
const IN_FLIGHT_MAX: u32 = 256

/** The work that the threads currently share. The coordinator writes it before it raises `ROUND_LIMIT`. */
class ParallelPhase {
  task: u32 = 0
  /** The first round number. Rounds cover [from, to) in steps of `each`; the unit is states, index ranges or bytes, depending on `task`. */
  first: u32 = 0
  from: u32 = 0
  to: u32 = 0
  each: u32 = 0
  /** The address of the first state's sleep set, in the phase `EXPANDING`. No round starts while more than `room` states are reserved. */
  sleep: usize = 0
  room: u32 = 0
  /** The start of the batch's range of state IDs, in the phase `INSERTING`. */
  batchFrom: u32 = 0
  batchTo: u32 = 0
  /** The destination address minus the source address, in the phase `MOVING`. */
  distance: usize = 0
}

const EXPANDING: u32 = 0
const PARTITIONING: u32 = 1
const INSERTING: u32 = 2
const MOVING: u32 = 3

// Stages of a round. Its stage word is `STAGES * roundNumber + stage`.
const FREE: u32 = 0
const CLAIMED: u32 = 1
/** Locked, either by the owner to retry the round or by the coordinator to number or abandon it. */
const SEIZED: u32 = 2
const NUMBERED: u32 = 3
const STORED: u32 = 4
const STAGES: u32 = 8

/** Accepted rounds are reported to the host after this many new states, or before the successor count can overflow. */
const REPORT_STATES: u32 = 2 ** 12
const REPORT_SUCCESSORS: u32 = 2 ** 30

// Coordinator state: the next round to number, the next to accept, and (after `shut`) the first that was never started.
let nextToNumber: u32 = 0
let nextToAccept: u32 = 0
let firstUnstarted: u32 = 0
/** The next round for the coordinator to lock against retries. */
let nextToSeize: u32 = 0
let isShut = false
/** The ID for the next new state. The phase ends when it reaches `sizeMax`. */
let nextState: u32 = 0
let sizeMax: u32 = 0
/** The coordinator's sequential workspace and sleep-set cursor, which `close` restores. */
let coordinatorWorkspace: usize = 0
let coordinatorSleep: usize = 0
/** Workspace of the round that ended the phase early, or 0. */
let interruptedWorkspace: usize = 0
/** Address of the parent IDs not yet reported. It reuses the coordinator's candidate buffer, which is idle during a phase. */
export let newParents: usize = 0
let isDue = false
/** The first state whose expansion has not been accepted. */
export let reached: u32 = 0

// Worker state: the first round of the phase it last worked on, and the state that its sleep-set cursor points to.
let lastPhase: u32 = u32.MAX_VALUE
let sleepCursorState: u32 = 0
/** The index from which all of this thread's workspaces are free. Most are needed only while another thread is descheduled. */
let workspacesUsed: u32 = 0
/** Number of states expanded by this instance since the host reset it. */
export let expanded: u32 = 0

function phase(): ParallelPhase {
  return changetype<ParallelPhase>(PHASE)
}

/**
 * Starts a phase that expands the states in [from, to), `each` per round. Memory that workers read must not move until `close`.
 * @param states the state count at which the phase ends
 * @param room no round starts while more states than this are reserved
 * @param roomMax the hard limit on reserved states
 */
export function open(from: u32, to: u32, each: u32, states: u32, room: u32, roomMax: u32): void {
  coordinatorWorkspace = scratch
  newParents = candidates
  coordinatorSleep = asleep
  interruptedWorkspace = 0
  reached = from
  nextState = size
  sizeMax = states
  phase().room = room
  store<u32>(RESERVED, size)
  store<u32>(RESERVED_MAX, roomMax)
  phase().sleep = asleep
  beginPhase(EXPANDING, from, to, each)
}

/** Starts a phase that partitions a batch of states for the index rebuild (see `indexing.ts`). */
export function openSorting(from: u32, to: u32): void {
  store<u32>(overflow(), 0)
  beginPhase(PARTITIONING, from, to, PARTITION_STATES)
}

/** Starts a phase that inserts the partitioned batch into the index, one range per round. */
export function openEntering(from: u32, to: u32): void {
  phase().batchFrom = from
  phase().batchTo = to
  beginPhase(INSERTING, 0, RANGES, 1)
}

export function closeBatch(): void {
  indexOverflow(overflow())
}

/** Returns the address of a partition. No states are expanded during a rebuild, so each borrows the first half of a workspace. */
function partitionAt(number: u32): usize {
  if (PARTITION > PLACE / 2) ERROR('a partition must fit in the first half of a workspace')
  return rounds + <usize>number * PLACE
}

/** Returns the address of the overflow list, which borrows the sleep-set area of the first workspace. */
function overflow(): usize {
  if (SLEEP + OVERFLOW > PLACE) ERROR('the overflow list must fit in a workspace')
  return rounds + SLEEP
}

/** Starts a phase that copies bytes. The source and destination must not overlap. */
export function openMoving(to: usize, from: usize, bytes: u32): void {
  phase().distance = to - from
  beginPhase(MOVING, <u32>from, <u32>from + bytes, 2 ** 17)
}

function beginPhase(task: u32, from: u32, to: u32, each: u32): void {
  const next = phase()
  tell(GLOBALS)
  nextToSeize = nextToNumber = nextToAccept = atomic.load<u32>(NEXT_ROUND)
  isShut = false
  next.task = task
  next.first = nextToNumber
  next.from = from
  next.to = to
  next.each = each
  atomic.store<u32>(ACTIVE_POOL, team)
  atomic.store<u32>(ROUND_LIMIT, nextToNumber + (to - from + each - 1) / each)
  wake(OTHERS_BELL)
}

/** Assigns state IDs to the next round if it is claimed. Returns whether it did. Coordinator only. */
export function numberNext(): bool {
  if (isShut || !seizeNext()) return false
  const round = roundOf(nextToNumber)
  numberRound(round, nextState, sizeMax)
  switchWorkspace(coordinatorWorkspace)
  nextState += round.found
  if (round.isFinal || round.count < round.planned) {
    interruptedWorkspace = workspaceOf(round)
    shut()
  }
  setStage(round, nextToNumber++, NUMBERED)
  wake(OTHERS_BELL)
  return true
}

/**
 * Merges the next round into the search if it is stored. Returns whether it did. Coordinator only.
 * @param unreported ID of the first state not yet reported to the host
 */
export function acceptNext(unreported: u32): bool {
  if (!isAtStage(nextToAccept, STORED)) return false
  const round = roundOf(nextToAccept)
  const workspace = workspaceOf(round)
  memory.copy(newParents + 4 * <usize>(round.first - unreported), workspace + (parents - scratch), 4 * <usize>round.found)
  resize(round.first + round.found)
  addCounts(round.generated, round.terminal, round.cut, round.edge)
  addRepresented(round.represented)
  if (recordsPruned && round.cut > 0)
    for (let i: u32 = 0; i < round.count; i++) reportPruned(headAt(workspace + (heads - scratch), i), round.from + i)
  isDue = !round.isFullyCached || size - unreported >= REPORT_STATES || generated >= REPORT_SUCCESSORS
  appendSleep(workspace + SLEEP, round.asleepEnd)
  for (let pair = workspace + QUERIES; pair < round.wantedEnd; pair += 8) resolveIndependence(load<u32>(pair), load<u32>(pair, 4))
  coordinatorSleep = sleepAfterRound(round, heads - scratch)
  reached = round.from + round.count
  setStage(round, nextToAccept++, FREE)
  wake(OTHERS_BELL)
  return true
}

/**
 * Returns whether the accepted rounds should now be reported to the host. Reports are batched because they are sequential work. A round
 * that missed the cache is reported immediately, since the engine uses the counts to decide whether caching pays off.
 */
export function isReportDue(): bool {
  return isDue
}

/** Returns whether the phase is complete, shut, or out of room for states. */
export function isOver(): bool {
  if (phase().task !== EXPANDING) return atomic.load<u32>(ROUNDS_ENDED) === load<u32>(ROUND_LIMIT)
  return isShut || (nextToAccept === atomic.load<u32>(NEXT_ROUND) && (nextToAccept === load<u32>(ROUND_LIMIT) || size > phase().room))
}

/** Prevents further rounds from starting or being numbered. */
export function shut(): void {
  if (isShut) return
  isShut = true
  atomic.store<u32>(ROUND_LIMIT, 0)
  // Consume a round number. A thread that is about to start a round then fails its compare-and-swap and rereads the limit.
  firstUnstarted = atomic.add<u32>(NEXT_ROUND, 1)
  atomic.add<u32>(ROUNDS_ENDED, 1)
}

/** Returns whether all threads are idle, after `shut`. Locks the unnumbered rounds so that their owners cannot retry them. */
export function isQuiet(): bool {
  if (nextToAccept !== nextToNumber || atomic.load<u32>(ROUNDS_ENDED) !== atomic.load<u32>(NEXT_ROUND)) return false
  while (nextToSeize < firstUnstarted) if (!seizeNext()) return false
  return true
}

/** Abandons the unnumbered rounds and returns whether the phase ended early. Requires `isQuiet`. */
export function close(): bool {
  if (interruptedWorkspace !== 0) abandon(roundIn(interruptedWorkspace))
  for (let number = nextToNumber; number < firstUnstarted; number++) {
    abandon(roundOf(number))
    setStage(roundOf(number), number, FREE)
  }
  switchWorkspace(coordinatorWorkspace)
  seekSleepSet(coordinatorSleep)
  return interruptedWorkspace !== 0
}

/** Advances one of this thread's rounds, or starts a new one. Returns false if there was nothing to do. */
export function work(): bool {
  while (workspacesUsed > 0 && stageIn(threadWorkspace(workspacesUsed - 1)) % STAGES === FREE) workspacesUsed--
  // Prefer the lowest free workspace, which is the most likely to be in the CPU cache.
  let free = workspacesUsed
  for (let number: u32 = 0; number < workspacesUsed; number++) {
    const stage = stageIn(threadWorkspace(number))
    if (stage % STAGES === FREE) free = min(free, number)
    else if (continueRound(roundIn(threadWorkspace(number)), stage)) return true
  }
  if (free === placesEach) return false
  let number: u32
  do {
    number = atomic.load<u32>(NEXT_ROUND)
    if (number >= atomic.load<u32>(ROUND_LIMIT) || atomic.load<u32>(ACTIVE_POOL) !== team) return false
    if (phase().task === EXPANDING && atomic.load<u32>(RESERVED) > phase().room) return false
  } while (atomic.cmpxchg<u32>(NEXT_ROUND, number, number + 1) !== number)
  loadGlobals(GLOBALS, thread)
  workspacesUsed = max(workspacesUsed, free + 1)
  runRound(number, threadWorkspace(free))
  atomic.add<u32>(ROUNDS_ENDED, 1)
  wake(FIRST_BELL)
  return true
}

/** Stores the round if it is numbered, or retries its deferred states if that is worthwhile. Returns whether it did either. */
function continueRound(round: SharedRound, stage: u32): bool {
  if (atomic.load<u32>(ACTIVE_POOL) !== team) return false
  const number = stage / STAGES
  if (stage % STAGES === NUMBERED) {
    loadGlobals(GLOBALS, thread)
    storeRound(round)
    setStage(round, number, STORED)
  } else if (stage % STAGES === CLAIMED && isWorthRetrying(round) && seize(round, number)) {
    loadGlobals(GLOBALS, thread)
    retryRound(round)
    setStage(round, number, CLAIMED)
  } else return false
  wake(FIRST_BELL)
  return true
}

export function fail(): void {
  atomic.store<u32>(FAILED, 1)
  wake(FIRST_BELL)
}

export function hasFailed(): bool {
  return atomic.load<u32>(FAILED) !== 0
}

function runRound(number: u32, workspace: usize): void {
  const current = phase()
  const from = current.from + (number - current.first) * current.each
  const to = from + min(current.to - from, current.each)
  if (current.task === PARTITIONING) partitionStates(from, to, partitionAt(number - current.first), overflow())
  else if (current.task === INSERTING) insertBatch(from, current.batchFrom, current.batchTo)
  else if (current.task === MOVING) move(<usize>from + current.distance, from, to - from)
  else {
    if (current.first !== lastPhase) {
      lastPhase = current.first
      sleepCursorState = current.from
      seekSleepSet(current.sleep)
    }
    skipSleepSets(sleepCursorState, from)
    sleepCursorState = to
    expanded += to - from
    expandRound(roundIn(workspace), from, to)
    atomic.store<usize>(IN_FLIGHT + 4 * (number % IN_FLIGHT_MAX), workspace)
    setStage(roundIn(workspace), number, CLAIMED)
  }
}

function insertBatch(range: u32, from: u32, to: u32): void {
  if (from === 0) clearRange(range)
  else prefetchRange(range, to - from)
  for (let number: u32 = 0; number * PARTITION_STATES < to - from; number++) insertPartition(partitionAt(number), range, overflow())
}

function threadWorkspace(number: u32): usize {
  return rounds + <usize>(thread * placesEach + number) * PLACE
}

function stageIn(workspace: usize): u32 {
  return atomic.load<u32>(changetype<usize>(roundIn(workspace)))
}

function roundOf(number: u32): SharedRound {
  return roundIn(atomic.load<usize>(IN_FLIGHT + 4 * (number % IN_FLIGHT_MAX)))
}

function isAtStage(number: u32, stage: u32): bool {
  const workspace = workspaceOf(roundOf(number))
  return workspace !== 0 && stageIn(workspace) === STAGES * number + stage
}

function seizeNext(): bool {
  if (!isAtStage(nextToSeize, CLAIMED) || !seize(roundOf(nextToSeize), nextToSeize)) return false
  nextToSeize++
  return true
}

function seize(round: SharedRound, number: u32): bool {
  const claimed = STAGES * number + CLAIMED
  return atomic.cmpxchg<u32>(changetype<usize>(round), claimed, STAGES * number + SEIZED) === claimed
}

function setStage(round: SharedRound, number: u32, stage: u32): void {
  atomic.store<u32>(changetype<usize>(round), STAGES * number + stage)
}

function wake(futex: usize): void {
  if (atomic.load<u32>(futex, 4) === 0) return
  atomic.add<u32>(futex, 1)
  atomic.notify(futex)
}

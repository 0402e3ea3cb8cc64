/**
 * The BFS inner loop, in AssemblyScript. It never runs the model: it replays cached successor lists and operation results, and calls the
 * host on a cache miss.
 *
 * A round has two steps. `expand` generates the successors of a batch of states from one level, and `settle` inserts them into the visited
 * set in BFS order.
 */

import { bytesPerPruned, MIRROR, reportPruned, storesForms, strideOfStates, successorOf, writeCanonicalForm } from './canonical-form'
import { count } from './counts'
import { CANDIDATE, EARLIER, ENTRY, Expansion, HASH, headAt, PARENT, TAKEN } from './expansion'
import { hashAt, hashWords } from './hashes'
import { askArguments, askInside, askMayEnd, askOperation, askSuccessors, askVerdict } from './host'
import { KEY, keys, writeKeys } from './keys'
import {
  actionWords,
  bounded,
  canAsk,
  candidates,
  hasEnds,
  heads,
  LIST,
  lists,
  lookups,
  OPERATION,
  operations,
  PART,
  parents,
  parts,
  partsEnd,
  STEP,
  scratch,
  steps,
  verdicts,
} from './layout'
import { find, findOperationResult, findParts, hasBlank, loadPublished } from './maps'
import { fourthWord, STATE, thirdWord, writeState } from './packed'
import { ASLEEP, asleep, commutingSets, pushSleepSet, seekSleepSet, sleepFrom, stamps } from './sleep'
import { addRepresented, entryCount, fetch, index, keepLoads, put, putExternal, size, states, storeRepresentative } from './states'

export { imageCount, pieces, piecesEnd, recordsPruned } from './canonical-form'
export * from './counts'
export { CANDIDATE, HEAD } from './expansion'
export { indexStates } from './indexing'
export * from './layout'
export * from './sleep'
export * from './states'

/** Whether the last expansion stopped because a buffer of the round was full. */
export let isCrowded = false

/**
 * Generates the successors of the states in [from, to) without storing them. Calls the host only for misses in the first state, and stops
 * at any later state that misses.
 * @returns the number of states expanded
 */
export function expand(from: u32, to: u32): u32 {
  return expandInto(from, to, headAt(heads, 0), candidates, steps, lists)
}

/** Implements `expand`, writing to the given buffer positions. */
export function expandInto(from: u32, to: u32, first: Expansion, firstCandidate: usize, firstStep: usize, firstList: usize): u32 {
  let candidate = firstCandidate
  let step = firstStep
  let listCursor = firstList
  let sleep = asleep
  isCrowded = false
  // Copy exported globals to locals, since they would otherwise be reloaded on every use.
  const hasForms = storesForms()
  const stride = strideOfStates()
  const prunedBytes = bytesPerPruned()
  const stateBase = states + stride - STATE
  const firstPart = parts
  const lastPart = partsEnd
  const boundary = bounded
  const scratchState = scratch
  const candidatesMax = hasForms ? candidates + MIRROR : steps
  const stepsMax = lists
  const listsMax = parents
  const effectsAt = LIST + 4 * actionWords
  const firstAsleep = sleepFrom
  const marks = stamps
  const hasSets = commutingSets !== 0
  for (let id = from; id < to; id++) {
    const head = headAt(changetype<usize>(first), id - from)
    head.candidates = candidate
    head.steps = step
    head.lists = listCursor
    const state = stateBase + <usize>id * stride
    const s0 = load<u32>(state)
    const s1 = load<u32>(state, 4)
    const s2 = thirdWord(state)
    const s3 = fourthWord(state)
    if (SHARED && hasBlank(s0, s1, s2, s3) && canAsk === 0) return id - from
    const mark = id + 1
    const isFirst = id === from
    let count: u32 = 0
    let outside: u32 = 0
    let sleeping: u64 = 0
    if (id >= firstAsleep && hasSets) {
      sleeping = load<u64>(sleep)
      sleep += 8
    } else if (id >= firstAsleep) {
      for (let k = <u32>load<u16>(sleep); k > 0; k--) {
        sleep += 2
        store<u32>(marks + 4 * <usize>load<u16>(sleep), mark)
      }
      sleep += 2
    }
    // The outcomes that are asleep or already explored in this state.
    let earlier = sleeping
    let idle: u64 = 0
    for (let part = firstPart; part < lastPart; part += PART) {
      let map = load<usize>(part)
      let mapsLeft: u32 = 1
      let next: usize = 0
      if (map === 0) {
        // The slot's value selects the group's instances, each with its own map.
        const value = (load<u32>(state + load<usize>(part, 12)) >>> load<u32>(part, 16)) & load<u32>(part, 20)
        next = value < loadPublished(part + 8) ? load<usize>(load<usize>(part, 4) + 4 * value) : 0
        if (next === 0) {
          if (!isFirst) return id - from
          next = askArguments(part, value)
          if (next === 0) return 0
        }
        mapsLeft = load<u32>(next)
        store<u32>(part + lookups, load<u32>(part + lookups) + mapsLeft)
      }
      for (; mapsLeft > 0; mapsLeft--) {
        if (next !== 0) {
          next += 4
          map = load<usize>(next)
        }
        let list: usize = find(map, s0, s1, s2, s3)
        if (list === 0) {
          if (!isFirst) return id - from
          list = askSuccessors(map, state)
          if (list === 0) return 0
        }
        if (listCursor === listsMax) return stopForSpace(id - from)
        store<usize>(listCursor, list)
        listCursor += 4
      }
    }
    // Read the lists only after all lookups, so that the lookups' cache misses overlap.
    let listsFrom = head.lists
    let listsTo = listCursor
    let effectCount: u32 = 0
    for (let at = listsFrom; at < listsTo; at += 4) {
      const list = load<usize>(at)
      count += load<u32>(list, 4)
      effectCount += load<u32>(list, 8)
    }
    if (candidate + <usize>effectCount * CANDIDATE > candidatesMax || step + 4 * effectCount >= stepsMax) return stopForSpace(id - from)
    if ((EXTERNAL || SHARED) && boundary !== 0 && listCursor + prunedBytes * effectCount > listsMax) return stopForSpace(id - from)
    if (hasSets && boundary === 0) {
      // Keep only the lists with an awake outcome. They fit in the step buffer, which bitset sleep sets do not use, as each has at least
      // one effect.
      let awake = step
      for (let at = listsFrom; at < listsTo; at += 4) {
        const list = load<usize>(at)
        store<usize>(awake, list)
        awake += select<usize>(4, 0, (load<u64>(list, 12) & ~sleeping) !== 0)
      }
      listsFrom = step
      listsTo = awake
    }
    for (let listAt = listsFrom; listAt < listsTo; listAt += 4) {
      const list = load<usize>(listAt)
      const entries = load<u32>(list, 8)
      let effect = list + effectsAt
      for (let k = entries; k > 0; k--, effect += 4) {
        let at = load<usize>(effect)
        const outcome = <u32>load<u16>(at)
        const isWatched = load<u16>(at, 2) !== 0
        let operationsLeft = load<u32>(at, 4)
        const isAsleep = hasSets ? ((sleeping >>> outcome) & 1) !== 0 : load<u32>(marks + 4 * outcome) === mark
        if (isAsleep && boundary === 0) {
          if (hasSets) continue
          store<u32>(step, outcome | ASLEEP)
          step += 4
          continue
        }
        let n0 = (s0 & load<u32>(at, 8)) | load<u32>(at, 12)
        let n1 = (s1 & load<u32>(at, 16)) | load<u32>(at, 20)
        let n2 = WORDS > 2 ? (s2 & load<u32>(at, 24)) | load<u32>(at, 28) : 0
        let n3 = WORDS > 3 ? (s3 & load<u32>(at, 32)) | load<u32>(at, 36) : 0
        at += STEP
        if (operationsLeft > 0) {
          writeState(scratchState, n0, n1, n2, n3)
          for (; operationsLeft > 0; operationsLeft--, at += OPERATION) {
            const word = scratchState + load<usize>(at)
            const shift = load<u32>(at, 4)
            const mask = load<u32>(at, 8)
            const operation = load<u32>(at, 12)
            const old = load<u32>(word)
            const value = (old >>> shift) & mask
            let result = findOperationResult(operations, operation, value)
            if (result === 0) {
              if (!isFirst) return id - from
              result = askOperation(operation, value)
              if (result === 0) return 0
            }
            store<u32>(word, (old & ~(mask << shift)) | ((result - 1) << shift))
          }
          n0 = load<u32>(scratchState)
          n1 = load<u32>(scratchState, 4)
          n2 = thirdWord(scratchState)
          n3 = fourthWord(scratchState)
        }
        if (n0 === s0 && n1 === s1 && (WORDS < 3 || n2 === s2) && (WORDS < 4 || n3 === s3)) {
          if (isAsleep) idle |= (<u64>1) << outcome
          continue
        }
        // The host expands the first state that an action changes, and records that the action is effective.
        if (isWatched) return id - from
        if (boundary !== 0) {
          writeState(scratchState, n0, n1, n2, n3)
          let answer = findParts(boundary, scratchState)
          let missed = -1
          if (answer > 2) {
            // The state is outside, and the answer is the address of the verdicts of the invariants that apply there.
            missed = firstMissIn(answer, scratchState)
            answer = missed < 0 ? 1 : 0
          }
          if (answer === 0) {
            if (!isFirst) return id - from
            answer = askInside(scratchState, id, missed)
            if (answer === 0) return 0
          }
          if (answer === 1) {
            if (prunedBytes !== 0) writeState(listCursor + prunedBytes * outside, n0, n1, n2, n3)
            outside++
            if (isAsleep) idle |= (<u64>1) << outcome
            continue
          }
          if (isAsleep) {
            store<u32>(step, outcome | ASLEEP)
            step += 4
            continue
          }
        }
        if (SHARED && hasForms) {
          writeState(candidate + MIRROR, n0, n1, n2, n3)
          const orbitSize = writeCanonicalForm(candidate + MIRROR, candidate)
          if (orbitSize === 0) return id - from
          store<u32>(candidate + MIRROR, orbitSize, STATE)
          store<u32>(candidate, hashAt(candidate), HASH)
        } else {
          writeState(candidate, n0, n1, n2, n3)
          if (!EXTERNAL) store<u32>(candidate, hashWords(n0, n1, n2, n3), HASH)
        }
        if (SHARED) store<u32>(candidate, id, PARENT)
        if (hasSets) {
          store<u32>(candidate, outcome, TAKEN)
          store<u64>(candidate, earlier, EARLIER)
          earlier |= (<u64>1) << outcome
        } else {
          store<usize>(candidate, step, TAKEN)
          store<u32>(step, outcome)
          step += 4
        }
        candidate += CANDIDATE
      }
    }
    if (count === 0 && hasEnds !== 0) {
      if (!isFirst || askMayEnd(state) === 0) return id - from
    }
    head.candidatesEnd = candidate
    head.stepsEnd = step
    head.listsEnd = listCursor
    listCursor += prunedBytes * outside
    head.sleepEnd = sleep
    head.successors = count
    head.outside = outside
    head.idle = idle
    if (SHARED) head.needsVerdict = false
  }
  return to - from
}

function stopForSpace(expanded: u32): u32 {
  isCrowded = true
  return expanded
}

/**
 * Inserts the successors of the states just expanded and checks the new ones. Stops after the parent that leads to a violation or witness,
 * or brings the state count to `sizeMax`.
 * @returns the number of parents processed
 */
export function settle(from: u32, expanded: u32, sizeMax: u32): u32 {
  const before = size
  const stateBase = states
  const table = index
  const entries = entryCount
  const end = headAt(heads, expanded - 1).candidatesEnd
  if (EXTERNAL) keepLoads(writeKeys(candidates, <u32>((end - candidates) / CANDIDATE), CANDIDATE))
  else fetch(candidates, end)
  let key = keys
  for (let i: u32 = 0; i < expanded; i++) {
    const head = headAt(heads, i)
    let isFound = false
    for (let candidate = head.candidates, last = head.candidatesEnd; candidate < last; candidate += CANDIDATE) {
      const id = size
      const storedId = EXTERNAL
        ? putExternal(candidate, key)
        : put(candidate, load<u32>(candidate, HASH), load<u32>(candidate, ENTRY), stateBase, table, entries)
      key += KEY
      if (storedId < id) continue
      store<u32>(parents + 4 * <usize>(id - before), from + i)
      if (storesForms()) addRepresented(storeRepresentative(candidate, id))
      if (hasFinding(successorOf(candidate), id)) isFound = true
      if (id >= sleepFrom) pushSleepSet(candidate, head)
    }
    count(head, from + i)
    reportPruned(head, from + i)
    seekSleepSet(head.sleepEnd)
    if (isFound || size >= sizeMax) return i + 1
  }
  return expanded
}

/** Returns whether a new state violates or witnesses a property. Calls the host unless all verdicts are cached. */
export function hasFinding(state: usize, id: u32): bool {
  const group = firstVerdictMiss(state)
  return group >= 0 && askVerdict(state, id, group) !== 0
}

/** Returns the index of the first verdict map that misses for a state, or -1 if the state is cached as having no findings. */
export function firstVerdictMiss(state: usize): i32 {
  return firstMissIn(verdicts, state)
}

function firstMissIn(cache: usize, state: usize): i32 {
  const list = loadPublished(cache)
  for (let at = list; load<usize>(at) !== 0; at += 4) if (findParts(load<usize>(at), state) === 0) return (at - list) >> 2
  return -1
}

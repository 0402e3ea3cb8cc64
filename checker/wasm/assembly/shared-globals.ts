/** Copies the coordinator's globals to the workers through shared memory, since WebAssembly globals are private to an instance. */
import { countersApart, countIn, enabled, enabledApart } from './counts'
import {
  actionWords,
  bounded,
  candidates,
  hasEnds,
  heads,
  judged,
  lists,
  operations,
  parents,
  parts,
  partsEnd,
  scratch,
  setAnswers,
  setParts,
  setRound,
  steps,
} from './places'
import { commutingSets, setSleep, sleepFrom } from './sleep'
import { claimCount, entryCount, index, setStates, states } from './states'

class Told {
  states: usize = 0
  index: usize = 0
  entryCount: u32 = 0
  claimCount: u32 = 0
  parts: usize = 0
  partsEnd: usize = 0
  operations: usize = 0
  judged: usize = 0
  bounded: usize = 0
  hasEnds: u32 = 0
  actionWords: u32 = 0
  enabled: usize = 0
  enabledApart: usize = 0
  countersApart: usize = 0
  commutingSets: usize = 0
  sleepFrom: u32 = 0
  // The layout of a workspace.
  scratch: usize = 0
  heads: usize = 0
  candidates: usize = 0
  steps: usize = 0
  lists: usize = 0
  parents: usize = 0
}

export function tell(address: usize): void {
  const told = changetype<Told>(address)
  told.states = states
  told.index = index
  told.entryCount = entryCount
  told.claimCount = claimCount
  told.parts = parts
  told.partsEnd = partsEnd
  told.operations = operations
  told.judged = judged
  told.bounded = bounded
  told.hasEnds = hasEnds
  told.actionWords = actionWords
  told.enabled = enabled
  told.enabledApart = enabledApart
  told.countersApart = countersApart
  told.commutingSets = commutingSets
  told.sleepFrom = sleepFrom
  told.scratch = scratch
  told.heads = heads
  told.candidates = candidates
  told.steps = steps
  told.lists = lists
  told.parents = parents
}

export function learn(address: usize, thread: u32): void {
  const told = changetype<Told>(address)
  setStates(told.states, told.index, told.entryCount, told.claimCount)
  setParts(told.parts, told.partsEnd, told.actionWords)
  setAnswers(told.operations, told.judged, told.bounded, told.hasEnds)
  setRound(told.scratch, told.heads, told.candidates, told.steps, told.lists, told.parents)
  setSleep(told.sleepFrom, told.commutingSets)
  countIn(told.enabled + <usize>thread * told.enabledApart, <usize>thread * told.countersApart)
}

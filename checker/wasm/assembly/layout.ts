/** Addresses of the transition cache and of the current round's workspace. The host sets them. */
import { CANDIDATE } from './expansion'

/** Address of the transition group descriptors (see `PART`), which end at `partsEnd`. */
export let parts: usize = 0
export let partsEnd: usize = 0
/** Byte offset from a group descriptor to its lookup counter. In a parallel search, each workspace has separate counters. */
export let lookups: usize = 0
export let operations: usize = 0
/** Pointer to the null-terminated list of maps that cache property verdicts. */
export let verdicts: usize = 0
/** Address of the map that caches the boundary predicate, or 0 if the model has no boundary. */
export let bounded: usize = 0
/** A flag that is nonzero if the model has a predicate for valid terminal states. */
export let hasEnds: u32 = 0
export let actionWords: u32 = 0
/**
 * A flag that is nonzero in the WebAssembly instance that can call the host. It runs on the thread that writes the cache, so it never sees
 * a half-written entry.
 */
export let canAsk: u32 = 0

// Bytes per transition group descriptor. The first word is the address of the group's map. If it is 0, the group's instances depend on a
// slot's value, and the rest is: a table indexed by that value, its length, and the slot's word offset, shift and mask.
export const PART: usize = 24
// A successor list has a LIST-byte header: the address of its hit counter, the number of successors, the number of effects (successors that
// may change the state), and the 64-bit set of their outcomes. The bitset of enabled actions and the effects' addresses follow.
//
// An effect has STEP bytes: its 16-bit outcome, a 16-bit flag that is set while it is watched, its number of operations, and a keep mask
// and set mask per state word. Each operation adds a word offset, shift, mask and operation ID. Many lists share few effects, which keeps
// the hot data in the CPU cache. An effect is watched until its action has changed a state.
export const LIST: usize = 20
export const STEP: usize = 8 + 8 * WORDS
export const OPERATION: usize = 16

// The consecutive areas of the current workspace.
export let scratch: usize = 0
export let heads: usize = 0
export let candidates: usize = 0
export let steps: usize = 0
export let lists: usize = 0
/** Address of the parent IDs of the round's new states. */
export let parents: usize = 0

// A parallel search has one workspace per round in flight: the address of the first, the bytes in each, and its capacity in candidates.
export let rounds: usize = 0
export const PLACE: usize = 2 ** 20
export const CANDIDATES: u32 = 2 ** 13

/** Returns the claim number of a candidate in the current workspace. It is unique across workspaces; `candidateOf` is the inverse. */
export function claimOf(candidate: usize): u32 {
  return <u32>((scratch - rounds) / PLACE) * CANDIDATES + <u32>((candidate - candidates) / CANDIDATE)
}

export function candidateOf(claim: u32): usize {
  return rounds + <usize>(claim / CANDIDATES) * PLACE + (candidates - scratch) + <usize>(claim % CANDIDATES) * CANDIDATE
}

export function setParts(first: usize, end: usize, words: u32): void {
  parts = first
  partsEnd = end
  actionWords = words
}

export function setCaches(operationCache: usize, verdictCache: usize, boundaryCache: usize, ends: u32): void {
  operations = operationCache
  verdicts = verdictCache
  bounded = boundaryCache
  hasEnds = ends
}

export function setWorkspace(
  workspace: usize,
  firstHead: usize,
  firstCandidate: usize,
  firstStep: usize,
  firstList: usize,
  firstParent: usize,
): void {
  scratch = workspace
  heads = firstHead
  candidates = firstCandidate
  steps = firstStep
  lists = firstList
  parents = firstParent
}

/** Switches to another workspace with the same internal layout. */
export function switchWorkspace(workspace: usize): void {
  const offset = workspace - scratch
  scratch = workspace
  heads += offset
  candidates += offset
  steps += offset
  lists += offset
  parents += offset
}

/** Redirects the group lookup counters to `counts`. */
export function setLookupCounters(counts: usize): void {
  lookups = counts - parts
}

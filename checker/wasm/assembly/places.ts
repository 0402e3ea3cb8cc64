/** Where in the memory the loop finds what is known of the model, and what a round works with. The host sets these addresses. */
import { CANDIDATE } from './heads'

export let parts: usize = 0
export let partsEnd: usize = 0
/** How far behind a part its lookups are counted: each thread has a place of its own for this. */
export let lookups: usize = 0
export let operations: usize = 0
/** See `known-verdicts.ts`. */
export let judged: usize = 0
/** The known answers of the boundary, or 0 if there is none. */
export let bounded: usize = 0
/** Whether the model says where it may end. */
export let hasEnds: u32 = 0
export let actionWords: u32 = 0
/** Only the instance that asks the host is safe from meeting an answer that is half written. */
export let canAsk: u32 = 0

// Of a part of the successors: its map, or where its arguments are taken from: a table by value, its length, and the slot's word, shift and mask.
export const PART: usize = 24
// Of a list: where it is counted how often it was the answer, how many successors it has, how many of them are other states, the set of their outcomes, its actions, and the addresses of the
// effects that lead to these: an outcome, how many operations, for each word the bits to keep and to set, and for each operation word, shift, mask and
// number. Few effects are in many lists, so that most of what is read again and again stays in the processor's caches.
export const LIST: usize = 20
export const STEP: usize = 8 + 8 * WORDS
export const OPERATION: usize = 16

// What a round works with, one after the other.
export let scratch: usize = 0
export let heads: usize = 0
export let candidates: usize = 0
export let steps: usize = 0
export let lists: usize = 0
/** Of the states that it has found. */
export let parents: usize = 0

// Several threads have a place for each round at hand: the first of them, their bytes, and how many candidates each has room for.
export let rounds: usize = 0
export const PLACE: usize = 2 ** 20
export const CANDIDATES: u32 = 2 ** 13

/** The number of a candidate of the present place among those of all places. */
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

export function setAnswers(ofOperations: usize, ofProperties: usize, ofBoundary: usize, ends: u32): void {
  operations = ofOperations
  judged = ofProperties
  bounded = ofBoundary
  hasEnds = ends
}

export function setRound(
  place: usize,
  firstHead: usize,
  firstCandidate: usize,
  firstStep: usize,
  firstList: usize,
  firstParent: usize,
): void {
  scratch = place
  heads = firstHead
  candidates = firstCandidate
  steps = firstStep
  lists = firstList
  parents = firstParent
}

/** Works in another place from now on, which is divided in the same way. */
export function workIn(place: usize): void {
  const by = place - scratch
  scratch = place
  heads += by
  candidates += by
  steps += by
  lists += by
  parents += by
}

/** Counts somewhere else from now on how often parts are looked up. */
export function countLookupsIn(counts: usize): void {
  lookups = counts - parts
}

/**
 * Random walks. Each starts in a random initial state and follows a scheduler until it reaches a terminal state, a violation or the depth
 * limit. Visited states are stored, so that coverage is reported in distinct states.
 */

import { cacheUsage } from '../../core/cache-usage.ts'
import { isUserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { type Random, seeded } from '../../core/random.ts'
import { outside, type Space } from '../engine/space.ts'
import { isLiveness } from '../language/properties.ts'
import { findSampledLassos } from '../liveness/sampled.ts'
import { attachWalkTrace } from '../search/error-trace.ts'
import type { Guarantee, Progress } from '../search/result.ts'
import { checkDeadlock, type Search } from '../search/search.ts'
import type { WalkBatch, WalkMaxima } from '../strategies/walk-results.ts'
import { type CursorPath, WalkCursor } from './walk-cursor.ts'
import { isPowerOfTwo, seedBatch, type WalkExploration, WalkLoop, type WalkSearchOptions } from './walk-loop.ts'

/** A transition that a walk could take next. */
export interface WalkChoice {
  /** The offset of the transition's entry in the machine's successor lists. */
  readonly position: number
  /** The action instance or, if that was left undetermined, the complement of the action. */
  readonly instance: number
  /**
   * Keys for the messages that the transition receives (`takes`) and sends (`sends`). A key names the slot and the content, or only the
   * slot for a receive from a FIFO.
   */
  readonly takes: readonly string[]
  readonly sends: readonly string[]
}

export interface Scheduler {
  /**
   * Whether the scheduler reads the fields of its candidates. Otherwise `takes` and `sends` are empty, and instances may be left
   * undetermined.
   */
  readonly inspectsChoices: boolean
  /** Called at the start of each walk. */
  start(): void
  /** Returns the index of the candidate to take. There is at least one. */
  choose(candidates: readonly WalkChoice[]): number
  /**
   * Reports the step that was taken. `led` is `nowhere` for a self-loop, `back` for a state seen earlier in this walk, and otherwise `on`.
   */
  taken(candidate: WalkChoice, led: 'nowhere' | 'back' | 'on'): void
  guarantee(walks: number): Guarantee | null
}

export function* walk(
  search: Search,
  options: WalkSearchOptions,
  schedulerOf: (random: Random, reached: WalkMaxima) => Scheduler,
): Generator<Progress, WalkExploration, void> {
  const { space, checker, findings } = search
  const { table } = space
  const { walksPerBatch } = space.machine.settings
  const reached: WalkMaxima = { chains: 1, steps: 1, passesMessages: false, hasFallen: false }
  let random = seeded(0)
  let scheduler = schedulerOf(random, reached)
  const cursor = new WalkCursor(search)
  let candidatesOf = candidateReader(cursor.space, scheduler)
  const how = { strategy: options.strategy, seed: options.seed }
  const terminal = new Set<number>()
  const initialStates = new Set<number>()
  const hasLiveness = [...space.machine.program.properties.values()].some(isLiveness)

  const arrive = (state: number, known: number, depth: number, path: CursorPath): boolean => {
    counts.generated++
    counts.depth = Math.max(counts.depth, depth)
    if (state < known) return false
    const found = checker.check(space.peek(state))
    if (found.length > 0) findings.addStateFindings(found, depth, { state, walk: cursor.record(path) })
    return findings.isWitnessed || found.some(({ kind }) => kind === 'always')
  }
  const runWalk = function* (number: number): Generator<Progress, void, void> {
    if (cursor.moveIfFull(counts.generated)) candidatesOf = candidateReader(cursor.space, scheduler)
    if (number % walksPerBatch === 0) {
      random = seedBatch(options.seed, number / walksPerBatch)
      scheduler = schedulerOf(random, reached)
    }
    const path: CursorPath = { initial: random(search.initial.length), instances: [], unnamed: [] }
    try {
      yield* followScheduler(path)
    } catch (error) {
      // The search cannot find the way to a state of a scratch machine.
      if (cursor.isScratch && isUserError(error)) attachWalkTrace(error, search, how, cursor.record(path))
      throw error
    }
  }
  const followScheduler = function* (path: CursorPath): Generator<Progress, void, void> {
    const known = table.size
    // `current` is an ID in the cursor's space, and `state` is the ID of the same state in the search.
    let current = cursor.space.add(search.initial.at(path.initial))
    if (current === outside) return
    let state = cursor.store(current)
    initialStates.add(state)
    if (arrive(state, known, 1, path)) return
    scheduler.start()
    const seenInWalk = new Set([state])
    while (path.instances.length < options.maxDepth) {
      if (loop.isPauseDue()) yield* loop.pause()
      if (loop.limit !== null) return
      search.caches.trim()
      cursor.space.load(current)
      const candidates = candidatesOf()
      const depth = path.instances.length + 1
      if (candidates.length === 0) {
        terminal.add(state)
        checkDeadlock(search, space.peek(state), depth, { state, walk: cursor.record(path) })
        return
      }
      const before = table.size
      const step = takeStep(cursor.space, scheduler, candidates)
      if (step === null) return
      if (step.state !== current) cursor.space.effective.add(actionOf(cursor.space, step.candidate))
      const next = cursor.store(step.state)
      scheduler.taken(step.candidate, next === state ? 'nowhere' : seenInWalk.has(next) ? 'back' : 'on')
      seenInWalk.add(next)
      if (step.candidate.instance < 0) path.unnamed.push({ step: depth - 1, state: current, index: candidates.indexOf(step.candidate) })
      path.instances.push(step.candidate.instance)
      const failed = failuresAt(cursor.space, step.candidate.position)
      for (const { property, message } of failed) {
        findings.add({
          property,
          kind: 'step',
          part: null,
          message,
          depth: depth + 1,
          place: { state: next, walk: cursor.record(path) },
        })
      }
      current = step.state
      state = next
      if (arrive(state, before, depth + 1, path) || failed.length > 0) return
    }
  }
  const lookForLassos = function* (): Generator<Progress, void, void> {
    // Search after 1, 2, 4, ... walks and after the last, so that the total cost stays proportional to that of the last search.
    if (!hasLiveness || !(isPowerOfTwo(counts.walks) || counts.walks === options.walks)) return
    const sampled = yield* findSampledLassos(search, { initial: initialStates, depth: counts.depth, how })
    loop.lassos = [...sampled.lassos]
    loop.limit ??= sampled.limit
  }
  const mergeBatch = (batch: WalkBatch): void => {
    for (const state of batch.ends) terminal.add(state)
    reached.chains = Math.max(reached.chains, batch.reached.chains)
    reached.steps = Math.max(reached.steps, batch.reached.steps)
    reached.passesMessages ||= batch.reached.passesMessages
    reached.hasFallen ||= batch.reached.hasFallen
  }

  const loop = new WalkLoop(search, options, { countStates: () => table.size, mergeBatch, afterWalk: lookForLassos })
  const { counts } = loop
  yield* loop.run(runWalk)
  // A limit that the last walk or batch has exceeded takes precedence.
  if (loop.limit === 'walks' && loop.isPauseDue()) yield* loop.pause()
  cursor.close()
  return { ...loop.summarize(), terminal: terminal.size, ends: terminal, reached, guarantee: scheduler.guarantee(counts.walks) }
}

/** Creates a scheduler that chooses uniformly among the enabled transitions. */
export function uniformScheduler(random: Random): Scheduler {
  return { inspectsChoices: false, start: () => {}, choose: ({ length }) => random(length), taken: () => {}, guarantee: () => null }
}

/** Takes the transition that the scheduler chooses, and asks again if it leaves the boundary. Returns `null` if all do. */
function takeStep(space: Space, scheduler: Scheduler, all: readonly WalkChoice[]): { candidate: WalkChoice; state: number } | null {
  let candidates = all
  while (candidates.length > 0) {
    const index = scheduler.choose(candidates)
    const candidate = candidates[index] as WalkChoice
    const state = space.fire(candidate.position)
    if (state === outside) {
      candidates = candidates.toSpliced(index, 1)
      continue
    }
    const action = actionOf(space, candidate)
    space.taken[action] = (space.taken[action] as number) + 1
    return { candidate, state }
  }
  return null
}

function actionOf({ machine }: Space, { instance }: WalkChoice): number {
  return machine.actions.describeStep(instance).action
}

function failuresAt(space: Space, position: number): readonly { property: string; message: string }[] {
  const { entries, lists } = space.machine.successors
  return entries.steps.failures[lists.failureAt(position)] ?? []
}

/** Returns a function that lists the candidates of the current state. It caches them per transition list. */
function candidateReader(space: Space, { inspectsChoices }: Scheduler): () => readonly WalkChoice[] {
  const { machine } = space
  const cache = new Map<number, readonly WalkChoice[]>()
  const needsMessages = inspectsChoices && machine.program.shape.slots.some(({ slot }) => slot.kind === 'accumulator')
  const describe = (list: number): readonly WalkChoice[] =>
    machine.successors.lists.positions(list).map((position) => {
      const instance = machine.successors.lists.instanceAt(position)
      if (!needsMessages) return { position, instance, takes: noMessages, sends: noMessages }
      const { operations } = machine.actions.outcome(instance, space.values)
      const [takes, sends]: [string[], string[]] = [[], []]
      for (const [slot, id] of operations) {
        const { name, given, kind } = machine.values.operationAt(id)
        if (name === kind?.takes) takes.push(messageKey(slot, given))
        if (name === kind?.sends) sends.push(messageKey(slot, given))
      }
      return { position, instance, takes, sends }
    })
  const isCounted = new Uint8Array(space.enabled.length)
  let { generation } = cacheUsage
  return () => {
    if (generation !== cacheUsage.generation) cache.clear()
    generation = cacheUsage.generation
    machine.successors.lists.discard()
    const candidates: WalkChoice[] = []
    for (const list of space.lists(inspectsChoices)) {
      if (machine.successors.lists.isEmpty(list)) continue
      const found = machine.successors.lists.isCached(list) ? getOrMake(cache, list, () => describe(list)) : describe(list)
      for (const candidate of found) candidates.push(candidate)
    }
    isCounted.fill(0)
    for (const candidate of candidates) {
      const action = actionOf(space, candidate)
      if (isCounted[action] === 0) space.enabled[action] = (space.enabled[action] as number) + 1
      isCounted[action] = 1
    }
    return candidates
  }
}

const noMessages: readonly string[] = []

function messageKey(slot: number, argument: unknown): string {
  return argument === null ? `${slot}` : `${slot} ${JSON.stringify(argument)}`
}

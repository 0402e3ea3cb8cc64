/** Compares walks on ordinary objects with the interpreter. */
import { inspect } from 'node:util'
import { compileFunction } from 'node:vm'
import { RandomStream } from '../../core/random-stream.ts'
import * as counterpoint from '../index.ts'
import { type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import { isCollection } from '../language/collections.ts'
import type { Program } from '../language/program.ts'
import type { StateObject } from '../language/state.ts'
import { LiveModel } from '../walks/swarm/live-model.ts'
import { LiveSteps } from '../walks/swarm/live-steps.ts'
import { LiveWalker } from '../walks/swarm/live-walker.ts'

/**
 * Builds a model from the members of its definition.
 * @param prelude declares module constants and classes
 */
export function compileDefinition(members: string, prelude = ''): counterpoint.Model {
  const source = `'use strict'; ${prelude}; return defineModel({ name: 'm', about: '', properties: () => ({}), ${members} })`
  return compileFunction(source, Object.keys(counterpoint))(...Object.values(counterpoint))
}

interface WalkLimits {
  readonly walks: number
  readonly length: number
  /** The number of distinct states after which no further walk starts. */
  readonly states: number
}

/**
 * Takes walks on ordinary objects, and repeats each step in the interpreter. Returns the descriptions of the states that they have visited.
 * @throws Error if a step is disabled there, leaves the boundary, or leads to another state
 */
export function followLiveWalks(program: Program, { walks, length, states }: WalkLimits): Set<string> {
  const interpreter = simulation(program)
  const initial = interpreter.initialStates().filter(interpreter.inside)
  const random = new RandomStream(1)
  const walker = new LiveWalker(
    program,
    () => random.next(),
    () => true,
  )
  const model = new LiveModel(program)
  const steps = new LiveSteps(model)
  const visited = new Set<string>()
  /** The interpreter is slow, so it takes each step only once. */
  const known = new Map<string, State>()
  for (let number = 0; number < walks && visited.size < states; number++) {
    let state = initial[number % initial.length] as State
    const walk = walker.walk(interpreter.record(state), length)
    const live = model.createState(walk.initial)
    let before = describeState(program, live.root)
    visited.add(before)
    for (const [i, { action, args }] of walker.label(walk, walk.steps.length).entries()) {
      steps.repeat(live, walk.steps[i] as (typeof walk.steps)[number])
      const step = { action: program.actions[action]?.name as string, args }
      const after = describeState(program, live.root)
      const key = JSON.stringify([before, step, after])
      state = known.get(key) ?? requireTransition(interpreter, state, step, after)
      known.set(key, state)
      visited.add(after)
      before = after
    }
  }
  return visited
}

function requireTransition(interpreter: Simulation, state: State, step: Parameters<Simulation['take']>[1], expected: string): State {
  const taken = interpreter.take(state, step)
  const name = JSON.stringify(step)
  if ('refused' in taken) throw new Error(`${name} is no transition: ${taken.refused}`)
  if (!interpreter.inside(taken.after)) throw new Error(`${name} leaves the boundary`)
  const after = describeStoredState(interpreter, taken.after)
  if (after !== expected) throw new Error(`${name} leads to\n${after}\nbut on ordinary objects to\n${expected}`)
  return taken.after
}

/** Returns the text that `followLiveWalks` has for a state of the interpreter. */
export function describeStoredState({ program, observe }: Simulation, state: State): string {
  return observe(state, 'the test', (s) => describeState(program, s)).result
}

/** Describes what model functions can read of a state, apart from the order in bags, sets and the records of slots. */
function describeState({ shape }: Program, s: StateObject): string {
  const lines = shape.slots.map(({ name, family, index, slot }) => {
    const [field = '', part] = family.split('.')
    // A disk with several nodes is a list of handles, which share their parts.
    const whole = part === undefined ? s[field] : ([s[field]].flat()[0] as { parts: StateObject }).parts[part]
    const value = index === null ? whole : (whole as unknown[])[index]
    if (slot.kind === 'cell') return `${name}: ${show(value, slot.isPlain !== true)}`
    if (!isCollection(slot.type)) return `${name}: ${show({ ...(value as object) }, true)}`
    const elements = [...(value as Iterable<unknown>)].map((element) => show(element, true))
    return `${name}: ${slot.type.name === 'fifo' ? elements : elements.sort()}`
  })
  return lines.join('\n')
}

function show(value: unknown, sorted: boolean): string {
  return inspect(value, { sorted, depth: null, breakLength: Number.POSITIVE_INFINITY, compact: true })
}

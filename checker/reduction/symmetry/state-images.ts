/** Applies the permutations of a symmetry to whole states. */
import type { Machine } from '../../engine/machine.ts'
import type { DirectAction } from '../../language/direct-evaluator.ts'
import type { ValuePermutation } from '../../language/value-symmetry.ts'
import { requireSmallOrbit, type Transpositions } from './transpositions.ts'

/** A generator of the symmetry group, as a function on states. */
export interface StatePermutation {
  /** Describes the permutation as a clause that can follow "when" in a message. */
  readonly description: string
  /** Returns the image in a new array. */
  apply(state: Int32Array): Int32Array
}

/** An edge in the orbit of a state: the generator with the index `generator` maps `from` to `state`. */
export interface OrbitEdge {
  readonly from: Int32Array
  readonly state: Int32Array
  readonly generator: number
}

/** Permutes states slot by slot, with cached images. */
export function permuteBySlots(transpositions: Transpositions): StatePermutation[] {
  return transpositions.neighbours.map((transposition) => ({
    description: `${transpositions.namesOf(transposition)} are swapped`,
    apply: (state) => {
      const image = new Int32Array(state.length)
      transpositions.apply(transposition, state, image)
      return image
    },
  }))
}

/** Permutes states by decoding them. This is slower, but does not need the permutations to map slots to slots. */
export function permuteByValues(machine: Machine, generators: readonly ValuePermutation[]): StatePermutation[] {
  return generators.map(({ description, onVectors }) => {
    const permute = onVectors(machine.values)
    return { description, apply: (state) => collectSuccessors((sink) => permute(state, sink), state)[0] as Int32Array }
  })
}

/** Returns the states that a function of a front end emits, each in a new array. */
export function collectSuccessors(boundAction: DirectAction, state: Int32Array): Int32Array[] {
  const successors: Int32Array[] = []
  let next: Int32Array | null = null
  boundAction({
    write: (slot, id) => {
      next ??= state.slice()
      next[slot] = id
    },
    emit: () => {
      successors.push(next ?? state.slice())
      next = null
    },
  })
  return successors
}

/** Returns a spanning tree of the orbit of a state, in breadth-first order: one edge for each other state of the orbit. */
export function spanOrbit(state: Int32Array, generators: readonly StatePermutation[], orbitSizeMax: number): OrbitEdge[] {
  const states = [state]
  const seen = new Set([state.join()])
  const edges: OrbitEdge[] = []
  for (const from of states)
    for (const [generator, { apply }] of generators.entries()) {
      const image = apply(from)
      if (seen.size === seen.add(image.join()).size) continue
      requireSmallOrbit(states.push(image), orbitSizeMax)
      edges.push({ from, state: image, generator })
    }
  return edges
}

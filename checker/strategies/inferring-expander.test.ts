import range from 'lodash/range.js'
import { expect, it } from 'vitest'
import { UserError } from '../../core/errors.ts'
import { InferringExpander } from './inferring-expander.ts'

/** Creates an expander over a queue of stand-ins for states. `log` lists its expansions, with a prime on those that it repeats. */
function createExpander(size: number, { covered = [] as number[], isSuspect = (_: number): boolean => true } = {}) {
  const log: string[] = []
  const actionProperties = { hasProperties: false, check: (): object[] => [] }
  const machine = { successors: { entries: { actionProperties } } }
  const space = { isFiltering: false, table: { size }, peek: (id: number) => id, machine }
  const search = {
    space,
    findings: { enough: false },
    initial: { length: 2, at: (i: number) => [10 + i] },
    reduction: { transpositions: {} as unknown },
  }
  const inference = {
    hasRefutedGuess: false,
    isStutteringSymmetric: () => true,
    cover: { isCovered: (id: number) => covered.includes(id) },
    learnScopes: (initial: (choice: number) => Int32Array) => log.push(`from ${range(3).map(initial)}:`),
    takeSuspects: () => {
      inference.hasRefutedGuess = false
      return isSuspect
    },
  }
  const record = (mark: string) => (id: number) => log.push(space.isFiltering ? `${id}${mark}` : 'unfiltered')
  const local = { generated: 5, terminal: 2, expand: record(''), expandAgain: record("'") }
  const expander = new InferringExpander(search as never, inference as never, local as never)
  /** Expands all states, and refutes a guess in those that are listed. */
  const run = (refuting: readonly number[]): string => {
    for (let id = 0; id < size; id += expander.expand(id)) inference.hasRefutedGuess ||= refuting.includes(id)
    expect(space.isFiltering).toBe(false)
    return log.slice(1).join(' ')
  }
  return { expander, run, log, search, inference, local, actionProperties }
}

it('learns the scopes from all initial states, and then expands the states that are not covered', () => {
  const { expander, run, log } = createExpander(4, { covered: [2] })
  expect([run([]), log[0], expander.generated, expander.terminal]).toEqual(['0 1 3', 'from 10,11,10:', 5, 2])
})

it('repeats the expansions of the suspects that are not covered, up to the current state', () => {
  expect(createExpander(5, { covered: [1], isSuspect: (id) => id !== 2 }).run([3])).toBe("0 2 3 0' 3' 4")
})

it('postpones a repair until the expanded states have grown by half, or the queue is empty', () => {
  expect(createExpander(9, { isSuspect: (id) => id === 0 }).run(range(9))).toBe("0 0' 1 0' 2 3 0' 4 5 6 0' 7 8 0'")
})

it('repairs again if the last repair refutes another guess', () => {
  let refutations = 2
  const isSuspect = (): boolean => {
    inference.hasRefutedGuess = refutations-- > 0
    return true
  }
  const { run, inference } = createExpander(1, { isSuspect })
  expect(run([0])).toBe("0 0' 0' 0'")
})

it('stops repairing once it has found enough', () => {
  const isSuspect = (): boolean => {
    search.findings.enough = inference.hasRefutedGuess = true
    return true
  }
  const { run, search, inference } = createExpander(3, { isSuspect })
  expect(run([2])).toBe("0 1 2 0'")
})

it('gives up if a step property rejects a step that changes nothing, or fails on it', () => {
  const expandWith = (check: () => object[]) => () => {
    const { run, actionProperties } = createExpander(1)
    Object.assign(actionProperties, { hasProperties: true, check })
    return run([])
  }
  const failure = (subject: string): unknown =>
    expect.objectContaining({ code: 'bad-option', message: `${subject} would fail on the delivery of a message that is ignored` })
  expect(expandWith(() => [])()).toBe('0')
  expect(expandWith(() => [{ property: 'p' }])).toThrow(failure('the property p'))
  expect(
    expandWith(() => {
      throw new UserError('model-threw', 'boom')
    }),
  ).toThrow(failure('a step property'))
})

it('gives up if it cannot apply the symmetry to the edges of scopes', () => {
  const { run, search } = createExpander(1)
  search.reduction.transpositions = null
  expect(() => run([])).toThrow(expect.objectContaining({ code: 'bad-option', message: 'the symmetry does not map slots to slots' }))
})

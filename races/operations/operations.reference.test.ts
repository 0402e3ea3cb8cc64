import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { checkRaces, controlled, RaceError } from '../../api/races.ts'
import { effort } from '../../core/testing/effort.ts'
import { RequestGuard } from '../adapters/http/request-guard.ts'
import { runOutside } from '../scheduler/context.ts'
import { createDenseStrategy } from '../search/strategies.ts'
import { ScenarioExecutor } from './executor.ts'
import { ScenarioJudge } from './judge.ts'
import { type GivenOperationsOptions, type ResolvedOperation, resolveOperationsOptions } from './options.ts'
import { createCall, ObjectProfile } from './profile.ts'
import { createScenario, encodeReplay, type ScenarioCall } from './scenario.ts'
import {
  hasViolation,
  type Instruction,
  isLinearizable,
  isSemaphoreHistory,
  listFinalStates,
  type Phases,
  type Program,
  type Programs,
  runAtomically,
  type TimedCall,
} from './testing/object-reference.ts'

interface Subject<App> {
  readonly setup: () => App
  readonly operations: Record<string, (app: App) => unknown>
  readonly observe?: (app: App) => unknown
}

/** A scenario, by the names of its operations. */
interface Outline {
  readonly prefix: readonly string[]
  readonly clients: readonly (readonly string[])[]
  readonly suffix: readonly string[]
}

interface Cells {
  readonly cells: [number, number]
  lock: Promise<unknown>
}

const runsPerScenario = 12
const wait = controlled(async () => {}, 'wait')

const pause: Instruction = { kind: 'pause' }
const read = (cell: 0 | 1): Instruction => ({ kind: 'read', cell })
const write = (cell: 0 | 1, value: number): Instruction => ({ kind: 'write', cell, value })
const throwIf = (value: number): Instruction => ({ kind: 'throwIf', value })
const unlocked = (...instructions: Instruction[]): Program => ({ instructions, isLocked: false })
const locked = (...instructions: Instruction[]): Program => ({ instructions, isLocked: true })
const observe = unlocked(read(0), read(1))

async function runProgram({ instructions }: Program, { cells }: Cells): Promise<number[]> {
  const reads: number[] = []
  for (const instruction of instructions) {
    const register = reads.at(-1) ?? 0
    if (instruction.kind === 'pause') await wait()
    if (instruction.kind === 'read') reads.push(cells[instruction.cell])
    if (instruction.kind === 'write') cells[instruction.cell] = register + instruction.value
    if (instruction.kind === 'throwIf' && register >= instruction.value) throw new Error(`found ${register}`)
  }
  return reads
}

function createObject(programs: Programs): Subject<Cells> {
  const compile = (program: Program) => (object: Cells) => {
    if (!program.isLocked) return runProgram(program, object)
    const result = object.lock.then(() => runProgram(program, object))
    object.lock = result.catch(() => {})
    return result
  }
  return {
    setup: () => ({ cells: [0, 0], lock: Promise.resolve() }),
    operations: Object.fromEntries(Object.entries(programs).map(([name, program]) => [name, compile(program)])),
    observe: ({ cells }) => [...cells],
  }
}

/** Creates a fair semaphore without permits, which pauses at the given places. Only those at the start of a call are harmless. */
function createSemaphore(pauses: readonly string[]): Subject<{ permits: number; waiters: (() => void)[] }> {
  return {
    setup: () => ({ permits: 0, waiters: [] }),
    operations: {
      async acquire(semaphore) {
        if (pauses.includes('acquire')) await wait()
        const isFree = semaphore.permits > 0
        if (pauses.includes(isFree ? 'decrement' : 'enqueue')) await wait()
        if (isFree) semaphore.permits--
        else await new Promise<void>((resolve) => semaphore.waiters.push(resolve))
      },
      async release(semaphore) {
        if (pauses.includes('release')) await wait()
        const wake = semaphore.waiters.shift()
        if (wake !== undefined) return wake()
        semaphore.permits++
      },
    },
  }
}

/**
 * Asserts that the judge agrees with `isCorrect` on random runs of each scenario, and returns the verdicts that have occurred.
 * @param isCorrect returns `undefined` if either verdict is allowed
 */
async function compareRuns<App>(
  subject: Subject<App>,
  outlines: readonly Outline[],
  seed: number,
  isCorrect: (history: TimedCall[]) => boolean | undefined,
): Promise<Set<boolean>> {
  const plan = resolveOperationsOptions(subject as GivenOperationsOptions, [])
  const executor = new ScenarioExecutor(plan, [])
  const profile = new ObjectProfile(plan.operations, executor)
  const judge = new ScenarioJudge(plan, executor, profile)
  const toCalls = (names: readonly string[]): ScenarioCall[] =>
    names.map((name) => createCall(plan.operations.find((operation) => operation.name === name) as ResolvedOperation))
  const verdicts = new Set<boolean>()
  try {
    executor.open(new RequestGuard())
    await runOutside(async () => {
      await profile.learn()
      for (const { prefix, clients, suffix } of outlines) {
        const scenario = createScenario({ prefix: toCalls(prefix), clients: clients.map(toCalls), suffix: toCalls(suffix) })
        for (let run = 0; run < runsPerScenario; run++) {
          const execution = await executor.runScenario(scenario, createDenseStrategy(seed + run))
          const history = execution.calls.map(({ call, invokedAt, returnedAt, outcome }) => ({
            name: call.operation.name,
            from: invokedAt,
            to: returnedAt,
            result: outcome && String(outcome.value),
          }))
          const passes = (await judge.findFailure(execution, () => true)) === null
          expect(passes, `${encodeReplay(scenario, execution.schedule)} ${JSON.stringify(history)}`).toBe(isCorrect(history) ?? passes)
          verdicts.add(passes)
        }
      }
    })
  } finally {
    await executor.close()
  }
  expect(judge.undecided.size).toBe(0)
  return verdicts
}

function compareObjectRuns(programs: Programs, outlines: readonly Outline[], seed: number): Promise<Set<boolean>> {
  return compareRuns(createObject(programs), outlines, seed, (history) => isLinearizable({ ...programs, observe }, history))
}

/** Asserts that a search fails if a pair of operations has a violation, and that each finding is real. Returns whether it has passed. */
async function compareSearch(programs: Programs): Promise<boolean> {
  const isViolated = (phases: Phases): boolean => hasViolation({ ...programs, observe }, [...phases, [['observe']]])
  const names = Object.keys(programs)
  const findings = await checkRaces({ ...(createObject(programs) as GivenOperationsOptions), schedules: 400 }).then(
    ({ warnings }) => {
      expect(warnings).toEqual([])
      return []
    },
    (error: unknown) => (error instanceof RaceError ? error.findings : Promise.reject(error)),
  )
  for (const { replay } of findings) {
    const parts = (replay.split(';')[1] as string).split('|').map((part) => part.match(/\w+/g) ?? [])
    expect(isViolated([parts.slice(0, 1), parts.slice(1, -1), parts.slice(-1)]), replay).toBe(true)
  }
  if (findings.length === 0)
    for (const first of names) for (const second of names) expect(isViolated([[[first], [second]]]), `${first} | ${second}`).toBe(false)
  return findings.length === 0
}

const anyCell = fc.constantFrom<0 | 1>(0, 0, 1)
const anyValue = fc.integer({ min: 1, max: 2 })
const anyAccess = fc.oneof(
  anyCell.map((cell) => [read(cell)]),
  fc.tuple(anyCell, anyValue).map(([cell, value]) => [write(cell, value)]),
  fc.tuple(anyCell, anyValue).map(([cell, value]) => [read(cell), throwIf(value)]),
)
const anyBlock = fc.array(anyAccess, { minLength: 1, maxLength: 2 }).map((accesses) => accesses.flat())

/** Generates programs that succeed on a new object, since a search rejects an operation that never does. */
function generatePrograms(maxPauses: number, isLocked: fc.Arbitrary<boolean> = fc.boolean()): fc.Arbitrary<Program> {
  const instructions = fc
    .array(anyBlock, { minLength: 2, maxLength: maxPauses + 1 })
    .map((blocks) => blocks.flatMap((block) => [pause, ...block]).slice(1))
  return fc.record({ instructions, isLocked }).filter((program) => !runAtomically(program, [0, 0]).startsWith('Error'))
}

function generateOutlines(...names: string[]): fc.Arbitrary<Outline[]> {
  const generateCalls = (minLength: number): fc.Arbitrary<string[]> => fc.array(fc.constantFrom(...names), { minLength, maxLength: 2 })
  const clients = fc.array(generateCalls(1), { minLength: 2, maxLength: 3 }).filter((all) => all.flat().length <= 4)
  return fc.array(fc.record({ prefix: generateCalls(0), clients, suffix: generateCalls(0) }), { minLength: 3, maxLength: 3 })
}

/** Objects with the operations `a` and `b`, and whether they are linearizable. */
const examples: [string, Programs, boolean][] = [
  ['a lost update', { a: unlocked(read(0), pause, write(0, 1)), b: unlocked(read(0), pause, write(0, 2)) }, false],
  ['updates under a lock', { a: locked(read(0), pause, write(0, 1)), b: locked(read(0), throwIf(1), pause, write(0, 2)) }, true],
  ['a torn final state', { a: unlocked(write(0, 1), pause, write(1, 1)), b: unlocked(write(1, 2), pause, write(0, 2)) }, false],
  ['an error with a wrong message', { a: locked(write(0, 1), pause, write(0, 2)), b: unlocked(read(0), throwIf(1)) }, false],
  ['atomic updates between pauses', { a: unlocked(pause, read(0), write(0, 1), pause), b: unlocked(read(0), pause) }, true],
]

describe('the judge agrees with the enumeration of all orders', () => {
  const repeatClients = (...clients: string[][]): Outline[] =>
    [clients, clients.toReversed()].map((one) => ({ prefix: [], clients: one, suffix: [] }))

  test.each(examples)('on %s', async (_, programs, isCorrect) => {
    const verdicts = await compareObjectRuns(programs, repeatClients(['a'], ['b']), 0)
    expect(verdicts.has(false)).toBe(!isCorrect)
  })

  test('on results that only an order against real time explains', async () => {
    const programs = { a: unlocked(write(0, 1), pause, pause, write(1, 1)), b: unlocked(read(0)), c: unlocked(read(1)) }
    expect(await compareObjectRuns(programs, repeatClients(['a'], ['b', 'c']), 0)).toEqual(new Set([true, false]))
  })

  test('on random objects', async () => {
    const program = generatePrograms(2)
    const objects = fc.record({ a: program, b: program, c: anyBlock.map((block) => unlocked(...block)) })
    await fc.assert(
      fc.asyncProperty(objects, generateOutlines('a', 'b', 'c'), fc.nat(), async (programs, outlines, seed) => {
        await compareObjectRuns(programs, outlines, seed)
      }),
      { numRuns: effort(16), endOnFailure: true },
    )
  })

  test('on random objects whose calls return at once, and leave their updates to the background', async () => {
    const anyUpdate = fc.tuple(anyCell, anyValue).map(([cell, value]) => [read(cell), pause, write(cell, value)])
    const program = anyUpdate.map((update) => unlocked(read(0), pause, ...update))
    await fc.assert(
      fc.asyncProperty(program, program, generateOutlines('a', 'b'), fc.nat(), async (a, b, outlines, seed) => {
        const programs: Programs = { a, b, observe }
        const start = (one: Program) => (object: Cells) => {
          void runProgram(one, object)
          return object.cells[0]
        }
        await compareRuns({ ...createObject({}), operations: { a: start(a), b: start(b) } }, outlines, seed, (history) => {
          const states = listFinalStates(history.slice(0, -1).map(({ name }) => programs[name] as Program))
          // A call may return a stale value, but no update may be lost.
          if (!states.includes(history.at(-1)?.result as string)) return false
          const atomic = (one: Program): Program => ({ ...one, returnsFirstRead: true })
          return isLinearizable({ a: atomic(a), b: atomic(b), observe }, history) || undefined
        })
      }),
      { numRuns: effort(8), endOnFailure: true },
    )
  })

  test.each([
    ['is correct', ['acquire', 'release'], [['acquire'], ['acquire'], ['release']], true],
    ['loses a wake-up', ['enqueue'], [['acquire'], ['release']], false],
    ['grants a permit twice', ['decrement'], [['release', 'acquire'], ['acquire']], false],
  ])('on a semaphore that %s', async (_, pauses, clients, isCorrect) => {
    const verdicts = await compareRuns(createSemaphore(pauses), repeatClients(...clients), 0, isSemaphoreHistory)
    expect(verdicts.has(false)).toBe(!isCorrect)
  })

  test('on random semaphores', async () => {
    // A lost wake-up lets a later call overtake a waiter, so these scenarios have only the pauses that keep the semaphore fair.
    const places = fc.subarray(['acquire', 'release', 'decrement'])
    await fc.assert(
      fc.asyncProperty(places, generateOutlines('acquire', 'release'), fc.nat(), async (pauses, outlines, seed) => {
        await compareRuns(createSemaphore(pauses), outlines, seed, isSemaphoreHistory)
      }),
      { numRuns: effort(8), endOnFailure: true },
    )
  })
})

describe('checkRaces agrees with the enumeration of all interleavings', () => {
  test.each(examples.slice(1, 4))('on %s', async (_, programs, isCorrect) => {
    expect(await compareSearch(programs)).toBe(isCorrect)
  })

  test('on random objects', async () => {
    const program = generatePrograms(1)
    await fc.assert(
      fc.asyncProperty(program, program, async (a, b) => {
        await compareSearch({ a, b })
      }),
      { numRuns: effort(4), endOnFailure: true },
    )
  })

  test('on random objects whose operations all hold the lock', async () => {
    const program = generatePrograms(2, fc.constant(true))
    await fc.assert(
      fc.asyncProperty(program, program, (a, b) => compareSearch({ a, b })),
      { numRuns: effort(2), endOnFailure: true },
    )
  })
})

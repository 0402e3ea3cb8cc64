/** Gives an object with asynchronous operations to every entry point that can run it. */
import { type Commands, type ConcurrentProperty, linearizable } from 'counterpoint/fast-check'
import { mutex, type Spec, type Value } from 'counterpoint/properties'
import { controlled, criticalSection } from 'counterpoint/races'
import fc from 'fast-check'
import { defineOptions, type ProgramOptions, type RaceProgram } from '../../races/programs/testing/program.ts'
import { addAwait, type CorpusCase, reverseMembers, seeds, unvaried } from './case.ts'
import { createOperationsCase } from './operations-cases.ts'
import { listRaceCases } from './race-cases.ts'
import { listSystemCases } from './system-cases.ts'

/** Marks a function as I/O, in the way of the entry point. */
export type MarkIo = <Args extends unknown[], Result>(operation: (...args: Args) => Result) => (...args: Args) => Promise<Awaited<Result>>

type Operations = Readonly<Record<string, (input: never) => unknown>>

/** An object that should be linearizable. */
export interface ObjectSubject {
  readonly name: string
  readonly spec: Spec
  readonly commands: Commands
  /**
   * The concurrent calls that show the bug, each as a sequence of operations with their inputs. A `read` also observes the final state.
   * They are absent if only real-time order shows the bug, about which `checkRaces` merely warns.
   */
  readonly calls?: Readonly<Record<string, readonly (readonly [operation: string, input?: Value])[]>>
  create(isFixed: boolean, io: MarkIo): Operations
}

/** A lock. Its `acquire` waits, or resolves to false if the lock is taken. */
export interface LockSubject {
  readonly name: string
  create(isFixed: boolean, io: MarkIo): Readonly<Record<'acquire' | 'release', () => unknown>>
}

export function listObjectCases(subject: ObjectSubject): CorpusCase[] {
  const { name, commands, calls, create } = subject
  const generated = [...listPropertyCases(subject), createObjectOperationsCase(subject)]
  if (calls === undefined) return generated
  const toCall = (operations: (typeof calls)[string]) => async (object: Operations) => {
    const results: unknown[] = []
    for (const [operation, input] of operations) results.push(await object[operation]?.(input as never))
    return results
  }
  const program = defineProgram(name, (isFixed) =>
    defineOptions({
      setup: () => create(isFixed, controlled),
      calls: Object.fromEntries(Object.entries(calls).map(([caller, operations]) => [caller, toCall(operations)])),
      ...('read' in commands && { observe: toCall([['read']]) }),
    }),
  )
  return [...listRaceCases(program), ...generated]
}

export function listLockCases({ name, create }: LockSubject): CorpusCase[] {
  type Lock = ReturnType<typeof create>
  const work = controlled(async () => {}, 'work')
  const enter = async (app: { readonly lock: Lock; inside: number; most: number }): Promise<void> => {
    if ((await app.lock.acquire()) === false) return
    app.most = Math.max(app.most, ++app.inside)
    await work()
    app.inside--
    await app.lock.release()
  }
  const program = defineProgram(name, (isFixed) =>
    defineOptions({
      setup: () => ({ lock: create(isFixed, controlled), inside: 0, most: 0 }),
      calls: { ann: enter, bob: enter, cat: enter },
      check: ({ most }) => most <= 1,
    }),
  )
  const connect = (bug?: string): object => ({
    model: 'chubby',
    guarantee: 'mutual-exclusion',
    expire: null,
    restart: null,
    start: () => create(bug === undefined, controlled),
    acquire: (lock: Lock) => lock.acquire(),
    release: (lock: Lock) => lock.release(),
  })
  const commands = { acquire: fc.constant(null), release: fc.constant(null) }
  return [
    ...listRaceCases(program),
    ...listPropertyCases({ name, spec: mutex as unknown as Spec, commands, create }),
    createLockOperationsCase({ name, create }),
    ...listSystemCases({ name, bugs: [name], operations: Object.keys(commands), connect }, true),
  ]
}

/** Lists the commands as operations. The object is its own specification. */
function createObjectOperationsCase({ name, commands, create }: ObjectSubject): CorpusCase {
  const operations = Object.fromEntries(
    Object.entries(commands).map(([command, inputs]) => [
      command,
      [inputs, (object: Operations, input: unknown) => object[command]?.(input as never)] as const,
    ]),
  )
  return createOperationsCase({
    name,
    symptom: /returns|differs at the end/,
    isQuick: true,
    open: async ({ isFixed }) => ({ setup: () => create(isFixed, controlled), operations }),
  })
}

/** Lists one operation, which is a whole use of the lock. */
function createLockOperationsCase({ name, create }: LockSubject): CorpusCase {
  const task = criticalSection()
  return createOperationsCase({
    name,
    symptom: /task exceeds its limit|never finishes/,
    open: async ({ isFixed }) => ({
      setup: () => create(isFixed, controlled),
      operations: { use: async (lock) => ((await lock.acquire()) === false ? 'taken' : task().finally(lock.release)) },
      results: { conflict: (result) => result === 'taken' },
    }),
  })
}

function defineProgram(name: string, createOptions: (isFixed: boolean) => ProgramOptions): RaceProgram {
  const open: RaceProgram['open'] = async (variant) => ({ options: createOptions(variant === 'fixed'), close: async () => {} })
  return { name, servers: [], symptom: /check failed|no serial order|cannot finish/, open }
}

function listPropertyCases({ name, spec, commands, create }: ObjectSubject): CorpusCase[] {
  const plain = { seed: 1, clients: 3, commands, delayed: [] as string[] }
  const variations: (typeof plain & { readonly variation: string })[] = [
    ...seeds.map((seed) => ({ ...plain, seed, variation: seed === plain.seed ? unvaried : `seed ${seed}` })),
    { ...plain, clients: 4, variation: 'one more caller' },
    ...(Object.keys(commands).length > 1 ? [{ ...plain, commands: reverseMembers(commands), variation: 'another order' }] : []),
    ...Object.keys(commands).map((command) => ({ ...plain, delayed: [command], variation: `one more await in ${command}` })),
  ]
  return variations.map(({ variation, seed, delayed, ...options }) => {
    const createProperty = (isFixed: boolean): ConcurrentProperty =>
      linearizable(spec, { ...options, system: (schedule) => addAwait(create(isFixed, schedule as MarkIo), delayed) as never })
    return {
      subject: name,
      entryPoint: 'fast-check',
      variation,
      isQuick: true,
      findBug: async () => {
        const property = createProperty(false)
        const { failed, errorInstance } = await fc.check(property, { seed, endOnFailure: true })
        if (failed && !/not linearizable|did not finish/.test(String(errorInstance))) throw errorInstance
        return failed ? property.tried.interleavings : null
      },
      passFix: () => fc.assert(createProperty(true), { seed }),
    }
  })
}

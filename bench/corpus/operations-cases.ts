/** Varies a test that lists the `operations` of an object. */
import { checkRaces, RaceError, type RaceOperationsOptions } from 'counterpoint/races'
import type { ProgramOptions, ProgramServer, ProgramUrls, ProgramVariant, RaceProgram } from '../../races/programs/testing/program.ts'
import { formatSkipNote, type ProgramServers } from '../../races/programs/testing/servers.ts'
import { type CorpusCase, delayCall, reverseMembers, seeds, unvaried } from './case.ts'
import { formatInstallNote, importRelease, type Untyped } from './releases.ts'

type Operation = (app: Untyped, ...args: Untyped[]) => unknown

/** The options of `checkRaces`, without the types of the object and the arguments. */
interface Options extends Omit<RaceOperationsOptions<Untyped, unknown>, 'operations'> {
  readonly operations: Readonly<Record<string, Operation | readonly [...sources: unknown[], Operation]>>
}

/** What a subject needs to write its test for the bug or the fix. */
interface SubjectContext {
  readonly isFixed: boolean
  readonly urls: ProgramUrls
  /** Imports the subject's package, or a file in it such as `/dist/config.js`. */
  load(subpath?: string): Promise<Untyped>
}

/** An object with a bug and its fix, and one test for both. */
export interface OperationsSubject {
  readonly name: string
  /** The package, if there is one. examples/found installs its two releases as `NAME-buggy` and `NAME-fixed`. */
  readonly package?: string
  readonly servers?: readonly ProgramServer[]
  /** Whether the gate runs it, which requires that it needs neither a package nor a server. */
  readonly isQuick?: boolean
  /** Whether the test lists only one operation, and so has no other order. */
  readonly hasOneOperation?: boolean
  /** Matches the names of the bug's findings. */
  readonly symptom: RegExp
  /**
   * Returns the options, and `close` if it has opened a connection. `accept` lists the findings that the fix has too. They do not count for
   * the bug, which is therefore missed if it has no others.
   */
  open(context: SubjectContext): Promise<Options & { close?(): Promise<unknown> }>
}

type Variation = (options: Options) => Partial<Options>

const variations: Readonly<Record<string, Variation>> = {
  ...Object.fromEntries(seeds.slice(1).map((seed) => [`seed ${seed}`, () => ({ seed })])),
  'another order': ({ operations }) => ({ operations: reverseMembers(operations) }),
  'one more await': ({ operations }) => {
    const [name, entry] = Object.entries(operations)[0] as [string, unknown]
    const parts = [entry].flat()
    return { operations: { ...operations, [name]: [...parts.slice(0, -1), delayCall(parts.at(-1) as Operation)] } }
  },
}

export function listOperationsCases(subject: OperationsSubject): CorpusCase[] {
  const applicable = Object.keys(variations).filter((variation) => !(subject.hasOneOperation && variation === 'another order'))
  return [unvaried, ...applicable].map((variation) => createOperationsCase(subject, variation))
}

/** Returns one case. A passing search takes seconds, so only the unvaried case checks the fix. */
export function createOperationsCase(subject: OperationsSubject, variation: string = unvaried): CorpusCase {
  const program = toProgram(subject)
  const run = <T>(servers: ProgramServers, variant: ProgramVariant, use: (options: Options) => Promise<T>): Promise<T> =>
    servers.run(program, variant, (opened) => {
      const options = opened as unknown as Options
      return use({ ...options, ...variations[variation]?.(options) })
    })
  return {
    subject: subject.name,
    entryPoint: 'operations',
    variation,
    skipNote: formatSkipNote(program) + (subject.package === undefined ? '' : formatInstallNote(subject.package)),
    isQuick: subject.isQuick === true,
    findBug: (servers) => run(servers, 'racy', (options) => findSymptom(options, subject.symptom)),
    ...(variation === unvaried && { passFix: (servers) => run(servers, 'fixed', search) }),
  }
}

/** Wraps a subject for `ProgramServers`, which passes the options on without reading them. */
function toProgram(subject: OperationsSubject): RaceProgram {
  return {
    servers: [],
    ...subject,
    async open(variant, urls) {
      const isFixed = variant === 'fixed'
      const load = (subpath = ''): Promise<Untyped> => importRelease(subject.package as string, isFixed, subpath)
      const { close = async () => {}, ...options } = await subject.open({ isFixed, urls, load })
      return { options: options as unknown as ProgramOptions, close }
    },
  }
}

function search(options: Options): Promise<unknown> {
  return checkRaces(options as RaceOperationsOptions<unknown, unknown>)
}

/** Searches until the name of a finding matches, and resolves to the number of schedules so far, or to `null` if none does. */
async function findSymptom(options: Options, symptom: RegExp): Promise<number | null> {
  const found = new AbortController()
  let schedules = 0
  const onProgress = (progress: string): void => {
    schedules = Number.parseInt(progress.replaceAll(',', ''), 10)
    const [, name] = progress.split('; found ')
    if (name !== undefined && symptom.test(name)) found.abort()
  }
  try {
    await search({ ...options, onProgress, signal: found.signal })
    return null
  } catch (error) {
    if (found.signal.aborted) return schedules
    if (!(error instanceof RaceError)) throw error
    // No progress is reported after the finding that ends a search.
    return error.findings.some(({ name }) => symptom.test(name)) ? schedules : null
  }
}

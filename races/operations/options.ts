/** The options and the result of `checkRaces` with `operations`. */
import { isRegExp } from 'node:util/types'
import { pick } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { isSpec, type Spec } from '../../properties/spec.ts'
import { copyOptions, type RaceOptions, type RaceSearchResult, raceOptionRules, resultRules } from '../options.ts'
import { ArgumentDomain, type ArgumentSource } from './arguments.ts'

/** The values that the function of an operation receives, given the array in which it follows their sources. */
type ArgumentsOf<Entry> = Entry extends readonly [...infer Sources, unknown]
  ? { [I in keyof Sources]: Sources[I] extends ArgumentSource<infer T> ? T : never }
  : never[]

/**
 * The operations of an object, by name. Each is a function that receives what `setup` returned, or an array with the source of each further
 * argument, followed by such a function. TypeScript infers `Entries`.
 */
export type RaceOperations<App, Entries> = {
  readonly [Name in keyof Entries]:
    | ((app: App) => unknown)
    | ({ readonly [I in keyof Entries[Name]]: Entries[Name][I] } & readonly [
        ...ArgumentSource<unknown>[],
        (app: App, ...args: ArgumentsOf<Entries[Name]>) => unknown,
      ])
}

/** The options that mean the same with `calls` and with `operations`. */
const sharedNames = ['setup', 'teardown', 'harmless', 'replay', 'html', 'timeMs', 'signal', 'failOnWarning', 'onProgress'] as const

/** The options of `checkRaces` for an object whose operations are listed. */
export interface RaceOperationsOptions<App, Entries> extends Pick<RaceOptions<App, never>, (typeof sharedNames)[number]> {
  /** The operations from which scenarios are generated; at most 30. */
  readonly operations: RaceOperations<App, Entries>
  /**
   * Replaces the object as the specification, so that sequential bugs are found too. It is a class or a function that creates a simple
   * object for the same operations, or a specification such as `keyValue` from `counterpoint/properties`.
   */
  readonly reference?: (() => unknown) | (new () => unknown) | Pick<Spec, 'name' | 'observers'>
  /** Returns the final state to compare, in place of all files, tables and keys. It runs when the calls and their work have finished. */
  readonly observe?: (app: App) => unknown
  /** Throws, or returns `false`, if the final state is wrong. The results are compared as well. */
  readonly check?: (app: App) => unknown
  /** How the results of the calls are judged. */
  readonly results?: Pick<NonNullable<RaceOptions<App, never>['results']>, 'conflict'>
  /**
   * The findings that are intended, by their names or by patterns of names. It also names the gaps that do not fail the test, and the public
   * hosts to which requests with unsafe methods may go.
   */
  readonly accept?: readonly (string | RegExp)[]
  /** The number of schedules to run, over all scenarios. By default the search covers every pair of operations, and has a budget of steps. */
  readonly schedules?: number
  /** The virtual milliseconds by which a timer may overtake other steps: 30,000 by default, or 1,000 with files or servers. */
  readonly latency?: number
  /** Selects other scenarios and schedules; 1 by default. */
  readonly seed?: number
}

/** The coverage of a search of `operations` that has only accepted findings. It is a sample, so `exhausted` is false. */
export interface RaceOperationsResult extends RaceSearchResult {
  /** The number of generated scenarios. */
  readonly scenarios: number
  /** The names of the findings that `accept` matches. */
  readonly accepted: readonly string[]
}

export type GivenOperationsOptions = RaceOperationsOptions<unknown, unknown>

/** An operation with the values of its arguments. */
export interface ResolvedOperation {
  readonly name: string
  readonly domains: readonly ArgumentDomain[]
  readonly body: (app: unknown, ...args: unknown[]) => unknown
}

/** The options after `resolveOperationsOptions`. */
export interface OperationsPlan extends Omit<GivenOperationsOptions, 'operations' | 'reference'> {
  readonly operations: readonly ResolvedOperation[]
  readonly createReference: (() => unknown) | undefined
  readonly spec: Spec | undefined
  readonly seed: number
}

/** The maximum number of operations. The search covers every pair of them. */
const maxOperations = 30

const rules: OptionRules<GivenOperationsOptions> = {
  ...pick(raceOptionRules, [...sharedNames, 'observe', 'check', 'results', 'schedules', 'latency']),
  operations: {
    expected: 'an object with a member for each operation, as in { clear: (cache) => cache.clear() }',
    fits: (value) => typeof value === 'object' && !Array.isArray(value) && Object.keys(value ?? {}).length > 0,
  },
  reference: {
    expected: 'a class, a function that creates an object, or a specification',
    fits: (value) => typeof value === 'function' || isSpec(value),
  },
  accept: {
    expected: 'a list of names of findings, or of regular expressions',
    fits: (value) => Array.isArray(value) && value.every((entry) => typeof entry === 'string' || isRegExp(entry)),
  },
  seed: { expected: 'an integer', fits: Number.isSafeInteger },
}

/**
 * Validates the options, and draws the values of the arbitraries.
 * @param origins the files from which fast-check is resolved
 * @throws UserError `bad-option`
 */
export function resolveOperationsOptions(given: GivenOperationsOptions, origins: readonly string[]): OperationsPlan {
  if (Reflect.get(given, 'calls') !== undefined) fail('calls and operations are alternatives; remove one')
  const foreign = Object.keys(given).find((name) => name in raceOptionRules && !(name in rules) && Reflect.get(given, name) !== undefined)
  if (foreign !== undefined) fail(`${foreign} applies to calls, and not to operations; remove it`)
  validateOptions('checkRaces', given, { ...raceOptionRules, ...rules })
  const { operations, reference, seed = 1, ...options } = copyOptions(given, rules)
  validateOptions('checkRaces', options.results ?? {}, pick(resultRules, 'conflict'), badOption, 'results')
  if (typeof options.setup !== 'function') fail('setup must be a function that resets all state and returns a new object')
  if (options.schedules === Number.POSITIVE_INFINITY && (options.timeMs ?? options.signal) === undefined)
    fail('there are infinitely many scenarios, so schedules: Infinity needs timeMs')
  const entries = Object.entries(operations)
  if (entries.length > maxOperations)
    fail(`${entries.length} operations are more than the ${maxOperations} that are supported; split the test`)
  if (reference !== undefined && options.harmless !== undefined) fail('harmless applies to effects, which a reference lacks; remove one')
  const spec = isSpec(reference) ? reference : undefined
  if (spec !== undefined) {
    if (options.observe !== undefined) fail('a specification has no state for observe; add an operation that reads, or give check')
    const known = Object.keys(spec.operations)
    for (const [name] of entries)
      if (!known.includes(name)) fail(`the specification ${spec.name} has no operation "${name}"${suggest(name, known, known.length)}`)
  }
  return {
    ...options,
    seed,
    spec,
    createReference: typeof reference === 'function' ? toFactory(reference) : undefined,
    operations: entries.map(([name, entry]) => resolveOperation(name, entry, seed, origins)),
  }
}

function resolveOperation(name: string, entry: unknown, seed: number, origins: readonly string[]): ResolvedOperation {
  const sources = [entry].flat()
  const body = sources.pop()
  if (typeof body !== 'function')
    fail(`operations.${name} must be a function, or an array that ends with one, as in [['a', 'b'], (cache, key) => cache.get(key)]`)
  if (body.length > sources.length + 1)
    fail(`operations.${name} has no values for argument ${sources.length + 1}; list them before the function, as in [['a', 'b'], ...]`)
  const domains = sources.map((source, index) => new ArgumentDomain(source, `argument ${index + 1} of operations.${name}`, seed, origins))
  return { name, domains, body: body as ResolvedOperation['body'] }
}

/** Returns a function that calls `reference`, with `new` if it is a class. Only a class has a read-only prototype, unless it was compiled. */
function toFactory(reference: (() => unknown) | (new () => unknown)): () => unknown {
  const { writable, value = {} } = Object.getOwnPropertyDescriptor(reference, 'prototype') ?? {}
  const isClass = writable === false || Object.getOwnPropertyNames(value).length > 1
  return isClass ? () => Reflect.construct(reference, []) : (reference as () => unknown)
}

function fail(problem: string): never {
  throw badOption(`checkRaces: ${problem}`)
}

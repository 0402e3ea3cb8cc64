/** The released names of options and members that have been renamed. All other code uses the current names. */
import { isDeepStrictEqual } from 'node:util'
import { badArgument } from './errors.ts'

/** Maps each deprecated member to its current name. The members are grouped by the type that declares them. */
const currentNames = {
  ModelSpec: { isReduced: 'symmetryByDefault', alikeBy: 'equivalence' },
  Column: { words: 'labels' },
  Monitor: { questions: 'queries' },
  Simulation: { judge: 'checkState', judgeStep: 'checkStep' },
  Spec: { foresight: 'prune', arranged: 'normalize' },
  FileVerdict: { judgements: 'results' },
  TransactionsVerdict: { judgement: 'result' },
  IsolationEvidence: { cast: 'labels' },
  RealRun: { judged: 'finding' },
  MaelstromRun: { judged: 'result' },
} as const

type RenamedTypes = typeof currentNames

/** The deprecated members of type `K`, with the types that their replacements have in `T`. */
type DeprecatedMembers<K extends keyof RenamedTypes, T> = {
  readonly [Name in keyof T as {
    [Old in keyof RenamedTypes[K]]: RenamedTypes[K][Old] extends Name ? Old : never
  }[keyof RenamedTypes[K]]]: T[Name]
}

/**
 * Holds the value that both names of each member had when they were linked. A spread copies it, so that after `{ ...monitor, questions }`
 * the name that was overridden can be told from the one that was copied.
 */
const linked = Symbol.for('counterpoint.linkedMembers')

/**
 * Returns `object` with each renamed member under both of its names. Call it on objects that come from users, and on those that go to them.
 * Call it also before you override a member of a user's object, which may already override the other name.
 * @param errorOf creates the error to throw
 * @throws if the two names of a member were given different values
 */
export function linkDeprecatedMembers<K extends keyof RenamedTypes, T extends object>(
  type: K,
  object: T,
  errorOf: (message: string) => Error = badArgument,
): T & DeprecatedMembers<K, T> {
  let members = object as Readonly<Record<string, unknown>> & { readonly [linked]?: Readonly<Record<string, unknown>> }
  for (const [old, current] of Object.entries(currentNames[type])) {
    const copied = members[linked]?.[current]
    if (members[old] === copied && members[current] === copied) continue
    const given = [...new Set([members[old], members[current]])].filter((value) => value !== copied)
    const [value] = given
    // A copy through JSON has lost the link, and has two equal objects.
    if (!isDeepStrictEqual(value, given.at(-1)))
      throw errorOf(`${current} and its deprecated name ${old} have different values; remove ${old}`)
    const copy = { ...members, [old]: value, [current]: value, [linked]: { ...members[linked], [current]: value } }
    members = Object.setPrototypeOf(copy, Object.getPrototypeOf(object))
  }
  return members as T & DeprecatedMembers<K, T>
}

/** Returns a copy without the deprecated names, so that errors about unknown options need not list them. */
export function omitDeprecatedMembers(type: keyof RenamedTypes, object: object): object {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !Object.hasOwn(currentNames[type], name)))
}

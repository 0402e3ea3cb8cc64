/**
 * Names the values that `setup` returns, and the IDs that it stores or keeps in variables. Two fixtures may differ only in generated values,
 * such as their IDs. Only their names then show that a schedule has changed the wrong one, or stored a reference to it.
 */

import { isDeepStrictEqual, types } from 'node:util'
import { type Closure, readVariables } from '../../core/closures.ts'
import type { Run } from '../scheduler/run.ts'
import { readInitialData } from './initial-data.ts'

/** Maps the name of each fixture to its text. That of a returned one is its path in the result of `setup`, such as `users.0.id`. */
export type Fixtures = ReadonlyMap<string, string>

/** The fixtures that a comparison tells apart. The order of the stored ones may be random while that of the returned ones is not. */
export type FixtureScope = 'all' | 'returned' | 'none'

/** Begins the name of a fixture that `setup` does not return. It is known by its variable, or by the order in which it was stored. */
const storedPrefix = '<stored> '
/** The most stored fixtures of one table or kind. */
const maxStored = 20

/** These limits bound the walk through a client or a server that `setup` returns beside its fixtures. */
const maxDepth = 4
const maxMembers = 2000

/** Lists the strings, numbers and ObjectIds in the result of `setup`, the nearest first. It runs none of the application's getters. */
export function listFixtures(app: unknown): Fixtures {
  const fixtures = new Map<string, string>()
  const queue = [{ path: '', value: app, depth: 0 }]
  const seen = new Set<object>()
  for (const { path, value, depth } of queue) {
    if (typeof value === 'object' && value !== null && !types.isProxy(value) && !('toHexString' in value)) {
      if (depth === maxDepth || seen.has(value) || ArrayBuffer.isView(value)) continue
      seen.add(value)
      for (const [name, member] of listMembers(value)) {
        if (queue.length === maxMembers) break
        queue.push({ path: path === '' ? String(name) : `${path}.${String(name)}`, value: member, depth: depth + 1 })
      }
    } else if (value !== null && !types.isProxy(value) && ['string', 'number', 'bigint', 'object'].includes(typeof value)) {
      const text = String(value)
      fixtures.set(path, text)
      // A URL or a key contains its ID as a word.
      for (const [i, word] of (text.match(/[\w-]+/g) ?? []).entries())
        if (word !== text && /\d/.test(word)) fixtures.set(`${path}#${i}`, word)
    }
  }
  return fixtures
}

function* listMembers(value: object): Generator<readonly [name: unknown, member: unknown]> {
  const entries = types.isMap(value) ? [...value].filter(([name]) => typeof name !== 'object') : []
  for (const name of Object.keys(value)) entries.push([name, Object.getOwnPropertyDescriptor(value, name)?.value])
  // A generated name differs in the next run, but its position does not.
  for (const [i, [name, member]] of entries.entries())
    if (/^(?=.*\d).{16,}$/.test(String(name))) yield* [[i, member] as const, [`key${i}`, name] as const]
    else yield [name, member]
}

/** The variables around `setup` that hold other values in each run, as `ann` does after `ann = randomUUID()`. */
export class SetupVariables {
  readonly #setup: Closure
  /** The fixtures of each variable after the first `setup`. */
  #first: ReadonlyMap<string, Fixtures> | undefined
  /** The variables that differ between the first two runs. Reading is slow, so the others are not read again. */
  #changing: readonly string[] | undefined
  /** The paths of the integers that the calls change. Such a counter may hold the next ID, which any call can get. */
  readonly #counters: Set<string> = new Set()

  constructor(setup: Closure) {
    this.#setup = setup
  }

  /** Call it before each `setup`. */
  findCounters(): void {
    if (this.#first === undefined || this.#changing !== undefined) return
    for (const [name, fixtures] of this.#read())
      for (const [path, text] of fixtures) if (/^\d+$/.test(text) && this.#first.get(name)?.get(path) !== text) this.#counters.add(path)
  }

  /** Adds the fixtures in these variables to those that `setup` has just returned. */
  addFixtures(returned: Fixtures): Fixtures {
    if (this.#changing?.length === 0) return returned
    const found = this.#read()
    if (this.#first === undefined) {
      this.#first = found
      return returned
    }
    this.#changing ??= [...found.keys()].filter((name) => !isDeepStrictEqual(found.get(name), this.#first?.get(name)))
    const kept = this.#changing.flatMap((name) => [...(found.get(name) ?? [])]).filter(([path]) => !this.#counters.has(path))
    return new Map([...returned, ...kept.map(([path, text]) => [storedPrefix + path, text] as const)])
  }

  #read(): Map<string, Fixtures> {
    const variables = readVariables(this.#setup)
    return new Map((this.#changing ?? Object.keys(variables)).map((name) => [name, listFixtures({ [name]: variables[name] })]))
  }
}

/**
 * Adds the IDs that `setup` has stored, each named by its position among those of its kind.
 * @param sent the IDs in the traffic of `setup`
 */
export function addStoredFixtures(returned: Fixtures, run: Run, sent: ReadonlySet<string>): Fixtures {
  const fixtures = new Map(returned)
  const add = (position: string, id: unknown): unknown => fixtures.set(storedPrefix + position, String(id))
  // Earlier runs may have left their rows, so these count from the end.
  for (const [generator, { setupEnd }] of run.idRanges)
    for (let i = 1; i <= maxStored && i < setupEnd; i++) add(`${i} from the end of ${generator}`, setupEnd - i)
  for (const [name, rows] of readInitialData(run))
    for (const [i, row] of (name.startsWith('table ') ? (rows as object[]).slice(-maxStored).reverse() : []).entries())
      add(`${i + 1} from the end of ${name}`, Object.values(row)[0])
  const counts = new Map<number, number>()
  for (const id of sent) {
    const count = (counts.get(id.length) ?? 0) + 1
    counts.set(id.length, count)
    if (count <= maxStored) add(`${count} of those with ${id.length} characters`, id)
  }
  return fixtures
}

export function selectFixtures(fixtures: Fixtures | undefined, scope: FixtureScope): Fixtures | undefined {
  if (scope === 'returned') return fixtures && new Map([...fixtures].filter(([name]) => !name.startsWith(storedPrefix)))
  return scope === 'all' ? fixtures : undefined
}

/** Returns whether a text contains another that is not part of a longer word or number. */
export function containsWord(text: string, word: string): boolean {
  const at = text.indexOf(word)
  if (at < 0 || word === '') return false
  const isWhole = !/[a-z\d]/i.test(text.charAt(at - 1) + text.charAt(at + word.length))
  return isWhole || containsWord(text.slice(at).replace(/^.[a-z\d]*/is, ''), word)
}

/** Returns the name by which a report refers to a fixture. */
export function formatFixture(path: string): string {
  const name = path.replace(/#\d+$/, '')
  if (name.startsWith(storedPrefix)) return `setup's ID ${name.slice(storedPrefix.length)}`
  return name === '' ? 'the result of setup' : `setup's ${name}`
}

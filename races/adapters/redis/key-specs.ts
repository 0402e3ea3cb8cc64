/** Finds the keys among a command's arguments by the key specifications of the server. */
import type { RedisArgument } from '../../../servers/redis/redis-commands.ts'
import { encodeKey, listPairs } from './commands.ts'

type Fields = Readonly<Record<string, unknown>>

/** The positions of the fields of an entry of `COMMAND`. */
const entryFields = { name: 0, keySpecs: 8, subcommands: 9 } as const

export class KeySpecs {
  /** Maps each lowercase command name, such as `get` or `xgroup|create`, to its key specifications. */
  readonly #specs: Map<string, readonly unknown[]> = new Map()

  /** @param entries the reply to `COMMAND` */
  constructor(entries: readonly unknown[][]) {
    for (const entry of entries.flatMap((command) => [command, ...(command[entryFields.subcommands] as unknown[][])]))
      this.#specs.set(String(entry[entryFields.name]).toLowerCase(), entry[entryFields.keySpecs] as unknown[])
  }

  listKeys(name: string, args: readonly RedisArgument[]): string[] {
    const specs = this.#specs.get(name) ?? []
    const words = [name, ...args]
    const applicable = specs.length > 0 ? specs : (this.#specs.get(`${name}|${String(args[0]).toLowerCase()}`) ?? [])
    return applicable.flatMap((spec) => applySpec(toFields(spec), words)).map(encodeKey)
  }
}

/**
 * Returns the keys that one key specification selects from a command.
 * @param words the command's name and arguments, to which the positions in a specification refer
 */
function applySpec(spec: Fields, words: readonly RedisArgument[]): RedisArgument[] {
  const [search, find] = ['begin_search', 'find_keys'].map((part) => toFields(toFields(spec[part])['spec'])) as [Fields, Fields]
  const isKeyword = (word: RedisArgument, i: number): boolean =>
    i >= Number(search['startfrom']) && String(word).toUpperCase() === String(search['keyword'])
  const start = Number(search['index'] ?? words.findIndex(isKeyword) + 1)
  if (start === 0 || find['keystep'] === undefined) return []
  const { keynumidx, firstkey = 0, lastkey = 0, limit = 0, keystep = 1 } = find as Readonly<Record<string, number | undefined>>
  const rest = words.slice(start + firstkey)
  const rangeLength = lastkey >= 0 ? lastkey + 1 : Math.floor(rest.length / Math.max(1, limit)) + lastkey + 1
  const length = keynumidx === undefined ? rangeLength : Number(String(words[start + keynumidx])) * keystep
  return rest.slice(0, length).filter((_, i) => i % keystep === 0)
}

function toFields(map: unknown): Fields {
  return Object.fromEntries(listPairs(map as unknown[]).map(([name, value]) => [String(name), value]))
}

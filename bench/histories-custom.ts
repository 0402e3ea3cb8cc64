/** Specifications for the benchmark that are written as a user would write them: plain objects, and no hints to the search. */
import type { Operation, Outcome, SpecDefinition, Value } from 'counterpoint/properties'
import type { Random } from '../core/random.ts'

export type CustomFamily = 'config' | 'journal' | 'seats'

export interface CustomSystem {
  /** Deterministic. Every result is a list of numbers that are not negative. */
  readonly definition: SpecDefinition
  /** Chooses a call. `id` is unique within the history. */
  readonly nextCommand: (random: Random, id: number) => readonly [f: string, input: Value]
  /** A call of an observer. */
  readonly probe: readonly [f: string, input: Value]
}

type Config = { readonly generation: number; readonly settings: Readonly<Record<string, number>> }
type Seats = readonly number[]

function defineSystem<S extends Value>(definition: SpecDefinition<S>, calls: Omit<CustomSystem, 'definition'>): CustomSystem {
  const results = Object.keys(definition.operations).filter((f) => !definition.observers?.includes(f))
  return { definition: { ...definition, results } as unknown as SpecDefinition, ...calls }
}

export const customSystems: Readonly<Record<CustomFamily, CustomSystem>> = {
  // A generation counts the updates, so no state recurs.
  config: defineSystem<Config>(
    {
      name: 'config',
      initial: { generation: 0, settings: {} },
      operations: {
        set: ({ generation, settings }, [name, value]: [string, number]) => ({
          state: { generation: generation + 1, settings: { ...settings, [name]: value } },
          returns: [generation + 1],
        }),
        get: ({ generation, settings }, [name]: [string]) => ({ returns: [generation, settings[name] ?? 0] }),
      },
      observers: ['get'],
    },
    { nextCommand: (random, id) => (random(2) ? ['set', [`s${random(30)}`, id]] : ['get', [`s${random(30)}`]]), probe: ['get', ['s0']] },
  ),
  // The state grows with the history.
  journal: defineSystem<readonly number[]>(
    {
      name: 'journal',
      initial: [],
      operations: {
        write: (entries, [entry]: [number]) => ({ state: [...entries, entry], returns: [entries.length] }),
        tail: (entries, [count]: [number]) => ({ returns: entries.slice(-count) }),
      },
      observers: ['tail'],
    },
    { nextCommand: (random, id) => (random(2) ? ['write', [id]] : ['tail', [1 + random(8)]]), probe: ['tail', [1]] },
  ),
  // Few states, which recur. Each seat holds its customer, or 0.
  seats: defineSystem<Seats>(
    {
      name: 'seats',
      initial: [0, 0, 0, 0, 0, 0],
      operations: {
        book: (seats, [seat, customer]: [number, number]) =>
          seats[seat] === 0 ? { state: seats.with(seat, customer), returns: [1] } : { returns: [0] },
        cancel: (seats, [seat]: [number]) => ({ state: seats.with(seat, 0), returns: [seats[seat] ?? 0] }),
        list: (seats) => ({ returns: seats }),
      },
      observers: ['list'],
    },
    {
      nextCommand: (random) =>
        random(3) === 0 ? ['list', []] : random(2) ? ['book', [random(6), 1 + random(3)]] : ['cancel', [random(6)]],
      probe: ['list', []],
    },
  ),
}

export function isCustomFamily(family: string): family is CustomFamily {
  return Object.hasOwn(customSystems, family)
}

/** Returns the outcome of a call. The specifications above ignore their third argument. */
export function applyCommand({ definition }: CustomSystem, state: Value, [f, input]: readonly [string, Value]): Outcome {
  return definition.operations[f]?.(state, input as never, {} as Operation) as Outcome
}

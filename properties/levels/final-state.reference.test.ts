import { describe, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { counter, log, type Operation, type Spec, set, verifyOperations } from '../index.ts'

type State = readonly number[]
type Order = (a: Operation, b: Operation) => boolean

const orders: Readonly<Record<'real-time' | 'sequential', Order>> = {
  'real-time': (a, b) => a.return < b.call,
  sequential: (a, b) => a.return < b.call && a.process === b.process && a.input === b.input,
}

/** Lists the sorted contents after every order of all acknowledged updates and some indeterminate ones. */
function listStates(state: State, updates: readonly Operation[], precedes: Order): State[] {
  const later = updates.flatMap((next) => {
    const rest = updates.filter((other) => other !== next)
    if (rest.some((other) => precedes(other, next))) return []
    const kept = next.f === 'add' || next.f === 'remove' ? state.filter((value) => value !== next.input) : state
    return listStates(next.f === 'remove' ? kept : [...kept, next.input as number].sort(), rest, precedes)
  })
  return updates.every(({ completion }) => completion === 'info') ? [state, ...later] : later
}

const count = (state: State, value: number): number => state.filter((other) => other === value).length
const sum = (state: State): number => state.reduce((total, value) => total + value, 0)

describe.each(['real-time', 'sequential'] as const)('with %s versions, retries and repeated values', (versions) => {
  it.each<[string, unknown, string[]]>([
    ['a growing set', set, ['add']],
    ['a set with removals', set, ['add', 'remove']],
    ['a log', log, ['append']],
    ['a counter', counter, ['increment']],
  ])('the final states of %s are those that brute force finds', (_, spec, names) => {
    const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
    const pick = <T>(items: readonly T[]): T => items[random(items.length)] as T
    const view = (state: State): State | number => (spec === counter ? sum(state) : state)
    const verdicts = new Set<string>()
    for (let round = 0; round < effort(2000); round++) {
      const updates = Array.from({ length: 1 + random(5) }, (_, id): Operation => {
        const completion = pick(['ok', 'ok', 'info'] as const)
        const end = completion === 'ok' ? 10 * (id + random(3)) + id + 1 : Number.POSITIVE_INFINITY
        return {
          id,
          process: random(2),
          key: undefined,
          f: pick(names),
          input: 1 + random(2),
          output: undefined,
          completion,
          call: 10 * id,
          return: end,
        }
      })
      const initial = pick([[], [], [1]])
      const states = listStates(initial, updates, orders[versions])
      const results = [0, 1].map(() => (random(4) > 0 ? pick(states) : Array.from({ length: random(4) }, () => 1 + random(3)).sort()))
      if (random(2) === 0) results.fill(pick(results))
      const reads = results.map(
        (state, i): Operation => ({
          id: updates.length + i,
          process: 8 + i,
          key: undefined,
          f: 'read',
          input: null,
          output: view(state),
          completion: 'ok',
          call: 100 + 2 * i,
          return: 101 + 2 * i,
          isFinal: true,
        }),
      )
      const expectVerdict = (level: 'eventual' | 'no-lost-writes', holds: boolean): void => {
        const { verdict } = verifyOperations([...updates, ...reads], spec as Spec, { level, versions, initial: view(initial) })
        expect(verdict, JSON.stringify({ level, initial, updates, results })).toBe(holds ? 'holds' : 'violated')
        verdicts.add(verdict)
      }
      // The replicas share the outcome of the acknowledged updates, and each may have applied any of the others.
      const [acknowledged, open] = ['ok', 'info'].map((type) => updates.filter(({ completion }) => completion === type)) as [
        Operation[],
        Operation[],
      ]
      const outcomes = listStates(initial, acknowledged, orders[versions])
      const explains = (outcome: State, result: State): boolean =>
        listStates(outcome, open, () => false).some((state) => `${view(state)}` === `${view(result)}`)
      expectVerdict(
        'eventual',
        outcomes.some((outcome) => results.every((result) => explains(outcome, result))),
      )
      if (spec === counter || names.includes('remove')) continue
      expectVerdict(
        'no-lost-writes',
        results.every((result) => states.some((state) => state.every((value) => count(result, value) >= count(state, value)))),
      )
    }
    expect(verdicts.size).toBe(2)
  })
})

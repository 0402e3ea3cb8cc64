/** Simulates clients of a map with a coarse clock, and decides linearizability by brute force. It shares no code with the checker. */
import fc from 'fast-check'

export interface SimulatedOperation {
  readonly client: number
  readonly f: 'get' | 'put' | 'delete'
  readonly key: string
  /** The value that a put writes or a get returns; null if the key is missing, and for a delete. */
  readonly value: string | null
  /** The value that an update replaced. */
  readonly previous: string | null
  readonly start: number
  readonly end: number
  /** The client gave up on this update, and does nothing more. */
  readonly timedOut: boolean
}

const step = fc.record({
  client: fc.nat(2),
  f: fc.constantFrom('get' as const, 'put' as const, 'get' as const, 'put' as const, 'delete' as const),
  key: fc.constantFrom('x', 'x', 'x', 'y'),
  pause: fc.nat(2),
  duration: fc.nat(2),
  /** How far into its interval the operation takes effect, in percent. */
  delay: fc.nat(100),
  /** 0: times out without effect; 1: times out with effect. */
  luck: fc.nat(11),
  /** How many versions a get of a faulty store lags behind. */
  lag: fc.nat(2),
})

/** Runs of a correct map, and of one with stale reads. The operations of each client are in order. */
export const simulatedRuns: fc.Arbitrary<readonly SimulatedOperation[]> = fc
  .tuple(fc.array(step, { minLength: 4, maxLength: 8 }), fc.boolean())
  .map(([steps, isFaulty]) => {
    const freeAt = [0, 0, 0]
    const planned = steps.flatMap((one, i) => {
      const start = (freeAt[one.client] as number) + one.pause
      if (start === Number.POSITIVE_INFINITY) return []
      const end = start + one.duration
      const timedOut = one.f !== 'get' && one.luck < 2
      freeAt[one.client] = timedOut ? Number.POSITIVE_INFINITY : end
      const value: string | null = one.f === 'put' ? `v${i}` : null
      return [{ ...one, start, end, timedOut, value, previous: null as string | null, at: start + (one.duration * one.delay) / 100 }]
    })
    const versions = new Map<string, (string | null)[]>()
    for (const operation of planned.toSorted((a, b) => a.at - b.at)) {
      const values = versions.get(operation.key) ?? []
      versions.set(operation.key, values)
      operation.previous = values.at(-1) ?? null
      if (operation.f === 'get') operation.value = values.at(isFaulty ? -1 - operation.lag : -1) ?? null
      else if (operation.luck !== 0) values.push(operation.value)
    }
    return planned.map(({ client, f, key, value, previous, start, end, timedOut }) => ({
      client,
      f,
      key,
      value,
      previous,
      start,
      end,
      timedOut,
    }))
  })
  .filter(hasAdvancingClock)

/** Returns whether a run has two different times. The reader may reject a constant time, which is usually a placeholder. */
function hasAdvancingClock(run: readonly SimulatedOperation[]): boolean {
  return new Set(run.flatMap(({ start, end, timedOut }) => (timedOut ? [start] : [start, end]))).size > 1
}

/** @param ordersClients whether touching operations of one client keep their order; those of different clients never do */
export function isLinearizable(run: readonly SimulatedOperation[], ordersClients: boolean): boolean {
  const precedes = (a: SimulatedOperation, b: SimulatedOperation): boolean =>
    !a.timedOut && (a.end < b.start || (ordersClients && a.client === b.client && run.indexOf(a) < run.indexOf(b)))
  const search = (left: readonly SimulatedOperation[], state: Readonly<Record<string, string | null>>): boolean =>
    left.every(({ timedOut }) => timedOut) ||
    left.some((next) => {
      if (left.some((other) => precedes(other, next))) return false
      const rest = left.filter((other) => other !== next)
      if (next.f !== 'get') return search(rest, { ...state, [next.key]: next.value })
      return next.value === (state[next.key] ?? null) && search(rest, state)
    })
  return search(run, {})
}

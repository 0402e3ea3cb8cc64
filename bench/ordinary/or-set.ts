/** A state-based CRDT. Its effects and properties read whole replicas, and its records have dynamic keys. */
import { defineModel, ids, type Model } from 'counterpoint'

type Clock = Record<string, number>
type Replica = { clock: Clock; dots: Record<string, Clock> }

function covers(a: Clock, b: Clock): boolean {
  return Object.entries(b).every(([id, count]) => (a[id] ?? 0) >= count)
}

function merge(a: Replica, b: Replica): Replica {
  const merged: Replica = { clock: { ...a.clock }, dots: {} }
  for (const [id, count] of Object.entries(b.clock)) merged.clock[id] = Math.max(count, merged.clock[id] ?? 0)
  for (const [own, other] of [
    [a, b],
    [b, a],
  ] as const)
    for (const [item, dots] of Object.entries(own.dots))
      for (const [id, count] of Object.entries(dots)) {
        if (other.dots[item]?.[id] !== count && (other.clock[id] ?? 0) >= count) continue
        merged.dots[item] ??= {}
        merged.dots[item][id] = count
      }
  return merged
}

function listItems({ dots }: Replica): string {
  return Object.keys(dots).sort().join()
}

export const orSet: Model = defineModel({
  name: 'or-set',
  about: 'Replicas of an add-wins set without tombstones merge their whole states',
  constants: { replicas: 3, adds: 3 },
  state: (c) => ({ at: ids(c.replicas).map((): Replica => ({ clock: {}, dots: {} })) }),
  actions: (on, c) => ({
    add: on.action({
      each: ids(c.replicas),
      over: () => ['tea', 'jam'],
      when: (s) => s.at.reduce((sum, replica, i) => sum + (replica.clock[`r${i}`] ?? 0), 0) < c.adds,
      then: (s, i, item) => {
        const { clock, dots } = s.at[i] as Replica
        const count = (clock[`r${i}`] ?? 0) + 1
        clock[`r${i}`] = count
        dots[item] = { [`r${i}`]: count }
      },
    }),
    remove: on.action({
      each: ids(c.replicas),
      over: (s, i) => Object.keys((s.at[i] as Replica).dots),
      then: (s, i, item) => {
        delete (s.at[i] as Replica).dots[item]
      },
    }),
    pull: on.action({
      each: ids(c.replicas),
      over: (_, i) => ids(c.replicas).filter((j) => j !== i),
      then: (s, i, j) => {
        s.at[i] = merge(s.at[i] as Replica, s.at[j] as Replica)
      },
    }),
  }),
  properties: (on) => ({
    associative: on.always(
      'the order of merges does not matter',
      (s) => listItems(s.at.reduce(merge)) === listItems(s.at.reduceRight(merge)),
    ),
    staysRemoved: on.step('an item comes back only with news', (before, after) =>
      before.at.every((old, i) => {
        const { clock, dots } = after.at[i] as Replica
        return !covers(old.clock, clock) || Object.keys(dots).every((item) => item in old.dots)
      }),
    ),
  }),
})

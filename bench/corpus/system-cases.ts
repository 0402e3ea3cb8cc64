/** Varies a system of `defineSystem`. Its catalogue fixes the callers and the seed, so only the awaits vary. */
import { defineSystem, type SystemSpec } from 'counterpoint/drivers'
import once from 'lodash/once.js'
import { addAwait, type CorpusCase, unvaried } from './case.ts'

/** A correct system and its planted bugs. */
export interface SystemSubject {
  readonly name: string
  readonly bugs: readonly string[]
  /** The operations that each get one more `await` in a variation. */
  readonly operations: readonly string[]
  /** Returns the adapter of a bug, or by default that of the correct system. */
  connect(bug?: string): object
}

export function listSystemCases({ name, bugs, operations, connect }: SystemSubject, isQuick = false): CorpusCase[] {
  return [[], ...operations.map((operation) => [operation])].flatMap((delayed) => {
    const adapt = (bug?: string): SystemSpec => addAwait(connect(bug), delayed) as SystemSpec
    const passFix = once(() => defineSystem(adapt()).assert())
    return bugs.map((bug) => ({
      subject: bugs.length > 1 ? `${name}: ${bug}` : name,
      entryPoint: 'defineSystem',
      variation: delayed.length === 0 ? unvaried : `one more await in ${delayed}`,
      isQuick,
      findBug: async () => {
        const spec = adapt(bug)
        let runs = 0
        const start = (nodes: number): unknown => {
          runs++
          return spec.start(nodes)
        }
        const { verdict } = await defineSystem({ ...spec, start } as SystemSpec).check()
        return verdict === 'violated' ? runs : null
      },
      passFix,
    }))
  })
}

/** The cases of clusters and models. Their default searches end at a time limit, which a count replaces here. */
import { check, type Model } from 'counterpoint'
import { ClusterError, checkCluster } from 'counterpoint/cluster'
import once from 'lodash/once.js'
import type { TestProtocol } from '../../cluster/testing/protocols.ts'
import { type CorpusCase, seeds, unvaried } from './case.ts'

const clusterRuns = { bug: 5000, fix: 300 } as const
const modelStates = { bug: 1_000_000, fix: 10_000 } as const

export function listClusterCases(name: string, { bugs, create }: TestProtocol): CorpusCase[] {
  return seeds.flatMap((seed) => {
    const search = (runs: number, bug?: string): Promise<unknown> => checkCluster({ ...create(bug), seed, runs, quiet: true } as never)
    const passFix = once(() => search(clusterRuns.fix))
    return Object.entries(bugs).map(([bug, property]) => ({
      subject: `${name}: ${bug}`,
      entryPoint: 'checkCluster',
      variation: `seed ${seed}`,
      isQuick: false,
      findBug: () =>
        search(clusterRuns.bug, bug).then(
          () => null,
          (error: unknown) => (error instanceof ClusterError && error.property === property ? error.runs : Promise.reject(error)),
        ),
      passFix,
    }))
  })
}

/** Returns the case of a model of bench/deep, with the default seed. */
export function createModelCase(name: string): CorpusCase {
  const load = async (): Promise<Model> => Object.values(await import(`../deep/${name}.ts`))[0] as Model
  return {
    subject: name,
    entryPoint: 'check',
    variation: unvaried,
    isQuick: false,
    findBug: async () => {
      const { verdict, generated, swarm } = await check(await load(), { bugs: ['b'], maxStates: modelStates.bug })
      return verdict === 'violated' ? generated + (swarm?.steps ?? 0) : null
    },
    passFix: async () => {
      const { verdict } = await check(await load(), { maxStates: modelStates.fix })
      if (verdict === 'violated') throw new Error(`${name} is violated without its bug`)
    },
  }
}

/** The released names and values of the bundled models' constants that have changed since. They keep working. */
import type { DeprecatedConstants } from '../checker/internal.ts'

const judge = { name: 'check' }
const prompt = { name: 'instantDelivery' }
const boundEvery = { name: 'assumedDriftEvery' }

const byModel: Readonly<Record<string, DeprecatedConstants>> = {
  'raft-clients': { judged: judge, boundEvery },
  dynamo: { judge },
  transactions: { judge: { ...judge, values: { promise: 'own-level' } } },
  replication: { promise: judge, hears: { name: 'failoverQuorum' } },
  chubby: { prompt, boundEvery },
  'chubby-cache': { prompt, boundEvery },
  'chubby-cell': { judged: judge, prompt, boundEvery },
  sqs: { isLate: { name: 'lateResends' } },
  rpc: { promise: { name: 'semantics' } },
  pool: { needs: { name: 'perRequest' } },
  stores: {
    clients: {
      name: 'workload',
      values: { w: 'write', 'w r': 'write-read', 'w r r': 'write-two-reads', 'u u': 'two-updates', 't s': 'two-records' },
    },
    isApart: { name: 'crossGroup' },
    isSettled: { name: 'faultAfterSync' },
    standIns: { name: 'sloppyQuorum' },
  },
}

/** Returns the deprecated constants of a bundled model, or of the family of node drivers with its name, if it has any. */
export function deprecatedConstantsOf(model: string): DeprecatedConstants | undefined {
  return Object.hasOwn(byModel, model) ? byModel[model] : undefined
}

/** The values that the preset `thorough` gave up to version 0.5.0 to the constants that it has since enlarged, by model. */
export const formerThoroughConstants: ReadonlyMap<string, Readonly<Record<string, number | string>>> = new Map(
  Object.entries({
    raft: { crashes: 1 },
    dynamo: { drops: 0 },
    chubby: { failovers: 1 },
    replication: { clients: 'wr wr rr' },
    transactions: { workload: 'r[x] w[y] c | r[y] w[p] c | r[P] u[x] c | w[y] a' },
  }),
)

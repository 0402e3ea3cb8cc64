/** Raft with weak fairness on every action and one liveness property, to measure the overhead of liveness checking. */
import type { Model } from 'counterpoint'
import { raft } from 'counterpoint/models'
import type { Action } from '../checker/language/actions.ts'
import type { propertyBuilder } from '../checker/language/properties.ts'

const { actions, properties } = raft.spec

export const fairRaft: Model = {
  ...raft,
  spec: {
    ...raft.spec,
    ignoreOutside: 'the benchmark measures the cost of checking the other executions',
    actions: (on, c, bug) =>
      Object.fromEntries(Object.entries(actions(on, c, bug)).map(([name, action]) => [name, { ...action, fair: 'weak' } satisfies Action])),
    properties: (on, c, bug) => ({
      ...properties(on, c, bug),
      comesToRest: (on as typeof propertyBuilder).stabilizes(
        'eventually no message is in flight',
        (s) => (s as { net: { size: number } }).net.size === 0,
      ),
    }),
  },
}

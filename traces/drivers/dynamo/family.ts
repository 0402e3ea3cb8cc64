import { ids } from '../../../checker/index.ts'
import type { Node } from '../../../models/dynamo/node.ts'
import { valuesOf } from '../../../models/dynamo/versions.ts'
import type { ProtocolFamily } from '../family.ts'
import { createDynamoGuide, keyOfTrace } from './guide.ts'
import { createDynamoModel } from './model.ts'
import { sortValues } from './repair.ts'

export const dynamoFamily: ProtocolFamily = {
  name: 'dynamo',
  models: ['dynamo'],
  createModel: createDynamoModel,
  createGuide: createDynamoGuide,
  // Only replicas are compared, because a stand-in may or may not report its hints as values.
  compare: {
    model: (state, trace) =>
      ids(Number(trace.constants['N'])).map((i) => ({
        values: sortValues(valuesOf((state[`server[${i}]`] as unknown as Node).held[keyOfTrace(trace)] ?? [])),
      })),
    real: (nodes, trace) => nodes.slice(0, Number(trace.constants['N'])).map(({ values }) => ({ values: sortValues(values as number[]) })),
  },
}

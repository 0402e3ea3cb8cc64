import { expect, it } from 'vitest'
import type { CheckOptions } from '../../../checker/index.ts'
import { dynamo } from '../../../models/index.ts'
import { traceOf } from '../../replay/registers/testing/cluster-traces.ts'
import { garagePlan } from './garage-plan.ts'

const oneOfTwo = { nodes: 2, N: 2, R: 1, W: 1 }
const stale = { ...oneOfTwo, check: 'freshness' }

it('sends each request to the replicas that take part in it in the trace', () => {
  const { steps } = garagePlan(traceOf(dynamo, 'linearizable', { constants: { reads: 2 } }))
  expect(steps.map(({ text }) => text)).toEqual(['client 0: write 1 to 0', 'client 1: read from 0, 1', 'client 1: read from 1, 2'])
})

it.each<[string, string, CheckOptions]>([
  ['offers only R=2 W=2, R=1 W=2, R=1 W=1; this trace has R=2 W=1', 'freshReads', { constants: { W: 1, check: 'freshness' } }],
  ['at most 3 replicas', 'freshReads', { constants: { ...stale, nodes: 4, N: 4 } }],
  ['with nodes=2; this one has nodes=3', 'freshReads', { constants: { ...stale, nodes: 3 } }],
  ['with skew=0', 'freshReads', { constants: { ...stale, skew: 1 } }],
  ['this trace has buffered-writes', 'durability', { bugs: ['buffered-writes'] }],
  ['this one is of convergence', 'convergence', { constants: { ...oneOfTwo, drops: 1, check: 'convergence' } }],
  ['action loseDisk cannot be replayed', 'freshReads', { constants: { ...stale, W: 2, losses: 1 } }],
])('rejects a trace with the reason "%s"', (reason, property, options) => {
  const replayed = traceOf(dynamo, property, options)
  expect(() => garagePlan(replayed)).toThrow(expect.objectContaining({ code: 'bad-option', message: expect.stringContaining(reason) }))
})

it('rejects a trace if no order of its requests shows the violation', () => {
  const replayed = traceOf(dynamo, 'linearizable', { constants: { reads: 2 } })
  expect(() => garagePlan({ ...replayed, trace: { ...replayed.trace, property: 'freshReads' } })).toThrow('timing of single messages')
})

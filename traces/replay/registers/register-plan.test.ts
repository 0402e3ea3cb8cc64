import { describe, expect, it } from 'vitest'
import { type CheckOptions, check } from '../../../checker/index.ts'
import { raftClients } from '../../../models/index.ts'
import type { TraceDocument } from '../../document/format.ts'
import { replay } from '../../document/replay.ts'
import type { Scenario } from '../scenario.ts'
import { registerPlan } from './register-plan.ts'

function traceOf(property: string, options: CheckOptions): TraceDocument {
  const [violation] = check(raftClients, { ...options, properties: [property] }).violations
  if (violation === undefined) throw new Error(`${property} is not violated`)
  return { ...violation.trace, part: violation.part }
}

function planOf(property: string, options: CheckOptions): Scenario {
  return registerPlan(replay(raftClients, traceOf(property, options)))
}

describe('registerPlan', () => {
  it('partitions servers that exchange no messages, and holds acknowledgements until the model delivers them', () => {
    const { steps } = planOf('linearizable', { constants: { reads: 'local', isElected: true } })
    expect(steps.map(({ of, text }) => `${of} ${text}`)).toEqual([
      '0 2: is partitioned',
      '1 1 → 0: is held',
      '1 client 0: write 1 at 0',
      '3 0 → 1: entry',
      '4 1 → 0: acknowledgement',
      '5 client 0: read at 1',
    ])
  })

  it('elects the same leader as the model, and reads from the server that answers in the model', { tags: 'slow' }, () => {
    const { steps } = planOf('linearizable', { bugs: ['stale-read-from-deposed-leader'] })
    expect(steps.map(({ text }) => text)).toEqual([
      '0: is partitioned',
      '1: is elected',
      '2 → 1: is held',
      'client 0: write 1 at 1',
      '1 → 2: entry',
      '2 → 1: acknowledgement',
      'client 0: read at 0',
    ])
    expect(steps.at(-1)?.allowed).toEqual([{ kind: 'ok', value: { read: null } }])
  })

  it('sends a retry when the leader takes it', () => {
    const { steps } = planOf('linearizable', { bugs: ['duplicated-command-on-retry'] })
    expect(steps.flatMap(({ step, text }) => (step.kind === 'operation' ? [text] : []))).toEqual([
      'client 0: write 1 at 0',
      'client 0: write 2 at 0',
      'client 0: retry write 1 at 0',
      'client 0: read at 0',
    ])
  })

  it('rejects a read between an election and the first commit of the new leader', () => {
    expect(() => planOf('linearizable', { bugs: ['read-index-before-own-term'] })).toThrow(
      'step 10 of the trace cannot be replayed: server 1 answers a read before it has applied the writes of earlier terms',
    )
  })

  it('rejects properties that clients cannot observe', () => {
    const trace = traceOf('linearizable', { constants: { reads: 'local', isElected: true } })
    const replayed = replay(raftClients, trace)
    expect(() => registerPlan({ ...replayed, trace: { ...trace, property: 'logMatching' } })).toThrow('this one violates logMatching')
  })
})

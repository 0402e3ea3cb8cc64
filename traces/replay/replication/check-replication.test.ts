/** Tests the replication checks on handwritten histories. */
import { describe, expect, it } from 'vitest'
import type { OperationResult } from '../../../servers/operation-result.ts'
import type { RealStep } from '../adapter.ts'
import type { ReplayedStep } from '../scenario.ts'
import { checkReplication, replicationHistory } from './check-replication.ts'
import { emptyLogValue } from './replicated-server.ts'

const ok = (value: Extract<OperationResult, { kind: 'ok' }>['value'] = null): OperationResult => ({ kind: 'ok', value })
const blocked: OperationResult = { kind: 'blocked', on: 'replicas' }
const lost: OperationResult = { kind: 'error', code: 'lost', message: '', definite: false }

const taken = (step: RealStep, outcome: OperationResult, completed: ReplayedStep['completed'] = []): ReplayedStep => ({
  planned: { step, text: '', of: 1, allowed: [] },
  outcome,
  completed,
  isAllowed: true,
  facts: {},
})
const of = (actor: string, operation: string, outcome: OperationResult, argument: number | null = null): ReplayedStep =>
  taken({ kind: 'operation', actor, node: 'server 0', operation, argument }, outcome)
const logAt = (node: string, ...log: readonly number[]): ReplayedStep =>
  taken({ kind: 'operation', actor: 'observer', node, operation: 'log', argument: null }, ok([...log]))

const isViolated = (property: string, ...steps: readonly ReplayedStep[]): boolean =>
  checkReplication(replicationHistory(steps), property).violated

describe('checkReplication', () => {
  it('reports a missing write as lost only if it was acknowledged', () => {
    expect(isViolated('durable', of('a', 'write', ok(), 1), logAt('server 1'))).toBe(true)
    expect(isViolated('durable', of('a', 'write', ok(), 1), logAt('server 1', 1))).toBe(false)
    expect(isViolated('durable', of('a', 'write', blocked, 1), logAt('server 1'))).toBe(false)
    expect(isViolated('durable', of('a', 'write', blocked, 1), of('a', 'answer', ok()), logAt('server 1'))).toBe(true)
    const crash = taken({ kind: 'crash', node: 'server 0' }, ok(), [{ actor: 'a', outcome: lost }])
    expect(isViolated('durable', of('a', 'write', blocked, 1), crash, logAt('server 1'))).toBe(false)
  })

  it('reports split brain only if each server lacks an acknowledged write of the other', () => {
    const both = [of('a', 'write', ok(), 1), of('b', 'write', ok(), 2)]
    expect(isViolated('onePrimary', ...both, logAt('server 0', 1), logAt('server 1', 2))).toBe(true)
    expect(isViolated('onePrimary', ...both, logAt('server 0', 1), logAt('server 1', 1, 2))).toBe(false)
    const one = [of('a', 'write', ok(), 1), of('b', 'write', blocked, 2)]
    expect(isViolated('onePrimary', ...one, logAt('server 0', 1), logAt('server 1', 2))).toBe(false)
  })

  it('reports a resurrection only if an earlier primary lacked the write', () => {
    const write = of('a', 'write', ok(), 1)
    expect(isViolated('noResurrection', write, logAt('server 1'), logAt('server 2', 1))).toBe(true)
    expect(isViolated('noResurrection', write, logAt('server 1', 1), logAt('server 2', 1))).toBe(false)
    expect(isViolated('noResurrection', logAt('server 1'), write, logAt('server 2', 1))).toBe(false)
  })

  it.each(['monotonicWrites', 'writesFollowReads'])('reports %s if a log lacks a dependency or has it too late', (property) => {
    const calls = [
      of('a', 'write', ok(), 1),
      of('a', 'read', ok(1)),
      of('a', 'write', blocked, 2),
      of('b', 'read', ok(2)),
      of('b', 'read', ok(1)),
    ]
    const logs = [[2], [2, 1], [1, 2], [1], []]
    expect(logs.map((log) => isViolated(property, ...calls, logAt('server 1', ...log)))).toEqual([true, true, false, false, false])
  })

  it('reports divergence if the last writes of the servers differ', () => {
    expect(isViolated('convergence', of('observer', 'compare', ok(['1', "1'"])))).toBe(true)
    expect(isViolated('convergence', of('observer', 'compare', ok(['1', '1'])))).toBe(false)
  })

  it('reports unavailability for a blocked client but not for a lost connection', () => {
    const crash = taken({ kind: 'crash', node: 'server 0' }, ok(), [{ actor: 'a', outcome: lost }])
    expect(isViolated('available', of('a', 'write', blocked, 1))).toBe(true)
    expect(isViolated('available', of('a', 'write', blocked, 1), crash)).toBe(false)
    expect(isViolated('available', of('a', 'write', ok(), 1))).toBe(false)
  })

  it('checks linearizability and session guarantees from the results of reads', () => {
    const read = (actor: string, value: number | string): ReplayedStep => of(actor, 'read', ok(value))
    expect(isViolated('linearizable', of('a', 'write', ok(), 1), read('b', emptyLogValue))).toBe(true)
    expect(isViolated('linearizable', of('a', 'write', ok(), 1), read('b', 1))).toBe(false)
    expect(isViolated('linearizable', of('a', 'write', blocked, 1), read('b', emptyLogValue), of('a', 'answer', ok()))).toBe(false)
    expect(isViolated('monotonicReads', of('a', 'write', ok(), 1), read('b', 1), read('b', emptyLogValue))).toBe(true)
    expect(isViolated('monotonicReads', of('a', 'write', ok(), 1), read('b', 1), read('c', emptyLogValue))).toBe(false)
    expect(isViolated('readYourWrites', of('a', 'write', ok(), 1), read('a', emptyLogValue))).toBe(true)
  })
})

import { describe, expect, it } from 'vitest'
import { done, type OperationResult } from '../../../servers/operation-result.ts'
import type { ReplayedStep } from '../scenario.ts'
import { transactionHistory } from './history.ts'
import { requestStep, type SqlRequest } from './requests.ts'

function take(t: number, is: SqlRequest['is'], key: string | null = null, outcome: OperationResult = done): ReplayedStep {
  return { planned: requestStep({ is, key }, t, 1), outcome, completed: [], isAllowed: true, facts: {} }
}

describe('transactionHistory', () => {
  it('records each statement of a transaction that is blocked twice', () => {
    const blocked: OperationResult = { kind: 'blocked', on: 'a lock' }
    const completed = [{ actor: 'T1', outcome: done }]
    const history = transactionHistory([
      take(0, 'begin'),
      take(0, 'write', 'x', blocked),
      { ...take(1, 'commit'), completed },
      take(0, 'write', 'y', blocked),
      { ...take(2, 'commit'), completed },
      take(0, 'commit'),
    ])
    expect(history.at(-1)?.value).toEqual([
      ['w', 'x', 1],
      ['w', 'y', 1],
    ])
  })
})

import { describe, expect, it } from 'vitest'
import type { ReplayedStep } from '../scenario.ts'
import { checkRaft, raftHistory } from './check-raft.ts'
import { type ObservedNode, toFacts } from './raft-library.ts'

/**
 * Parses a step after which one server reports its state. In `0 leader 2 1:7|2:8`, server 0 leads term 2, has committed request 7 of term
 * 1, and also holds request 8 of term 2.
 */
function parseStep(line: string): ReplayedStep {
  const [server, role, term, log = '|'] = line.split(' ')
  const [committed = [], rest = []] = log.split('|').map((part) => (part === '' ? [] : part.split(',')))
  const entries = [...committed, ...rest].map((entry) => entry.split(':').map(Number) as [number, number])
  const state: ObservedNode = {
    role: role as ObservedNode['role'],
    term: Number(term),
    votedFor: null,
    log: entries.map(([entryTerm]) => entryTerm),
    committed: committed.length,
    requests: entries.map(([, request]) => request),
  }
  const planned = { step: { kind: 'settle' }, text: line, of: 1, allowed: [] } as const
  return { planned, outcome: { kind: 'ok', value: null }, completed: [], isAllowed: true, facts: toFacts(Number(server), state) }
}

function checkStates(property: string, ...lines: readonly string[]): string {
  const { violated, text } = checkRaft(raftHistory(lines.map(parseStep), 3), property)
  return violated ? text : 'holds'
}

describe('checkRaft', () => {
  it('finds two leaders of a term, even at different times', () => {
    expect(checkStates('electionSafety', '0 leader 1', '0 follower 2', '2 leader 1')).toBe('server 0 and server 2 both led term 1')
    expect(checkStates('electionSafety', '0 leader 1', '1 leader 2', '0 leader 3')).toBe('holds')
  })

  it('finds a leader that removes an entry within its term', () => {
    expect(checkStates('leaderAppendOnly', '0 leader 1 |1:1', '0 leader 1 |2:2')).toBe(
      'server 0 removed entry 1 (request 1 of term 1) while it led term 1',
    )
    expect(checkStates('leaderAppendOnly', '0 leader 1 |1:1', '0 leader 1')).toContain('removed entry 1')
    expect(checkStates('leaderAppendOnly', '0 leader 1 |1:1', '0 leader 1 |1:1,1:2', '0 follower 2 |2:3', '0 leader 3 |2:3')).toBe('holds')
  })

  it('finds logs that differ at or before an entry of the same index and term', () => {
    expect(checkStates('logMatching', '0 leader 2 |1:1,2:2,2:3', '1 follower 2 |2:2,2:3')).toBe(
      'at index 1, server 0 has request 1 of term 1 and server 1 has request 2 of term 2, although both have an entry of the same term at index 2',
    )
    expect(checkStates('logMatching', '0 leader 1 |1:1,1:2', '1 follower 1 |1:2')).toContain('server 1 has request 2 of term 1')
    expect(checkStates('logMatching', '0 follower 1 |1:1,1:2', '1 leader 2 |1:1,2:3')).toBe('holds')
  })

  it('finds a leader that lacks an entry committed in an earlier term', () => {
    expect(checkStates('leaderCompleteness', '0 leader 1 1:1,1:2|', '2 leader 2 |1:1')).toBe(
      'server 2 led term 2 without entry 2 of term 1, which server 0 had committed',
    )
    expect(checkStates('leaderCompleteness', '1 leader 1', '0 leader 2 2:1|', '2 leader 3 |2:1,3:2')).toBe('holds')
  })

  it('finds different committed entries at an index, and a committed entry that is removed', () => {
    expect(checkStates('stateMachineSafety', '0 follower 2 1:1,2:2|', '1 follower 3 1:1,3:3|')).toBe(
      'at index 2, server 0 committed request 2 of term 2 and server 1 committed request 3 of term 3',
    )
    expect(checkStates('stateMachineSafety', '1 follower 1 1:1,1:2|', '1 follower 1 1:1|')).toBe(
      'server 1 removed entry 2 (request 2 of term 1), which it had committed',
    )
    expect(checkStates('stateMachineSafety', '0 follower 2 1:1,2:2|', '1 follower 2 1:1|', '0 follower 2 |1:1,2:2')).toBe('holds')
  })

  it('names the property if it is not the one that the trace violates', () => {
    expect(checkStates('logMatching', '0 leader 1', '2 leader 1')).toBe('electionSafety violated: server 0 and server 2 both led term 1')
  })
})

import { describe, expect, it } from 'vitest'
import { impliesGuarantee, observeReplicas, replicaGuarantees } from './check-replica-set.ts'
import type { ReplicaGuarantee } from './contract.ts'
import { recordCalls } from './testing/calls.ts'

const designs = {
  primary: { hasPrimary: true, hasSiblings: false },
  leaderless: { hasPrimary: false, hasSiblings: false },
  siblings: { hasPrimary: false, hasSiblings: true },
}
type Design = keyof typeof designs

function findViolation(design: Design, guarantee: ReplicaGuarantee, calls: string): string | null {
  return observeReplicas(recordCalls(calls), designs[design]).findViolation(guarantee)
}

/** Returns the final reads of a key, at nodes 0, 1 and so on. */
function audit(key: string, ...results: readonly (string | number)[]): string {
  return results.map((result, node) => `auditor${node} read ${key} @${node} =${result}`).join(', ')
}

/** A rule, the calls of a run that breaks it, and those of similar runs that obey it. */
type Rule = readonly [title: string, violated: string, ...holds: string[]]

function testRules(design: Design, guarantee: ReplicaGuarantee, rules: readonly Rule[]): void {
  describe(`${guarantee} (${design})`, () => {
    it.each(rules.map(([title, violated, ...holds]) => [title, violated, holds] as const))('%s', (_, violated, holds) => {
      expect(findViolation(design, guarantee, violated)).toContain(`${guarantee} violated: `)
      for (const calls of holds) expect(findViolation(design, guarantee, calls), calls).toBeNull()
    })
  })
}

testRules('leaderless', 'convergence', [
  ['compares the final reads of each key', `${audit('x', 1, 1)}, ${audit('y', 2, '')}`, `${audit('x', 1, 1)}, ${audit('y', 2, 2)}`],
  ['ignores the reads of other clients', audit('x', 1, 2), `A read x @2 =2, ${audit('x', 1, 1)}`],
  ['takes the last read of each node', `${audit('x', 1, 1)}, ${audit('x', 1, 2)}`, `${audit('x', 1, 2)}, ${audit('x', 2, 2)}`],
  ['ignores a node that refuses', audit('x', 1, '', 1), 'auditor0 read x =1, auditor1 read x @1 refused'],
  [
    'excuses a write that returns during the final reads, but not one that never returns',
    `A write x 1, B write x 2 pending, ${audit('x', 1, 2)}`,
    'A write x 1, B write x 2 (, auditor0 read x =1, B ), auditor1 read x @1 =2',
    'A write x 1, B write x 2 refused (, auditor0 read x =1, B ), auditor1 read x @1 =2',
  ],
])

testRules('primary', 'no-lost-writes', [
  [
    'requires an acknowledged write to survive',
    `A write x 1, ${audit('x', '', '')}`,
    `A write x 1, ${audit('x', 1, 1)}`,
    `A write x 1 refused, ${audit('x', '', '')}`,
    `A write x 1 pending, ${audit('x', '', '')}`,
    'A write x 1, B read x =',
  ],
  [
    'finds the loss of any key',
    `A write x 1, A write y 2, ${audit('x', 1)}, ${audit('y', '')}`,
    `A write x 1, A write y 2, ${audit('x', 1)}`,
  ],
  [
    'orders the writes of different clients by real time',
    `A write x 1, B write x 2 @1, ${audit('x', 1, 1)}`,
    `A write x 1, B write x 2 @1, ${audit('x', 2, 2)}`,
    `A write x 1 (, B write x 2, A ), ${audit('x', 1, 1)}`,
  ],
  [
    'orders an unacknowledged write once it has been read',
    `A write x 1 refused, C read x =1, B write x 2, ${audit('x', 1)}`,
    `A write x 1 refused, B write x 2, ${audit('x', 1)}`,
  ],
  [
    'is decided by the primary if it answers',
    'A write x 1, auditor0 read x =1, auditor1 read x @1 primary =',
    'A write x 1, auditor0 read x =, auditor1 read x @1 primary =1',
  ],
  [
    'needs every node to lack the write if the primary does not answer',
    `A write x 1, ${audit('x', '', '')}`,
    `A write x 1, ${audit('x', '', 1)}`,
  ],
  [
    'ignores a write that is acknowledged after the final reads began',
    'A write x 1, auditor0 read x =',
    'A write x 1 (, auditor0 read x =, A )',
  ],
  [
    'requires an acknowledged deletion to survive',
    `A write x 1, A delete x 2, ${audit('x', 1, 1)}`,
    `A write x 1, A delete x 2, ${audit('x', '', '')}`,
    `A write x 1, A delete x 2 refused, ${audit('x', '', '')}`,
  ],
  [
    'does not let a deletion excuse the loss of a later write, or of another key',
    `A write x 1, A delete x 2, A write x 3, ${audit('x', '')}`,
    `A write x 1, A write x 3, A delete x 2, ${audit('x', '')}`,
  ],
  [
    'does not take a read of nothing for proof that a refused deletion has taken effect',
    `A write x 1, A delete y 2, A write x 3, ${audit('x', '')}`,
    `A write x 1, A delete x 2 refused, B read x @1 =, A write x 3, ${audit('x', '')}`,
  ],
])

testRules('leaderless', 'no-lost-writes', [
  [
    'needs every node to lack the write',
    `A write x 1, A write x 2, ${audit('x', 1, 1, '')}`,
    `A write x 1, A write x 2, ${audit('x', 1, 2, 1)}`,
    'A write x 1, auditor0 read x primary =, auditor1 read x @1 =1',
  ],
  [
    'orders only the accesses of one client at one node',
    `A write x 1 @1, A write x 2 @1, ${audit('x', 1)}`,
    `A write x 1 @1, B write x 2 @1, ${audit('x', 1)}`,
    `A write x 1 @1, A write x 2 @2, ${audit('x', 1)}`,
  ],
  ['orders a write after the value that its client has read', `A write x 1, B read x =1, B write x 2, ${audit('x', 1)}`],
])

const conflict = 'A write x 1, B write x 2 @1'
const agreement = 'witness0 read x =2, witness1 read x @1 =2'
const deletion = 'C read x =2, C delete x 3'

testRules('leaderless', 'no-lost-writes', [
  [
    'forbids the loser of a conflict to return once all nodes have settled on the winner',
    `${conflict}, ${agreement}, ${deletion}, ${audit('x', 1, 1)}`,
    `${conflict}, ${agreement}, ${deletion}, ${audit('x', '', '')}`,
    `${conflict}, ${agreement}, ${deletion} refused, ${audit('x', 2, 2)}`,
    `${conflict}, ${deletion}, ${audit('x', 1, 1)}`,
    `${conflict}, witness0 read x =2, witness1 read x @1 =1, ${deletion}, ${audit('x', 1, 1)}`,
    `${conflict}, witness0 read x =2, witness1 read x @1 refused, ${deletion}, ${audit('x', 1, 1)}`,
    `${conflict}, ${agreement}, D write x 4 @1, ${deletion}, ${audit('x', 4, 4)}`,
  ],
])

testRules('siblings', 'no-lost-writes', [
  [
    'requires a deletion to remove only the siblings that its client has read',
    `${conflict}, C read x =1+2, C delete x 3, ${audit('x', 1, 1)}`,
    `${conflict}, ${deletion}, ${audit('x', 1, 1)}`,
  ],
])

for (const design of ['leaderless', 'siblings'] as const) {
  const writes = 'A write x 1, A read x =1, A write x 2, A write y 3'
  testRules(design, 'monotonic-writes', [
    ['forbids an older value of an earlier write', `${writes}, B read y =3, B read x =1`, `${writes}, B read y =3, B read x =2`],
  ])
  const effect = 'A write x 1, B read x =1, B write y 2'
  testRules(design, 'writes-follow-reads', [
    ['lets a client move to a lagging node', `${effect}, B read y =2, B read x =`, `${effect}, B read y =2, B read x @1 =`],
  ])
}

testRules('primary', 'eventual', [
  ['includes convergence', `A write x 1, ${audit('x', 1, '')}`, `A write x 1, B read x @1 =, ${audit('x', 1, 1)}`],
  ['includes no-lost-writes', `A write x 1, ${audit('x', '', '')}`],
])

testRules('primary', 'read-your-writes', [
  [
    'counts only the acknowledged writes of the reader',
    'A write x 1, A read x =',
    'A write x 1, B read x =',
    'A write x 1 refused, A read x =',
  ],
  ['continues a session after a refused write', 'A write x 1, A write y 2 refused, A read x =', 'A write x 1, A read x refused'],
  ['orders the writes of different clients by real time', 'A write x 1, B write x 2, B read x =1'],
  ['requires a client to see its deletion', 'A write x 1, A delete x 2, A read x =1', 'A write x 1, A delete x 2, A read x ='],
  [
    'lets a read of nothing see only a deletion of its key that had begun',
    'A write x 1, B delete y 2, A read x =, B delete x 3',
    'A write x 1, A read x = (, B delete x 2 pending, A )',
  ],
])

testRules('leaderless', 'read-your-writes', [
  ['orders writes only causally', 'A write x 1, B read x =1, B write x 2, B read x =1', 'A write x 1, B write x 2, B read x =1'],
])

testRules('primary', 'monotonic-reads', [
  ['forbids a value to vanish', 'A write x 1, B read x =1, B read x =', 'A write x 1, B read x =1, C read x ='],
  [
    'takes a read of nothing for the deletion only if that client has seen a value of the key',
    'A write x 1, A delete x 2, B read x =1, B read x =, B read x =1',
    'A write x 1, A delete x 2, B read x =, B read x =1',
    'A write x 1, A delete x 2, B read x =, B read x =, B read x =1',
    'A write x 1, A delete x 2, B write y 3, B read x =, B read x =1',
  ],
])

testRules('primary', 'regular', [
  ['requires a read to see every acknowledged write', 'A write x 1, B read x =', 'A write x 1 (, B read x =, A )'],
  [
    'requires a read to see an acknowledged deletion',
    'A write x 1, A delete x 2, B read x =1',
    'A write x 1, A delete x 2, B read x =',
    'A write x 1 pending, A delete y 2, B read x =1, C read x =',
  ],
])

testRules('primary', 'linearizable', [
  [
    'forbids a read to undo what an earlier read saw',
    'A write x 1 pending, B read x =1, C read x =',
    'A write x 1 pending, B read x =, C read x =1',
    'A write x 1 refused, A write x 2 refused, B read x =2, C read x =1',
  ],
])

const reordered = 'A write x 1, A write y 2'

testRules('leaderless', 'monotonic-writes', [
  [
    'requires a node that shows a write to have the earlier writes of its client',
    `${reordered}, B read y @2 =2, B read x @2 =`,
    `${reordered}, B read y @2 =2, B read x @2 =1`,
    `${reordered}, B read y @2 =, B read x @2 =`,
    `${reordered}, B read x @2 =1, B read y @2 =`,
    `${reordered}, B read y @2 =2, B read z @2 =`,
    `${reordered}, C write y 3, B read y =3, B read x =`,
    'A write x 1 refused, A write y 2, B read y =2, B read x =',
    'C write x 1, A read x =1, A write y 2, B read y =2, B read x =',
  ],
  [
    'needs successive reads of different keys by one client at one node',
    `${reordered}, B read x =, B read y =2, B read x =`,
    `${reordered}, B read y @1 =2, B read x @2 =`,
    `${reordered}, B read y =2, C read x =`,
    `${reordered}, B read y =2, - restart, B read x =`,
    'A write y 1, A write y 2, B read y =2, B read y =',
  ],
  [
    'lets a deletion explain the missing write',
    `${reordered}, C delete z 3, B read y =2, B read x =`,
    `${reordered}, C delete x 3 pending, B read y =2, B read x =`,
  ],
])

testRules('leaderless', 'writes-follow-reads', [
  [
    'requires a node that shows a write to have what its client had read',
    'A write x 1, B read x =1, B write y 2, C read y =2, C read x =',
    'A write x 1, B read x =1, B write y 2, C read y =2, C read x =1',
    'A write x 1, B read x =, B write y 2, C read y =2, C read x =',
    'A write x 1, B write y 2, B read x =1, C read y =2, C read x =',
    `${reordered}, C read y =2, C read x =`,
  ],
])

const concurrent = 'A read x =, B read x =, A write x 1, B write x 2'

testRules('siblings', 'convergence', [['compares whole sets of siblings', audit('x', '1+2', 12), audit('x', '1+2', '1+2')]])

testRules('siblings', 'no-lost-writes', [
  [
    'requires some node to keep each write that no later writer had read',
    `${concurrent}, ${audit('x', 2, 2)}`,
    `${concurrent}, ${audit('x', '1+2', '1+2')}`,
    `${concurrent}, ${audit('x', 1, 2)}`,
    `A write x 1, B read x =1, B write x 2, ${audit('x', 2, 2)}`,
    `A write x 1, B read x =1, B write x 2 refused, ${audit('x', 2, 2)}`,
    concurrent,
  ],
])

testRules('siblings', 'regular', [
  [
    'requires a read to include every write that was acknowledged before it began',
    `${concurrent}, C read x =2`,
    `${concurrent}, C read x =1+2`,
    'B read x = (, A write x 1, B )',
    `A write x 1, A read x =1, A write x 2, ${audit('x', 2)}`,
  ],
  ['is not excused by a concurrent write', 'B write x 2 (, A write x 1, B ), C read x =2'],
  ['judges reads that overlap each other', 'A write x 1, B read x =1 (, C read x =, B )'],
])

testRules('siblings', 'read-your-writes', [
  ['counts only the writes of the reader', `${concurrent}, A read x =2`, `${concurrent}, A read x =1`],
])

testRules('siblings', 'monotonic-reads', [
  ['forbids a sibling to vanish', `${concurrent}, C read x =1+2, C read x =2`, `${concurrent}, C read x =2, C read x =1+2`],
])

testRules('siblings', 'linearizable', [['forbids siblings', `${concurrent}, C read x =1+2`, `${concurrent}, C read x =2`]])

describe('the observation of a replica set', () => {
  it.each<readonly [Design, ReplicaGuarantee, string, string]>([
    ['siblings', 'convergence', audit('x', '1+2', ''), 'in the end, node 0 returns 1 and 2, node 1 returns nothing for x'],
    [
      'primary',
      'no-lost-writes',
      `A write x 1, A write x 2, ${audit('x', 1)}`,
      '"A write x 2" was acknowledged, but in the end node 0 returns 1',
    ],
    [
      'primary',
      'monotonic-writes',
      `${reordered}, B read y @2 =2, B read x @2 =`,
      'reordered writes: process B (reading node 2) read null from x, the initial value, after it had read 2 from y, but process A wrote 1 to x, and then wrote 2 to y',
    ],
    ['siblings', 'regular', `${concurrent}, C read x =2`, 'C read 2, which misses write 1'],
  ])('explains a violation (%s, %s)', (design, guarantee, calls, problem) => {
    expect(findViolation(design, guarantee, calls)).toBe(`${guarantee} violated: ${problem}`)
  })

  it.each(replicaGuarantees)('finds no violation of %s in a run without reads or writes', (guarantee) => {
    for (const design of Object.keys(designs) as Design[]) expect(findViolation(design, guarantee, '- restart')).toBeNull()
  })

  it('has a history in which an unacknowledged write stays open in a process of its own', () => {
    const calls =
      'C read x =, A write x 1 refused, B read x =1 (, A delete x 2, B ), - restart, C read x refused, C read x =, C read y =3+4'
    const { history } = observeReplicas(recordCalls(calls), designs.primary)
    expect(history.map(({ index }) => index)).toEqual([...history.keys()])
    expect(history.map(({ process, type, f, key, value }) => [process, type, f, key, value])).toEqual([
      ['C', 'invoke', 'read', 'x', null],
      ['C', 'ok', 'read', 'x', null],
      ['A (write 1)', 'invoke', 'write', 'x', 1],
      ['B', 'invoke', 'read', 'x', null],
      ['A', 'invoke', 'write', 'x', 'deleted'],
      ['A', 'ok', 'write', 'x', 'deleted'],
      ['B', 'ok', 'read', 'x', 1],
      ['C', 'invoke', 'read', 'x', null],
      ['C', 'ok', 'read', 'x', 'deleted'],
      ['C', 'invoke', 'read', 'y', null],
      ['C', 'ok', 'read', 'y', [3, 4]],
      ['A (write 1)', 'info', 'write', 'x', 1],
    ])
  })
})

describe('a guarantee of a replica set', () => {
  it('implies only itself, unless it is linearizable, regular or eventual', () => {
    const weaker: Partial<Record<ReplicaGuarantee, readonly string[]>> = {
      linearizable: replicaGuarantees,
      regular: ['regular', 'read-your-writes', 'no-lost-writes'],
      eventual: ['no-lost-writes', 'convergence', 'eventual'],
    }
    for (const name of replicaGuarantees)
      expect(replicaGuarantees.filter((other) => impliesGuarantee(name, other))).toEqual(weaker[name] ?? [name])
  })
})

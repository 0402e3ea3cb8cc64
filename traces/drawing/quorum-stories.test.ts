import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { check, type Model } from '../../checker/index.ts'
import { dynamo, raft } from '../../models/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { readTrace } from '../document/read-trace.ts'
import { replay } from '../document/replay.ts'
import { drawable } from './drawable.ts'
import { formatFields } from './participants.ts'

/** Returns the sentence of each step, followed by the final display. */
function tellStory(model: Model, trace: TraceDocument): string {
  const { steps, displays } = drawable(replay(model, trace)).execution
  const participants = (displays?.at(-1) ?? []).map((participant) => `${participant.name}: ${formatFields(participant)}`)
  return [...steps.map(({ sentence }) => sentence), ...participants].join('\n')
}

test('raft narrates Figure 8, in which a committed entry of an earlier term is lost', () => {
  const file = `${import.meta.dirname}/../../released/0.2.0/traces/raft.commit-earlier-term.json`
  expect(tellStory(raft, readTrace(readFileSync(file, 'utf8'), file))).toMatchInlineSnapshot(`
    "server 0 times out and campaigns in term 1
    server 1 votes for 0 in term 1
    server 0 counts server 1's vote (2 votes); wins term 1
    server 0 appends entry 1 (term 1)
    server 2 votes for 0 in term 1
    server 0 ignores server 2's vote
    server 1 times out and campaigns in term 2
    server 0 refuses to vote for 1 in term 2: 1's log is behind its own; steps down
    server 2 votes for 1 in term 2
    server 1 counts server 2's vote (2 votes); wins term 2
    server 0 times out and campaigns in term 3
    server 1 appends entry 1 (term 2)
    server 1 refuses to vote for 0 in term 3: 0's log is behind its own; steps down
    server 2 votes for 0 in term 3
    server 0 counts server 2's vote (2 votes); wins term 3
    server 0 sends a heartbeat to server 2
    server 2 rejects AppendEntries: it lacks the preceding entry 1 (term 1)
    server 0 learns that server 2 rejected its AppendEntries
    server 0 sends entry 1 (term 1) to server 2
    server 2 stores entry 1 (term 1)
    server 0 commits entry 1 of term 1 in term 3, stored on servers 0 and 2
    server 1 times out and campaigns in term 4
    server 0 votes for 1 in term 4 (last log term 2 beats its own 1); steps down
    server 1 counts server 0's vote (2 votes); wins term 4
    server 0: role follower, term 4, log [1], commit index 1
    server 1: role leader, term 4, log [2]
    server 2: role follower, term 3, log [1]"
  `)
})

test('dynamo narrates a read that misses the value that an earlier read returned', () => {
  const [violation] = check(dynamo, { constants: { reads: 2 }, strategy: 'bfs' }).violations
  expect(violation && tellStory(dynamo, violation.trace)).toMatchInlineSnapshot(`
    "client 0 writes 1; node 0 stores 1 (timestamp 1); the write has reached 1 of W=2 nodes so far
    client 1 starts a read at node 0
    node 0 replies 1 (timestamp 1)
    node 1 replies that it has no value; the read returns 1
    client 1 starts a read at node 0
    node 1 replies that it has no value
    node 2 replies that it has no value; the read returns nothing
    node 0: value 1 (timestamp 1)
    node 1: value none
    node 2: value none"
  `)
})

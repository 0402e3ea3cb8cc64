import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { check, type Trace } from '../../../checker/index.ts'
import { shellQuote } from '../../../core/text/shell-quote.ts'
import { raft, raftLeadership } from '../../../models/index.ts'
import { checkDriver } from '../check-driver.ts'
import { replayOnDriver } from '../replay-driver.ts'
import { electionDriver } from '../testing/election-command.ts'

type Scripts = readonly (readonly object[])[]

function scriptedDriver(scripts: Scripts): string {
  const script = fileURLToPath(new URL('testing/scripted-driver.mjs', import.meta.url))
  return [process.execPath, script, JSON.stringify(scripts)].map(shellQuote).join(' ')
}

/** Checks every interleaving of the nodes' scripted states. */
function checkScripts(scripts: Scripts, properties?: readonly string[]): ReturnType<typeof checkDriver> {
  const constants = { servers: scripts.length, timers: 9, restarts: 1 }
  return checkDriver('raft', { driver: scriptedDriver(scripts), constants, ...(properties && { properties }) })
}

const [a, b, c] = [
  [1, 'a'],
  [1, 'b'],
  [2, 'c'],
]
const leader = { role: 'leader' }

describe('the properties of real Raft nodes', () => {
  it.each<[string, Scripts, RegExp]>([
    [
      'electionSafety',
      [
        [{}, { role: 'LEADER' }],
        [{}, { role: 'StateLeader' }],
      ],
      /nodes 0 and 1 both lead term 1/,
    ],
    ['termGrows', [[{ term: 2 }, { term: 1 }]], /the term falls from 2 to 1/],
    ['voteStays', [[{ vote: 0 }, { vote: null }]], /in term 1, the vote changes from 0 to null/],
    ['commitWithinLog', [[{}, { log: [a], committed: 2 }]], /the commit index advances to 2, but the log.* ends at index 1/],
    [
      'leaderAppendOnly',
      [[{ ...leader, log: [a] }, leader]],
      /leader of term 1 had the value a of term 1 at index 1, and now has no entry/,
    ],
    [
      'logMatching',
      [[{ log: [a, c] }], [{ log: [b, c] }]],
      /at index 1, node 0 has the value a of term 1 and node 1 has the value b.* at index 2/,
    ],
    ['leaderCompleteness', [[{ ...leader, term: 2 }], [{ log: [a], committed: 1 }]], /node 0 leads term 2 without entry 1, which node 1/],
    [
      'stateMachineSafety',
      [[{ log: [a], committed: 1 }], [{ log: [c], committed: 1 }]],
      /node 0 has committed the value a.* node 1 .* the value c/,
    ],
    [
      'stateMachineSafety',
      [[{ log: [a], committed: 1 }, { after: 'restart' }, { log: [c], committed: 1 }]],
      /the value a.* and later the value c/,
    ],
    ['committedStays', [[{ log: [a], committed: 1 }, { committed: 1 }]], /a committed entry is lost: the node had the value a/],
    [
      'commitsOwnTerm',
      [
        [
          { ...leader, term: 2, log: [a] },
          { ...leader, term: 2, log: [a], committed: 1 },
        ],
        [{}],
      ],
      /leader of term 2 advances its commit index to entry 1, which is of term 1/,
    ],
    ['commitGrows', [[{ log: [a], committed: 1 }, { log: [a] }]], /falls from 1 to 0/],
    [
      'matchGrows',
      [
        [
          { ...leader, match: [1] },
          { ...leader, match: [0] },
        ],
        [{}],
      ],
      /match\[0\] .* falls from 1 to 0/,
    ],
    ['nextBeyondMatch', [[{ ...leader, match: [1], next: [1] }], [{}]], /node 0 has next\[0\] = 1 and match\[0\] = 1/],
  ])('explain a violation of %s', async (property, scripts, message) => {
    const { violations } = await checkScripts(scripts, [property])
    expect(violations[0]?.message).toMatch(message)
  })

  it('detect two leaders of one term if the first has stepped down', async () => {
    const scripts = [
      [leader, { wakes: 1 }],
      [{}, { ...leader, after: 'receive' }],
    ]
    const { violations } = await checkScripts(scripts)
    expect(violations).toMatchObject([{ property: 'electionSafety', message: 'nodes 0 and 1 both led term 1' }])
  })

  it.each<[string, Scripts]>([
    [
      'a null log and other spellings of roles',
      [[{ role: 'Follower', log: null }, { role: 'PRE_CANDIDATE' }, { role: 'Candidate' }, { role: 'Leader' }]],
    ],
    [
      'a commit index that is not persisted',
      [
        [
          { log: [a], committed: 1 },
          { log: [a], after: 'restart' },
        ],
      ],
    ],
    [
      'a leader that loses an entry that only its followers had stored',
      [[{ ...leader, log: [a], committed: 1 }, { after: 'restart' }], [{ log: [a] }]],
    ],
    [
      'a deposed leader that lacks entries of a later term',
      [
        [{ ...leader, log: [a], committed: 1 }],
        [
          { log: [a], committed: 1 },
          { term: 2, log: [a, c], committed: 2 },
        ],
      ],
    ],
    [
      'a log that omits compacted entries',
      [
        [
          { ...leader, log: [a, b], committed: 1 },
          { ...leader, compacted: 1, log: [b], committed: 2 },
        ],
        [{}, { compacted: 2, committed: 2 }],
      ],
    ],
    [
      'a pipelined next index that falls back',
      [
        [
          { ...leader, match: [2, 0], next: [0, 3] },
          { ...leader, match: [2, 0], next: [0, 1] },
        ],
        [{}],
      ],
    ],
    [
      'a single node that leads again after a restart',
      [
        [
          { ...leader, log: [a, b], committed: 1 },
          { ...leader, term: 2, log: [a], after: 'restart' },
        ],
      ],
    ],
  ])('allow %s', async (_, scripts) => {
    expect(await checkScripts(scripts)).toMatchObject({ verdict: 'holds', violations: [] })
  })
})

describe('the state of a Raft driver', () => {
  it.each<[Scripts, RegExp]>([
    [[[{ committed: 1 }]], /state\.committed is 1, but the log ends at index 0/],
    [[[{ role: 'master' }]], /state\.role: expected one of follower/],
    [[[{ log: [{ term: 1 }] }]], /state\.log\.0: expected an entry of the form \[term, value\]/],
  ])('is rejected if it is %j', async (scripts, message) => {
    await expect(checkScripts(scripts)).rejects.toMatchObject({ code: 'bad-driver', message: expect.stringMatching(message) })
  })
})

describe('a driver that accepts no requests', () => {
  const driver = electionDriver()

  it('gets budgets of 0 for them', async () => {
    const { constants } = await checkDriver('raft-clients', { driver, strategy: 'bfs' })
    expect(constants).toMatchObject({ isElected: true, writes: 0, reads: 0 })
  })

  it.each(['writes', 'retries', 'reads', 'changes', 'transfers', 'spares'])('is rejected with %s=1', async (name) => {
    const message = expect.stringContaining(`${name}=1, but the driver of election does not accept the request`)
    await expect(checkDriver('raft', { driver, constants: { [name]: 1 } })).rejects.toMatchObject({ code: 'bad-constant', message })
  })

  it('cannot replay a trace with a write', async () => {
    const trace = check(raft, { bugs: ['commit-on-half'] }).violations[0]?.trace as Trace
    await expect(replayOnDriver(trace, { driver })).rejects.toThrow(/step 4 of the trace needs the request "write"/)
  })
})

it('rejects isElected if node 0 does not become the leader', async () => {
  const driver = scriptedDriver([[{}]])
  await expect(checkDriver('raft', { driver, constants: { servers: 1, isElected: true } })).rejects.toThrow(/node 0 is a follower/)
})

it.each([
  ['no node sends timeoutNow', [], 'inconclusive'],
  ['the target ignores timeoutNow', ['sends-timeout-now'], 'inconclusive'],
  ['the target campaigns', ['sends-timeout-now', 'obeys-timeout-now'], 'holds'],
])('claims transferCompletes only if a transfer begins an election, when %s', async (_, switches, verdict) => {
  const driver = electionDriver('accepts-transfer', ...switches)
  const result = await checkDriver('raft-leadership', { driver, constants: { servers: 2 }, strategy: 'bfs' })
  expect(result).toMatchObject({ verdict: 'holds', properties: { transferCompletes: { verdict } } })
})

it.each([
  ['not-reproduced', 'ignores timeoutNow', []],
  ['prevented', 'campaigns', ['obeys-timeout-now']],
])('reports the replay of a failed transfer as %s if the target %s', async (verdict, _, switches) => {
  const trace = check(raftLeadership, { bugs: ['transfer-through-pre-vote'] }).violations[0]?.trace as Trace
  const driver = electionDriver('accepts-transfer', 'sends-timeout-now', ...switches)
  expect(await replayOnDriver(trace, { driver, runs: 50 })).toMatchObject({ verdict })
})

it.each([
  ['inconclusive', ['noFailure', 'preVoteKeepsTerms']],
  ['inconclusive', ['noFailure', 'logMatching']],
  ['holds', ['noFailure']],
])('has the verdict %s for %j if only noFailure can be tested', async (verdict, properties) => {
  const constants = { servers: 2, elections: 1 }
  expect(await checkDriver('raft', { driver: electionDriver(), constants, properties })).toMatchObject({ verdict })
})

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-raft-nodes-'))
const inFolder = (name: string) => join(folder, name)
const [trace, forgetful, correct, stateless, driverFile] = ['vote.json', 'forgetful.mjs', 'correct.mjs', 'stateless.mjs', 'driver.mjs'].map(
  inFolder,
) as [string, string, string, string, string]
const driver = `${process.execPath} ${join(import.meta.dirname, '../../examples/drivers/raft/driver.mjs')} vote-not-persisted`

function writeNodes(
  file: string,
  switches: string[],
  extra = 'raft: ({ role, term, vote, log, committed }) => ({ role, term, vote, log, committed })',
): void {
  writeFileSync(
    file,
    `import { RaftNode } from '${new URL('../../traces/steering/testing/raft-node.mjs', import.meta.url)}'
export default {
  start({ id, peers, send, onMessage, disk }) {
    const storage = { load: () => disk.get('raft'), save: (state) => disk.set('raft', state) }
    const node = new RaftNode({ id, peers, send, storage, switches: ${JSON.stringify(switches)} })
    onMessage((message, from) => node.receive(from, message))
    return node
  },
  calls: { propose: (node, value) => node.write(value) },
  ${extra}
}`,
  )
}

beforeAll(async () => {
  writeNodes(forgetful, ['pre-vote', 'vote-not-persisted'])
  writeNodes(correct, ['pre-vote'])
  writeNodes(stateless, [], '')
  writeFileSync(driverFile, `export default { driver: ${JSON.stringify(driver)} }`)
  await runCli(['check', 'raft', '--bug', 'vote-not-persisted', '--out', trace])
})
afterAll(() => rmSync(folder, { recursive: true }))

describe('replay of a Raft trace on the options of checkCluster', () => {
  it('prints the shrunk run, writes its report, and repeats it from the replay string', async () => {
    const html = inFolder('report.html')
    const { status, stdout } = await runCli(['replay', trace, '--on', forgetful, '--html', html])
    expect([status, stdout]).toEqual([1, expect.stringMatching(/crashes[\s\S]*✗ reproduced: electionSafety is violated/)])
    const requirement = 'requires: at most one node ever leads in a given term'
    expect(stdout).toContain(`electionSafety ${requirement}\ndebug: `)
    expect(readFileSync(html, 'utf8')).toContain(requirement)
    expect(readFileSync(html, 'utf8')).toContain('preVoteResult')
    const replay = /--replay (\S+)/.exec(stdout)?.[1] as string
    const brief = inFolder('brief.mjs')
    writeFileSync(brief, `import nodes from '${pathToFileURL(correct)}'\nexport default { ...nodes, runs: 10 }`)
    const [again, fixed] = [
      await runCli(['replay', '--on', forgetful, '--replay', replay, '--json']),
      await runCli(['replay', '--on', brief, '--replay', replay]),
    ]
    expect([again.status, JSON.parse(again.stdout)]).toMatchObject([1, { verdict: 'reproduced', property: 'electionSafety', replay }])
    expect([fixed.status, fixed.stdout]).toEqual([3, expect.stringContaining('violates no property any more, and neither')])
  })

  it('passes the correct library without a warning', async () => {
    const { status, stdout } = await runCli(['replay', trace, '--on', correct, '--runs', '20', '--seed', '7', '--json'])
    expect([status, JSON.parse(stdout)]).toMatchObject([0, { verdict: 'prevented', runs: 20, warnings: [] }])
  })

  it('accepts a file that only names a node driver', async () => {
    const { status, stdout } = await runCli(['replay', trace, '--on', driverFile, '--json'])
    expect([status, JSON.parse(stdout)]).toMatchObject([1, { verdict: 'reproduced', property: 'electionSafety' }])
  })

  it.each([
    [[trace, '--on', stateless], /needs the state of each node; add raft/],
    [[trace, '--on', correct, '--out', inFolder('out.json')], /--out does not apply/],
    [[trace, '--on', correct, '--model', 'raft'], /--model does not apply/],
    [[trace, '--on', correct, '--html', trace], /overwrite/],
    [['--on', correct, '--only', 'vote-not-persistd'], /no known bug.*vote-not-persisted/],
    [['--on', correct, '--model', 'paxos'], /replay only raft/],
    [['--on', correct, '--model', 'transactions'], /describe the store with defineSystem/],
    [['--on', correct, '--model', 'dynamo'], /add consistency: { spec: keyValue, levels: \['eventual'\] }/],
    [[trace, '--on', correct, '--skip-property', 'voteStay'], /unknown "voteStay".*voteStays/],
    [[trace, '--skip-property', 'voteStays'], /--skip-property requires a node driver, or/],
    [['--driver', driver], /add --model/],
  ])('rejects bad usage (%#)', async (args, message) => {
    const { status, stderr } = await runCli(['replay', ...args])
    expect([status, stderr.replace(/\s+/g, ' ')]).toEqual([2, expect.stringMatching(message)])
  })
})

describe('replay without a trace', () => {
  const only = (...bugs: string[]) => bugs.flatMap((bug) => ['--only', bug])

  it('prints a row for each known bug, and the commands that show a reproduced one', async () => {
    const { status, stdout } = await runCli([
      'replay',
      '--on',
      forgetful,
      '--runs',
      '10',
      ...only('vote-not-persisted', 'commit-on-half', 'votes-counted-not-voters'),
    ])
    expect(status).toBe(1)
    expect(stdout).toMatch(
      /✗ vote-not-persisted +reproduced: electionSafety is violated\n✓ votes-counted-not-voters +prevented\n✓ commit-on-half +prevented/,
    )
    expect(stdout).toContain('check raft --bug vote-not-persisted')
  })

  it('passes only if every bug is prevented', async () => {
    const small = inFolder('small.mjs')
    writeFileSync(small, `import nodes from '${pathToFileURL(correct)}'\nexport default { ...nodes, nodes: 3 }`)
    const statusFor = async (file: string) =>
      (await runCli(['replay', '--on', file, '--runs', '10', ...only('commit-on-half', 'votes-counted-not-voters')])).status
    expect([await statusFor(correct), await statusFor(small)]).toEqual([0, 3])
  })

  it('repeats a run that has needed more nodes than the default', async () => {
    const miscounting = inFolder('miscounting.mjs')
    writeNodes(miscounting, ['votes-counted-not-voters'])
    const { bugs } = JSON.parse((await runCli(['replay', '--on', miscounting, '--json', ...only('votes-counted-not-voters')])).stdout)
    expect((await runCli(['replay', '--on', miscounting, '--replay', bugs[0].replay])).status).toBe(1)
  })

  it('does not check a skipped property of Raft', async () => {
    const { stdout } = await runCli(['replay', trace, '--on', forgetful, '--runs', '10', '--skip-property', 'electionSafety', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'inconclusive', untested: [expect.stringMatching(/skipped.*electionSafety/)] })
  })

  it("fails on a warning if the file's options say so", async () => {
    const strict = inFolder('strict.mjs')
    writeFileSync(strict, `import nodes from '${pathToFileURL(correct)}'\nexport default { ...nodes, replay: 'c1.', failOnWarning: true }`)
    const { status, stdout } = await runCli(['replay', '--on', strict, '--runs', '10', ...only('commit-on-half')])
    expect([status, stdout]).toEqual([1, expect.stringMatching(/prevented[\s\S]*no effect: replay/)])
  })

  it('tries the known bugs on a node driver', async () => {
    const { status, stdout } = await runCli(['replay', '--model', 'raft', '--driver', driver, '--json', ...only('vote-not-persisted')])
    expect([status, JSON.parse(stdout)]).toMatchObject([
      1,
      { verdict: 'violated', bugs: [{ name: 'vote-not-persisted', verdict: 'reproduced' }] },
    ])
  })
})

describe('replay of the known bugs of Dynamo', () => {
  const file = inFolder('quorum.mjs')
  const replay = (...args: string[]) => runCli(['replay', '--on', file, '--model', 'dynamo', '--runs', '10', ...args])
  const bugs = ['--only', 'ties-unbroken', '--only', 'buffered-writes', '--only', 'name-kept-without-data']
  beforeAll(() =>
    writeFileSync(
      file,
      `import { describeQuorumStore } from '${new URL('../../traces/steering/testing/protocol-clusters.ts', import.meta.url)}'
export default { ...describeQuorumStore(), always: { neverDeleted: (_, history) => history.every(({ f }) => f !== 'delete') } }`,
    ),
  )

  it('suggests skipping a property that fills several rows, which share the ordinary search', async () => {
    const { status, stdout } = await replay(...bugs)
    expect([status, stdout]).toEqual([1, expect.stringMatching(/neverDeleted, in a random run.*--skip-property neverDeleted/s)])
  })

  it('passes without that property, although a bug needs a lost disk', async () => {
    const { status, stdout } = await replay(...bugs, '--skip-property', 'neverDeleted', '--json')
    const rows = [
      { verdict: 'skipped', reason: expect.stringContaining('loses its disk') },
      { verdict: 'prevented' },
      { verdict: 'prevented' },
    ]
    expect([status, JSON.parse(stdout).bugs]).toMatchObject([0, rows])
  })

  it('does not pass if every bug is skipped', async () => {
    expect((await replay('--only', 'name-kept-without-data', '--skip-property', 'neverDeleted')).status).toBe(3)
  })

  it.each([
    [['eventul'], /no property "eventul".*"eventual"/],
    [['eventual', 'neverDeleted'], /leaves no property/],
  ])('refuses to skip %j', async (names, message) => {
    const { status, stderr } = await replay(...names.flatMap((name) => ['--skip-property', name]))
    expect([status, stderr.replace(/\s+/g, ' ')]).toEqual([2, expect.stringMatching(message)])
  })
})

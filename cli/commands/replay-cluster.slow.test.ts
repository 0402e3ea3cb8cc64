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
    expect(readFileSync(html, 'utf8')).toContain('preVoteResult')
    const replay = /--replay (\S+)/.exec(stdout)?.[1] as string
    const [again, fixed] = [
      await runCli(['replay', '--on', forgetful, '--replay', replay, '--json']),
      await runCli(['replay', '--on', correct, '--replay', replay]),
    ]
    expect([again.status, JSON.parse(again.stdout)]).toMatchObject([1, { verdict: 'reproduced', property: 'electionSafety', replay }])
    expect([fixed.status, fixed.stdout]).toEqual([3, expect.stringContaining('violates no property any more')])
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
    [['--on', correct, '--model', 'dynamo'], /replay only raft/],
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
      /✗ vote-not-persisted +reproduced: electionSafety is violated\n\? votes-counted-not-voters +not reached: the trace needs 5 nodes[\s\S]*✓ commit-on-half +prevented/,
    )
    expect(stdout).toContain('check raft --bug vote-not-persisted')
  })

  it('passes only if every bug is prevented', async () => {
    const statusFor = async (...bugs: string[]) => (await runCli(['replay', '--on', correct, '--runs', '10', ...only(...bugs)])).status
    expect([await statusFor('commit-on-half'), await statusFor('commit-on-half', 'votes-counted-not-voters')]).toEqual([0, 3])
  })

  it("fails on a warning if the file's options say so", async () => {
    const strict = inFolder('strict.mjs')
    writeFileSync(
      strict,
      `import nodes from '${pathToFileURL(correct)}'\nexport default { ...nodes, durationMs: 1000, failOnWarning: true }`,
    )
    const { status, stdout } = await runCli(['replay', '--on', strict, '--runs', '10', ...only('commit-on-half')])
    expect([status, stdout]).toEqual([1, expect.stringMatching(/prevented[\s\S]*durationMs/)])
  })

  it('tries the known bugs on a node driver', async () => {
    const { status, stdout } = await runCli(['replay', '--model', 'raft', '--driver', driver, '--json', ...only('vote-not-persisted')])
    expect([status, JSON.parse(stdout)]).toMatchObject([
      1,
      { verdict: 'violated', bugs: [{ name: 'vote-not-persisted', verdict: 'reproduced' }] },
    ])
  })
})

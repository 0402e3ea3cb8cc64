/** Runs the same snippets in plain Node and in each user of the runtime. Node is the reference, so no result is written down here. */
import { join } from 'node:path'
import { build } from 'rolldown'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../api/races.ts'
import { observeRuns } from '../cluster/testing/check.ts'
import { ProcessReaper } from '../io/reaper.ts'
import { NodeProcess } from '../maelstrom/node-process.ts'
import { resolveProgram } from '../maelstrom/program.ts'
import { Programs } from '../maelstrom/testing/node-programs.ts'
import { channelSnippets } from './testing/channel-snippets.ts'
import { fetchSnippets } from './testing/fetch-snippets.ts'
import { longSnippets, randomSnippets, runSnippet, threadSnippets, timeSnippets } from './testing/snippets.ts'
import { socketSnippets } from './testing/socket-snippets.ts'

const programs = new Programs()
const reaper = new ProcessReaper()
const nodeWarnings = new Set<string>()
let node: NodeProcess

beforeAll(async () => {
  const { output } = await build({ input: join(import.meta.dirname, 'testing/snippet-node.ts'), platform: 'node', write: false })
  const program = resolveProgram({ bin: programs.file('.mjs', output[0].code), folder: programs.folder })
  node = new NodeProcess('n1', { ...program, untested: nodeWarnings }, 1, reaper)
})

afterAll(async () => {
  await node.kill()
  await reaper.end()
  programs.remove()
})

/** Each of these functions returns the results of all runs of a snippet. */
async function runInRaces(title: string) {
  const results: string[] = []
  const { uncontrolled } = await checkRaces({
    setup: () => {},
    calls: { snippet: async () => void results.push(await runSnippet(title)), other: controlled(async () => {}) },
    check: () => true,
    schedules: 2,
  })
  expect(uncontrolled).toEqual([])
  return results
}

async function runInCluster(title: string) {
  const results: string[] = []
  const start = async () => results.push(await runSnippet(title))
  const check = observeRuns({ nodes: 1, faults: [], start, durationMs: 60_000 })
  // One snippet connects to a missing path on purpose.
  if (title.startsWith('Unix')) await expect(check).rejects.toThrow('unbound-address')
  else expect(await check).toMatchObject({ warnings: [], summary: expect.not.stringContaining('real I/O') })
  return results
}

async function runInMaelstrom(title: string) {
  let status = await node.send(title)
  while (!node.hasLines) status = await node.advance(status.next ?? 0)
  expect([...nodeWarnings]).toEqual([])
  return node.takeLines()
}

const parseDistinct = (results: readonly string[]) => [...new Set(results)].map((text) => JSON.parse(text))

/** A race search schedules HTTP. Its other sockets are real, as are all those of a Maelstrom node. */
const httpSnippets = Object.fromEntries(Object.entries(socketSnippets).filter(([title]) => title.includes('HTTP')))

describe.each([
  { user: 'checkRaces', run: runInRaces, more: { ...threadSnippets, ...httpSnippets } },
  { user: 'checkCluster', run: runInCluster, more: { ...socketSnippets, ...fetchSnippets, ...channelSnippets } },
  { user: 'maelstrom', run: runInMaelstrom, more: threadSnippets },
])('in $user', ({ run, more }) => {
  it.each(Object.keys({ ...timeSnippets, ...randomSnippets, ...more }))('%s, as in Node', async (title) => {
    expect(parseDistinct(await run(title))).toEqual([JSON.parse(await runSnippet(title))])
  })

  it.each(Object.keys(longSnippets))('%s', async (title) => {
    expect(parseDistinct(await run(title))).toEqual([[]])
  })
})

it.each(Object.keys(threadSnippets))('checkCluster refuses the snippet "%s"', async (title) => {
  await expect(runInCluster(title)).rejects.toThrow(/node 0 started real I\/O/)
})

/** Tests that the stored files of every release still open. See record.ts. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { runCli } from '../cli/testing/io.ts'
import { readReleases, splitCommand } from './releases.ts'
import { useReleaseCopy } from './testing/release-copy.ts'

describe.each(readReleases())('the stored files of $version', (release) => {
  const copy = useReleaseCopy(release)

  it.for(release.commands)('$command exits with $status', async ({ command, status }, test) => {
    expect(await copy.run(command, test)).toMatchObject({ status, stderr: expect.not.stringMatching(/^error: /) })
  })

  it.for(release.checkpoints)('$directory resumes to the result of a new search, and keeps its states', async ({ command, directory }) => {
    const summarize = async (...more: string[]): Promise<unknown> => {
      const { status, stdout, stderr } = await runCli([...splitCommand(command), ...more, '--json'], { cwd: copy.cwd })
      const { verdict, distinct, generated, levels, violations } = JSON.parse(stdout || '{}')
      return { status, stderr, verdict, distinct, generated, levels, violations }
    }
    const expected = await summarize()
    expect(expected).toMatchObject({ stderr: '', verdict: expect.stringMatching(/holds|violated/) })
    expect([await summarize('--resume', directory), await summarize('--resume', directory)]).toEqual([expected, expected])
    const read = (folder: string, file: string): Buffer => readFileSync(join(folder, directory, file))
    const states = read(release.folder, 'states')
    expect(read(copy.cwd, 'states').subarray(0, states.length)).toEqual(states)
    // A search appends to a checkpoint of schema 2 or later, and restarts beside an older one.
    if (JSON.parse(read(release.folder, 'search.json').toString()).schema < 2)
      for (const file of ['search.json', 'states']) expect(read(copy.cwd, file)).toEqual(read(release.folder, file))
  })

  it.each(readdirSync(join(release.folder, 'traces')))('replays and shows the trace %s', async (trace) => {
    expect(await runCli(['replay', `traces/${trace}`], { cwd: copy.cwd })).toMatchObject({ status: 1, stderr: '' })
    expect(await runCli(['show', `traces/${trace}`], { cwd: copy.cwd })).toMatchObject({ status: 0, stderr: '' })
  })
})

/** Tests that the commands and replay strings of the latest release still work. See record.ts. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { assert, describe, expect, it } from 'vitest'
import { runCli } from '../cli/testing/io.ts'
import { failingPrograms } from './programs.ts'
import { type CommandRun, collectFieldTypes, findBrokenFields, listModelNames, listOptions, readLatestRelease } from './surface.ts'
import { useReleaseCopy } from './testing/release-copy.ts'

const { release, surface } = readLatestRelease()

/**
 * The contents of two slots that depend on which counterexample a search near a trace finds: the position of a budget's counter, which
 * follows from the run's budgets, and the calls that the monitor has linearized before they return.
 */
const absentBookkeeping = /^trace\.steps\[\]\.did\.writes\.(spent\[\d+\]|clients\.possible\[\]\.placed\[\]).*, now undefined$/

describe(`compatibility with ${release.version}`, () => {
  const copy = useReleaseCopy(release)

  it('keeps every option of every command', async () => {
    const now = await listOptions((argv) => runCli(argv))
    const lost = Object.entries(surface.options).flatMap(([command, options]) =>
      options.filter((option) => !now[command]?.includes(option)).map((option) => `${command} ${option}`),
    )
    expect(lost).toEqual([])
  })

  it('keeps every constant, bug, property and table of every model', async () => {
    const now = new Set(await listModelNames((argv) => runCli(argv)))
    expect(surface.names.filter((name) => !now.has(name))).toEqual([])
  })

  it.for(surface.runs)('$command exits with $status and keeps its JSON fields', async ({ command, status, fields }, test) => {
    const ran = await copy.run(command, test)
    expect([ran.status, ran.stderr.startsWith('error: ')]).toEqual([status, status === 2])
    const broken = Object.keys(fields).length > 0 ? findBrokenFields(fields, collectFieldTypes(JSON.parse(ran.stdout))) : []
    expect(broken.filter((field) => !(/^replay traces\/.* --driver/.test(command) && absentBookkeeping.test(field)))).toEqual([])
    const graph = /--graph (\S+\.json)/.exec(command)?.[1]
    if (graph !== undefined)
      expect(findBrokenFields(readFieldTypes(join(release.folder, graph)), readFieldTypes(join(copy.cwd, graph)))).toEqual([])
  })

  it.for(Object.entries(surface.replays))('the replay string of %s reproduces its failure', async ([name, replay]) => {
    const program = failingPrograms.find((candidate) => candidate.name === name)
    assert(program, `the program ${name} no longer exists`)
    const failure = program.check({ replay })
    await expect(failure).rejects.toMatchObject({ replay: expect.any(String), message: expect.stringMatching(program.symptom) })
    // The search that replaces a stale string would find the failure too.
    await expect(failure).rejects.not.toThrow(/whole\s+(search|catalogue)\s+ran/)
  })
})

function readFieldTypes(file: string): CommandRun['fields'] {
  return collectFieldTypes(JSON.parse(readFileSync(file, 'utf8')))
}

/** Tests that the current version still supports everything recorded for each release. See record.ts. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, assert, beforeAll, describe, expect, it } from 'vitest'
import { type CliResult, runCli } from '../cli/testing/io.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { lockService } from '../traces/drivers/chubby/testing/known-bugs.ts'
import { copyRelease } from './inputs.ts'
import { failingPrograms } from './programs.ts'
import { type CommandRun, collectFieldTypes, findBrokenFields, listModelNames, listOptions, readReleases, splitCommand } from './surface.ts'

const missingPython = lockService.missing()
/** The results of the commands that name no file, which are the same in every release's folder. */
const sharedResults = new Map<string, Promise<CliResult>>()
/** Maps each command whose recorded exit status was wrong to the correct status. */
const correctedStatuses: Readonly<Record<string, number>> = {
  // The fixed driver prevents the violation, which was reported as inconclusive.
  "replay driver-raft.json --driver 'node inputs/drivers/raft/election-driver.mjs' --json": 0,
}

/**
 * The contents of two slots that depend on which counterexample a search near a trace finds: the position of a budget's counter, which
 * follows from the run's budgets, and the calls that the monitor has linearized before they return.
 */
const absentBookkeeping = /^trace\.steps\[\]\.did\.writes\.(spent\[\d+\]|clients\.possible\[\]\.placed\[\]).*, now undefined$/

describe.each(readReleases())('compatibility with $version', ({ folder: released, inputs, surface }) => {
  let cwd = ''
  beforeAll(() => {
    // Work on a copy, because some commands write next to their inputs.
    cwd = mkdtempSync(join(tmpdir(), 'counterpoint-released-'))
    copyRelease({ folder: released, inputs }, cwd)
  })
  afterAll(() => rmSync(cwd, { recursive: true }))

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

  it.for(surface.runs)(
    '$command exits with $status and keeps its JSON fields',
    async ({ command, status, fields }, { skip, onTestFinished }) => {
      if (command.includes('python3') && missingPython !== null) skip(missingPython)
      const out = /(?:--out|^translate) (\S+)/.exec(command)?.[1]
      // Later commands must read the file that the release wrote.
      if (out !== undefined) onTestFinished(() => cpSync(inputs.get(out) ?? join(released, out), join(cwd, out)))
      const run = (): Promise<CliResult> => runCli(splitCommand(command), { cwd })
      const ran = await (/\.[a-z]/.test(command) ? run() : getOrMake(sharedResults, command, run))
      expect([ran.status, ran.stderr.startsWith('error: ')]).toEqual([correctedStatuses[command] ?? status, status === 2])
      const broken = Object.keys(fields).length > 0 ? findBrokenFields(fields, collectFieldTypes(JSON.parse(ran.stdout))) : []
      expect(broken.filter((field) => !(/^replay traces\/.* --driver/.test(command) && absentBookkeeping.test(field)))).toEqual([])
      const graph = /--graph (\S+\.json)/.exec(command)?.[1]
      if (graph !== undefined) expect(findBrokenFields(readFieldTypes(join(released, graph)), readFieldTypes(join(cwd, graph)))).toEqual([])
      if (out !== undefined && /^maelstrom .*--seed/.test(command))
        expect(readSchedule(join(cwd, out))).toEqual(readSchedule(join(released, out)))
    },
  )

  it.for(Object.entries(surface.replays ?? {}))('the replay string of %s reproduces its failure', async ([name, replay]) => {
    const program = failingPrograms.find((candidate) => candidate.name === name)
    assert(program, `the program ${name} no longer exists`)
    await expect(program.check({ replay })).rejects.toMatchObject({
      replay: expect.any(String),
      message: expect.stringMatching(program.symptom),
    })
  })

  it.for(surface.checkpoints ?? [])(
    '$directory resumes to the result of a new search, and keeps its states',
    async ({ command, directory }) => {
      const summarize = async (...more: string[]): Promise<unknown> => {
        const { status, stdout, stderr } = await runCli([...splitCommand(command), ...more, '--json'], { cwd })
        const { verdict, distinct, generated, levels, violations } = JSON.parse(stdout || '{}')
        return { status, stderr, verdict, distinct, generated, levels, violations }
      }
      const expected = await summarize()
      expect(expected).toMatchObject({ stderr: '', verdict: expect.stringMatching(/holds|violated/) })
      expect([await summarize('--resume', directory), await summarize('--resume', directory)]).toEqual([expected, expected])
      const read = (folder: string, file: string): Buffer => readFileSync(join(folder, directory, file))
      const states = read(released, 'states')
      expect(read(cwd, 'states').subarray(0, states.length)).toEqual(states)
      // A search appends to a checkpoint of schema 2 or later, and restarts beside an older one.
      if (JSON.parse(read(released, 'search.json').toString()).schema < 2)
        for (const file of ['search.json', 'states']) expect(read(cwd, file)).toEqual(read(released, file))
    },
  )

  it.each(readdirSync(join(released, 'traces')))('replays and shows the trace %s', async (trace) => {
    expect(await runCli(['replay', `traces/${trace}`], { cwd })).toMatchObject({ status: 1, stderr: '' })
    expect(await runCli(['show', `traces/${trace}`], { cwd })).toMatchObject({ status: 0, stderr: '' })
  })
})

function readFieldTypes(file: string): CommandRun['fields'] {
  return collectFieldTypes(JSON.parse(readFileSync(file, 'utf8')))
}

/** Returns the parts of a saved Maelstrom schedule that `--seed` determines. */
function readSchedule(file: string): unknown {
  const { seed, steps } = JSON.parse(readFileSync(file, 'utf8'))
  return { seed, steps }
}

/** Runs recorded commands in a temporary copy of a release, because some of them write next to their inputs. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, type TestContext } from 'vitest'
import { type CliResult, runCli } from '../../cli/testing/io.ts'
import { lockService } from '../../traces/drivers/chubby/testing/known-bugs.ts'
import { copyRelease } from '../inputs.ts'
import { type Release, splitCommand } from '../releases.ts'

export interface ReleaseCopy {
  cwd: string
  /** Runs a command in the copy, or skips the test if the command needs a missing program. */
  run(command: string, test: TestContext): Promise<CliResult>
}

const missingPython = lockService.missing()

/** Keeps a copy of the release for the duration of the current suite. */
export function useReleaseCopy(release: Release): ReleaseCopy {
  const copy: ReleaseCopy = {
    cwd: '',
    run(command, { skip, onTestFinished }) {
      if (command.includes('python3') && missingPython !== null) skip(missingPython)
      const out = /(?:--out|^translate) (\S+)/.exec(command)?.[1]
      // Later commands must read the file that the release wrote.
      if (out !== undefined) onTestFinished(() => cpSync(release.inputs.get(out) ?? join(release.folder, out), join(copy.cwd, out)))
      return runCli(splitCommand(command), { cwd: copy.cwd })
    },
  }
  beforeAll(() => {
    copy.cwd = mkdtempSync(join(tmpdir(), 'counterpoint-released-'))
    copyRelease(release, copy.cwd)
  })
  afterAll(() => rmSync(copy.cwd, { recursive: true }))
  return copy
}

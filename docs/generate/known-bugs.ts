/**
 * `npm run docs -- known-bugs`: replays the known bugs on every driver and target that has a case for them, and regenerates their page. It
 * writes nothing if a system is not installed or a result differs from its case.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { runCli } from '../../cli/testing/io.ts'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { models } from '../../models/index.ts'
import { addedProgram } from '../../servers/testing/added-servers.ts'
import { type KnownBugReplay, knownBugsPath, renderKnownBugs, replays } from './known-bugs-page.ts'

for (const server of ['consul', 'garage'] as const) {
  const program = addedProgram(server, server)
  if (program !== null) process.env['PATH'] += `${delimiter}${dirname(program)}`
}

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-known-bugs-'))
try {
  const mismatches: string[] = []
  for (const replay of replays) {
    const mismatch = await findMismatch(replay)
    const line = `${replay.model} ${replay.bug} on ${replay.system}: ${mismatch ?? (replay.reason === null ? 'reproduced' : 'not reproduced')}`
    console.log(line)
    if (mismatch !== null) mismatches.push(line)
  }
  if (mismatches.length > 0) throw new Error(`unexpected results; run .ci/install-servers, or update the cases:\n${mismatches.join('\n')}`)
  writeFileAtomically(resolve(import.meta.dirname, '../..', knownBugsPath), renderKnownBugs())
} finally {
  rmSync(folder, { recursive: true })
}

/** Runs a replay, and describes how its result differs from the expected one. Returns `null` if it does not. */
async function findMismatch({ model, bug, options, reason, violates }: KnownBugReplay): Promise<string | null> {
  const trace = join(folder, `${model}-${bug}.json`)
  const property = String(models.find(({ name }) => name === model)?.bugs[bug]?.violates)
  if (!existsSync(trace)) await runCli(['check', model, '--bug', bug, '--property', property, '--out', trace])
  const { status, stdout, stderr } = await runCli(['replay', trace, ...options(folder), '--json'])
  // A system that cannot take the steps rejects the trace, which is a result. One that is missing or broken is not.
  if (status === 2 && reason !== null && !/not installed|^error: driver /m.test(stderr)) return null
  if (![0, 1, 3].includes(status)) return stderr.trim()
  const result = JSON.parse(stdout) as { readonly verdict: string; readonly reason: string; readonly property?: string }
  const isExpected = reason === null ? status === 1 && (violates === undefined || violates === result.property) : status !== 1
  return isExpected ? null : `${result.verdict}: ${result.reason}`
}

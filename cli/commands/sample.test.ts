// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-sample-'))
afterAll(() => rmSync(cwd, { recursive: true }))

// The constraint leaves the property undecided, so the result is a sample long before the budget is spent.
const definitions = String.raw`EXTENDS Naturals
CONSTANT From
VARIABLE x
Next == x' = x + 1
Spec == x = 0 /\ [][Next]_x /\ WF_x(Next)
Small == x < 5
Grows == (x = From) ~> (x = 9)
Post == From > 0`
for (const [name, more] of Object.entries({ Count: '', Observed: 'POSTCONDITION Post' })) {
  writeFileSync(join(cwd, `${name}.tla`), `---- MODULE ${name} ----\n${definitions}\n====\n`)
  writeFileSync(join(cwd, `${name}.cfg`), `SPECIFICATION Spec CONSTANT From = 1 CONSTRAINT Small PROPERTY Grows ${more}\n`)
}

const sample = (args: string) => runCli(['check', ...args.split(' '), '--no-require-exhaustive'], { cwd })

it('an accepted sample exits with status 0, and every report says that it is a sample', async () => {
  expect((await runCli(['check', 'Count.tla'], { cwd })).status).toBe(3)
  const { status, stdout } = await sample('Count.tla --seed 4 --html report.html')
  expect(status).toBe(0)
  expect(stdout).toMatch(/inconclusive: sample accepted.*reproduce: .*--seed 4 --no-require-exhaustive/s)
  expect(readFileSync(join(cwd, 'report.html'), 'utf8')).toContain('sample accepted')
  expect(JSON.parse((await sample('Count.tla --json')).stdout)).toMatchObject({
    verdict: 'inconclusive',
    sample: { isAccepted: true, depth: 5 },
  })
})

it.each([
  ['--max-states 2', 3],
  ['--bug-depth 2 --fail-on-warning', 1],
  ['--sweep From=1..2 --workers 1', 0],
  ['--sweep From=1,7 --workers 1', 3],
  ['--seeds 1..2 --workers 1', 0],
  ['--sweep From=1..2 --workers 1 --max-states 2', 3],
])('a sample with %s exits with status %i', async (flags, status) => {
  expect(await sample(`Count.tla ${flags}`)).toMatchObject({ status })
})

it.each([
  'raft --disk folder',
  'raft --resume folder',
  'raft --graph states.dot',
  'raft --driver true',
  'raft --table',
  'raft --strategy swarm --seeds 1..2',
  'raft --max-violations 2',
  'Observed.tla',
])('check %s rejects the option', async (args) => {
  expect(await sample(args)).toMatchObject({ status: 2, stderr: expect.stringContaining('--no-require-exhaustive') })
})

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { smallSample } from '../../checker/testing/samples.ts'
import { loadTla } from '../../tla/index.ts'
import { runCli } from '../testing/io.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-sample-'))
afterAll(() => rmSync(cwd, { recursive: true }))

// The boundary leaves the property undecided, so the result is a sample long before the budget is spent.
const model = `import { defineModel } from ${JSON.stringify(new URL('../../checker/index.ts', import.meta.url).href)}
export default defineModel({
  name: 'count',
  constants: { from: { default: 1 } },
  state: () => ({ x: 0 }),
  actions: (on) => ({
    next: on.action({ fair: 'weak', when: (s) => s.x >= 0, then: (s) => { s.x++ } }),
    stop: on.action({ fair: 'weak', then: (s) => { s.x = -1 } }),
  }),
  properties: (on, c) => ({ stops: on.leadsTo('it stops', (s) => s.x === c.from, (s) => s.x < 0) }),
  boundary: (s) => s.x < 5,
})`
writeFileSync(join(cwd, 'count.mjs'), model)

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
  expect((await runCli(['check', './count.mjs'], { cwd })).status).toBe(3)
  const { status, stdout } = await sample('./count.mjs --seed 4 --html report.html')
  expect(status).toBe(0)
  expect(stdout).toMatch(/inconclusive: sample accepted.*reproduce: .*--seed 4 --no-require-exhaustive/s)
  expect(readFileSync(join(cwd, 'report.html'), 'utf8')).toContain('sample accepted')
  expect(JSON.parse((await sample('./count.mjs --json')).stdout)).toMatchObject({
    verdict: 'inconclusive',
    sample: { isAccepted: true, depth: 5 },
  })
})

it.each([
  ['--max-states 2', 3],
  ['--bug-depth 2 --fail-on-warning', 1],
  ['--sweep from=1..2 --workers 1', 0],
  ['--sweep from=1,7 --workers 1', 3],
  ['--seeds 1..2 --workers 1', 0],
  ['--sweep from=1..2 --workers 1 --max-states 2', 3],
])('a sample with %s exits with status %i', async (flags, status) => {
  expect(await sample(`./count.mjs ${flags}`)).toMatchObject({ status })
})

it('rejects a sample in which no fair execution satisfies the CONSTRAINT', async () => {
  expect(await sample('Count.tla')).toMatchObject({ status: 3, stdout: expect.stringContaining('Grows could not be checked') })
})

it.each([
  [1, true],
  [1_000_000, false],
])('the acceptance of an infinite TLA+ specification whose trigger is x = %i is %s', (From, isAccepted) => {
  const result = check(loadTla(join(cwd, 'Count.tla')), { ...smallSample, maxDepth: 100_000, boundary: false, constants: { From } })
  expect(result).toMatchObject({ limit: 'walks', sample: { isAccepted } })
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

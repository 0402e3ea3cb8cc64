/** Tests sweeps, tables and random walks on local threads, with the built CLI. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { CheckResult } from '../../checker/index.ts'
import { shell, start } from '../testing/process.ts'
import { lockModel, tableModel } from '../testing/user-model.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-sweep-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes a variant of the table model, with `first` inserted at the top and `inAction` inside its `read` action. */
function modelFile(name: string, first = '', inAction = '', model = tableModel): string {
  const imports = "import { existsSync, writeFileSync } from 'node:fs'\nimport { isMainThread } from 'node:worker_threads'"
  writeFileSync(join(folder, name), `${imports}\n${first}\n${model.replace('s.seen[i] = s.counter', `${inAction}\n$&`)}`)
  return `./${name}`
}

/** Runs a check, and returns its JSON result without the fields that depend on timing or thread count. */
async function runCheck(...argv: string[]) {
  const { status, stdout, stderr } = await start(['check', ...argv, '--json'], folder)
  const varying = ['workers', 'seconds', 'statesPerSecond', 'bytesPerState', 'stateBytes', 'memoBytes', 'memoryBytes', 'modelRuns']
  const document = JSON.parse(stdout, (key, value) => (varying.includes(key) ? undefined : value))
  return { result: { status, document }, workers: (JSON.parse(stdout) as CheckResult).workers, stderr }
}

describe('check --sweep', () => {
  it('checks each instance, lists the worst first, and draws the shortest counterexample', async () => {
    const bug = ['check', 'token-ring', '--bug', 'pass-while-inside', '--sweep', 'nodes=2..4']
    const { status, stdout, stderr } = await start(bug, tmpdir())
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr: expect.stringMatching(/^(violated: mutualExclusion; reproduce: .*nodes=\d.*\n){3}$/),
    })
    expect(stdout).toMatch(
      /^token-ring: 3 checks\n\n(✗ violated {6}nodes=\d: mutualExclusion\n){3}\n3 violated; 122 states in .* s of search\n/,
    )
    expect(stdout).toMatch(
      /\n✗ mutualExclusion is violated\n[\s\S]*\nreproduce: counterpoint check token-ring --set nodes=2 --bug pass-while-inside\n$/,
    )
  })

  it('lists the actions that were not enabled in any check', async () => {
    const rare = (name: string, clients: number) => `${name}: on.action({ when: () => c.clients === ${clients}, then: () => {} }),`
    writeFileSync(join(folder, 'rare.ts'), lockModel.replace('release:', `${rare('withThree', 3)} ${rare('withFour', 4)} $&`))
    const { stdout } = await start(['check', './rare.ts', '--sweep', 'clients=2..3'], folder)
    expect(stdout).toContain('\nnever enabled in any check: withFour\n')
  })

  it('prints no listener warning with more than ten threads', async () => {
    const { result, stderr } = await runCheck('token-ring', '--strategy', 'random', '--walks', '1', '--seeds', '1..11', '--workers', '11')
    expect([result.document.checks.length, stderr]).toEqual([11, ''])
  })

  it('rejects an empty range, and lists the constants that the model refuses', async () => {
    const run = async (...more: string[]) => (await start(['check', ...more], tmpdir())).stderr
    expect(await run('raft', '--sweep', 'servers=3..1')).toBe('error: --sweep servers=3..1: the range is empty; write 1..3\n')
    const { status, stdout } = await start(['check', 'dynamo', '--set', 'nodes=2', '--sweep', 'N=2..3'], tmpdir())
    expect(status).toBe(0)
    expect(stdout).toMatch(/^- refused {7}N=3: dynamo has N=3 and nodes=2; N must not exceed/m)
  })
})

describe('check --strategy random --workers', () => {
  it.each([
    ['when every property holds', ['two-phase-commit', '--strategy', 'random', '--walks', '25000', '--max-depth', '5']],
    ['when there is a counterexample', ['raft', '--bug', 'vote-without-log-check', '--strategy', 'pct', '--walks', '30000']],
  ])('gives the same result as one thread, %s', async (_, argv) => {
    const alone = await runCheck(...argv, '--workers', '1')
    expect((await runCheck(...argv, '--workers', '2')).result).toEqual(alone.result)
    expect((await runCheck(...argv)).result).toEqual(alone.result)
  })

  it('reports the number of threads that ran walks', async () => {
    // The first thread cannot take all walks before the second has begun.
    const waiting = modelFile('waiting.ts', '', "if (isMainThread) while (!existsSync('begun')) {} else writeFileSync('begun', '')")
    const argv = [waiting, '--strategy', 'random', '--walks', '25000']
    const [together, alone] = [await runCheck(...argv, '--workers', '2'), await runCheck(...argv, '--workers', '1')]
    expect([together.workers, alone.workers]).toEqual([2, 1])
    expect(together.result).toEqual(alone.result)
  })
})

describe('check --table --workers', () => {
  it('gives the same cells as a sequential run', async () => {
    const file = modelFile('table.ts')
    expect(await runCheck(file, '--table', '--workers', '2')).toEqual(await runCheck(file, '--table', '--workers', '1'))
  })

  it('exits with 2 and names the cell when the model throws', async () => {
    const file = modelFile('throwing.ts', '', "if (c.lock === 'none') throw new Error('no lock')")
    const { status, stderr } = await start(['check', file, '--table', '--workers', '2'], folder)
    expect(status).toBe(2)
    expect(stderr).toMatch(/^error: row ".*", column ".*": .*no lock/)
  })
})

describe('a model that cannot be loaded twice', () => {
  it.each([
    ['walks', ['--strategy', 'random', '--walks', '25000']],
    ['tables', ['--table']],
    ['sweeps', ['--sweep', 'rounds=1..3']],
  ])('falls back to the main thread with a notice: %s', async (_, argv) => {
    const once = modelFile('once.ts', "if (!isMainThread) throw new Error('only once')")
    const { result, workers = 1, stderr } = await runCheck(once, ...argv, '--workers', '2')
    expect(stderr).toMatch(/^continuing on one thread because a worker thread failed: \.\/once\.ts:3:\d+: .*only once\n$/)
    expect(workers).toBe(1)
    expect(result).toEqual((await runCheck(modelFile('twice.ts'), ...argv, '--workers', '1')).result)
  })
})

describe('--memory applies to each check', () => {
  // Each check keeps 150 MB alive, and runs long enough for the limit to be polled. Two of them exceed the limit together.
  const ballast = 'const ballast = new Map()'
  const allocate = `const key = JSON.stringify(c)
    if (!ballast.has(key)) ballast.set(key, Buffer.alloc(150 * 2 ** 20, 1));`
  // On the stepping clock, a search polls its limits about every 3,000 states.
  const wider = tableModel.replace('{ cell,', '{ anyOf, cell,').replace('counter: cell(0),', '$& copy: cell(anyOf(ids(40))),')
  const verdicts = (checks: readonly CheckResult[]) => checks.map(({ verdict, limit }) => limit ?? verdict)

  it.each(['1', '3'])('a sweep with --workers %s does not count the memory of other checks', async (workers) => {
    const file = modelFile(`ballast-${workers}.ts`, ballast, allocate, wider)
    const { result } = await runCheck(file, '--sweep', 'rounds=7..9', '--memory', '380m', '--workers', workers)
    expect(verdicts(result.document.checks)).toEqual(['holds', 'holds', 'holds'])
  })

  it.each(['1', '3'])('a table with --workers %s does not count the memory of other cells', async (workers) => {
    const larger = tableModel.replace('default: 1,', 'default: 9,')
    const file = modelFile(`ballast-table-${workers}.ts`, ballast, allocate, larger)
    const { result } = await runCheck(file, '--table', '--memory', '380m', '--workers', workers)
    expect(result).toEqual((await runCheck(modelFile(`light-${workers}.ts`, '', '', larger), '--table', '--workers', '1')).result)
  })

  it('a check that exceeds the limit by itself is inconclusive', async () => {
    const { result } = await runCheck(modelFile('heavy.ts', ballast, allocate, wider), '--sweep', 'rounds=8..9', '--memory', '150m')
    expect([result.status, verdicts(result.document.checks)]).toEqual([3, ['memory', 'memory']])
  })
})

it.skipIf(process.platform !== 'linux')('a sweep uses fewer threads under ulimit -v instead of crashing (needs Linux)', () => {
  const { status, stderr } = shell('ulimit -c 0 -v 2097152; $COUNTERPOINT check token-ring --sweep nodes=2..5 --workers 4', folder)
  expect([status, stderr]).toEqual([0, expect.stringMatching(/^using fewer threads: the address space limit of .* \(ulimit -v\)/)])
})

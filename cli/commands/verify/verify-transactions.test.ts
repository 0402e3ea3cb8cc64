import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../../testing/io.ts'

const folder = mkdtempSync(join(tmpdir(), 'verify-transactions-'))
afterAll(() => rmSync(folder, { recursive: true }))
const example = resolve(import.meta.dirname, '../../../examples/write-skew.edn')
writeFileSync(join(folder, 'plume.txt'), 'w(1,1,0,0)\nr(1,1,1,0)\n')

describe('verify of transactions', () => {
  it('checks strict serializability by default, names the strongest level that holds, and sets the exit status from the verdict', async () => {
    const { status, stdout } = await runCli(['verify', example])
    expect(status).toBe(1)
    expect(stdout).toContain('not strictly serializable')
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('add --level strong-snapshot-isolation')
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain(': a contradiction.')
    expect(await runCli(['verify', example, '--level', 'SI'])).toMatchObject({ status: 0 })
  })

  it('prints the strongest satisfied and the weakest violated levels with --level all', async () => {
    const { status, stdout } = await runCli(['verify', example, '--level', 'all'])
    expect(status).toBe(1)
    expect(stdout).toContain('strongest that hold: strong-snapshot-isolation')
    expect(stdout).toContain('weakest violated: update-serializable')
  })

  it("lets --initial null override the format's initial value", async () => {
    const file = join(folder, 'zero.txt')
    writeFileSync(file, 'w(1,1,0,0)\nr(1,1,1,1)\nr(2,0,1,1)\n')
    expect(await runCli(['verify', file])).toMatchObject({ status: 0 })
    expect(await runCli(['verify', file, '--initial', 'null'])).toMatchObject({ status: 1 })
  })

  it('prints an anomaly summary with --anomalies', async () => {
    const { stdout } = await runCli(['verify', example, '--level', 'read-committed', '--anomalies'])
    expect(stdout).toContain('no anomaly found')
  })

  it('includes the violating cycle in the JSON output', async () => {
    const { stdout } = await runCli(['verify', example, '--json'])
    const { verdict, level, evidence, transactions } = JSON.parse(stdout)
    expect({ verdict, level, transactions }).toEqual({
      verdict: 'violated',
      level: 'strict-serializable',
      transactions: { committed: 3, aborted: 0, unknown: 0 },
    })
    expect(evidence.name).toBe('write-skew')
    expect(evidence.cycle.map(({ kind }: { kind: string }) => kind)).toEqual(['rw', 'rw'])
  })

  it.each([
    ['skew.dot', /^digraph \{\n {2}label="write-skew \(A5B\)"[\s\S]*-> [\s\S]*\}\n$/],
    ['skew.mmd', /^---\ntitle: "write-skew \(A5B\)"\n---\nflowchart LR\n[\s\S]*==>/],
  ])('draws the cycle into %s', async (file, picture) => {
    const { status, stdout } = await runCli(['verify', example, '--graph', file], { cwd: folder })
    expect(status).toBe(1)
    expect(stdout).toMatch(new RegExp(`graph: ${file}\n$`))
    expect(readFileSync(join(folder, file), 'utf8')).toMatch(picture)
  })

  it('writes no graph and reports that when the level holds', async () => {
    const { status, stdout } = await runCli(['verify', example, '--level', 'snapshot-isolation', '--graph', 'none.dot'], { cwd: folder })
    expect(status).toBe(0)
    expect(stdout).toContain('no graph written: no dependency cycle violates a checked level')
    expect(existsSync(join(folder, 'none.dot'))).toBe(false)
  })

  it('recognizes an empty transaction, even as the first event', async () => {
    const events = ['[]', '[[:append :x 1] [:r :x [1]]]'].flatMap((steps, process) =>
      ['invoke', 'ok'].map((type) => `{:process ${process}, :type :${type}, :f :txn, :value ${steps}}`),
    )
    writeFileSync(join(folder, 'first-empty.edn'), events.join('\n'))
    expect((await runCli(['verify', 'first-empty.edn'], { cwd: folder })).stdout).toContain('list-append · 2 committed transactions')
    writeFileSync(join(folder, 'all-empty.edn'), events.slice(0, 2).join('\n'))
    const { status, stdout } = await runCli(['verify', 'all-empty.edn'], { cwd: folder })
    expect(status).toBe(3)
    expect(stdout).toContain('1 committed transaction ')
  })

  it('does not report G0 when only a stronger level determines the write order', async () => {
    const steps = ['[[:w :x 1] [:w :y 1]]', '[[:w :x 2] [:w :y 2]]', '[[:r :x 1] [:r :y 2]]']
    const events = steps.flatMap((step, process) =>
      ['invoke', 'ok'].map((type) => `{:process ${process}, :type :${type}, :f :txn, :value ${step}}`),
    )
    writeFileSync(join(folder, 'read-skew.edn'), events.join('\n'))
    const { status, stdout } = await runCli(['verify', 'read-skew.edn', '--level', 'snapshot-isolation'], { cwd: folder })
    expect(status).toBe(1)
    expect(stdout).toContain('snapshot-isolation is violated\nLet')
    expect(stdout).not.toContain('G0')
  })

  it('applies and reports --initial', async () => {
    const steps = ['[[:r :x 0] [:w :x 1]]', '[[:r :x 1]]']
    const events = steps.flatMap((step, process) =>
      ['invoke', 'ok'].map((type) => `{:process ${process}, :type :${type}, :f :txn, :value ${step}}`),
    )
    writeFileSync(join(folder, 'zero.edn'), events.join('\n'))
    expect((await runCli(['verify', 'zero.edn'], { cwd: folder })).status).toBe(3)
    const { status, stdout } = await runCli(['verify', 'zero.edn', '--initial', '0'], { cwd: folder })
    expect(status).toBe(0)
    expect(stdout).toContain('--initial 0')
  })

  it('reports that nothing was checked when no transaction committed', async () => {
    writeFileSync(join(folder, 'open.edn'), '{:process 0, :type :invoke, :f :txn, :value [[:w :x 1]]}\n')
    const { status, stdout } = await runCli(['verify', 'open.edn'], { cwd: folder })
    expect(status).toBe(3)
    expect(stdout).toContain('nothing was checked: no transaction committed')
    expect((await runCli(['verify', 'open.edn', '--level', 'all'], { cwd: folder })).stdout).toContain('? nothing was checked')
  })

  it('is inconclusive for a real-time level when the history has no times', async () => {
    expect(await runCli(['verify', 'plume.txt'], { cwd: folder })).toMatchObject({ status: 0 })
    expect(await runCli(['verify', 'plume.txt', '--level', 'strict-serializable'], { cwd: folder })).toMatchObject({ status: 3 })
  })

  it.each([
    [
      ['verify', 'plume.txt', '--level', 'linearizable'],
      'error: plume.txt: its transactions have no times; choose an isolation level, such as --level serializable',
    ],
    [
      ['verify', example, '--level', 'serializable', '--nil', 'value'],
      'error: --nil: applies only to histories of single operations; remove it',
    ],
    [['verify', example, '--model', 'list-append'], `error: ${example}: event `],
    [
      ['verify', example, '--model', 'register', '--level', 'serializable'],
      'error: --level serializable: applies only to transactions (--model list-append or rw-register), not to register',
    ],
    [
      ['verify', example, '--model', 'rw-register', '--level', 'linearizable'],
      'error: --level linearizable: does not apply to transactions; choose an isolation level (see counterpoint verify --help)',
    ],
    [['verify', example, '--level', 'seralizable'], 'did you mean "serializable"'],
    [
      ['verify', 'first-empty.edn', '--initial', '[9]'],
      'error: --initial: applies only to rw-register, because list-append lists start empty; remove it',
    ],
    [['verify', example, '--graph', 'skew.png'], 'Expected a file name that ends in .dot or .gv'],
    [['verify', example, '--graph', 'nowhere/skew.dot'], 'error: --graph nowhere/skew.dot: folder nowhere not found; create it first'],
    [['verify', example, 'plume.txt', '--graph', 'skew.dot'], 'error: --graph: requires a single history; pass only one file'],
    [['verify', './mine.dot', '--graph', 'mine.dot'], 'error: --graph mine.dot: this would overwrite the history; choose another file'],
  ])('rejects %j with a one-line error', async (argv, message) => {
    const { status, stderr } = await runCli(argv, { cwd: folder })
    expect(status).toBe(2)
    expect(stderr).toContain(message)
    expect(stderr.trim().split('\n')).toHaveLength(1)
  })
})

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'
import { lockModel } from '../testing/user-model.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-'))
afterAll(() => rmSync(folder, { recursive: true }))

function logFile(name: string, ...lines: readonly object[]): string {
  writeFileSync(join(folder, name), lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
  return name
}

const header = { model: 'two-phase-commit', constants: { resourceManagers: 2 } }
const prepared = [0, 1].map((rm) => ({ action: 'prepare', args: [rm] }))
const commit = { action: 'commit', state: { tm: 'committed' } }
const partial = logFile('partial.jsonl', header, ...prepared, commit)
const runValidate = (...argv: readonly string[]) => runCli(['validate', ...argv], { cwd: folder })

describe('counterpoint validate', () => {
  it('reports the first impossible line of a log and the actions enabled there', { tags: 'slow' }, async () => {
    const { status, stdout, stderr } = await runValidate(partial)
    expect({ status, stderr }).toEqual({ status: 1, stderr: '' })
    expect(stdout.replace(/\d+\.\d+ s/, '? s')).toMatchInlineSnapshot(`
      "✗ impossible: partial.jsonl:4 commit → {tm: committed}
        two-phase-commit · resourceManagers=2 · 3 event-state pairs in ? s

      the 2 events before it are explained by 2 steps of the model

      the model does not allow this event at its position
        commit is not enabled there

      steps that the model allows at this point
        receivePrepared(0)
        receivePrepared(1)
        abort

      if some actions are not logged, declare them as hidden
      "
    `)
  })

  it('infers hidden actions, and saves a trace that show and replay accept', { tags: 'slow' }, async () => {
    const { status, stdout, stderr } = await runValidate(partial, '--hidden', 'receivePrepared,abort', '--out', 'trace.json')
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    expect(stdout).toContain('✓ explained: partial.jsonl\n')
    expect(stdout).toContain('diagram: counterpoint show trace.json')
    const shown = await runCli(['show', 'trace.json'], { cwd: folder })
    expect(shown).toMatchObject({ status: 0, stderr: '' })
    expect(shown.stdout).toContain('after step 5: explains all 3 events of the log')
    const replayed = await runCli(['replay', 'trace.json'], { cwd: folder })
    expect(replayed).toMatchObject({ status: 0, stderr: '' })
    expect(replayed.stdout).toContain('✓ the model allows this trace')
    const onRaft = await runCli(['replay', 'trace.json', '--on', 'liferaft'], { cwd: folder })
    expect(onRaft).toMatchObject({ status: 2, stderr: expect.stringContaining('supports only traces of raft') })
  })

  it('reads logs with a BOM, in UTF-16 or with CRLF, and rejects invalid UTF-8', async () => {
    const { stdout } = await runValidate(partial, '--json')
    const text = `\ufeff${readFileSync(join(folder, partial), 'utf8')}`
    for (const saved of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text.replaceAll('\n', '\r\n'))]) {
      writeFileSync(join(folder, 'saved.jsonl'), saved)
      const found = JSON.parse((await runValidate('saved.jsonl', '--json')).stdout)
      expect(found).toEqual({ ...JSON.parse(stdout), file: 'saved.jsonl', seconds: found.seconds })
    }
    writeFileSync(join(folder, 'saved.jsonl'), Buffer.from('{"note":"caf\xe9"}\n', 'latin1'))
    expect((await runValidate('saved.jsonl')).stderr).toMatch(/^error: saved\.jsonl: cannot read the file \(.*encoding utf-8.*\)/)
  })

  it('prints one JSON document', async () => {
    const { status, stdout } = await runValidate(partial, '--json')
    expect(status).toBe(1)
    expect(JSON.parse(stdout)).toMatchObject({
      file: 'partial.jsonl',
      model: 'two-phase-commit',
      constants: { resourceManagers: 2 },
      bugs: [],
      verdict: 'impossible',
      limit: null,
      events: 3,
      explained: 2,
      stepEvents: [0, 1],
      failure: {
        event: { ...commit, line: 4 },
        line: 4,
        states: 1,
        isNeverEnabled: true,
        allowed: [
          { action: 'receivePrepared', args: [0], process: 0 },
          { action: 'receivePrepared', args: [1] },
          { action: 'abort', args: [] },
        ],
        more: 0,
        differences: [],
      },
      pairs: 3,
    })
  })

  it('exits with 3 when the search reaches a limit', async () => {
    const { status, stdout } = await runValidate(partial, '--hidden', '*', '--max-hidden', '0')
    expect(status).toBe(3)
    expect(stdout).toContain('? inconclusive: partial.jsonl:4 commit')
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('its limit on consecutive hidden steps; allow more with --max-hidden')
    expect((await runValidate(partial, '--hidden', '*', '--max-states', '2')).status).toBe(3)
    const interrupted = await runCli(['validate', partial, '--hidden', '*'], { cwd: folder, interruptsAt: [0] })
    expect([0, 130]).toContain(interrupted.status)
  })

  it('uses the settings of the header unless a flag overrides them', async () => {
    const log = logFile('header.jsonl', { ...header, hidden: ['receivePrepared'], maxHidden: 2 }, ...prepared, commit)
    expect((await runValidate(log)).status).toBe(0)
    expect((await runValidate(log, '--max-hidden', '0')).status).toBe(3)
    expect((await runValidate(log, '--hidden', 'abort')).status).toBe(1)
    expect((await runValidate(log, '--set', 'resourceManagers=3')).status).toBe(1)
  })

  it("resolves the header's model path relative to the log", { tags: 'slow' }, async () => {
    mkdirSync(join(folder, 'logs'))
    writeFileSync(join(folder, 'lock.ts'), lockModel)
    const wrong = [
      { action: 'acquire', args: [0] },
      { action: 'acquire', args: [1] },
    ]
    const log = logFile('logs/lock.jsonl', { model: '../lock.ts' }, ...wrong)
    expect((await runValidate(log)).status).toBe(1)
    expect(await runValidate(log, '--bug', 'no-guard', '--out', 'logs/lock.json')).toMatchObject({ status: 0, stderr: '' })
    expect(JSON.parse(readFileSync(join(folder, 'logs/lock.json'), 'utf8'))).toMatchObject({
      file: '../lock.ts',
      bugs: ['no-guard'],
      kind: 'path',
    })
    expect((await runCli(['show', 'logs/lock.json'], { cwd: folder })).status).toBe(0)
    expect((await runValidate(logFile('bare.jsonl', ...wrong), '--model', './lock.ts')).status).toBe(1)
  })

  it.each([
    [['none.jsonl'], 'error: none.jsonl: file not found; give the path of a log\n'],
    [['.'], /^error: \.: cannot read the file \(.*\); give the path of a log\n$/],
    [[logFile('nameless.jsonl', commit)], 'error: nameless.jsonl: the log has no header that names a model; specify one with --model\n'],
    [
      [logFile('unknown.jsonl', header, { action: 'comit' })],
      'error: unknown.jsonl:2: model two-phase-commit: unknown action "comit"; did you mean "commit"?\n',
    ],
    [
      [logFile('high.jsonl', header, { action: 'prepare', args: [2] })],
      'error: high.jsonl:2: args[0] of prepare is 2, but the model has 0, 1; correct the log, or change the constants\n',
    ],
    [
      [partial, '--hidden', 'comit'],
      'error: partial.jsonl: hidden: model two-phase-commit: unknown action "comit"; did you mean "commit"?\n',
    ],
    [[partial, '--model', 'two-phase'], /^error: unknown model "two-phase"/],
    [[partial, '--set', 'rms=2'], /^error: .*rms/],
    [[partial, '--out', 'none/trace.json'], /^error: --out none\/trace\.json: folder none not found; create it first\n$/],
    [[partial, '--max-hidden', '-1'], /max-hidden/],
  ])('rejects %j with a one-line error', async (argv, message) => {
    const { status, stdout, stderr } = await runValidate(...argv)
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' })
    expect(stderr).toMatch(message)
    expect(stderr.trim().split('\n')).toHaveLength(1)
  })
})

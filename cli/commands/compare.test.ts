import { expect, it } from 'vitest'
import type { TableDocument } from '../../reports/html/document.ts'
import { runCli } from '../testing/io.ts'

it('prints the guarantees of systems side by side, with commands that reproduce the violations', async () => {
  const { status, stdout } = await runCli(['compare', 'redis', 'postgresql'])
  expect(status).toBe(0)
  expect(stdout).toMatch(/^ +Redis \(CP\) +PostgreSQL with a standby\nnode fails +last +kept\n/)
  expect(stdout).toContain('\nRedis (CP): control serial, storage flushed, ')
  expect(stdout).toMatch(/\n +other settings: .*Redis with\s+Sentinel;/s)
  const command = /node fails: last\n +counterpoint (.+)/.exec(stdout)?.[1] ?? ''
  const shown = await runCli(command.split(' '))
  expect(shown.status).toBe(1)
  expect(shown.stdout).toContain('no acknowledged write is lost')
})

it('prints commands that reproduce the witnesses', async () => {
  const { stdout } = await runCli(['compare', 'postgresql'])
  const commands = [...stdout.matchAll(/^ +counterpoint (check .+ --witness (\w+))$/gm)]
  expect(commands).toHaveLength(2)
  for (const [, command = '', name = ''] of commands) {
    const shown = await runCli(command.split(' '))
    expect(shown).toMatchObject({ status: 0, stderr: '' })
    expect(shown.stdout).toContain(`\n  ${name} is witnessed\n`)
    expect(shown.stdout).toContain('\npartial counts: the search stopped at the witness\n')
  }
})

it('rejects an unknown system with a suggestion or the list of systems', async () => {
  const { status, stderr } = await runCli(['compare', 'redsi'])
  expect([status, stderr]).toEqual([2, 'error: unknown system "redsi"; did you mean "Redis"?\n'])
  const { stderr: all } = await runCli(['compare', 'xyzzy'])
  expect(all).toMatch(/^error: unknown system "xyzzy"; the systems are Redis; MongoDB; .*; DynamoDB, consistent reads\n$/)
})

it('writes an HTML page that links each cell to its trace, if it has one', async () => {
  const { status, stdout, stderr } = await runCli(['compare', 'memcached', '--html', '-'])
  expect(status).toBe(0)
  expect(stderr).toMatch(/^ +Memcached\nnode fails +lost\n/)
  const [, data = '{}'] = /<script type="application\/json"[^>]*>(.*?)<\/script>/s.exec(stdout) ?? []
  const { about, cells, reports } = JSON.parse(data) as TableDocument
  expect(about).toBe('What clients get from Memcached')
  const shown = cells.map(({ column, word, report }) => [column, word, reports[report ?? -1]?.header.opening?.headline])
  expect(shown.slice(0, 3)).toEqual([
    ['node fails', 'lost', 'acknowledged write 1 is lost'],
    ['power fails', 'lost', 'acknowledged write 1 is lost'],
    ['reads', 'fresh', undefined],
  ])
  expect(reports[0]?.header.command).toMatch(/^counterpoint check stores .*--set fault=crash --property durable$/)
})

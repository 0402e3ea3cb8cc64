import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

const tickets = `
import { cell, defineModel } from 'counterpoint'

export default defineModel({
  name: 'tickets',
  about: 'Customers draw tickets, and nobody serves them',
  state: () => ({ drawn: cell(0), served: cell(0) }),
  actions: (on) => ({ draw: on.action({ fair: 'weak', then: (s) => { s.drawn += 1 } }) }),
  properties: (on) => ({ served: on.eventually('a customer is served', (s) => s.served > 0) }),
  boundary: (s) => s.drawn <= 2,
  tables: {
    service: { about: '', rows: { all: {} }, columns: { served: { property: 'served' } }, expect: { all: ['holds'] } },
  },
})
`

describe('liveness properties in the CLI', () => {
  let folder = ''
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'counterpoint-liveness-'))
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  it('lists each property with its kind', async () => {
    const { stdout } = await runCli(['list', '--json'])
    const { models } = JSON.parse(stdout) as { models: { name: string; properties: { name: string; kind: string }[] }[] }
    const ring = models.find(({ name }) => name === 'token-ring')
    expect(ring?.properties.map(({ kind }) => kind)).toEqual(['always', 'sometimes', 'leadsTo', 'leadsTo', 'leadsTo', 'alwaysEventually'])
  })

  it('finds a lasso, saves it and replays it', async () => {
    const checked = await runCli(['check', 'token-ring', '--bug', 'token-kept', '--property', 'node0GetsIn', '--out', 'lasso.json'], {
      cwd: folder,
    })
    expect(checked).toMatchObject({ status: 1, stderr: '' })
    expect(checked.stdout.replaceAll(/\s+/g, ' ')).toMatch(
      /triggered after step 2, never satisfied afterwards.* violated 2 steps, then 3 steps repeated forever/,
    )
    expect(checked.stdout).toContain('╰⟲ back to the state after step 2, forever')
    const replayed = await runCli(['replay', 'lasso.json'], { cwd: folder })
    expect(replayed).toMatchObject({ status: 1, stderr: '' })
    expect(replayed.stdout).toContain(
      '5 steps of model token-ring replayed, with the steps after step 2 repeated forever\n✗ node0GetsIn is still violated',
    )
    const { stdout } = await runCli(['replay', 'lasso.json', '--json'], { cwd: folder })
    expect(JSON.parse(stdout)).toMatchObject({ kind: 'leadsTo', verdict: 'violated', steps: 5, loop: 2, refused: null })
  })

  it('ignores fairness with --no-fairness, and includes the flag in the reproduce command', async () => {
    const { status, stdout } = await runCli(['check', 'peterson', '--no-fairness', '--property', 'process1GetsIn'])
    expect(status).toBe(1)
    expect(stdout).toContain('fairness   ignored')
    expect(stdout).toContain('   ⟲  then stutters forever')
    expect(stdout).toContain('\nreproduce: counterpoint check peterson --property process1GetsIn --no-fairness\n')
    expect((await runCli(['check', 'peterson', '--property', 'process1GetsIn'])).status).toBe(0)
  })

  it('is inconclusive and names the action when an execution leaves the boundary, also in a table', async () => {
    writeFileSync(join(folder, 'tickets.ts'), tickets)
    const { status, stdout } = await runCli(['check', 'tickets.ts'], { cwd: folder })
    expect(status).toBe(3)
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('leaves the boundary in step 3, by draw, and the states outside are not explored')
    const table = await runCli(['check', 'tickets.ts', '--table'], { cwd: folder })
    expect(table.status).toBe(3)
    expect(table.stdout.replaceAll(/\s+/g, ' ')).toContain('by draw, and the states outside are not explored: all (served)')
  })

  it('is inconclusive when random walks find no violation', async () => {
    const { status, stdout } = await runCli([
      'check',
      'peterson',
      '--strategy',
      'pct',
      '--walks',
      '20',
      '--property',
      'process1GetsIn',
      '--json',
    ])
    expect(status).toBe(3)
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'inconclusive', properties: { process1GetsIn: { verdict: 'inconclusive' } } })
  })
})

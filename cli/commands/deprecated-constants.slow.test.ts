import { expect, it } from 'vitest'
import type { Io } from '../io.ts'
import { runCheckTask } from '../jobs/outcome.ts'
import { runCli } from '../testing/io.ts'

const former = ['check', 'transactions', '--set', 'control=snapshot-first-committer-wins', '--set', 'judge=serializable']

it('prints only the current name of a constant that was set by its former one', async () => {
  const { status, stdout } = await runCli(former)
  expect(status).toBe(1)
  expect(stdout).toContain('--set check=serializable')
  expect(stdout).not.toContain('judge')
})

it('sweeps over former values, and has both names in JSON', async () => {
  const { stdout } = await runCli(['check', 'transactions', '--sweep', 'judge=promise,costs', '--json'])
  expect(JSON.parse(stdout).checks).toMatchObject([
    { constants: { check: 'own-level', judge: 'promise' } },
    { constants: { check: 'costs', judge: 'costs' } },
  ])
})

it('lists former names only in JSON', async () => {
  expect((await runCli(['list', 'stores'])).stdout).not.toContain('isApart')
  const [{ constants, bugs }] = JSON.parse((await runCli(['list', 'stores', '--json'])).stdout).models
  expect(constants).toContainEqual(expect.objectContaining({ name: 'clients', default: 'w r r', renamedTo: 'workload' }))
  expect(bugs[0].constants).toMatchObject({ clients: 'w', workload: 'write' })
})

it('keeps former names in a result that a worker thread posts', async () => {
  const outcome = await runCheckTask({ request: { model: 'transactions' } }, { cwd: '.', stderr: {} } as Io)
  expect(structuredClone(outcome)).toMatchObject({ result: { constants: { check: 'own-level', judge: 'promise' } } })
})

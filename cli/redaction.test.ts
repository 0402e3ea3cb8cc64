import { expect, it } from 'vitest'
import { runCli } from './testing/io.ts'

const url = 'redis://ada:s3cret@queue.example'

it.each([[['raft', `--queu=${url}`]], [['raft', `--time=${url}`]], [[url]]])('the error for check %j has no password', async (args) => {
  const { stderr } = await runCli(['check', ...args])
  expect(stderr).toContain('redis://ada@queue.example')
  expect(stderr).not.toContain('s3cret')
})

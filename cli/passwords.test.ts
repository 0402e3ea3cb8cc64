import { expect, it } from 'vitest'
import { withoutPassword } from './passwords.ts'
import { runCli } from './testing/io.ts'

it('an address loses its password, and nothing else', () => {
  expect(withoutPassword('postgres://ada:s3cr:et@db.example:5432/shop')).toBe('postgres://ada@db.example:5432/shop')
  expect(withoutPassword('http://127.0.0.1:2379')).toBe('http://127.0.0.1:2379')
  expect(withoutPassword('postgres://ada@db.example/shop')).toBe('postgres://ada@db.example/shop')
})

const url = 'redis://ada:s3cret@queue.example'

it.each([[['raft', `--queu=${url}`]], [['raft', `--time=${url}`]], [[url]]])('the error for check %j has no password', async (args) => {
  const { stderr } = await runCli(['check', ...args])
  expect(stderr).toContain('redis://ada@queue.example')
  expect(stderr).not.toContain('s3cret')
})

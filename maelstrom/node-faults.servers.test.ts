/** Tests with programs that exit or violate the protocol. */
import { afterAll, describe, expect, it } from 'vitest'
import { isUserError } from '../checker/index.ts'
import { runMaelstrom } from './maelstrom.ts'
import { Programs } from './testing/node-programs.ts'

const programs = new Programs()
afterAll(() => programs.remove())

describe('a node that', () => {
  it.each([
    ['exits', `process.exit(3)`, 'ended', /^n\d exited with status 3$/],
    ['throws', `throw new TypeError('no such thing')`, 'ended', /^n\d exited with status 1: TypeError: no such thing$/],
    ['writes invalid JSON', `console.log('got it')`, 'not-json', /^n\d sent invalid JSON: got it$/],
    [
      'writes an incomplete message',
      `console.log('{"src":"n1"}')`,
      'not-a-message',
      /^n\d sent a message with an invalid dest: {"src":"n1"}$/,
    ],
    [
      'uses an unknown sender',
      `console.log(JSON.stringify({ src: 'n9', dest: 'n1', body: { type: 'a' } }))`,
      'unknown-sender',
      /^n\d sent a message with the unknown src n9: /,
    ],
    [
      'writes to an unknown receiver',
      `node.send('n9', { type: 'a' })`,
      'unknown-receiver',
      /^n\d sent a message to n9, which does not exist: /,
    ],
    [
      'replies to a request that was never sent',
      `node.send('c1', { type: 'echo_ok', echo: '', in_reply_to: 77 })`,
      'unasked',
      /^n\d replied to message 77 from c1, which c1 never sent: /,
    ],
    [
      'sends a malformed reply',
      `return { type: 'echo_ok' }`,
      'bad-answer',
      /^n\d sent an invalid reply to echo: echo_ok has no echo: {"type":"echo_ok","in_reply_to":1}$/,
    ],
  ] as const)('%s is reported in one line, with a minimal schedule', async (_, act, kind, line) => {
    const bin = programs.node(`node.on('echo', () => { ${act} })`)
    const result = await runMaelstrom({ bin, workload: 'echo', ops: 2, nodes: 2 })
    expect([result.verdict, result.run?.wrong]).toEqual(['violated', kind])
    expect(result.reason).toMatch(line)
    expect(result.document?.steps.map((step) => step.do)).toEqual(['invoke'])
  })

  it.each([
    ['cannot be loaded', 'oh no(', /^--bin .*: n0 exited with status 1: SyntaxError: /],
    ['does not reply to init', 'setInterval(() => {}, 1000)', /^--bin .*: n0 did not reply to init$/],
  ])('%s causes a user error', async (_, source, message) => {
    const bin = programs.file('.mjs', `${source}\nprocess.stdin.resume()`)
    const error: unknown = await runMaelstrom({ bin, workload: 'echo' }).catch((thrown: unknown) => thrown)
    expect(isUserError(error) && error.message).toMatch(message)
  })
})

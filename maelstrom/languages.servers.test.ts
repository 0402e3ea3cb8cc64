/** Tests with typical Ruby and Python nodes, which have their own threads, clocks and polling loops. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { findProgram } from '../io/programs.ts'
import { runMaelstrom } from './maelstrom.ts'
import { Programs } from './testing/node-programs.ts'

const programs = new Programs()
afterAll(() => {
  programs.remove()
  vi.unstubAllEnvs()
})

const skipped = (name: string): string => (findProgram(name) === null ? ` (skipped: install Debian's package ${name})` : '')

const verdictOf = async (bin: string, schedules = 4): Promise<string> => {
  const { verdict, reason, clock } = await runMaelstrom({ bin, workload: 'lin-kv', schedules, ops: 16, shrinkRuns: 0 })
  return `${clock} clock, ${verdict}: ${reason}`
}
const holds = 'real clock, holds: no violation in 4 schedules'

describe.skipIf(skipped('ruby') !== '')(`a node in Ruby${skipped('ruby')}`, () => {
  /** @param answer a Ruby expression for the reply. It can use `key`, `body`, and `ask`, which calls the lin-kv service. */
  const node = (answer: string): string =>
    programs.file(
      '.rb',
      `#!/usr/bin/env ruby
require 'json'
$lock, $waiting, $last, $known = Mutex.new, {}, 0, {}
def say(dest, body) = $lock.synchronize { puts JSON.dump(src: $me, dest: dest, body: body); STDOUT.flush }
def ask(body)
  queue = Queue.new
  id = $lock.synchronize { $last += 1 }
  $waiting[id] = queue
  say('lin-kv', body.merge('msg_id' => id))
  queue.pop.reject { |name| ['msg_id', 'in_reply_to'].include? name }
end
while line = STDIN.gets
  message = JSON.parse(line)
  Thread.new(message['src'], message['body']) do |src, body|
    if queue = $waiting.delete(body['in_reply_to'])
      queue << body
      next
    end
    $me = body['node_id'] if body['type'] == 'init'
    key = body['key']
    answer = body['type'] == 'init' ? { 'type' => 'init_ok' } : ${answer}
    say(src, answer.merge('in_reply_to' => body['msg_id']))
  end
end
`,
    )

  it('holds if it forwards requests to lin-kv, with one thread per message', async () => {
    expect(await verdictOf(node('ask(body)'))).toBe(holds)
  })

  it('is violated if it caches reads', async () => {
    const answer = `(body['type'] == 'read' && $known[key]) || ask(body).tap { |said| $known[key] = said if said['type'] == 'read_ok' }`
    expect(await verdictOf(node(answer), 20)).toMatch(/^real clock, violated: key \d: stale read: process c\d read /)
  })
})

describe.skipIf(skipped('python3') !== '')(`a node in Python${skipped('python3')}`, () => {
  /** @param isLeader a Python expression that is true if the node should handle requests itself */
  const node = (isLeader: string): string =>
    programs.file(
      '.py',
      `#!/usr/bin/env python3
import json, select, sys, time

me, known, start = None, {}, time.time()

def say(message):
    json.dump(message, sys.stdout)
    print(flush=True)

def answer(body):
    key, kind = body['key'], body['type']
    if kind == 'write':
        known[key] = body['value']
    elif key not in known:
        return {'type': 'error', 'code': 20}
    elif kind == 'read':
        return {'type': 'read_ok', 'value': known[key]}
    elif known[key] != body['from']:
        return {'type': 'error', 'code': 22}
    else:
        known[key] = body['to']
    return {'type': kind + '_ok'}

while True:
    if not select.select([sys.stdin], [], [], 0.001)[0]:
        continue
    message = json.loads(sys.stdin.readline())
    body = message['body']
    if body['type'] == 'init':
        me = body['node_id']
        reply = {'type': 'init_ok'}
    elif time.time() - start < 0.5:
        reply = {'type': 'error', 'code': 11, 'text': 'no leader'}
    elif ${isLeader}:
        reply = answer(body)
    else:
        say({**message, 'dest': 'n0'})
        continue
    say({'src': me, 'dest': message['src'], 'body': {**reply, 'in_reply_to': body['msg_id']}})
`,
    )

  it('holds if it refuses requests until there is a leader, and then forwards them', async () => {
    expect(await verdictOf(node(`me == 'n0'`))).toBe(holds)
  })

  it('is violated if every node acts as the leader', async () => {
    expect(await verdictOf(node('True'), 20)).toMatch(/^real clock, violated: key \d: /)
  })
  it("sleeps in a non-blocking select, and still loads the user's sitecustomize", async () => {
    const own = mkdtempSync(join(programs.folder, 'own-'))
    writeFileSync(join(own, 'sitecustomize.py'), 'own = True\n')
    vi.stubEnv('PYTHONPATH', own)
    const bin = programs.file(
      '.py',
      `#!/usr/bin/env python3
import json, resource, select, sitecustomize, sys

assert sitecustomize.own
slept = lambda: resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
before = slept()
for _ in range(100):
    select.select([], [], [], 0)
assert slept() - before >= 100
for line in sys.stdin:
    message = json.loads(line)
    body = message['body']
    reply = {**body, 'type': body['type'] + '_ok', 'in_reply_to': body['msg_id']}
    print(json.dumps({'src': message['dest'], 'dest': message['src'], 'body': reply}), flush=True)
`,
    )
    const { verdict, reason } = await runMaelstrom({ bin, workload: 'echo', schedules: 1 })
    expect(`${verdict}: ${reason}`).toBe('holds: no violation in 1 schedule')
  })
})

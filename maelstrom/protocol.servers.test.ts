/** Tests that everything the Maelstrom protocol permits is accepted, and that everything it forbids is reported. */
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { type MaelstromOptions, maelstromWorkloads, replayMaelstrom, runMaelstrom } from './maelstrom.ts'
import { Programs } from './testing/node-programs.ts'

const programs = new Programs()
afterAll(() => programs.remove())

const run = async (bin: string, workload: string, more: Partial<MaelstromOptions> = {}) => {
  const { verdict, reason } = await runMaelstrom({ bin, workload, ops: 8, schedules: 1, shrinkRuns: 0, ...more })
  return `${verdict}: ${reason}`
}
const holds = 'holds: no violation in 1 schedule'

/**
 * Writes a program that formats its own JSON. `source` defines `answer`, which returns a reply body without its closing brace, or undefined
 * for the default: acknowledge `init` and ignore other messages.
 */
const raw = (source: string): string =>
  programs.file(
    '.mjs',
    `import { createInterface } from 'node:readline'
let me, all
const say = (dest, text) => console.log('{"src":"' + me + '","dest":"' + dest + '","body":' + text + '}')
createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line)
  if (body.type === 'init') [me, all] = [body.node_id, body.node_ids]
  const text = answer(body, src, line) ?? (body.type === 'init' ? '{"type":"init_ok"' : null)
  if (text !== null) say(src, text + ',"in_reply_to":' + body.msg_id + '}')
})
${source}`,
  )

it('node IDs start at n0', async () => {
  const bin = raw(`const answer = ({ type, echo }) => {
    if (all.join() !== 'n0,n1,n2' || !all.includes(me)) throw new Error(all.join())
    return type === 'echo' ? '{"type":"echo_ok","echo":' + JSON.stringify(echo) : undefined
  }`)
  expect(await run(bin, 'echo')).toBe(holds)
})

describe('the file system of nodes', () => {
  const folder = join(programs.folder, 'project')
  const contents = (): unknown => readdirSync(folder, { recursive: true }).sort()
  beforeAll(() => {
    for (const name of ['data', 'nodes', 'library', 'data/more']) mkdirSync(join(folder, name), { recursive: true })
    writeFileSync(join(folder, 'data', 'more', 'log'), 'of the user')
    writeFileSync(join(folder, 'library', 'echo.mjs'), `export const answer = ({ echo }) => ({ type: 'echo_ok', echo })`)
  })

  it.each(['.', 'nodes', 'data'])("is reset between schedules and leaves the user's files unchanged, when run in %s", async (current) => {
    const source = programs.node(`
      import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
      import { homedir } from 'node:os'
      import { join } from 'node:path'
      import { answer } from '../library/echo.mjs'
      const state = String(process.pid)
      const log = ['data/more/log', 'more/log'].find(existsSync)
      if (log !== undefined && readFileSync(log, 'utf8') !== 'of the user') throw new Error(log + ' is changed')
      node.on('echo', (body) => {
        for (const place of ['.', import.meta.dirname, homedir()]) {
          const file = join(place, 'counterpoint-test-' + node.id)
          if (existsSync(file) && readFileSync(file, 'utf8') !== state) throw new Error(file + ' is there')
          writeFileSync(file, state)
        }
        if (log !== undefined) appendFileSync(log, 'and of ' + node.id)
        return answer(body)
      })`)
    const bin = join(folder, 'nodes', 'node.mjs')
    renameSync(source, bin)
    const before = contents()
    expect(await run(bin, 'echo', { folder: join(folder, current), schedules: 2 })).toBe('holds: no violation in 2 schedules')
    expect(contents()).toEqual(before)
    expect(readFileSync(join(folder, 'data', 'more', 'log'), 'utf8')).toBe('of the user')
  })

  it('keeps a CommonJS program working when the temporary directory is inside an ES module package', async () => {
    const [source, temporary] = [join(folder, 'commonjs'), join(folder, 'temporary')]
    for (const one of [source, temporary]) mkdirSync(one)
    writeFileSync(join(temporary, 'package.json'), '{ "type": "module" }')
    writeFileSync(
      join(source, 'node.js'),
      `require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
        const { src, dest, body: { type, echo, msg_id } } = JSON.parse(line)
        console.log(JSON.stringify({ src: dest, dest: src, body: { type: type + '_ok', echo, in_reply_to: msg_id } }))
      })`,
    )
    vi.stubEnv('TMPDIR', temporary)
    expect(await run('node.js', 'echo', { folder: source })).toBe(holds)
    vi.unstubAllEnvs()
  })

  it('includes a script that is passed to an interpreter, even from outside the working directory', async () => {
    const bin = programs.node(`node.on('echo', ({ echo }) => ({ type: 'echo_ok', echo }))`)
    for (const file of [`../../${basename(bin)}`, bin])
      expect(await run('node', 'echo', { folder: join(folder, 'data'), args: [file], clock: 'virtual' })).toBe(holds)
  })
})

describe('messages between nodes', () => {
  it.each([
    ['a body without a type', `{"rumour":[1]}`],
    ['a type that is not a string', `{"type":7,"msg_id":"a"}`],
    ['an in_reply_to that matches no request', `{"type":"heard","in_reply_to":99}`],
    ['an empty body', `{}`],
  ])('may contain %s', async (_, text) => {
    const bin = raw(`const answer = ({ type, echo }, src) => {
      if (type !== 'echo') return undefined
      for (const one of all) if (one !== me) say(one, ${JSON.stringify(text)})
      return '{"type":"echo_ok","echo":' + JSON.stringify(echo)
    }`)
    expect(await run(bin, 'echo')).toBe(holds)
  })

  it("never arrive before the receiver's init", async () => {
    const bin = raw(`const answer = ({ type, echo }) => {
      if (type === 'init') for (const one of all) if (one !== me) say(one, '{"type":"hello"}')
      if (me === undefined) process.exit(1)
      return type === 'echo' ? '{"type":"echo_ok","echo":' + JSON.stringify(echo) : undefined
    }`)
    expect(await run(bin, 'echo')).toBe(holds)
  })
})

describe('a forwarded request', () => {
  /** Writes a program in which n0 answers requests, and every other node runs `act` on them. */
  const passing = (act: string): string =>
    programs.node(`
      const answer = (dest, { echo, msg_id }) => node.send(dest, { type: 'echo_ok', echo, in_reply_to: msg_id })
      node.on('tell', ({ client, request }) => answer(client, request))
      node.on('echo', (body, src) => {
        if (node.id === 'n0') answer(src, body)
        else ${act}
        return new Promise(() => {})
      })`)

  it.each([
    ['may be answered by another node', `node.send('n0', { type: 'tell', client: src, request: body })`],
    ['may keep the name of the client', `console.log(JSON.stringify({ src, dest: 'n0', body }))`],
  ])('%s', async (_, act) => {
    const { verdict, reason, operations } = await runMaelstrom({
      bin: passing(act),
      workload: 'echo',
      ops: 8,
      schedules: 1,
      strategy: 'random',
      partitions: 0,
    })
    expect([verdict, reason, operations]).toEqual(['holds', 'no violation in 1 schedule', 8])
  })

  it("is answered by a service if it has the client's name as its sender", async () => {
    const bin = programs.node(`
      for (const type of ['read', 'write', 'cas'])
        node.on(type, (body, src) => {
          console.log(JSON.stringify({ src, dest: 'lin-kv', body }))
          return new Promise(() => {})
        })`)
    expect(await run(bin, 'lin-kv')).toBe(holds)
  })

  it("is ignored by a service if it has another service's name as its sender", async () => {
    const bin = programs.node(`
      node.on('echo', ({ echo }) => {
        console.log(JSON.stringify({ src: 'seq-kv', dest: 'lin-kv', body: { type: 'read', key: 1, msg_id: 1 } }))
        return { type: 'echo_ok', echo }
      })`)
    expect(await run(bin, 'echo')).toBe(holds)
  })
})

describe('integers beyond 2^53', () => {
  it('are compared exactly as unique IDs', async () => {
    const ids = (step: string): string =>
      raw(`let last = 9007199254740993n * 1024n
      const answer = ({ type }) => {
        last += ${step}
        return type === 'generate' ? '{"type":"generate_ok","id":' + (last * 8n + BigInt(me.slice(1))) : undefined
      }`)
    expect(await run(ids('1n'), 'unique-ids')).toBe(holds)
    expect(await run(ids('0n'), 'unique-ids', { nodes: 1 })).toMatch(
      /^violated: the identifier 73786976294838214656 was given to c1 and again to c1$/,
    )
  })

  it('keep their precision in messages to and from services', async () => {
    const bin = raw(`const asked = new Map()
    const answer = ({ type, msg_id, echo }, src, line) => {
      if (type === 'echo') {
        asked.set('36893488147419103233', [src, msg_id, echo])
        say('lin-kv', '{"type":"write","msg_id":1,"key":"k","value":18446744073709551617}')
      }
      if (type === 'write_ok') say('lin-kv', '{"type":"read","msg_id":36893488147419103233,"key":"k"}')
      if (type === 'read_ok') {
        if (!line.includes(':18446744073709551617') || !line.includes(':36893488147419103233')) throw new Error(line)
        const [client, request, text] = asked.get('36893488147419103233')
        say(client, '{"type":"echo_ok","msg_id":36893488147419103235,"echo":' + JSON.stringify(text) + ',"in_reply_to":' + request + '}')
      }
      return type === 'init' ? undefined : null
    }`)
    expect(await run(bin, 'echo', { nodes: 1 })).toBe(holds)
  })

  it('work as log offsets', async () => {
    const bin = raw(`const log = []
    const first = 9007199254740993n
    const answer = ({ type, key, msg }, _, line) => {
      if (type === 'send') return '{"type":"send_ok","offset":' + (first + BigInt(log.push([key, msg]) - 1))
      if (type === 'poll') return '{"type":"poll_ok","msgs":{' + ['k1', 'k2'].map((one) => {
        const start = BigInt(new RegExp('"' + one + '":(\\\\d+)').exec(line)[1])
        const found = log.flatMap(([k, m], i) => k === one && first + BigInt(i) >= start ? ['[' + (first + BigInt(i)) + ',' + m + ']'] : [])
        return '"' + one + '":' + (found.length === 0 ? null : '[' + found + ']')
      }) + '}'
      return type === 'commit_offsets' ? '{"type":"commit_offsets_ok"' : type === 'init' ? undefined : '{"type":"list_committed_offsets_ok","offsets":{}'
    }`)
    expect(await run(bin, 'kafka', { nodes: 1, clients: 2, ops: 16 })).toBe(holds)
  })
})

describe('an empty map', () => {
  it('may be null in kafka, as may an empty list, but a null that hides a message is a violation', async () => {
    const log = (isForgetful: boolean): string =>
      programs.node(`
        const logs = {}, committed = {}
        const filled = (map) => Object.keys(map).length === 0 ? null : map
        node.on('send', ({ key, msg }) => ({ type: 'send_ok', offset: (logs[key] ??= []).push(msg) - 1 }))
        node.on('poll', ({ offsets }) => {
          const found = Object.keys(logs).map((key) => [key, logs[key].map((msg, i) => [i, msg]).slice(offsets[key] + ${isForgetful ? 1 : 0})])
          return { type: 'poll_ok', msgs: filled(Object.fromEntries(found.map(([key, list]) => [key, list.length === 0 ? null : list]))) }
        })
        node.on('commit_offsets', ({ offsets }) => { Object.assign(committed, offsets); return { type: 'commit_offsets_ok' } })
        node.on('list_committed_offsets', () => ({ type: 'list_committed_offsets_ok', offsets: filled(committed) }))`)
    expect(await run(log(false), 'kafka', { nodes: 1, ops: 16 })).toBe(holds)
    expect(await run(log(true), 'kafka', { nodes: 1, ops: 16 })).toMatch(
      /^violated: lost write: process c\d sent \d+ at offset 0 of k\d, but it was never polled/,
    )
  })
})

describe('an empty list', () => {
  it.each([
    ['broadcast', 'messages'],
    ['g-set', 'value'],
  ])('may be null in %s, but a null that hides an element is a violation', async (workload, name) => {
    const set = (isForgetful: boolean): string =>
      programs.node(`
        const all = new Set()
        const add = ({ message, element }) => { for (const one of [node.id, ...node.others]) node.send(one, { type: 'know', it: message ?? element }) }
        node.on('topology', () => ({ type: 'topology_ok' }))
        node.on('know', ({ it }) => { all.add(it) })
        node.on('add', (body) => { add(body); return { type: 'add_ok' } })
        node.on('broadcast', (body) => { add(body); return { type: 'broadcast_ok' } })
        node.on('read', () => ({ type: 'read_ok', ${name}: all.size === 0 || ${isForgetful} ? null : [...all] }))`)
    expect(await run(set(false), workload, { partitions: 0 })).toBe(holds)
    expect(await run(set(true), workload, { partitions: 0 })).toMatch(/^violated: n0: lost element: \d+ was added by process c\d/)
  })
})

describe('weakly consistent services', () => {
  /** Writes a counter in which each node stores its own sum in the service, and a read adds up all the sums. */
  const counter = (service: string, refresh: string): string =>
    programs.node(`
      let sum = 0, turn = 0
      const load = async (key) => (await node.ask('${service}', { type: 'read', key })).value ?? 0
      node.on('add', async ({ delta }) => {
        sum += delta
        await node.ask('${service}', { type: 'write', key: node.id, value: sum })
        return { type: 'add_ok' }
      })
      node.on('read', async () => {
        ${refresh}
        let value = 0
        for (const one of [node.id, ...node.others]) value += await load(one)
        return { type: 'read_ok', value }
      })`)

  it.each(['seq-kv', 'lww-kv'])('can return stale values to final reads: %s', async (service) => {
    expect(await run(counter(service, ''), 'g-counter', { schedules: 20, ops: 20 })).toMatch(
      /^violated: the read at event \d+ by process c\d/,
    )
  })

  it('are up to date for a node that has just written a new value', async () => {
    const bin = counter('seq-kv', `await node.ask('seq-kv', { type: 'write', key: 'turn ' + node.id, value: ++turn })`)
    expect(await run(bin, 'g-counter', { schedules: 2, ops: 20 })).toBe('holds: no violation in 2 schedules')
  })

  // This uses only seq-kv. On lww-kv, a write to a replica with a lagging clock can permanently lose to an older write.
  it('become up to date for a node that reads periodically', async () => {
    const bin = programs.node(`
      let sum = 0
      const known = {}
      node.on('add', async ({ delta }) => {
        sum += delta
        await node.ask('seq-kv', { type: 'write', key: node.id, value: sum })
        return { type: 'add_ok' }
      })
      node.on('read', () => ({ type: 'read_ok', value: sum + Object.values(known).reduce((a, b) => a + b, 0) }))
      setInterval(async () => {
        for (const one of node.others) known[one] = Math.max(known[one] ?? 0, (await node.ask('seq-kv', { type: 'read', key: one })).value ?? 0)
      }, 700)`)
    expect(await run(bin, 'g-counter', { schedules: 2, ops: 20 })).toBe('holds: no violation in 2 schedules')
  })
})

describe('a malformed reply', () => {
  it.each([
    ['echo', `{ type: 'echo_ok' }`, 'echo_ok has no echo'],
    ['unique-ids', `{ type: 'generate_ok' }`, 'generate_ok has no id'],
    ['broadcast', `type === 'read' ? { type: 'read_ok' } : { type: type + '_ok' }`, 'read_ok has no messages'],
    ['g-set', `type === 'read' ? { type: 'read_ok' } : { type: type + '_ok' }`, 'read_ok has no value'],
    ['g-counter', `type === 'read' ? { type: 'read_ok' } : { type: type + '_ok' }`, 'read_ok has no value'],
    ['pn-counter', `type === 'read' ? { type: 'read_ok', value: null } : { type: type + '_ok' }`, 'expected an integer, found null'],
    ['kafka', `{ type: type + '_ok' }`, 'send_ok has no offset'],
    ['lin-kv', `{ type: type + '_ok' }`, 'read_ok has no value'],
    ['txn-list-append', `{ type: 'txn_ok' }`, 'txn_ok has no txn'],
    ['txn-rw-register', `{ type: 'txn_ok' }`, 'txn_ok has no txn'],
    ['echo', `{ type: 'error', text: 'no' }`, 'error has no code'],
    ['echo', `{ type: 'error', code: 'busy' }`, 'expected a numeric error code, found'],
  ])('in %s is reported with the missing or invalid field: %s', async (workload, answer, message) => {
    const bin = programs.node(`
      for (const type of ['topology', 'echo', 'generate', 'broadcast', 'add', 'send', 'poll', 'commit_offsets', 'list_committed_offsets', 'read', 'write', 'cas', 'txn'])
        node.on(type, () => type === 'topology' ? { type: 'topology_ok' } : (${answer}))`)
    const found = await run(bin, workload, { nodes: 1 })
    expect(found).toMatch(/^violated: n\d sent an invalid reply to [\w-]+: /)
    expect(found).toContain(message)
  })

  it('without in_reply_to is reported', async () => {
    const bin = programs.node(`node.on('echo', (_, src) => { node.send(src, { type: 'echo_ok', echo: '' }) })`)
    expect(await run(bin, 'echo')).toMatch(/^violated: n\d sent a message with an invalid body.in_reply_to: /)
  })
})

describe('a run in which no operation could reveal a violation', () => {
  it.each(maelstromWorkloads)('is inconclusive, as is its replay, if every %s request is refused', async (workload) => {
    const bin = raw(`const answer = ({ type }) =>
      type === 'init' ? undefined : type === 'topology' ? '{"type":"topology_ok"' : '{"type":"error","code":9223372036854775807,"text":"no"'`)
    const options = { bin, workload, nodes: 1, clients: 1, schedules: 1 }
    expect(await run(bin, workload, options)).toBe(
      'inconclusive: no operation completed; most frequent error: error 9223372036854775807, no',
    )
    const found = { kind: 'consistency', reason: '' }
    const again = await replayMaelstrom({ maelstrom: 2, ...options, args: [], clock: 'virtual', seed: 1, found, steps: [] })
    expect([again.verdict, again.operations]).toEqual(['inconclusive', 0])
  })

  it.each([
    ['lin-kv', ['write']],
    ['lin-kv', ['read']],
    ['kafka', ['commit_offsets']],
    ['g-set', ['read']],
    ['g-counter', ['read']],
  ])('is inconclusive in %s if only %s is answered', async (workload, answered) => {
    const bin = programs.node(`
      let last = 0
      for (const type of ['add', 'send', 'poll', 'commit_offsets', 'list_committed_offsets', 'read', 'write', 'cas'])
        node.on(type, () => ${JSON.stringify(answered)}.includes(type)
          ? { type: type + '_ok', offset: last++, value: ${workload === 'g-set' ? '[]' : workload === 'g-counter' ? '0' : 'null'} }
          : { type: 'error', code: 11, text: 'later' })`)
    expect(await run(bin, workload, { nodes: 1 })).toBe(
      'inconclusive: nothing was checked: no completed operation could reveal a violation; most frequent error: error 11, temporarily unavailable',
    )
  })
})

import assert from 'node:assert'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkCluster } from '../api/cluster.ts'
import { clock } from '../core/clock.ts'
import { defineSpec, growOnlySet, register } from '../properties/index.ts'
import type { Untyped } from './disk.ts'
import type { ClusterNodeContext, ClusterOptions } from './options.ts'
import { encodePlan } from './replay-string.ts'
import { checkBriefly, findFailure, observeRuns } from './testing/check.ts'
import { protocols } from './testing/protocols.ts'

/** Each call sends its value to the next node, which records what arrives. */
const relay: ClusterOptions<{ send: (value: number) => void; received: number[] }> = {
  start({ id, send, onMessage }) {
    const received: number[] = []
    onMessage((value) => received.push(value))
    return { send: (value) => send((id + 1) % 3, value), received }
  },
  calls: { send: (node, value) => node.send(value) },
}
const isAscending = (values: number[]) => values.every((value, i) => value > (values[i - 1] ?? 0))

describe('the network', () => {
  const once: typeof relay = {
    ...relay,
    eventually: { once: (nodes, history) => 2 * nodes.flatMap(({ received }) => received).length === history.length },
  }

  it.each(['drop', 'duplicate', 'partition', 'crash'] as const)('breaks exactly-once delivery with the fault %s', async (fault) => {
    expect((await findFailure({ ...once, faults: [fault] })).message).toContain('It takes 1 call and 1 fault')
  })

  it('delivers every message once under delays and pauses', async () => {
    const { messages, calls, faults } = await checkBriefly({ ...once, faults: ['delay', 'pause'] })
    expect(messages).toBe(calls['send']?.ok)
    expect(Math.min(...Object.values(faults))).toBeGreaterThan(0)
  })

  it('reorders messages unless it is FIFO', async () => {
    const ordered: typeof relay = { ...relay, always: { ordered: (nodes) => nodes.every(({ received }) => isAscending(received)) } }
    expect((await findFailure({ ...ordered, faults: [] })).message).toContain('It takes 2 calls and 0 faults')
    expect((await checkBriefly({ ...ordered, network: 'fifo', runs: 200 })).untested).toEqual([])
  })

  it('counts no network fault if there is no message to affect', async () => {
    const { faults, summary } = await observeRuns({ start: () => ({}), runs: 30 })
    expect(faults).toMatchObject({ drop: 0, duplicate: 0, delay: 0, partition: 0, pause: 0 })
    expect(summary).toContain('The nodes exchanged no message, so no protocol was tested.')
  })
})

describe('the disk', () => {
  type Disk = ClusterNodeContext['disk']
  const storing = (write: (disk: Disk, value: number) => unknown): ClusterOptions<Disk> => ({
    nodes: 1,
    start: ({ disk }) => disk,
    calls: { write: (disk, value) => void write(disk, value) },
    always: {
      atomic: ([disk]) => disk?.get('a') === disk?.get('b'),
      durable: ([disk], history) => (disk?.get('a') ?? 0) >= (history.findLast(({ type }) => type === 'ok')?.process ?? 0),
    },
  })
  const writeChain = (disk: Disk, value: number) => disk.set('a', value).set('b', value)

  it('can crash between two writes of a handler, but not within a chain', async () => {
    const error = await findFailure(storing((disk, value) => [disk.set('a', value), disk.set('b', value)]))
    expect(error.message).toMatch(/^atomic is violated.*crashes in the middle of a handler/s)
    expect((await checkBriefly({ ...storing(writeChain), runs: 200 })).untested).toEqual([])
  })

  it('loses only unsynced writes, if that is enabled', async () => {
    expect((await findFailure({ ...storing(writeChain), loseUnsyncedWrites: true })).property).toBe('durable')
    const synced = storing((disk, value) => writeChain(disk, value).sync())
    expect((await checkBriefly({ ...synced, loseUnsyncedWrites: true, runs: 200 })).untested).toEqual([])
  })

  it('copies values in and out', async () => {
    let stored: unknown
    const start = ({ disk }: ClusterNodeContext) => {
      const value = { list: [1], set: new Set([1]) }
      disk.set('key', value)
      for (const { list, set } of [value, disk.get('key'), ...disk.values(), [...disk][0]?.[1]]) set.add(list.push(2))
      stored = disk.get('key')
    }
    await observeRuns({ start })
    expect(stored).toEqual({ list: [1], set: new Set([1]) })
  })
})

describe('eventually', () => {
  it('waits for a deadline that is no timer, unless settleMs is shorter', async () => {
    const slow: ClusterOptions<number> = {
      start: () => Date.now() + 45_000,
      eventually: { due: (nodes) => nodes.every((at) => Date.now() > at) },
    }
    expect((await checkBriefly(slow)).runs).toBe(30)
    expect((await findFailure({ ...slow, settleMs: 1000 })).message).toContain('it does not hold 1,000 ms after')
  })

  it('accepts an asynchronous property only if it resolves to true', async () => {
    expect((await checkBriefly({ ...relay, eventually: { done: async () => true } })).untested).toEqual([])
    expect((await findFailure({ ...relay, eventually: { done: async () => 'not yet' } })).message).toMatch(/^done is violated: not yet/)
    expect((await findFailure({ ...relay, eventually: { done: () => new Promise(() => {}) } })).message).toContain('never settles')
  })

  it('gives an asynchronous property time to resolve if settleMs is short', async () => {
    expect((await checkBriefly({ ...relay, eventually: { done: async () => true }, settleMs: 10 })).runs).toBe(30)
  })

  it('requires every start to finish', async () => {
    expect((await findFailure({ start: () => new Promise(() => {}) })).property).toBe('starts')
  })
})

describe('a pass', () => {
  it('is the same every time, and depends on the seed', async () => {
    const [first, second, other] = await Promise.all([1, 1, 2].map((seed) => checkBriefly({ ...relay, seed })))
    expect(second).toEqual(first)
    expect(other).not.toEqual(first)
    expect(first?.summary).toMatch(/30 simulated runs.*a sample.*Faults that took effect: drop \d+.*Calls that succeeded: send \d+ of/s)
  })

  it('lists the properties that nothing exercised', async () => {
    const { untested, summary } = await checkBriefly({
      start: () => ({ leads: () => false, writes: 0 }),
      calls: { write: (node) => void node.writes++ },
      always: {
        oneLeader: (nodes, _history) => nodes.filter((node) => node.leads()).length <= 1,
        counts: (nodes) => nodes.every(({ writes }) => writes >= 0),
      },
      linearizable: register,
      accept: ['untested-property:linearizable'],
    })
    expect(untested).toEqual(['oneLeader', 'linearizable'])
    expect(summary).toContain('Held in every run of 3 nodes: counts, noFailure.')
  })

  it('follows what a property reads into private and nested state', async () => {
    class Counter {
      #count = 0
      increment = () => ++this.#count
      get count() {
        return this.#count
      }
    }
    const { untested } = await checkBriefly({
      runs: 5,
      start: () => ({ counter: new Counter(), state: { role: 'follower', term: 0 }, double: (n: number) => 2 * n }),
      calls: { bump: ({ counter, state }) => (state.term = counter.increment()) },
      always: {
        hidden: (nodes) => nodes.every(({ counter }) => counter.count >= 0),
        history: (_, history) => history.every(({ type }) => type !== 'fail'),
        nested: (nodes) => nodes.every(({ state }) => state.role !== 'leader'),
        constant: (nodes) => nodes.every((node) => node.double(1) < node.double(2)),
      },
    })
    expect(untested).toEqual(['nested', 'constant'])
  })

  it('is refused if the nodes do nothing, but not if they only use their disks', async () => {
    const idle: ClusterOptions<Pick<ClusterNodeContext, 'disk'> & { isSound: () => boolean }> = {
      runs: 5,
      start: ({ disk }) => ({ disk, isSound: () => true }),
      calls: { add: () => {} },
      always: { sound: (nodes) => nodes.every((node) => node.isSound()) },
      eventually: { late: async (nodes) => (await Promise.resolve(nodes)).every((node) => node.isSound()) },
    }
    await expect(checkBriefly({ start: idle.start })).rejects.toThrow(/nothing was tested.*there is no call or property; connect/)
    await expect(checkBriefly(idle)).rejects.toThrow(/nothing was tested.*sound was not tested.*late was not tested/)
    const { untested } = await checkBriefly({ ...idle, calls: { add: ({ disk }, value) => void disk.set('last', value) } })
    expect(untested).toEqual(['sound', 'late'])
  })

  it('limits the updates with an unknown outcome, so that every history can be decided', async () => {
    const { untested } = await checkBriefly({
      ...{ nodes: 1, faults: [], linearizable: growOnlySet },
      start: (): number[] => [],
      calls: { add: (items, value) => (items.push(value) === 1 ? null : new Promise(() => {})), read: (items) => items },
      always: { few: ([items = []]) => items.length <= 9 },
    })
    expect(untested).toEqual([])
  })

  it('is refused if a call never succeeds', async () => {
    const calls = { broken: () => Promise.reject(new TypeError('node.ad is not a function')) }
    await expect(checkBriefly({ ...relay, calls })).rejects.toThrow(/the call broken never succeeded.*TypeError: node.ad is not/)
  })

  it('is refused if runs depend on earlier ones, unless beforeRun resets that state', async () => {
    let delayMs = 0
    const start = () => setTimeout(() => {}, ++delayMs)
    await expect(checkBriefly({ start })).rejects.toThrow(/a run does not repeat.*timeout of \d+ ms.*timeout of/)
    expect((await checkBriefly({ start, beforeRun: () => (delayMs = 0), accept: ['shared-state'] })).runs).toBe(30)
  })

  it('says if busy but healthy nodes reach maxEvents', async () => {
    const start = () => setInterval(() => {}, 1)
    const { untested, summary } = await checkBriefly({ start, nodes: 1, eventually: { done: () => true }, runs: 1, maxEvents: 100 })
    expect(untested).toEqual(['done'])
    expect(summary).toContain('1 run reached maxEvents and ended without a check of eventually.')
  })

  it('has a gap if every run reaches the default maxEvents', async () => {
    const start = () => Array.from({ length: 50 }, () => setInterval(() => {}, 1))
    const check = checkBriefly({ start, nodes: 1, faults: [], eventually: { done: () => false }, runs: 1, settleMs: 3_600_000 })
    await expect(check).rejects.toThrow(/gap untested-property:done.*every run reached maxEvents/s)
  })

  it('is refused after an abort', async () => {
    const controller = new AbortController()
    await expect(checkBriefly({ ...relay, signal: controller.signal, beforeRun: () => controller.abort('late') })).rejects.toBe('late')
  })
})

describe('a violation', () => {
  it('counts a call that throws as possibly effective, unless errors says otherwise', async () => {
    const lying: ClusterOptions<{ value: number | null }> = {
      nodes: 1,
      faults: [],
      start: () => ({ value: null }),
      calls: {
        read: (node) => node.value,
        write: (node, value) => {
          node.value = value
          if (value % 2 === 0) throw new Error('refused')
        },
      },
      linearizable: register,
    }
    expect((await checkBriefly(lying)).untested).toEqual([])
    expect((await findFailure({ ...lying, errors: () => 'fail' })).message).toContain('not linearizable')
  })

  it('checks the refusals that a custom specification defines, except for failures that never reached the object', async () => {
    const bag = defineSpec({
      name: 'bag',
      initial: 0,
      operations: { put: (size) => (size < 2 ? { state: size + 1 } : { completes: 'fail' }), size: (size) => ({ returns: size }) },
      observers: ['size'],
    })
    const createOptions = (capacity: number, outage?: string): ClusterOptions<{ size: number }> => ({
      nodes: 1,
      faults: [],
      start: () => ({ size: 0 }),
      calls: {
        size: (node) => node.size,
        put: (node, value) => {
          if (outage !== undefined && value % 2 === 0) throw new Error(outage)
          if (node.size === capacity) throw new Error('full')
          node.size++
        },
      },
      errors: (error) => (String(error).includes('warming up') ? 'unsent' : 'fail'),
      linearizable: bag,
    })
    expect((await findFailure(createOptions(1))).message).toMatch(/not linearizable.*failures of put as refusals/s)
    expect((await findFailure(createOptions(2, 'too many followers'))).message).toMatch(/not linearizable/)
    for (const outage of [undefined, 'not the leader', 'NotLeaderError', 'no quorum', 'connection refused', 'warming up'])
      expect((await checkBriefly(createOptions(2, outage))).untested).toEqual([])
  })

  it('is reported for a failed assertion in a call, unless errors classifies it', async () => {
    const calls = { add: (_: unknown, value: number) => assert.equal(value, 1, 'two\nlines') }
    expect((await findFailure({ ...relay, calls })).message).toMatch(/^noFailure is violated.*AssertionError.*two\n {2}lines/)
    expect((await checkBriefly({ ...relay, calls, errors: () => 'info' })).calls['add']?.info).toBeGreaterThan(0)
  })

  it.each([
    ['an object', () => ({})],
    ['an array', () => []],
  ])('is found under clock skew in the keys that %s gains', async (_, start: () => object) => {
    const { message } = await findFailure({
      start,
      calls: { put: (node, value) => Reflect.set(node, value, true) },
      always: { few: (nodes) => nodes.every((node) => Object.keys(node).length < 2) },
      clockSkewMs: 5,
    })
    expect(message).toMatch(/^few is violated\s+It takes 2 calls/)
  })

  it('shows console output and state at their step, also in the HTML report', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'cluster-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const html = join(folder, 'reports/cluster.html')
    const { message } = await findFailure({
      start: () => ({ count: 0 }),
      calls: { bump: (node) => console.log('</script> bumped to %d', ++node.count) },
      always: { small: (nodes) => nodes.every(({ count }) => count < 2) },
      inspect: (node) => node,
      html,
    })
    expect(message).toMatch(/call bump\(\d+\)\n.*count: 1 → 2, console: \+ "<\/script> bumped to 2"/)
    expect(readFileSync(html, 'utf8')).toContain('bumped to 2')
    expect(readFileSync(html, 'utf8')).not.toContain('</script> bumped')
  })

  it('is reported for a message storm', async () => {
    const start = ({ peers, send, onMessage }: ClusterNodeContext) => {
      const flood = () => peers.map((peer) => send(peer, 'rumour'))
      onMessage(flood)
      flood()
    }
    expect((await findFailure({ start, maxEvents: 1000 })).message).toMatch(/^maxEvents is violated.*steps omitted/s)
  })

  it('is repeated by a stored replay string, after whose fix the whole search runs', async () => {
    const replay = 'c1.q4Z62tLcwMDQ2NwAl-eR_G5qYEDQ-4kpKZghYGiMCAMLpEBILkoszoArN4IpNzZEDQITkH6SQsEINRTyS0vggWCgZ4ocDEa1sbUA'
    const { message } = await findFailure({ ...protocols.logSync.create('cursor-moves-on-send'), replay })
    expect(message).toContain('31 ms  node 2 crashes, and is down for 413 ms')
    expect(await checkBriefly({ ...protocols.logSync.create(), replay })).toMatchObject({
      runs: 30,
      warnings: [expect.stringContaining('so the whole search ran')],
    })
    for (const unfit of [2, 3].map((nodes) => encodePlan({ seed: 1, nodes, latencyMs: 1, quietMs: 1, steps: [] })))
      expect((await findFailure({ ...protocols.logSync.create('cursor-moves-on-send'), replay: unfit })).message).toContain(
        'whole search ran',
      )
    await expect(checkBriefly({ ...relay, replay: replay.slice(0, -9) })).rejects.toThrow('replay is damaged or incomplete')
  })
})

it.each([
  [{ allways: {} }, 'unknown option "allways"; did you mean "always"?'],
  [{ nodes: 0 }, 'nodes must be an integer from 1 to 64, not 0'],
  [{ faults: ['drops'] }, 'unknown fault "drops"; did you mean "drop"?'],
  [{ always: () => true }, 'always must be an object of named functions'],
  [{ always: { late: async () => true } }, 'always.late returned a promise'],
  [{ always: { silent: () => {} } }, 'silent returned undefined; return true'],
  [{ calls: { add: { run: () => {}, nodes: [3] } } }, 'calls.add.nodes must list IDs from 0 to 2'],
  [{ linearizable: register }, 'no call is an operation of register'],
  [{ driver: 'true' }, 'give exactly one of programs, start, driver and maelstrom'],
])('rejects the options %o', async (options, message) => {
  await expect(checkBriefly({ ...relay, ...(options as object) })).rejects.toThrow(message)
})

describe('the default time limit', () => {
  const options = { nodes: 1, quiet: true, start: () => ({}), calls: { idle: () => {} } }

  const checkSlowly = (runMs: number, more: object = {}) => {
    let nowMs = 0
    vi.spyOn(clock, 'now').mockImplementation(() => nowMs)
    onTestFinished(() => void vi.restoreAllMocks())
    // The probe for shared state comes first, and takes no time here.
    let probeRuns = 16
    const beforeRun = () => (nowMs += probeRuns-- > 0 ? 0 : runMs)
    return checkCluster({ ...options, beforeRun, ...more }).finally(() => expect(nowMs).toBeLessThanOrEqual(50_000))
  }

  it('stops the search after 30 s, or later at 100 runs', async () => {
    expect(await checkSlowly(200)).toMatchObject({ runs: 140, warnings: [], summary: expect.stringContaining('default time limit') })
    expect(await checkSlowly(400)).toMatchObject({ runs: 100, gaps: [] })
  })

  it('leaves a gap if 50 s allow fewer, unlike a limit of the user', async () => {
    await expect(checkSlowly(1000)).rejects.toThrow(/the gap too-few-runs.*allowed only 40 runs/s)
    expect(await checkSlowly(1000, { runs: 35 })).toMatchObject({ runs: 35, gaps: [] })
    expect(await checkSlowly(1000, { timeMs: 5000 })).toMatchObject({ runs: 2, gaps: [] })
  })

  it('is mentioned if it ends the shrinking of a violation', async () => {
    let nowMs = 0
    vi.spyOn(clock, 'now').mockImplementation(() => nowMs)
    onTestFinished(() => void vi.restoreAllMocks())
    const failing = { ...options, beforeRun: () => (nowMs += 50_000), always: { never: () => false } }
    await expect(checkCluster(failing)).rejects.toThrow('The time limit ended the shrinking')
    await expect(checkCluster({ ...failing, runs: 1 })).rejects.not.toThrow('time limit')
  })
})

it('lets an invariant change the values that it reads from a disk', async () => {
  const { warnings } = await checkBriefly({
    nodes: 1,
    start: ({ disk }) => disk.set('log', [1, 2]),
    calls: { idle: () => {} },
    always: { endsInTwo: ([disk]) => disk?.get('log').pop() === 2 },
  })
  expect(warnings).toEqual([])
})

describe('a call that returns a refusal', () => {
  const options: ClusterOptions<number[]> = {
    nodes: 1,
    faults: [],
    start: () => [],
    calls: { book: (seats) => (seats.length > 0 ? { error: 'sold out' } : seats.push(1)) },
  }

  it('is named in the report if the violation depends on its success', async () => {
    const { message } = await findFailure({
      ...options,
      always: { once: (_, calls) => calls.filter(({ type }) => type === 'ok').length < 2 },
    })
    expect(message).toMatch(/sold out.*counts as a success/)
  })

  it('causes no warning if the verdict does not depend on it', async () => {
    const { message } = await findFailure({ ...options, always: { short: (_, calls) => calls.length < 6 } })
    expect(message).not.toContain('counts as a success')
    expect((await checkBriefly(options)).warnings).toEqual([])
  })

  it('is a gap if it never returns anything else', async () => {
    await expect(checkBriefly({ ...options, start: () => [1] })).rejects.toThrow('the gap nothing-ran')
    const calls = { ...options.calls, count: (seats: number[]) => seats.length }
    await expect(checkBriefly({ ...options, calls, start: () => [1] })).rejects.toThrow('the gap always-refused:book')
  })
})

describe('a field that a property reads', () => {
  const check = (holds: (node: Untyped) => boolean) =>
    checkBriefly<Untyped>({
      ...{ nodes: 1, runs: 5 },
      start: () => ({ term: 0, error: undefined }),
      calls: { elect: (node) => Object.assign(node, { term: node.term + 1, leader: 0 }).term },
      always: { sound: Object.assign((nodes: Untyped[]) => nodes.every(holds), { toString: () => String(holds) }) },
    })
  const leads = (node: Untyped) => node.state === 'leader'

  it.each<[string, (node: Untyped) => boolean]>([
    ['alone', (node) => node.state !== 'leader'],
    ['beside one that changes', (node) => node.term < 0 || node.state !== 'leader'],
    ['in a helper', (node) => !leads(node)],
  ])('is a gap if it never exists, and is read %s', (_, holds) => expect(check(holds)).rejects.toThrow('the gap misspelt-field:state'))

  it.each<[string, (node: Untyped) => boolean]>([
    ['is declared', (node) => !node.error],
    ['appears later', (node) => node.term < 0 || node.leader !== 1],
    ['is known to be optional', (node) => node.term >= (node.snapshot?.term ?? 0)],
    ['has a computed name', (node) => node[`vote${node.term}`] !== 1 && JSON.stringify(node) !== ''],
  ])('is no gap if it %s', async (_, holds) => expect((await check(holds)).gaps).toEqual([]))
})

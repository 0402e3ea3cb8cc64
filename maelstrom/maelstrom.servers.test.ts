/** End-to-end tests with the correct and faulty example nodes, and with programs that use real clocks. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { checkCluster } from '../api/cluster.ts'
import { growOnlySet } from '../properties/index.ts'
import { readSchedule, type ScheduleDocument, type ScheduleVersion, writeSchedule } from './document.ts'
import { type MaelstromOptions, replayMaelstrom, runMaelstrom } from './maelstrom.ts'
import type { ScheduleStep } from './schedule.ts'
import { example, Programs } from './testing/node-programs.ts'

const programs = new Programs()
afterAll(() => programs.remove())

const faults = { drops: 3, duplicates: 2, partitions: 1 }

describe('the broadcast workload', () => {
  it('holds under drops, duplicates and partitions if nodes retry until acknowledged', async () => {
    const result = await runMaelstrom({ bin: example('broadcast.mjs'), workload: 'broadcast', schedules: 4, ops: 12, ...faults })
    expect([result.verdict, result.reason]).toEqual(['holds', 'no violation in 4 schedules'])
    expect(result.operations).toBeGreaterThan(4 * 12)
  })

  it('is violated by a drop if nodes send only once, with a minimal schedule that replays', async () => {
    const result = await runMaelstrom({ bin: example('broadcast-once.mjs'), workload: 'broadcast', ops: 8, drops: 2 })
    expect([result.verdict, result.run?.wrong]).toEqual(['violated', 'consistency'])
    expect(result.reason).toMatch(
      /^n\d: lost element: \d+ was added by process c\d \(acknowledged at event \d+\), but is missing from the only later read/,
    )
    const { document, shrunk } = result
    expect(document?.steps.map((step) => step.do)).toEqual(['invoke', 'deliver', 'drop'])
    expect(shrunk?.isMinimal).toBe(true)
    const again = await replayMaelstrom(document as NonNullable<typeof document>)
    expect([again.verdict, again.reason, again.run?.history]).toEqual(['violated', result.reason, result.run?.history])
  })

  it('is violated by the default partition if nodes send only once, and holds without it', async () => {
    const options = { bin: example('broadcast-once.mjs'), workload: 'broadcast', schedules: 3, ops: 8, shrinkRuns: 0 }
    expect((await runMaelstrom(options)).verdict).toBe('violated')
    expect((await runMaelstrom({ ...options, partitions: 0 })).verdict).toBe('holds')
  })

  const oneHop = `
    const seen = new Set()
    let neighbours = []
    node.on('topology', ({ topology }) => ((neighbours = topology[node.id]), { type: 'topology_ok' }))
    node.on('tell', ({ message }) => void seen.add(message))
    node.on('read', () => ({ type: 'read_ok', messages: [...seen] }))
    node.on('broadcast', ({ message }) => {
      seen.add(message)
      for (const other of neighbours) node.send(other, { type: 'tell', message })
      return { type: 'broadcast_ok' }
    })`

  it('is violated on the grid if nodes do not relay, and replays a schedule without a topology on a full mesh', async () => {
    const options = { bin: programs.node(oneHop), workload: 'broadcast', schedules: 1, ops: 9, partitions: 0, shrinkRuns: 0 }
    expect((await runMaelstrom({ ...options, topology: 'total' })).verdict).toBe('holds')
    const document = (await runMaelstrom(options)).document as ScheduleDocument
    expect((await replayMaelstrom(readSchedule(writeSchedule(document), 'saved'))).verdict).toBe('violated')
    expect((await replayMaelstrom({ ...document, topology: undefined })).verdict).toBe('holds')
  })

  it('offers the grid in checkCluster, on which two nodes are neighbours but three are not', async () => {
    const checkNodes = (nodes: number) =>
      checkCluster({
        maelstrom: { bin: programs.node(oneHop), folder: programs.folder },
        calls: {
          add: async (node, message) => void (await node.request({ type: 'broadcast', message })),
          read: async (node) => (await node.request({ type: 'read' })).messages,
        },
        consistency: { spec: growOnlySet, levels: ['eventual'] },
        ...{ nodes, faults: [], runs: 3, settleMs: 1000, quiet: true },
      })
    expect(await checkNodes(2)).toMatchObject({ runs: 3 })
    await expect(checkNodes(3)).rejects.toThrow(/eventual/)
  })
})

describe('the lin-kv workload', () => {
  it('holds for a proxy to the lin-kv service', async () => {
    const result = await runMaelstrom({ bin: example('lin-kv-proxy.mjs'), workload: 'lin-kv', schedules: 5, ...faults })
    expect([result.verdict, result.run?.result?.verdict]).toEqual(['holds', 'holds'])
    expect(result.operations).toBeGreaterThan(70)
  })

  it('is violated by a proxy to seq-kv, under both the random and pct strategies', async () => {
    const bin = programs.node(`
      for (const type of ['read', 'write', 'cas'])
        node.on(type, async ({ key, value, from, to }) => {
          const { type: answer, value: found, code } = await node.ask('seq-kv', { type, key, value, from, to })
          return { type: answer, value: found, code }
        })`)
    for (const strategy of ['random', 'pct'] as const) {
      const result = await runMaelstrom({ bin, workload: 'lin-kv', ops: 16, schedules: 30, strategy, shrinkRuns: 4 })
      expect([strategy, result.verdict, result.run?.wrong]).toEqual([strategy, 'violated', 'consistency'])
      expect(result.shrunk).toMatchObject({ runs: 4, isMinimal: false })
      expect(result.document?.steps.some((step) => step.do === 'deliver' && (step.pick ?? 0) > 0)).toBe(true)
    }
  })
})

it('a version 1 schedule, whose nodes start at n1, replays to the same violation', async () => {
  const folder = join(import.meta.dirname, '../released/4ef28b0')
  const document = readSchedule(readFileSync(join(folder, 'schedule.json'), 'utf8'), 'schedule.json')
  const again = await replayMaelstrom(document, { folder })
  // The explanation has been reworded since the schedule was saved.
  const found = { kind: 'consistency', reason: expect.stringMatching(/^key 0: stale read: process c1 read 2, .* overwritten 2 with 8/) }
  expect([document.maelstrom, again.verdict, again.document]).toEqual([1, 'violated', { ...document, found }])
})

describe('random numbers of nodes', () => {
  const bin = programs.node(`node.on('generate', () => ({ type: 'generate_ok', id: Math.floor(Math.random() * 1000) }))`)
  const steps = [1, 2, 3].flatMap((i): readonly ScheduleStep[] => [
    { do: 'invoke', client: 'c1', f: 'generate', value: null },
    { do: 'deliver', message: `c1>n0 generate ${i}` },
    { do: 'deliver', message: `n0>c1 generate_ok ${i}` },
    { do: 'advance', ms: 10 },
  ])
  const common = { workload: 'unique-ids', bin, args: [], nodes: 1, clients: 1, clock: 'virtual', seed: 7 } as const
  const drawn = async (maelstrom: ScheduleVersion, taken: readonly ScheduleStep[]) => {
    const { run } = await replayMaelstrom({ maelstrom, ...common, found: { kind: '', reason: '' }, steps: taken })
    return run?.history.flatMap(({ type, value }) => (type === 'ok' ? [value] : []))
  }

  it('match the recorded values when replaying a version 2 schedule', async () => {
    expect(await drawn(2, steps)).toEqual([236, 974, 661])
  })

  it('are unchanged in version 3 when an earlier operation is removed', async () => {
    const all = await drawn(3, steps)
    const without = steps.filter((_, i) => i < 4 || i > 6).map((step) => JSON.parse(JSON.stringify(step).replace(' 3"', ' 2"')))
    expect(await drawn(3, without)).toEqual([all?.[0], all?.[2]])
  })
})

describe('refused clients', () => {
  it('retry until the requested number of operations has finished', async () => {
    const bin = programs.node(`
      let isLeader = false
      const map = new Map()
      setTimeout(() => { isLeader = node.id === 'n1' }, 3000)
      node.on('read', ({ key }) => isLeader ? { type: 'read_ok', value: map.get(key) ?? null } : { type: 'error', code: 11 })
      node.on('write', ({ key, value }) => { if (isLeader) map.set(key, value); return isLeader ? { type: 'write_ok' } : { type: 'error', code: 11 } })
      node.on('cas', () => ({ type: 'error', code: 22 }))`)
    const { verdict, run } = await runMaelstrom({ bin, workload: 'lin-kv', schedules: 1, ops: 8 })
    const ended = run?.history.filter(({ type }) => type !== 'invoke') ?? []
    expect(verdict).toBe('holds')
    expect(ended.filter(({ type }) => type === 'ok').length).toBeGreaterThanOrEqual(4)
    expect(ended.length).toBeGreaterThan(8)
  })
})

describe('a run', () => {
  it('works with real clocks', async () => {
    const options = { workload: 'lin-kv', schedules: 1, ops: 6, clock: 'real' } as const
    const result = await runMaelstrom({ bin: example('lin-kv-proxy.mjs'), ...options })
    expect([result.verdict, result.clock]).toEqual(['holds', 'real'])
    expect(result.operations).toBe(6)
  })

  it('uses real clocks for a program that is not Node.js', async () => {
    const bin = programs.file(
      '',
      `#!/bin/sh
while read -r line; do
  id=$(expr "$line" : '.*"msg_id":\\([0-9]*\\)')
  src=$(expr "$line" : '.*"src":"\\([a-z0-9]*\\)"')
  me=$(expr "$line" : '.*"dest":"\\([a-z0-9]*\\)"')
  case $line in
    *'"type":"init"'*) body='"type":"init_ok"' ;;
    *) body=$(expr "$line" : '.*\\("echo":"[a-z0-9 ]*"\\)'); body="\\"type\\":\\"echo_ok\\",$body" ;;
  esac
  echo "{\\"src\\":\\"$me\\",\\"dest\\":\\"$src\\",\\"body\\":{$body,\\"in_reply_to\\":$id}}"
done
`,
    )
    const result = await runMaelstrom({ bin, workload: 'echo', schedules: 1, ops: 4, nodes: 2 })
    expect([result.verdict, result.reason, result.clock, result.operations]).toEqual(['holds', 'no violation in 1 schedule', 'real', 4])
  })

  it('is inconclusive and names the most frequent error if no operation succeeds', async () => {
    const result = await runMaelstrom({ bin: programs.node(''), workload: 'g-set', schedules: 1, ops: 3 })
    expect([result.verdict, result.reason]).toEqual([
      'inconclusive',
      'no operation completed; most frequent error: error 10, not supported',
    ])
  })

  it('stops at the time limit even if a node is in an endless loop', async () => {
    const bin = programs.node(`node.on('echo', () => { for (;;) {} })`)
    const { verdict, reason, interrupted } = await runMaelstrom({ bin, workload: 'echo', timeMs: 8000 })
    expect([verdict, reason, interrupted]).toEqual([
      'inconclusive',
      'the time limit was reached after 0 of 20 schedules, without a violation',
      false,
    ])
  })

  it('is inconclusive if it is interrupted', async () => {
    const interrupted = new AbortController()
    const onRun: NonNullable<MaelstromOptions['onRun']> = ({ count }) => count === 1 && interrupted.abort()
    const result = await runMaelstrom({ bin: example('broadcast.mjs'), workload: 'broadcast', ops: 4, signal: interrupted.signal, onRun })
    expect([result.verdict, result.interrupted, result.reason]).toEqual([
      'inconclusive',
      true,
      'it was interrupted after 1 of 20 schedules, without a violation',
    ])
  })
})

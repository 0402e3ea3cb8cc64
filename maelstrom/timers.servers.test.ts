/** A node that answers at once and gossips from a timer meets a fault only if faults outlast the calls. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { checkCluster } from '../api/cluster.ts'
import { runMaelstrom } from './maelstrom.ts'
import { Programs } from './testing/node-programs.ts'

const program = { bin: 'batched-broadcast.mjs', folder: join(import.meta.dirname, 'testing') }

it.each(['partitions', 'drops'])('runMaelstrom finds a batch that is lost to %s, and passes a node that retries', async (fault) => {
  const options = { ...program, workload: 'broadcast', partitions: 0, [fault]: 3, shrinkRuns: 0 }
  expect((await runMaelstrom(options)).verdict).toBe('violated')
  expect(await runMaelstrom({ ...options, args: ['retry'], schedules: 3 })).toMatchObject({ verdict: 'holds', warnings: [] })
})

it.each(['partitions', 'drops'])('runMaelstrom saves %s for a long timer that heartbeats hide, or reports a gap', async (fault) => {
  const options = { ...program, workload: 'broadcast', partitions: 0, [fault]: 3, nodes: 2, seed: 3, schedules: 1, shrinkRuns: 0 }
  expect((await runMaelstrom({ ...options, args: ['5000'] })).verdict).toBe('violated')
  const isAccepted = fault === 'drops'
  expect(await runMaelstrom({ ...options, args: ['12000'], accept: isAccepted ? ['late-messages:batch'] : [] })).toMatchObject({
    verdict: isAccepted ? 'holds' : 'inconclusive',
    gaps: [{ name: 'late-messages:batch', isAccepted }],
    warnings: [],
  })
})

it('runMaelstrom saves faults for a long timer under the strategy random too', async () => {
  const options = {
    ...program,
    workload: 'broadcast',
    partitions: 0,
    drops: 3,
    nodes: 2,
    seed: 3,
    schedules: 1,
    shrinkRuns: 0,
    args: ['5000'],
  }
  expect((await runMaelstrom({ ...options, strategy: 'random' })).verdict).toBe('violated')
})

it('runMaelstrom warns of partitions that no message crossed', async () => {
  const bin = join(import.meta.dirname, '../examples/maelstrom/lin-kv-proxy.mjs')
  const { faults, warnings } = await runMaelstrom({ ...program, bin, workload: 'lin-kv', partitions: 3, schedules: 1 })
  expect([faults?.partitions, warnings]).toEqual([0, ['--partitions had no effect: no message crossed a partition.']])
})

it('checkCluster finds that retries survive network faults, but not crashes', async () => {
  const checkNodes = (faults: ('drop' | 'partition' | 'crash')[]) =>
    checkCluster({
      maelstrom: { ...program, args: ['retry'] },
      calls: { broadcast: (node, message) => node.request({ type: 'broadcast', message }) },
      eventually: {
        complete: async (nodes, history) => {
          const replies = await Promise.all(nodes.map((node) => node.request({ type: 'read' })))
          return replies.every(({ messages }) => history.every(({ type, process }) => type !== 'ok' || messages.includes(process)))
        },
      },
      ...{ faults, nodes: 2, runs: 4, settleMs: 1000, quiet: true },
    })
  expect(await checkNodes(['drop', 'partition'])).toMatchObject({ runs: 4, warnings: [] })
  await expect(checkNodes(['crash'])).rejects.toThrow(/^complete is violated.*It takes 1 call and 1 fault.*console: \+ "stores \d+"/s)
})

it('runMaelstrom names the work of a native addon, for which the virtual clock cannot wait', async () => {
  const programs = new Programs()
  onTestFinished(() => programs.remove())
  const bin = programs.node(`
    import { parseAstAsync } from ${JSON.stringify(createRequire(import.meta.url).resolve('rolldown/parseAst'))}
    node.on('echo', ({ echo }) => {
      parseAstAsync('0')
      return { type: 'echo_ok', echo }
    })`)
  const { untested, warnings } = await runMaelstrom({ bin, folder: programs.folder, workload: 'echo', schedules: 1 })
  expect([untested.join(), warnings]).toEqual([expect.stringContaining('asynchronous resource of a native addon'), []])
})

/**
 * `npm run bench -- cluster`: how soon the default options find each planted bug, the speed of a pass beside that of a bare event loop
 * with as many messages, the growth of the heap, and the cost of the level `eventual` beside a property that only compares the replicas.
 * With `--drivers FOLDER`, it instead runs the default `check raft --driver` on every
 * executable in the folder.
 */
import { readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { ClusterError, type ClusterOptions, checkCluster } from 'counterpoint/cluster'
import { checkDriver } from 'counterpoint/drivers'
import { counter, keyValue, log, set } from 'counterpoint/histories'
import type { Untyped } from '../cluster/disk.ts'
import { protocols, type TestProtocol } from '../cluster/testing/protocols.ts'
import { createCounter, createLog, createMap, createSet } from '../cluster/testing/stores.ts'
import { shellQuote } from '../core/text/shell-quote.ts'
import { median } from './statistics.ts'
import { formatCount, printTable } from './table.ts'

const { smoke, drivers } = parseArgs({ options: { smoke: { type: 'boolean', default: false }, drivers: { type: 'string' } } }).values
const seeds = [1, 2, 3, 4, 5]
const runs = smoke ? 20 : 5000

if (drivers === undefined) {
  const [finds, passes]: [string[][], string[][]] = [[], []]
  for (const [name, protocol] of Object.entries(protocols)) {
    passes.push([name, ...(await measurePass(protocol))])
    for (const bug of smoke ? [] : Object.keys(protocol.bugs)) finds.push([`${name} ${bug}`, ...(await measureFind(protocol, bug))])
  }
  printTable(['correct protocol', 'runs/s', 'messages/run', 'time over bare loop', 'heap growth in second half, KiB'], passes)
  console.log()
  printTable(['bug', 'seeds that find it', 'median runs', 'most runs'], finds)
  console.log()
  printTable(['correct store', 'CPU time of eventual over a comparison of the replicas'], await measureEventual())
} else
  for (const name of readdirSync(drivers)) {
    const startedMs = performance.now()
    const { verdict, violations, driver } = await checkDriver('raft', { driver: shellQuote(resolve(drivers, name)), timeMs: 120_000 })
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
    console.log(`${name}: ${violations[0]?.property ?? verdict} after ${driver.simulation?.runs} runs, ${seconds} s`)
  }

async function measureFind({ create }: TestProtocol, bug: string): Promise<string[]> {
  const counts: number[] = []
  for (const seed of seeds) {
    const result = await checkCluster({ ...create(bug), seed, quiet: true }).catch((error: unknown) => error)
    if (result instanceof ClusterError) counts.push(result.runs)
  }
  return [`${counts.length} of ${seeds.length}`, formatCount(median(counts)), formatCount(Math.max(...counts))]
}

async function measurePass({ create }: TestProtocol): Promise<string[]> {
  const heaps: number[] = []
  let started = 0
  const beforeRun = (): void => {
    if (++started % (runs / 2) !== 0) return
    globalThis.gc?.()
    heaps.push(process.memoryUsage().heapUsed)
  }
  const startedMs = performance.now()
  const { messages } = await checkCluster({ ...create(), runs, beforeRun, quiet: true })
  const checkedMs = performance.now()
  // The peer is the least that a hand-written harness does for a message: one copy, and one turn of the event loop.
  for (let i = 0; i < messages; i++) await new Promise((deliver) => setImmediate(deliver, structuredClone({ call: i, body: { stamp: i } })))
  const ratio = (checkedMs - startedMs) / (performance.now() - checkedMs)
  const growth = ((heaps[1] ?? 0) - (heaps[0] ?? 0)) / 1024
  return [formatCount((1000 * runs) / (checkedMs - startedMs)), formatCount(messages / runs), ratio.toFixed(1), growth.toFixed(0)]
}

async function measureEventual(): Promise<string[][]> {
  const stores = [
    ['map', createMap(), keyValue, (node: Untyped): unknown => [node.get('k0'), node.get('k1')]],
    ['set', createSet(), set, (node: Untyped): unknown => [...node.read()].sort()],
    ['counter', createCounter(), counter, (node: Untyped): unknown => node.read()],
    ['log', createLog(), log, (node: Untyped): unknown => node.read()],
  ] as const
  const rows: string[][] = []
  for (const [name, store, spec, read] of stores) {
    const measure = async (options: Partial<ClusterOptions<Untyped>>): Promise<number> => {
      const before = process.cpuUsage()
      await checkCluster({ ...store, ...options, runs, quiet: true })
      const { user, system } = process.cpuUsage(before)
      return user + system
    }
    const ratios: number[] = []
    for (const seed of seeds.slice(0, smoke ? 1 : 3)) {
      const comparing = await measure({
        seed,
        eventually: { agree: (nodes) => new Set(nodes.map((node) => String(read(node)))).size === 1 },
      })
      ratios.push((await measure({ seed, consistency: { spec, levels: ['eventual'] } })) / comparing)
    }
    rows.push([name, median(ratios).toFixed(2)])
  }
  return rows
}

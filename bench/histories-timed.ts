/** Child script: checks one history with timeouts, and prints its `PeerFigures` as JSON. Reading the file is not timed. */
import { cpuUsage, resourceUsage } from 'node:process'
import { operationsOf, readHistoryFile, type Spec, specs, type Value, verifyOperations } from 'counterpoint/histories'
import type { PeerFigures } from './histories-peer.ts'
import type { HistoryFamily } from './timeout-histories.ts'

const objects: Readonly<Record<HistoryFamily, { readonly spec: string; readonly initial?: Value }>> = {
  reg: { spec: 'register' },
  cas: { spec: 'cas-register' },
  outage: { spec: 'cas-register' },
  kv: { spec: 'key-value', initial: '' },
  queue: { spec: 'queue' },
  counter: { spec: 'counter' },
  set: { spec: 'set' },
  ver: { spec: 'versioned-key-value', initial: [0, 0] },
}

const [family = '', file = '', limit] = process.argv.slice(2)
const { spec: name, ...start } = objects[family as HistoryFamily]
const spec = specs.get(name) as Spec
const { history, reading } = readHistoryFile(file)
const before = cpuUsage()
const { verdict } = verifyOperations(operationsOf(history, spec, { ...reading, nil: 'value' }), spec, {
  ...start,
  timeMs: 1000 * Number(limit),
})
const { user, system } = cpuUsage(before)
if (verdict === 'inapplicable') throw new Error(`linearizability does not apply to ${name}`)
const figures: PeerFigures = { verdict, seconds: (user + system) / 1e6, peakBytes: resourceUsage().maxRSS * 1024 }
console.log(JSON.stringify(figures))

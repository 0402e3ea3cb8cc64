/** Child script: asserts that each history of a file is linearizable, and prints the `PeerFigures` as JSON. Reading is not timed. */
import { readFileSync } from 'node:fs'
import { cpuUsage, resourceUsage } from 'node:process'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { assertLinearizable } from 'counterpoint/assert'
import { defineSpec, type History, type Spec, type SpecDefinition, specs, type Value } from 'counterpoint/histories'
import type { PeerFigures } from './histories-peer.ts'
import type { SmallFamily } from './small-histories.ts'

type Apply = SpecDefinition['operations'][string]

const read: Apply = (state) => ({ returns: state })
const write: Apply = (_, value: Value) => ({ state: value })
const cas: Apply = (state, [from, to]: [Value, Value]) => (state === from ? { state: to, returns: true } : { returns: false })
const add: Apply = (total, amount: number) => ({ state: Number(total) + amount })

/** The specifications as a user would write them, with no hint to the search except the observers. */
const definitions: Readonly<Record<SmallFamily, Omit<SpecDefinition, 'name'>>> = {
  register: { initial: null, operations: { read, write }, observers: ['read'] },
  'cas-register': { initial: null, operations: { read, write, cas }, observers: ['read'] },
  'key-value': { initial: null, operations: { get: read, put: write, delete: () => ({ state: null }) }, observers: ['get'] },
  counter: { initial: 0, operations: { read, add }, observers: ['read'] },
}

const [family = '', file = '', kind] = process.argv.slice(2)
const spec = (kind === 'custom' ? defineSpec({ name: 'custom', ...definitions[family as SmallFamily] }) : specs.get(family)) as Spec
const histories = readFileSync(file, 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as History)
// The garbage from reading the file would otherwise be collected during the checks.
setFlagsFromString('--expose-gc')
runInNewContext('gc')()
const before = cpuUsage()
for (const history of histories) {
  try {
    assertLinearizable(history, spec)
  } catch (error) {
    // By chance, no result of a small history may depend on an update.
    if (!String(error).includes('unread-updates')) throw error
  }
}
const { user, system } = cpuUsage(before)
const figures: PeerFigures = { verdict: 'holds', seconds: (user + system) / 1e6, peakBytes: resourceUsage().maxRSS * 1024 }
console.log(JSON.stringify(figures))

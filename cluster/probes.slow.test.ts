import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type ClusterOptions, checkCluster } from '../api/cluster.ts'
import { clock } from '../core/clock.ts'
import type { Untyped } from './disk.ts'
import { createProject } from './testing/project.ts'

/** The time after each number of executions, on machines of several kinds. */
const machines: Record<string, (executions: number) => number> = {
  slow: (executions) => 150 * executions,
  'too slow': (executions) => 4000 * executions,
  'stalling in the sample': (executions) => (executions < 200 ? 0 : 36_000),
  'stalling beyond the ceiling': (executions) => (executions < 200 ? 0 : 60_000),
  'stalling at once': () => 60_000,
}

const nodes = `const now = Date.now
  const plain = ({ peers, send, onMessage }, more) => {
    const node = { length: 0, isCorrupt: false, write: () => { node.length++; more?.(node); for (const peer of peers) send(peer, 1) } }
    onMessage(() => {})
    return node
  }
  export const correct = (context) => plain(context, (node) => { if (node.length === 6) node.snapshot = node.length })
  export const savesClock = (context) => plain(context, (node) => (node.isCorrupt = now() < 0))
  let writes = 0
  export const reset = () => (writes = 0)
  export const sharesVariable = (context) => Object.assign(plain(context, () => writes++), { count: () => writes })
  export const sharesGlobal = (context) => plain(context, () => context.send(0, (globalThis.probedItems ??= new Set()).size + !globalThis.probedItems.add(1)))
  export const connects = (context) => plain(context, () => fetch('http://localhost:8080').catch(() => {}))`

const intact = (all: Untyped[]) => all.every((node) => !node.isCorrupt)
const subjects: Record<string, (module: Untyped) => ClusterOptions<Untyped>> = {
  none: ({ correct }) => ({ start: correct, always: { covered: (all) => all.every((node) => !(node.snapshot > node.length)) } }),
  'real-clock': ({ savesClock }) => ({ start: savesClock, always: { intact } }),
  'misspelt-field:isCorupt': ({ correct }) => ({ start: correct, always: { intact: (all) => all.every((node) => !node.isCorupt) } }),
  'shared-variable:writes': ({ sharesVariable, reset }) => ({
    start: sharesVariable,
    beforeRun: reset,
    always: { agree: (all) => new Set(all.map((node) => node.count())).size === 1 },
  }),
  'shared-state': ({ sharesGlobal }) => ({ start: sharesGlobal, always: { intact } }),
  'unbound-address:localhost:8080': ({ connects }) => ({ start: connects, always: { intact } }),
  'always-refused:refuse': ({ correct }) => ({ start: correct, calls: { refuse: () => ({ error: 'no' }) } }),
}

describe.each(Object.keys(subjects))('a cluster with the gap %s', (gap) => {
  it.each(Object.keys(machines))('has that or too-few-runs on a machine that is %s', async (machine) => {
    const options = subjects[gap]?.(await import(createProject({ 'nodes.mjs': nodes })('nodes.mjs'))) as ClusterOptions<Untyped>
    let executions = 0
    vi.spyOn(clock, 'now').mockImplementation(() => (executions === 0 ? 0 : (machines[machine]?.(executions) as number)))
    onTestFinished(() => void vi.restoreAllMocks())
    onTestFinished(() => void Reflect.deleteProperty(globalThis, 'probedItems'))
    const calls = { write: (node: Untyped) => node.write(), ...options.calls }
    const outcome = await checkCluster({ ...options, calls, onProgress: () => void executions++, quiet: true }).then(
      () => 'none',
      ({ message }) => message.split('\n')[0],
    )
    const hasTime = machine === 'slow' || machine === 'stalling in the sample'
    expect(outcome).toContain(hasTime ? gap : 'too-few-runs')
  })
})

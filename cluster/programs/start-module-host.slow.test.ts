import { expect, it } from 'vitest'
import { type ClusterModuleOptions, checkCluster } from '../../api/cluster.ts'
import { growOnlySet } from '../../properties/index.ts'
import type { Untyped } from '../disk.ts'
import { createProject } from '../testing/project.ts'

const checkBriefly = (options: ClusterModuleOptions) => checkCluster({ runs: 30, quiet: true, ...options })

const ofSet = {
  calls: { add: (node: Untyped, item: number) => node.add(item), read: (node: Untyped) => node.read() },
  consistency: { spec: growOnlySet, levels: ['eventual'] },
} as const

const stores = {
  'module.mjs': 'const set = new Set(); export const items = () => set',
  'global.mjs': 'export const items = () => (globalThis.itemsOfNode ??= new Set())',
  'node_modules/store/index.mjs': 'const set = new Set(); export const items = () => set',
}

it.each(['./module.mjs', './global.mjs', 'store/index.mjs'])('gives each life of a node its own variables of %s', async (store) => {
  const source = `import { items } from '${store}'
    export default () => ({ add: (item) => void items().add(item), read: () => [...items()] })`
  const start = createProject({ ...stores, 'node.mjs': source })('node.mjs')
  await expect(checkBriefly({ ...ofSet, start, faults: [] })).rejects.toThrow('eventual is violated')
  await expect(checkBriefly({ ...ofSet, start, nodes: 1 })).rejects.toThrow(/lost write.*crashes/s)
  expect((await checkBriefly({ ...ofSet, start, nodes: 1, faults: [] })).gaps).toEqual([])
})

const replica = `class Replica {
  constructor({ peers, send, onMessage, disk }) {
    this.disk = disk
    onMessage((items) => items.forEach((item) => disk.set(item, true)))
    setInterval(() => peers.forEach((peer) => send(peer, this.read())), 200)
  }
  add(item) { this.disk.set(item, true) }
  read() { return [...this.disk.keys()] }
}`

it.each([
  ['a class', 'node.mjs', `export default ${replica}`],
  [
    'a function',
    'node.ts',
    `${replica.replace('{', '{ disk: any')}; export default function (context: any) { return new Replica(context) }`,
  ],
  ['CommonJS', 'node.cjs', `module.exports = ${replica}`],
  ['an async function after a top-level await', 'node.mjs', `await 0; ${replica}; export default async (context) => new Replica(context)`],
  [
    'a constructor function',
    'node.cjs',
    `${replica}; function Node(context) { this.replica = new Replica(context) }
    Node.prototype = { add(item) { this.replica.add(item) }, read() { return this.replica.read() } }
    module.exports = Node`,
  ],
])('passes correct nodes whose module exports %s', async (_, name, source) => {
  const { gaps, summary } = await checkBriefly({ ...ofSet, start: createProject({ [name]: source })(name) })
  expect(gaps).toEqual([])
  expect(summary).toMatch(/crash \d/)
})

it("shows a property each node's own global variables", async () => {
  const source = 'export default ({ id }) => { globalThis.idOfNode = id; return { id, store: { read: () => globalThis.idOfNode } } }'
  const start = createProject({ 'node.mjs': source })('node.mjs')
  await checkBriefly({
    start,
    nodes: 2,
    calls: { read: (node) => node.store.read() },
    always: {
      own: (nodes, history) => history.length >= 0 && nodes.every(({ id, store }) => store.read() === id),
    },
  })
  expect('idOfNode' in globalThis).toBe(false)
})

it('rejects a module that is missing, cannot be compiled or creates no node', async () => {
  const locate = createProject({ 'named.mjs': 'export class Replica {}', 'broken.mjs': 'export default {' })
  await expect(checkBriefly({ ...ofSet, start: locate('absent.mjs') })).rejects.toThrow('start is not a file')
  await expect(checkBriefly({ ...ofSet, start: locate('broken.mjs') })).rejects.toThrow(/broken\.mjs:1:\d+ cannot be compiled/)
  await expect(checkBriefly({ ...ofSet, start: locate('named.mjs') })).rejects.toThrow(
    /^checkCluster: start: .*named\.mjs does not create a node/,
  )
})

import { expect, it } from 'vitest'
import { nodeNames } from './document.ts'
import { createTopologyRequest } from './topology.ts'

it.each([
  [1, { n0: [] }],
  [3, { n0: ['n2', 'n1'], n1: ['n0'], n2: ['n0'] }],
  [5, { n0: ['n3', 'n1'], n1: ['n4', 'n2', 'n0'], n2: ['n1'], n3: ['n0', 'n4'], n4: ['n1', 'n3'] }],
])('the grid of %i nodes is that of Maelstrom', (count, topology) => {
  expect(createTopologyRequest(nodeNames(count), 'grid')).toEqual({ type: 'topology', topology })
})

// A counter that its node keeps only in memory, so a crash loses the increments that it has acknowledged.
export default {
  nodes: 1,
  start: () => ({ count: 0 }),
  calls: { increment: (node) => ++node.count },
  faults: ['crash'],
  always: {
    durable: (nodes, history) => nodes.every(({ count }) => count >= history.filter(({ type }) => type === 'ok').length),
  },
}

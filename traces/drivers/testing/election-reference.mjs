/** A brute-force search of election-node.mjs that shares no code with the checker or the driver client. */
import { createNode, stepNode } from './election-node.mjs'

/** Returns the number of reachable states of a cluster on an unordered network. */
export function countStates({ servers, elections }) {
  const initial = {
    nodes: Array.from({ length: servers }, (_, id) => ({ ...createNode(id, servers), led: [] })),
    messages: [],
    elections: 0,
  }
  const seen = new Set([JSON.stringify(initial)])
  const visit = (state, id, input, rest) => {
    const { node, sent } = stepNode(state.nodes[id], input, [])
    // The property `electionSafety` remembers the terms in which a node has led.
    if (node.role === 'leader') node.led = [...new Set([...node.led, node.term])]
    const messages = [...rest.messages, ...sent.map(({ to, message }) => JSON.stringify([id, to, message]))].sort()
    seen.add(JSON.stringify({ nodes: state.nodes.with(id, node), messages, elections: rest.elections }))
  }
  for (const text of seen) {
    const state = JSON.parse(text)
    for (const { id, role } of state.nodes)
      if (role !== 'leader' && state.elections < elections) visit(state, id, { do: 'timer' }, { ...state, elections: state.elections + 1 })
    for (const [i, entry] of state.messages.entries()) {
      const [from, to, message] = JSON.parse(entry)
      visit(state, to, { do: 'receive', from, message }, { ...state, messages: state.messages.toSpliced(i, 1) })
    }
  }
  return seen.size
}

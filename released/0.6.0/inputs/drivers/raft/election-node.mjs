/** Raft's leader election as a pure function, for tests. `switches` enable bugs. */
export function createNode(id, nodes) {
  return { id, nodes, role: 'follower', term: 0, vote: null, voters: [] }
}

/** Returns the node after an input, and the messages that it sends. */
export function stepNode(before, input, switches) {
  const node = { ...before }
  const sent = []
  if (input.do === 'restart')
    Object.assign(node, { role: 'follower', voters: [], vote: switches.includes('forgets-vote') ? null : node.vote })
  const isTold = input.message?.kind === 'timeoutNow' && switches.includes('obeys-timeout-now')
  if (input.f === 'transfer' && switches.includes('sends-timeout-now'))
    sent.push({ to: input.value, message: { kind: 'timeoutNow', term: node.term } })
  // With `node-2-waits`, that node never becomes a candidate, as if it lost every pre-vote.
  if ((input.do === 'timer' || isTold) && !(switches.includes('node-2-waits') && node.id === 2)) {
    Object.assign(node, { role: 'candidate', term: node.term + 1, vote: node.id, voters: [node.id] })
    const wire = switches.includes('new-encoding') ? 'v2' : 'v1'
    for (let to = 0; to < node.nodes; to++) if (to !== node.id) sent.push({ to, message: { kind: 'requestVote', term: node.term, wire } })
  }
  if (input.do === 'receive') {
    const { from, message } = input
    if (message.term > node.term) Object.assign(node, { role: 'follower', term: message.term, vote: null, voters: [] })
    if (message.kind === 'requestVote') {
      const ok = message.term === node.term && (node.vote ?? from) === from
      if (ok) node.vote = from
      sent.push({ to: from, message: { kind: 'requestVoteResult', term: node.term, ok } })
    } else if (node.role === 'candidate' && message.term === node.term && message.ok) {
      node.voters = [...new Set([...node.voters, from])].sort()
      if (2 * node.voters.length > node.nodes) node.role = 'leader'
    }
  }
  return { node, sent }
}

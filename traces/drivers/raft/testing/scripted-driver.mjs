/**
 * A node driver that reports given states. Its argument has a list of states for each node, as JSON. A node moves to its next state on
 * the timer `next`, or on the input that the state names in `after`. A state with `wakes` sends a message to that node.
 * Each node also pings node 0 when it starts, because a search in which no message is delivered is inconclusive.
 */
import { createInterface } from 'node:readline'

const scripts = JSON.parse(process.argv[2])
const print = (value) => console.log(JSON.stringify(value))

print({ driver: 1, name: 'scripted', network: 'unordered', requests: [] })
let states = []
for await (const line of createInterface({ input: process.stdin })) {
  const input = JSON.parse(line)
  const advances = input.do === (states[1]?.after ?? 'timer') && input.message?.kind !== 'ping'
  if (input.do === 'start') states = [...scripts[input.node]]
  else if (advances) states.shift()
  const [current, next] = states
  const pings = input.do === 'start' ? [{ to: 0, message: { kind: 'ping' } }] : []
  print({
    state: { role: 'follower', term: 1, log: [], committed: 0, ...current },
    sent: advances && 'wakes' in current ? [{ to: current.wakes, message: { kind: 'wake' } }] : pings,
    timers: next === undefined || 'after' in next ? [] : ['next'],
    key: states.length,
  })
}

/** Experiments on a pair of real nodes, whose results let a guide use smaller budgets. */
import { type NodeDriver, unstartedNode } from '../node-driver.ts'
import type { NodeInput, NodeReply } from '../protocol.ts'
import { isLeading, raftStateSchema } from './node-state.ts'

/** The most inputs of an experiment. It stops nodes that never become quiet. */
const maxInputs = 100

/** Returns whether a leader sends a client's write without waiting for a heartbeat. Returns `false` if the experiment cannot tell. */
export function sendsWritesAtOnce(driver: NodeDriver): boolean {
  if (!driver.greeting.requests.includes('write')) return false
  const nodes: (NodeReply & { readonly id: number })[] = []
  let remaining = maxInputs
  /** Runs inputs and all that they cause, and returns the number of messages that were sent. */
  const run = (...queue: (readonly [node: number, input: NodeInput])[]): number => {
    let messages = 0
    for (const [node, input] of queue) {
      if (remaining-- <= 0) break
      if (input.do === 'timer' && !nodes[node]?.timers.includes(input.name)) continue
      const output = driver.step(nodes[node]?.id ?? unstartedNode, input)
      if ('failed' in output) {
        remaining = 0
        break
      }
      nodes[node] = output
      messages += output.sent.length
      for (const { to, message } of output.sent) queue.push([to, { do: 'receive', from: node, message }])
      if (output.timers.includes('disk')) queue.push([node, { do: 'timer', name: 'disk' }])
    }
    return messages
  }
  run(...[0, 1].map((node) => [node, { do: 'start', node, nodes: 2, config: { members: [0, 1] } }] as const))
  run([0, { do: 'timer', name: 'election' }])
  const { data: state } = raftStateSchema.safeParse(nodes[0]?.state)
  return state !== undefined && isLeading(state) && run([0, { do: 'request', id: 1, f: 'write', value: 1 }]) > 0
}

/**
 * Computes what the real nodes hold once they have repaired themselves. A store is opaque, so the only way to learn whether a hint or a
 * lagging replica will catch up is to let it: the repair runs on the driver as a lookahead, and does not change the state of the search.
 */
import { z } from 'zod'
import { ids } from '../../../checker/index.ts'
import { sameJson } from '../../../core/json.ts'
import { links } from '../../../models/parts/links.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { NodeInput } from '../protocol.ts'
import type { DynamoConstants } from './settings.ts'

export interface DynamoNodeState {
  /** The values of the key, without tombstones and in any order. */
  readonly values: readonly number[]
}

export const stateSchema: z.ZodType<DynamoNodeState> = z.looseObject({ values: z.array(z.int()) })

export interface RepairedNode extends DynamoNodeState {
  /** The ID of the node's state in the `NodeDriver`. */
  readonly id: number
  readonly timers: readonly string[]
  readonly suspects: readonly number[]
}

/** The most messages that one input may cause. It stops a cluster that never becomes quiet. */
const maxMessages = 500

/**
 * Repairs a cluster whose network is empty. First all suspicions end. Then, in each round, every offered timer except `collect` fires and,
 * with `antiEntropy`, every replica synchronizes with every other. Messages arrive in order, and none is lost. The repair ends after a
 * round that changes no values and leaves the replicas equal, or after two rounds per node.
 * @returns each node's values in ascending order, or a description of a node's failure
 */
export function repair(driver: NodeDriver, start: readonly RepairedNode[], c: DynamoConstants): readonly (readonly number[])[] | string {
  const nodes = [...start]
  const at = (node: number): RepairedNode => nodes[node] as RepairedNode
  const listValues = (): number[][] => nodes.map(({ values }) => sortValues(values))
  let failure: string | null = null

  const run = (first: number, firstInput: NodeInput): void => {
    const queue: [number, NodeInput][] = [[first, firstInput]]
    for (const [node, input] of queue) {
      if (failure !== null) return
      if (input.do === 'timer' && !at(node).timers.includes(input.name)) continue
      const output = driver.step(at(node).id, input)
      if ('failed' in output) {
        failure = `node ${node} fails during repair: ${output.failed}`
        return
      }
      const { id, timers, sent, state } = output
      const { values } =
        stateSchema.safeParse(state).data ??
        driver.reject(id, 'reported an invalid dynamo state', 'report "values" as an array of integers')
      nodes[node] = { id, timers, values, suspects: [] }
      for (const { to, message } of sent) queue.push([to, { do: 'receive', from: node, message }])
      if (timers.includes('disk')) queue.push([node, { do: 'timer', name: 'disk' }])
      if (queue.length > maxMessages) driver.reject(id, 'never stops sending messages', 'send periodic messages only when a timer fires')
    }
  }

  for (const [node, { suspects }] of start.entries()) for (const value of suspects) run(node, { do: 'request', f: 'trust', value })
  for (const _ of ids(2 * c.nodes)) {
    const before = listValues()
    for (const node of ids(c.nodes)) for (const name of at(node).timers) if (name !== 'collect') run(node, { do: 'timer', name })
    if (c.antiEntropy) for (const [node, value] of links(c.N)) run(node, { do: 'request', f: 'sync', value })
    const after = listValues()
    if (sameJson(before, after) && after.slice(0, c.N).every((values) => sameJson(values, after[0] ?? []))) break
  }
  return failure ?? listValues()
}

export function sortValues(values: readonly number[]): number[] {
  return [...new Set(values)].sort((a, b) => a - b)
}

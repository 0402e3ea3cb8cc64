/** Describes the networks of a compiled model to the analyses that concern messages. */
import type { NetworkActions, NetworkInfo } from '../actions.ts'
import type { Layout, StateShape } from '../state.ts'

export interface ProgramNetwork extends NetworkInfo {
  readonly name: string
  /** The slots that hold the network's messages, in the order of `recipients`. They form one family. */
  readonly slots: readonly number[]
}

/** Lists the networks of a layout, in its order. */
export function listNetworks(layout: Layout, shape: StateShape): ProgramNetwork[] {
  return Object.entries(layout).flatMap(([name, slot]) => {
    const { info } = slot as Partial<NetworkActions>
    if (info === undefined) return []
    const slots = shape.slots.flatMap(({ family }, at) => (family === `${name}.${info.part}` ? [at] : []))
    return [{ ...info, name, slots }]
  })
}

/** Converts a path of a model into a client history for the oracles. */
import type { Json, Program, TraceStep, Transition } from '../../checker/index.ts'
import { simulation } from '../../checker/index.ts'
import type { HistoryEvent, Value } from '../../properties/index.ts'

/** Replays `steps` and returns the events sent to the monitor in `slot`. As in Jepsen, a process gets a new ID after an `info` event. */
export function historyAlong(program: Program, steps: readonly Pick<TraceStep, 'action' | 'args'>[], slot: string): HistoryEvent[] {
  const run = simulation(program)
  let [state = []] = run.initialStates()
  const transitions = steps.map((step): Transition => {
    const taken = run.take(state, step)
    if ('refused' in taken) throw new Error(taken.refused)
    state = taken.after
    return taken
  })
  const at = program.shape.slots.findIndex(({ name }) => name === slot)
  const events: HistoryEvent[] = []
  const names = new Map<number, number>()
  const open = new Map<number, string>()
  for (const { effects } of transitions) {
    for (const effect of effects) {
      if (effect.slot !== at || effect.kind === 'write') continue
      const [process, ...args] = effect.argument as readonly [number, ...Json[]]
      const type = effect.operation as HistoryEvent['type']
      const [f, value] = type === 'invoke' ? [args[0] as string, args[1] ?? null] : [open.get(process) ?? '', args[0] ?? null]
      open.set(process, f)
      const name = names.get(process) ?? process
      events.push({ index: events.length, process: name, type, f, value: value as Value })
      if (type === 'info') names.set(process, name + 1000)
    }
  }
  return events
}

import type { Json } from '../../checker/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { stepText } from '../document/replay.ts'
import { omitFields } from '../drawing/internal-state.ts'
import { literal } from '../drawing/literal.ts'
import type { StateDivergence } from './follow-trace.ts'

const maxDifferences = 5

/** Describes a divergence, such as `after step 4, restart(1), node[1].vote is 0, but null in the trace`. */
export function describeDivergence({ step, differences }: StateDivergence, trace: TraceDocument): string {
  const taken = trace.steps[step - 1]
  const args = taken?.args.map((arg) => omitFields(arg, trace.drawing?.internal?.fields ?? [])) ?? []
  const where = taken === undefined ? null : `step ${step}, ${stepText({ action: taken.action, args }, 100)},`
  if (differences.length === 0) return `${where} is not possible on the real nodes`
  const format = (value: Json | undefined): string => (value === undefined ? 'absent' : literal(value, 100))
  const shown = differences
    .slice(0, maxDifferences)
    .map(({ path, before, after }) => `${path} is ${format(after)}, but ${format(before)} in the trace`)
  const more = differences.length > maxDifferences ? [`${differences.length - maxDifferences} more values differ`] : []
  return `${where === null ? 'initially,' : `after ${where}`} ${[...shown, ...more].join('; ')}`
}

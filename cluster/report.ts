/** The error for a violation, and its text. */
import { plural } from '../core/text/quantities.ts'
import { visible } from '../core/text/text.ts'
import { describeFault, formatMs } from './engine/log.ts'
import { listEffectiveSteps } from './engine/shrink.ts'
import type { ClusterViolation } from './engine/violation.ts'
import { encodePlan } from './replay-string.ts'
import type { FailedRun } from './search.ts'

/** The rejection of `checkCluster` if a property is violated. Its message shows the calls, the faults and a diagram. */
export class ClusterError extends Error {
  /** The name of the violated property: one of the user's, a consistency level, `noFailure`, `starts` or `maxEvents`. */
  readonly property: string
  /** Pass this as the option `replay` to repeat the failing run. */
  readonly replay: string
  /** The number of runs until the violation was found. */
  readonly runs: number

  /** @internal @hidden */
  constructor({ run, runs, notes }: FailedRun, diagram: string) {
    const { property, message, cause, evidence } = run.simulator.violation as ClusterViolation
    const replay = encodePlan(run.simulator.replayPlan)
    const paragraphs = [
      `${property} is violated${message === '' ? '' : `: ${message}`}`.trimEnd().split('\n').map(visible).join('\n  '),
      describeSteps(run).join('\n'),
      diagram.trimEnd(),
      ...(evidence === undefined ? [] : [evidence().trimEnd()]),
      [`replay: '${replay}'`, ...notes.map((note) => `note: ${visible(note)}`)].join('\n'),
    ]
    super(paragraphs.join('\n\n'), cause === undefined ? {} : { cause })
    this.name = 'ClusterError'
    this.property = property
    this.replay = replay
    this.runs = runs
  }
}

function describeSteps({ simulator, history }: FailedRun['run']): string[] {
  const steps = listEffectiveSteps(simulator)
  const lines = steps.map((step) => {
    const call = step.kind === 'call' ? history.records.get(step) : undefined
    const text =
      step.kind === 'call' ? `${call?.text} on ${simulator.nameOf(step.node)} ${call?.describeEnd?.()}` : describeFault(step, simulator)
    return `${formatMs(step.atMs).padStart(10)}  ${visible(text)}`
  })
  const calls = history.records.size
  return [`It takes ${plural(calls, 'call')} and ${plural(steps.length - calls, 'fault')}${steps.length > 0 ? ':' : '.'}`, ...lines]
}

/**
 * Translates a trace of the `recovery` model that loses an acknowledged commit. The server runs the transactions and crashes, but writes
 * pages and recovers by itself. A final client reads the rows of the lost transaction.
 */
import { UserError } from '../../../checker/index.ts'
import { readPage, type StorageEngine } from '../../../models/recovery/storage.ts'
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { Replay } from '../../document/replay.ts'
import type { HistoryFinding, PlannedStep, ReplayedStep, Scenario } from '../../replay/scenario.ts'

export type RecoveryOperation = 'update' | 'commit' | 'abort' | 'read'

/** The argument of an operation in a replay of the model `recovery`. Only an update has a `page`. */
export type RecoveryArgument = { readonly transaction: number; readonly page?: number }

type ModelState = StorageEngine & { readonly outcomes: readonly string[] }

const replayableBug = 'acknowledged-before-sync'

/**
 * Plans the replay of a trace that violates `durability` through `replayableBug`.
 * @throws UserError `bad-option` for any other trace, whose disk faults the target cannot inject
 */
export function recoveryPlan({ trace, states, simulation }: Replay): Scenario {
  if (trace.property !== 'durability' || trace.bugs.join() !== replayableBug || trace.constants['passes'] !== 'both')
    throw new UserError(
      'bad-option',
      `postgres-recovery cannot change how PostgreSQL writes pages or recovers; replay a trace of check recovery --bug ${replayableBug}`,
    )
  const stateAt = (at: number): ModelState => simulation.view(states[at] ?? []) as unknown as ModelState
  const steps = trace.steps.flatMap(({ action, args }, at): PlannedStep[] => {
    const { phase } = stateAt(at + 1)
    if (phase === 'down')
      return [{ step: { kind: 'crash', node: 'server' }, text: 'the server crashes and recovers', of: at + 1, allowed: [{ kind: 'ok' }] }]
    if (phase !== 'up' || (action !== 'update' && action !== 'commit' && action !== 'abort')) return []
    const transaction = args[0] as number
    const actor = `transaction ${transaction}`
    const page = stateAt(at).uncommitted[transaction] ?? 0
    const [argument, text] = action === 'update' ? [{ transaction, page }, `update page ${page}`] : [{ transaction }, action]
    return [
      { step: { kind: 'operation', actor, operation: action, argument }, text: `${actor}: ${text}`, of: at + 1, allowed: [{ kind: 'ok' }] },
    ]
  })
  const end = stateAt(trace.steps.length)
  const pages = end.pool.map((_, page) => readPage(end, page))
  const rowsOf = (transaction: number): number[] => pages.map((page) => (page === 'corrupt' ? 0 : (page.rows[transaction] ?? 0)))
  const lost = end.outcomes.findIndex((outcome, transaction) => outcome === 'committed' && rowsOf(transaction).includes(0))
  const read: PlannedStep = {
    step: { kind: 'operation', actor: 'a client', operation: 'read', argument: { transaction: lost } },
    text: `a client: read the rows of transaction ${lost}`,
    of: trace.steps.length,
    allowed: [{ kind: 'ok', value: rowsOf(lost) }],
    refusals: [{ kind: 'ok', value: pages.map(() => 1) }],
  }
  return { name: 'durability of recovery', steps: [...steps, read], history: historyOf, judge: (history) => checkDurability(history, lost) }
}

function historyOf(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events = taken.flatMap(({ planned: { step }, outcome }): Omit<HistoryEvent<Value>, 'index'>[] => {
    if (step.kind !== 'operation') return []
    const call = { process: step.actor, f: step.operation, value: step.argument as Value }
    return [
      { ...call, type: 'invoke' },
      outcome.kind === 'ok' ? { ...call, type: 'ok', value: outcome.value as Value } : { ...call, type: 'info' },
    ]
  })
  return events.map((event, index) => ({ ...event, index }))
}

function checkDurability(history: readonly HistoryEvent<Value>[], transaction: number): HistoryFinding {
  const responses = history.filter(({ type }) => type === 'ok')
  const isAcknowledged = responses.some(({ process, f }) => process === `transaction ${transaction}` && f === 'commit')
  const rows = (responses.findLast(({ f }) => f === 'read')?.value ?? []) as readonly number[]
  const violated = isAcknowledged && rows.includes(0)
  return { violated, text: violated ? `the acknowledged commit of transaction ${transaction} is lost` : 'no acknowledged commit is lost' }
}

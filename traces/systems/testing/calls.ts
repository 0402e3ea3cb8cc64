/** Handwritten schedules and recordings for the tests of systems. */
import type { Json } from '../../../core/json.ts'
import type { OperationResult } from '../../../servers/operation-result.ts'
import type { SystemSpec } from '../contract.ts'
import type { Observation, SystemCall, SystemSchedule, SystemStep } from '../schedule.ts'
import { ScheduleRunner } from '../schedule-runner.ts'

/**
 * Parses steps that are separated by commas. A step is a client, or `-` for a fault, followed by an operation and any of these words:
 *
 *     x       the key
 *     1       the value
 *     @1      the node; `primary` says that it is the primary
 *     01/2    the groups of a cut; `/` alone cuts every link
 *     !       the client ignores a refusal
 *     &       starts the next step at the same moment, and `&2` after two rounds of timers
 */
export function parseSteps(text: string): SystemStep[] {
  return text.split(', ').map((step) => {
    const [client, operation = '', ...words] = step.split(' ')
    return Object.assign(client === '-' ? { operation } : { operation, client }, ...words.map(parseField))
  })
}

function parseField(word: string): Partial<SystemStep> {
  if (/^[a-z]$/.test(word)) return { key: word }
  if (/^\d+$/.test(word)) return { value: Number(word) }
  if (word === '!') return { ignoresRefusal: true }
  if (word === 'primary') return { isAtPrimary: true }
  if (word.startsWith('@')) return { node: Number(word.slice(1)) }
  if (word.startsWith('&')) return { overlapsNext: true, ...(word !== '&' && { headStart: Number(word.slice(1)) }) }
  return word.includes('/') ? { groups: (word.match(/\d+/g) ?? []).map((group) => [...group].map(Number)) } : {}
}

/** Formats steps in the notation of `parseSteps`. */
export function formatSteps(steps: readonly SystemStep[]): string {
  const formatStep = ({ client = '-', operation, key, value, node, groups, overlapsNext, headStart }: SystemStep): string =>
    [
      client,
      operation,
      key,
      value,
      node === undefined ? undefined : `@${node}`,
      groups && `${groups.map((group) => group.join('')).join('/')}${groups.length < 2 ? '/' : ''}`,
      overlapsNext ? `&${headStart ?? ''}` : undefined,
    ]
      .filter((word) => word !== undefined)
      .join(' ')
  return steps.map(formatStep).join(', ')
}

/**
 * Parses steps with their outcomes, as a run would record them. A call succeeds and returns at once, unless it has one of these words:
 *
 *     =1        it returns 1; `=` returns nothing, `=1+2` siblings, and `={"p":1}` rows
 *     refused   it is refused
 *     lost      it fails with an error that leaves its outcome unknown
 *     pending   it never returns
 *     (         it returns at the later step `A )`, where A is its client
 */
export function recordCalls(text: string): SystemCall[] {
  const calls: SystemCall[] = []
  let events = 0
  for (const written of text.split(', ')) {
    const [step] = parseSteps(written) as [SystemStep]
    if (step.operation === ')') {
      const open = calls.findLast((call) => call.step.client === step.client) as SystemCall
      open.ended = events++
      continue
    }
    const words = written.split(' ')
    const outcome = parseOutcome(words)
    const isOpen = outcome.kind === 'blocked' || words.includes('(')
    calls.push({ step, text: written, outcome, began: events++, ended: isOpen ? Number.POSITIVE_INFINITY : events++ })
  }
  return calls
}

function parseOutcome(words: readonly string[]): OperationResult {
  if (words.includes('pending')) return { kind: 'blocked', on: 'a later step' }
  if (words.includes('refused') || words.includes('lost'))
    return { kind: 'error', code: 'E', message: '', definite: words.includes('refused') }
  const result = words.find((word) => word.startsWith('='))?.slice(1) || 'null'
  return { kind: 'ok', value: result.includes('+') ? result.split('+').map(Number) : (JSON.parse(result) as Json) }
}

/** The result of a handwritten schedule. */
export interface ScheduleRun extends Observation {
  /** Each call as `text`, followed by `-> result` if it returned one, or by `refused`, `failed` or `pending`. */
  readonly calls: readonly string[]
  /** The reason why the schedule could not be completed, or null. */
  readonly failure: string | null
}

/** Runs one schedule on a system. As in a check, the controls of the system's hooks run first and measure it. */
export function runSchedule(spec: object, steps: string, settings: Omit<SystemSchedule, 'steps'> = {}): Promise<ScheduleRun> {
  const runner = new ScheduleRunner(spec as SystemSpec)
  return runner.open([], async () => {
    await runner.runControls()
    const { calls, failure, observation } = await runner.run({ ...settings, steps: parseSteps(steps) })
    return {
      calls: calls.map(formatCall),
      failure,
      history: observation.history,
      findViolation: (guarantee) => observation.findViolation(guarantee),
    }
  })
}

function formatCall({ text, outcome }: SystemCall): string {
  if (outcome.kind === 'error') return `${text} ${outcome.definite ? 'refused' : 'failed'}`
  if (outcome.kind !== 'ok') return `${text} pending`
  const { value } = outcome
  return value === null ? text : `${text} -> ${typeof value === 'string' ? value : JSON.stringify(value)}`
}

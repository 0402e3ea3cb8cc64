/**
 * A *scenario* is one generated test: a sequential prefix, parallel clients and a sequential suffix, with the faults that strike the
 * clients. This file also encodes a scenario and its schedule as a replay string, such as `o1;set(0,0)|get(0)!|clear()|get(0);load=0;abab`.
 * Its fields are the version, the parts, the faults and the schedule; see search/replay-string.ts for the last.
 */
import { badOption } from '../../core/errors.ts'
import { parseReplay } from '../search/replay-string.ts'
import type { ArgumentPath } from './arguments.ts'
import type { ResolvedOperation } from './options.ts'

/** An operation with its arguments. */
export interface ScenarioCall {
  readonly operation: ResolvedOperation
  readonly args: readonly ArgumentPath[]
  /** The position in the scenario, from 1, once `createScenario` has set it. It is also the value of `uniqueNumber`. */
  readonly id: number
  /** Whether the call's signal is aborted. The schedule decides when. */
  readonly isAborted?: boolean
}

/** The failure of one invocation of a `fallible` function. */
export interface CallbackFailure {
  readonly name: string
  /** The number of invocations with this name that precede it since the start of the clients. */
  readonly occurrence: number
  /** Whether the function throws at once, instead of rejecting later. */
  readonly isImmediate: boolean
}

export interface ObjectScenario {
  readonly prefix: readonly ScenarioCall[]
  readonly clients: readonly (readonly ScenarioCall[])[]
  readonly suffix: readonly ScenarioCall[]
  readonly failures: readonly CallbackFailure[]
  /** Whether a timer may overtake running work by up to `latency`, as a timeout does. */
  readonly hasEarlyTimers: boolean
}

export const maxClients = 3

/** Completes a scenario, drops its idle clients and numbers its calls. */
export function createScenario(parts: Partial<ObjectScenario>): ObjectScenario {
  const { prefix = [], clients = [], suffix = [], failures = [], hasEarlyTimers = false } = parts
  const busy = clients.filter((calls) => calls.length > 0)
  let id = 0
  const numberAlone = (call: ScenarioCall): ScenarioCall => ({ ...call, id: ++id, isAborted: false })
  return {
    prefix: prefix.map(numberAlone),
    clients: busy.map((calls) => calls.map((call) => ({ ...call, id: ++id }))),
    suffix: suffix.map(numberAlone),
    failures: busy.length > 0 ? failures : [],
    hasEarlyTimers: busy.length > 0 && hasEarlyTimers,
  }
}

export function listCalls({ prefix, clients, suffix }: ObjectScenario): ScenarioCall[] {
  return [...prefix, ...clients.flat(), ...suffix]
}

/** Returns a scenario in which each call is replaced, or removed if `replace` returns no call for it. */
export function mapCalls(scenario: ObjectScenario, replace: (call: ScenarioCall) => ScenarioCall | readonly never[]): ObjectScenario {
  const { prefix, clients, suffix } = scenario
  const replaceAll = (calls: readonly ScenarioCall[]): ScenarioCall[] => calls.flatMap(replace)
  return createScenario({ ...scenario, prefix: replaceAll(prefix), clients: clients.map(replaceAll), suffix: replaceAll(suffix) })
}

/** Returns the arguments of a call, with the placeholder of `abortSignal`. */
export function listArguments({ operation, args, id }: ScenarioCall): unknown[] {
  return operation.domains.map((domain, index) => (domain.supplies === 'uniqueNumber' ? id : domain.find(args[index] ?? [])?.value))
}

/** Returns text such as `set('a', 1)`. */
export function formatScenarioCall({ operation, args, id }: ScenarioCall): string {
  const supplied = { uniqueNumber: id, abortSignal: 'signal' }
  const texts = operation.domains.map((domain, index) =>
    domain.supplies ? supplied[domain.supplies] : domain.find(args[index] ?? [])?.text,
  )
  return `${operation.name}(${texts.join(', ')})`
}

/** Returns the replay string. Without a schedule, it identifies the scenario. */
export function encodeReplay({ prefix, clients, suffix, failures, hasEarlyTimers }: ObjectScenario, schedule = ''): string {
  const encodeCall = ({ operation, args, isAborted }: ScenarioCall): string =>
    `${escapeName(operation.name)}(${args.map((path) => path.join('-'))})${isAborted ? '!' : ''}`
  const parts = [prefix, ...clients, suffix].map((calls) => calls.map(encodeCall).join(''))
  const faults = failures.map(({ name, occurrence, isImmediate }) => `${escapeName(name)}=${occurrence}${isImmediate ? '!' : ''}`)
  return ['o1', parts.join('|'), [...faults, ...(hasEarlyTimers ? ['timers'] : [])], schedule].join(';')
}

/** Captures the calls, the faults and the schedule of a replay string. */
const replayPattern = /^o1;((?:[\w%]*\([\d,-]*\)!?|\|)*);((?:(?:[\w%]*=\d+!?|timers)(?:,|(?=;)))*);(.*)$/

/** The contents of a replay string. */
export interface ScenarioReplay {
  readonly scenario: ObjectScenario
  readonly schedule: string
}

/**
 * Decodes a replay string. It returns `undefined` if the string names an operation or a value that the test lacks.
 * @throws UserError `bad-option` if the string is malformed
 */
export function decodeReplay(replay: string, operations: readonly ResolvedOperation[]): ScenarioReplay | undefined {
  const [, parts = '', faults = '', choices = ''] = replayPattern.exec(String(replay).trim()) ?? []
  const schedule = parseReplay(choices)
  const groups = parts.split('|')
  if (schedule === undefined || groups.length < 2 || groups.length > maxClients + 2)
    throw badOption(`checkRaces: ${JSON.stringify(replay)} is not a replay string of operations; copy the whole string from the report`)
  let fits = true
  const decodeCall = ([, name = '', list = '', mark]: RegExpMatchArray): ScenarioCall[] => {
    const operation = operations.find((one) => one.name === unescapeName(name))
    const args = list === '' ? [] : list.split(',').map((path) => path.split('-').map(Number))
    if (operation?.domains.length === args.length && args.every((path, index) => operation.domains[index]?.find(path)))
      return [{ operation, args, id: 0, isAborted: mark === '!' }]
    fits = false
    return []
  }
  const [prefix = [], ...clients] = groups.map((group) => [...group.matchAll(/([\w%]*)\(([\d,-]*)\)(!?)/g)].flatMap(decodeCall))
  const suffix = clients.pop() ?? []
  const failures = [...faults.matchAll(/([\w%]*)=(\d+)(!?)/g)].map(([, name = '', occurrence, mark]) => ({
    name: unescapeName(name),
    occurrence: Number(occurrence),
    isImmediate: mark === '!',
  }))
  if (!fits) return undefined
  return { scenario: createScenario({ prefix, clients, suffix, failures, hasEarlyTimers: faults.endsWith('timers') }), schedule }
}

/** Escapes all punctuation, so that a name can neither end a field nor the quotes around the string. */
function escapeName(name: string): string {
  return name.replace(/\W/g, (character) => `%${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function unescapeName(text: string): string {
  return text.replace(/%([\da-f]{4})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
}

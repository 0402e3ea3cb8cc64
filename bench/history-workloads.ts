/**
 * Generates concurrent histories that are linearizable by construction and reproducible from a seed.
 *
 * Each client cycles through three steps: invoke an operation, apply it atomically to a real object, and return. A random client advances
 * at each step, so about two thirds of the clients have a pending operation at any time.
 */
import type { HistoryEvent, Spec, Value } from 'counterpoint/properties'
import { keyValue, queue, register } from 'counterpoint/properties'
import { type Random, seeded } from '../core/random.ts'

export interface HistoryWorkload {
  readonly spec: Spec
  /** The largest useful history size, if there is one. */
  readonly operationsMax?: number
  /** Whether a polynomial-time monitor applies to these histories. */
  readonly isMonitored: boolean
  /** Creates the object in its initial state. */
  readonly start: (random: Random) => LiveObject
}

export interface WorkloadCommand {
  readonly f: string
  readonly input: Value
  readonly key?: Value
}

/** A sequential object, with a generator of random commands for it. */
export interface LiveObject {
  nextCommand(): WorkloadCommand
  /** Executes a command and returns its result. */
  apply(command: WorkloadCommand): Value
}

export interface HistorySize {
  readonly operations: number
  readonly processes: number
  readonly seed: number
}

export const historyWorkloads: Readonly<Record<string, HistoryWorkload>> = {
  'register, 5 values': {
    spec: register as unknown as Spec,
    isMonitored: false,
    start: (random) => liveRegister(random, () => random(5)),
  },
  'register, unique values': {
    spec: register as unknown as Spec,
    isMonitored: true,
    start: (random) => liveRegister(random, counter()),
  },
  'map, 10 keys': {
    spec: keyValue as unknown as Spec,
    isMonitored: false,
    start: (random) => liveMap(random, 10),
  },
  'map, 1000 keys': {
    spec: keyValue as unknown as Spec,
    isMonitored: false,
    start: (random) => liveMap(random, 1000),
  },
  'queue, unique values': {
    spec: queue as unknown as Spec,
    isMonitored: true,
    start: (random) => liveQueue(random, counter()),
  },
  'queue, 3 values': {
    spec: queue as unknown as Spec,
    operationsMax: 10_000,
    isMonitored: false,
    start: (random) => liveQueue(random, () => random(3)),
  },
}

export function* historyEvents(workload: HistoryWorkload, { operations, processes, seed }: HistorySize): Generator<HistoryEvent<Value>> {
  const random = seeded(seed)
  const object = workload.start(random)
  const commands: WorkloadCommand[] = []
  const results: Value[] = []
  const phases = new Uint8Array(processes)
  let called = 0
  let returned = 0
  for (let index = 0; returned < operations; ) {
    const process = random(processes)
    const command = commands[process]
    if (phases[process] === idle) {
      if (called === operations) continue
      called++
      const next = object.nextCommand()
      commands[process] = next
      phases[process] = running
      yield eventOf(index++, process, 'invoke', next, next.input)
    } else if (command !== undefined && phases[process] === running) {
      results[process] = object.apply(command)
      phases[process] = applied
    } else if (command !== undefined) {
      returned++
      phases[process] = idle
      yield eventOf(index++, process, 'ok', command, results[process] ?? null)
    }
  }
}

const idle = 0
const running = 1
const applied = 2

function eventOf(index: number, process: number, type: 'invoke' | 'ok', { f, key }: WorkloadCommand, value: Value): HistoryEvent<Value> {
  return key === undefined ? { index, process, type, f, value } : { index, process, type, f, value, key }
}

/** Half of the operations are reads. */
function liveRegister(random: Random, nextValue: () => Value): LiveObject {
  let value: Value = null
  return {
    nextCommand: () => (random(2) === 0 ? { f: 'read', input: null } : { f: 'write', input: nextValue() }),
    apply: ({ f, input }) => {
      if (f === 'write') value = input
      return f === 'read' ? value : input
    },
  }
}

/** Half of the operations are reads. Keys are uniformly distributed. */
function liveMap(random: Random, keys: number): LiveObject {
  const values = new Map<Value, Value>()
  return {
    nextCommand: () => {
      const key = `k${random(keys)}`
      return random(2) === 0 ? { f: 'get', input: null, key } : { f: 'put', input: random(5), key }
    },
    apply: ({ f, input, key = null }) => {
      if (f === 'put') values.set(key, input)
      return f === 'get' ? (values.get(key) ?? null) : input
    },
  }
}

/** Enqueues and dequeues are equally likely, except that dequeues dominate while the queue holds more than twenty items. */
function liveQueue(random: Random, nextValue: () => Value): LiveObject {
  const items: Value[] = []
  let head = 0
  return {
    nextCommand: () => {
      const isLong = items.length - head > 20
      return random(isLong ? 4 : 2) === 0 ? { f: 'enqueue', input: nextValue() } : { f: 'dequeue', input: null }
    },
    apply: ({ f, input }) => {
      if (f === 'enqueue') {
        items.push(input)
        return input
      }
      return head < items.length ? (items[head++] ?? null) : null
    },
  }
}

function counter(): () => number {
  let last = 0
  return () => ++last
}

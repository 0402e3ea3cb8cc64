/**
 * Generates histories with timeouts, in Jepsen's JSON format, by running clients against an atomic object. A timed-out operation takes
 * effect half of the time, and its client continues as a new process. The family `outage` is a compare-and-set register as a recorder
 * sees it: the results are booleans, and the timeouts come in bursts, from one of three servers at a time.
 */
import type { Value } from 'counterpoint/properties'
import { type Random, seeded } from '../core/random.ts'

export type HistoryFamily = 'reg' | 'cas' | 'outage' | 'kv' | 'queue' | 'counter' | 'set' | 'ver'

export interface TimeoutWorkload {
  readonly family: HistoryFamily
  readonly clients: number
  readonly operations: number
  readonly timeoutPercent: number
  /** The number of distinct values, or 0 if each is unique. */
  readonly values: number
  /** Whether a stale result is planted after 95% of the operations. */
  readonly isViolated: boolean
}

type Command = readonly [f: string, input: Value]

interface AtomicObject {
  readonly nextCommand: () => Command
  /** Executes a command and returns its result, or undefined if it fails. */
  readonly apply: (command: Command) => Value | undefined
  /** Commands to run one after the other, and a result for the last that no order explains. */
  readonly plant: () => { readonly commands: readonly Command[]; readonly result: Value }
}

function register(random: Random, fresh: () => number, hasCas: boolean, isUnique: boolean): AtomicObject {
  let held: Value = null
  return {
    nextCommand: () => {
      const draw = random(10)
      if (draw < (hasCas ? 4 : 5)) return ['read', null]
      return hasCas && draw >= 7 && held !== null ? ['cas', [isUnique ? held : fresh(), fresh()]] : ['write', fresh()]
    },
    apply: ([f, input]) => {
      if (f === 'read') return held
      const [expected, next] = f === 'cas' ? (input as [Value, Value]) : [held, input]
      if (expected !== held) return undefined
      held = next
      return input
    },
    plant: () => ({
      commands: [
        ['write', -1],
        ['write', -2],
        ['read', null],
      ],
      result: -1,
    }),
  }
}

const families: Readonly<Record<HistoryFamily, (random: Random, fresh: () => number, isUnique: boolean) => AtomicObject>> = {
  reg: (random, fresh, isUnique) => register(random, fresh, false, isUnique),
  cas: (random, fresh, isUnique) => register(random, fresh, true, isUnique),
  outage: (random, fresh, isUnique) => {
    const object = register(random, fresh, true, isUnique)
    return { ...object, apply: (command) => (command[0] === 'cas' ? object.apply(command) !== undefined : object.apply(command)) }
  },
  kv: (random, fresh) => {
    let text = ''
    return {
      nextCommand: () => {
        const draw = random(10)
        return draw < 5 ? ['get', null] : draw < 6 ? ['put', `p${fresh()} `] : ['append', `a${fresh()} `]
      },
      apply: ([f, input]) => {
        if (f === 'get') return text
        text = `${f === 'append' ? text : ''}${input}`
        return input
      },
      plant: () => ({
        commands: [
          ['put', 'old '],
          ['put', 'new '],
          ['get', null],
        ],
        result: 'old ',
      }),
    }
  },
  queue: (random, fresh) => {
    const items: Value[] = []
    return {
      nextCommand: () => (random(20) < 11 ? ['dequeue', null] : ['enqueue', fresh()]),
      apply: ([f, input]) => {
        if (f === 'dequeue') return items.shift() ?? null
        items.push(input)
        return input
      },
      plant: () => ({ commands: [['dequeue', null]], result: -1 }),
    }
  },
  counter: (random, fresh) => {
    let total = 0
    return {
      nextCommand: () => (random(2) === 0 ? ['read', null] : ['add', 1 + fresh()]),
      apply: ([f, input]) => {
        if (f === 'read') return total
        total += input as number
        return input
      },
      plant: () => ({ commands: [['read', null]], result: total >> 1 }),
    }
  },
  set: (random, fresh) => {
    const members = new Set<Value>()
    return {
      nextCommand: () => [['contains', 'insert', 'remove'][random(3)] as string, fresh()],
      apply: ([f, input]) => {
        if (f === 'contains') return members.has(input)
        return f === 'remove' ? members.delete(input) : members.size < members.add(input).size
      },
      plant: () => ({
        commands: [
          ['insert', -1],
          ['contains', -1],
        ],
        result: false,
      }),
    }
  },
  ver: (random, fresh) => {
    let [held, version]: [Value, number] = [0, 0]
    return {
      nextCommand: () => (random(2) === 0 ? ['get', null] : ['put', [fresh(), version]]),
      apply: ([f, input]) => {
        if (f === 'get') return [held, version]
        const [value, expected] = input as [Value, number]
        if (expected !== version) return false
        ;[held, version] = [value, version + 1]
        return true
      },
      plant: () => ({ commands: [['get', null]], result: [0, 0] }),
    }
  },
}

interface Client {
  process: number
  pending: { readonly command: Command; readonly timesOut: boolean; outcome?: { readonly result: Value | undefined } } | null
}

/** Returns the history as JSON Lines. */
export function generateTimeoutHistory({ family, clients, operations, timeoutPercent, values, isViolated }: TimeoutWorkload): string {
  const random = seeded(1)
  let last = 0
  const object = families[family](random, () => (values === 0 ? ++last : random(values)), values === 0)
  const lines: string[] = []
  const log = (process: number, type: string, f: string, value: Value): void => {
    lines.push(JSON.stringify({ process, type, f, ...(family === 'kv' && { key: 'k' }), value }))
  }
  const runAlone = (command: Command, reported?: Value): void => {
    log(clients, 'invoke', ...command)
    const result = object.apply(command) as Value
    log(clients, 'ok', command[0], reported ?? result)
  }
  if (family === 'reg' || family === 'cas' || family === 'outage') runAlone(['write', 0])
  const all = Array.from({ length: clients }, (_, process): Client => ({ process, pending: null }))
  let [started, finished, nextProcess] = [0, 0, clients + 1]
  /** Returns the chance of a timeout. An outage takes the first 100 of every 500 calls, and a third of the clients. */
  const percentFor = (client: Client): number => {
    if (family !== 'outage') return timeoutPercent
    return started % 500 < 100 && all.indexOf(client) % 3 === Math.floor(started / 500) % 3 ? 15 * timeoutPercent : 0
  }
  while (finished < operations) {
    const client = all[random(clients)] as Client
    const { process, pending } = client
    if (pending === null) {
      if (started === operations) continue
      if (isViolated && started === Math.floor(0.95 * operations)) {
        const { commands, result } = object.plant()
        for (const command of commands) runAlone(command, command === commands.at(-1) ? result : undefined)
      }
      started++
      client.pending = { command: object.nextCommand(), timesOut: random(100) < percentFor(client) }
      log(process, 'invoke', ...client.pending.command)
    } else if (pending.outcome === undefined)
      pending.outcome = { result: pending.timesOut && random(2) === 0 ? undefined : object.apply(pending.command) }
    else {
      const { result } = pending.outcome
      if (pending.timesOut || result === undefined) log(process, pending.timesOut ? 'info' : 'fail', ...pending.command)
      else log(process, 'ok', pending.command[0], result)
      if (pending.timesOut) client.process = nextProcess++
      client.pending = null
      finished++
    }
  }
  return `${lines.join('\n')}\n`
}

/**
 * Generates small, dense transactional histories. Purely random reads would almost always be invalid, so this simulates a database with a
 * randomly chosen weakness: transactions take effect in some order, and each sees a subset of the earlier ones that some level allows.
 * Smaller numbers mean a better-behaved database, so counterexamples shrink towards serial histories.
 */
import fc from 'fast-check'
import type { Value } from '../../../core/value.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from '../table/transaction.ts'

export interface TransactionsOptions {
  /** The key type. With `mixed`, keys alternate between lists and registers, starting with a list. */
  readonly kind: 'list' | 'register' | 'mixed'
  /** Defaults to 6. */
  readonly transactionsMax?: number
  /** Defaults to 4. */
  readonly stepsMax?: number
  /** Defaults to 3. */
  readonly keys?: number
  /** Defaults to 4. */
  readonly sessions?: number
  /** Whether to corrupt some reads, producing anomalies such as aborted reads, incompatible orders and internal inconsistency. */
  readonly faults?: boolean
  /**
   * A bound on the number of possible version orders, which limits the running time of reference.ts. Writes that would exceed it become
   * reads. Defaults to 150.
   */
  readonly ordersMax?: number
}

/** Returns an arbitrary for histories in completion order. Written values are positive and unique per key. */
export function transactionsArb(options: TransactionsOptions): fc.Arbitrary<Transaction[]> {
  const { transactionsMax = 6, stepsMax = 4, keys = 3, sessions = 4 } = options
  const bits = fc.nat(2 ** transactionsMax - 1)
  const step = fc.record({ act: fc.nat(9), key: fc.nat(keys - 1), faultCode: fc.nat(399), choice: bits })
  const plan = fc.record({
    presence: fc.nat(7),
    role: fc.nat(5),
    steps: exactly(stepsMax, step),
    fate: fc.nat(99),
    lag: fc.nat(3),
    unseen: bits,
  })
  const script: fc.Arbitrary<Script> = fc.record({
    database: fc.constantFrom(...databases),
    keys: fc.integer({ min: 1, max: keys }),
    plans: exactly(transactionsMax, plan),
    isDivided: fc.nat(2).map((draw) => draw === 2),
    turns: exactly(2 * transactionsMax, fc.nat(sessions - 1)),
    delay: fc.constantFrom(0, 0, 0, 1, 2),
    seesItsSession: fc.boolean(),
    namesSessions: fc.nat(39).map((draw) => draw < 39),
    tellsTimes: fc.nat(39).map((draw) => draw < 39),
  })
  return fc.noBias(script).map((drawn) => simulate(drawn, options))
}

function exactly<T>(length: number, item: fc.Arbitrary<T>): fc.Arbitrary<T[]> {
  return fc.array(item, { minLength: length, maxLength: length })
}

/**
 * The simulated databases, by which earlier transactions are visible. Those whose anomalies need a rare coincidence are listed repeatedly.
 */
const databases = [
  /** All earlier transactions. */
  'serial',
  /** A prefix of them. A write conflict with a later one aborts the transaction. */
  'snapshot',
  /** A prefix of them. */
  'prefix',
  /** A causally closed subset that includes all writers of the same keys. */
  'parallel',
  'parallel',
  'parallel',
  /** A causally closed subset. */
  'causal',
  'causal',
  /** Any subset. */
  'atomic',
  'atomic',
  /** A subset that grows with each read. */
  'monotonic',
  /** An independent subset for each read. */
  'committed',
  'committed',
  /** Later transactions may be visible too. */
  'circular',
  'circular',
  /** Any subset, with a different write order for each key. */
  'dirty',
] as const

interface Script {
  readonly database: (typeof databases)[number]
  /** The number of keys. */
  readonly keys: number
  readonly plans: readonly Plan[]
  /** Whether each transaction either only reads consecutive keys or only writes one key. */
  readonly isDivided: boolean
  /** The schedule. Each entry is a session, which begins or ends a transaction in that turn. */
  readonly turns: readonly number[]
  /** Scales how long before its end a transaction takes effect, which may be before it began. */
  readonly delay: number
  readonly seesItsSession: boolean
  readonly namesSessions: boolean
  readonly tellsTimes: boolean
}

interface Plan {
  /** 0 omits the transaction. */
  readonly presence: number
  readonly steps: readonly PlannedStep[]
  readonly fate: number
  readonly lag: number
  /** Bit i hides transaction i, if the database allows that. */
  readonly unseen: number
}

interface PlannedStep {
  /** 0 and 1 omit the step, 2 to 5 are reads, and higher values are writes. */
  readonly act: number
  readonly key: number
  /** Selects a fault for a read. Most values select none. */
  readonly faultCode: number
  readonly choice: number
}

/** A transaction in the simulation. */
interface SimulatedTransaction {
  readonly steps: readonly SimulatedStep[]
  readonly lag: number
  readonly unseen: number
  readonly number: number
  readonly session: number
  readonly began: number
  readonly ended: number
  /** The time at which it takes effect. */
  readonly at: number
  readonly status: TransactionStatus
  readonly tookEffect: boolean
}

interface SimulatedStep extends PlannedStep {
  readonly isWrite: boolean
}

interface Element {
  readonly actor: SimulatedTransaction
  readonly step: number
  readonly value: number
  readonly isLast: boolean
}

function simulate(script: Script, { kind, ordersMax = 150, faults = false }: TransactionsOptions): Transaction[] {
  const isList = (key: number): boolean => kind === 'list' || (kind === 'mixed' && key % 2 === 0)
  const actors = schedule(script, actsOf(script, ordersMax))
  const sees = new Map<SimulatedTransaction, ReadonlySet<SimulatedTransaction>>()
  const effects: SimulatedTransaction[] = []
  const conflicted = new Set<SimulatedTransaction>()
  for (const actor of actors.filter(({ tookEffect }) => tookEffect).sort((a, b) => a.at - b.at)) {
    const visible = visibleTo(script, actor, effects, sees)
    sees.set(actor, visible)
    const isConflict = effects.some((other) => !visible.has(other) && writeSameKey(actor, other))
    if (script.database === 'snapshot' && isConflict) conflicted.add(actor)
    else effects.push(actor)
  }

  const numbers = new Map<number, number>()
  const written = actors.flatMap((actor) =>
    actor.steps.flatMap(({ key, isWrite }, step): (Element & { key: number })[] => {
      if (!isWrite) return []
      const value = (numbers.get(key) ?? 0) + 1
      numbers.set(key, value)
      return [{ actor, step, key, value, isLast: !actor.steps.some((later, i) => i > step && later.isWrite && later.key === key) }]
    }),
  )
  const contents = (key: number): Element[] => {
    const isDirty = script.database === 'dirty'
    const place = ({ actor, step }: Element): number =>
      effects.indexOf(actor) + (isDirty ? ((actor.steps[step] as SimulatedStep).choice % 4) - 2 : 0)
    const installed = written.filter((element) => element.key === key && effects.includes(element.actor))
    return installed.filter(({ isLast: isFinal }) => isFinal || isList(key)).sort((a, b) => place(a) - place(b))
  }

  return [...actors]
    .sort((a, b) => a.ended - b.ended)
    .map((actor): Transaction => {
      const status = conflicted.has(actor) ? 'aborted' : actor.status
      return {
        process: script.namesSessions ? actor.session : null,
        status,
        steps: stepsOf(actor, status),
        began: script.tellsTimes ? actor.began : null,
        ended: script.tellsTimes && status !== 'unknown' ? actor.ended : null,
      }
    })

  function stepsOf(actor: SimulatedTransaction, status: TransactionStatus): TransactionOperation[] {
    const view = new Set(sees.get(actor))
    const found = new Map<number, readonly Element[]>()
    return actor.steps.map((planned, step): TransactionOperation => {
      const key = 'xyzuvw'[planned.key] ?? `k${planned.key}`
      const own = written.filter((element) => element.actor === actor && element.step < step && element.key === planned.key)
      if (planned.isWrite) {
        const value = written.find((element) => element.actor === actor && element.step === step)?.value ?? 0
        return { f: isList(planned.key) ? 'append' : 'write', key, value }
      }
      if (status === 'aborted' || planned.faultCode === 399) return { f: 'read', key, value: undefined }
      const others = own.length === 0 ? othersSeen(actor, planned, view) : othersBeforeOwn(actor, planned, found.get(planned.key))
      found.set(planned.key, others)
      const saw = [...others, ...own]
      const values = saw.map(({ value }) => value)
      return {
        f: 'read',
        key,
        value: readResult(faults ? corruptRead(actor, planned, step, values, own.length) : values, isList(planned.key)),
      }
    })
  }

  /** Returns the elements that a read observes before its transaction has written the key. */
  function othersSeen(
    actor: SimulatedTransaction,
    { key, faultCode: whim, choice }: SimulatedStep,
    view: Set<SimulatedTransaction>,
  ): Element[] {
    const all = contents(key)
    const { database } = script
    const drawn = effects.filter((other) => other.at < actor.at && ((choice >> other.number) & 1) === 1)
    if (database === 'monotonic') for (const other of drawn) view.add(other)
    const isCircular = (database === 'circular' && choice % 2 === 1) || whim >= 395
    const visible = isCircular ? effects.filter((other) => other !== actor) : database === 'committed' ? drawn : [...view]
    const last = isCircular
      ? [undefined, ...all.filter((element) => element.isLast && element.actor !== actor)].at(whim % (all.length + 1))
      : all.findLast((element) => element.isLast && visible.includes(element.actor))
    const before = last === undefined ? [] : all.slice(0, all.indexOf(last) + 1)
    // Truncate at the transaction's own first append, which it cannot see in the middle of a list.
    const mine = before.findIndex((element) => element.actor === actor)
    return mine === -1 ? before : before.slice(0, mine)
  }

  /** Returns the prefix before a transaction's own writes: either the one that it read earlier, or the actual one. */
  function othersBeforeOwn(
    actor: SimulatedTransaction,
    { key, choice }: SimulatedStep,
    found: readonly Element[] | undefined,
  ): readonly Element[] {
    if (found !== undefined && choice % 2 === 0) return found
    const all = contents(key)
    const mine = all.findIndex((element) => element.actor === actor)
    return mine === -1 ? (found ?? []) : all.slice(0, mine)
  }

  /** Applies the step's fault, if any, to a read's result. */
  function corruptRead(
    actor: SimulatedTransaction,
    { key, faultCode: whim }: SimulatedStep,
    step: number,
    values: readonly number[],
    own: number,
  ): readonly number[] {
    const ofOthers = written.filter((element) => element.key === key && element.actor !== actor)
    const add = (element: Element | undefined, at = values.length): readonly number[] =>
      element === undefined ? values : values.toSpliced(at, 0, element.value)
    const last = values.at(-1)
    switch (whim) {
      case 1:
      case 2:
        return add(ofOthers.find((element) => !effects.includes(element.actor)))
      case 11:
      case 12:
      case 13:
        return add(
          ofOthers.find((element) => !effects.includes(element.actor)),
          0,
        )
      case 3:
      case 4:
        return add(ofOthers.find((element) => !element.isLast && !values.includes(element.value)))
      case 5:
      case 6:
        return own > 0 ? values.slice(0, -1) : values
      case 7:
        return [...values, 99]
      case 8:
        return add(written.find((element) => element.key === key && element.actor === actor && element.step > step))
      case 9:
        return last === undefined ? values : [...values, last]
      case 10:
        return values.toReversed()
      default:
        return values
    }
  }
}

function readResult(values: readonly number[], isList: boolean): Value {
  return isList ? values : (values.at(-1) ?? null)
}

/** Returns the earlier transactions that are visible when a transaction starts. */
function visibleTo(
  script: Script,
  actor: SimulatedTransaction,
  effects: readonly SimulatedTransaction[],
  sees: ReadonlyMap<SimulatedTransaction, ReadonlySet<SimulatedTransaction>>,
): Set<SimulatedTransaction> {
  const { database, delay, seesItsSession } = script
  const isOfSession = (other: SimulatedTransaction): boolean =>
    seesItsSession && other.session === actor.session && other.ended < actor.began
  const drawn = effects.filter((other) => ((actor.unseen >> other.number) & 1) === 0 || isOfSession(other))
  switch (database) {
    case 'serial':
    case 'circular':
      return new Set(effects)
    case 'snapshot':
    case 'prefix': {
      const isDue = (other: SimulatedTransaction): boolean => isOfSession(other) || (delay === 0 && other.ended < actor.began)
      return new Set(effects.slice(0, Math.max(effects.length - actor.lag, effects.findLastIndex(isDue) + 1)))
    }
    case 'parallel':
      return causalClosure([...drawn, ...effects.filter((other) => writeSameKey(other, actor))])
    case 'causal':
      return causalClosure(drawn)
    case 'atomic':
    case 'dirty':
      return new Set(drawn)
    case 'monotonic':
    case 'committed':
      return new Set(effects.filter(isOfSession))
  }

  function causalClosure(some: readonly SimulatedTransaction[]): Set<SimulatedTransaction> {
    return new Set(some.flatMap((other) => [...(sees.get(other) ?? []), other]))
  }
}

function writeSameKey(a: SimulatedTransaction, b: SimulatedTransaction): boolean {
  return a.steps.some((step) => step.isWrite && b.steps.some((other) => other.isWrite && other.key === step.key))
}

/** Assigns each transaction its session, start, end, outcome and time of effect. */
function schedule({ plans, turns, delay, seesItsSession }: Script, acts: readonly (readonly SimulatedStep[])[]): SimulatedTransaction[] {
  const actors: SimulatedTransaction[] = []
  const open = new Map<number, { readonly number: number; readonly began: number }>()
  let position = 0
  let begun = 0
  const turn = (session: number): void => {
    const running = open.get(session)
    if (running === undefined) {
      while (begun < plans.length && acts[begun]?.length === 0) begun++
      if (begun < plans.length) open.set(session, { number: begun++, began: position++ })
      return
    }
    open.delete(session)
    const { fate, lag, unseen } = plans[running.number] as Plan
    const ended = position++
    const previous = actors.findLast((other) => other.session === session)
    const at = ended - lag * delay
    actors.push({
      ...running,
      steps: acts[running.number] ?? [],
      lag,
      unseen,
      session,
      ended,
      at: seesItsSession && previous !== undefined ? Math.max(at, previous.at + 0.001) : at,
      status: fate < 86 ? 'committed' : fate < 93 ? 'unknown' : 'aborted',
      tookEffect: fate < 89,
    })
  }
  for (const session of turns) turn(session)
  while (begun < plans.length || open.size > 0) turn([...open.keys()][0] ?? 0)
  return actors
}

/** Returns each transaction's steps, turning writes into reads to stay within `ordersMax`. */
function actsOf({ plans, keys, isDivided }: Script, ordersMax: number): SimulatedStep[][] {
  const writers = new Map<number, Set<Plan>>()
  let orders = 1
  return plans.map((plan) =>
    plan.steps
      .filter(({ act }) => plan.presence > 0 && act > 1)
      .map((step, i): SimulatedStep => {
        const first = plan.steps[0] as PlannedStep
        const isReader = first.act < 5
        const key = (isDivided ? first.key + (isReader ? i : 0) : step.key) % keys
        const wishesToWrite = isDivided ? !isReader : step.act > 5
        const ofKey = writers.get(key) ?? new Set()
        const more = ofKey.has(plan) ? 1 : ofKey.size + 1
        const isWrite = wishesToWrite && orders * more <= ordersMax
        if (isWrite) {
          orders *= more
          writers.set(key, ofKey.add(plan))
        }
        return { ...step, key, isWrite }
      }),
  )
}

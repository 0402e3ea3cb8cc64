import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../../core/testing/examples.ts'
import { isRecord, type Value } from '../../../core/value.ts'
import type { HistoryEvent } from '../../history.ts'
import { verifyBank, verifyCounter, verifyLongFork, verifySet, type WorkloadDecision } from './index.ts'
import { counterErrors, isExplainedBySomeOrder, setOutcomes } from './testing/brute-force.ts'
import { spans } from './testing/events.ts'
import { type Store, type StoreRun, simulateStore } from './testing/store.ts'
import { bankStore, bankTotal, counterStore, forkStore, setStore } from './testing/stores.ts'

type History = HistoryEvent<Value>[]

interface Workload {
  readonly name: string
  readonly bugs: readonly string[]
  readonly live: (numbers: readonly number[], bug: { readonly name: string; readonly after: number } | null) => StoreRun
  readonly verify: (history: History) => WorkloadDecision
  /** Returns whether brute force finds a violation in the history. */
  readonly hasViolation: (history: History) => boolean
}

function workload<State>(
  name: string,
  store: Store<State>,
  verify: (history: History) => WorkloadDecision,
  shows: (history: History) => boolean,
): Workload {
  return { name, bugs: Object.keys(store.bugs), live: (numbers, bug) => simulateStore(store, numbers, bug), verify, hasViolation: shows }
}

const workloads: readonly Workload[] = [
  workload('bank', bankStore, (history) => verifyBank(history, { total: bankTotal }), hasWrongTotal),
  workload('counter', counterStore, verifyCounter, (history) => {
    const { tooLow, tooHigh, impossible } = counterErrors(history)
    return tooLow + tooHigh + impossible > 0
  }),
  workload('set', setStore, verifySet, (history) => {
    const counts = setOutcomes(history)
    return ['lost-element', 'unexpected-element', 'G1a', 'duplicate-elements'].some((name) => name in counts)
  }),
  workload('long fork', forkStore, verifyLongFork, hasForkOrAbortedRead),
]

const ticks = fc.noBias(fc.array(fc.nat({ max: 9999 }), { minLength: 30, maxLength: 70 }))
const after = fc.nat({ max: 3 })

describe.each(workloads)('checking a simulated $name', ({ bugs, live, verify, hasViolation: shows }) => {
  it('reports nothing for a correct store', () => {
    const verdicts = { holds: 0, unknown: 0, violated: 0 }
    fc.assert(
      fc.property(ticks, (numbers) => {
        const { history } = live(numbers, null)
        expect(verify(history).findings).toEqual([])
        expect(shows(history)).toBe(false)
        verdicts[verify(history).verdict]++
      }),
      { numRuns: effort(300) },
    )
    expect(verdicts.holds).toBeGreaterThan(effort(200))
  })

  it.each(bugs)('detects the bug "%s" exactly when brute force does', (name) => {
    let found = 0
    const examples = findExamples(fc.tuple(ticks, after), 6, ([numbers, after]) => shows(live(numbers, { name, after }).history))
    fc.assert(
      fc.property(ticks, after, (numbers, operations) => {
        const { history } = live(numbers, { name, after: operations })
        expect(verify(history).verdict === 'violated').toBe(shows(history))
        if (shows(history)) found++
      }),
      withExamples(effort(300), examples),
    )
    expect(found).toBeGreaterThan(5)
  })
})

describe('the diagnosis of a wrong total', () => {
  it.each(['lost credit', 'lost debit', 'doubled credit'])('blames the transfer into which a %s was injected', (name) => {
    const diagnoses = { singled: 0, fitting: 0, none: 0 }
    fc.assert(
      fc.property(ticks, after, (numbers, operations) => {
        const { history, planted } = simulateStore(bankStore, numbers, { name, after: operations })
        for (const { name: found, sentence, events } of verifyBank(history, { total: bankTotal }).findings) {
          expect(found).toBe('wrong-total')
          const calls = [...sentence.matchAll(/the transfer of \d+ from . to . \(event (\d+)\)(?!, which ran)/g)].map(([, call]) =>
            Number(call),
          )
          if (calls.length > 0) expect(calls).toEqual([planted])
          if (calls.length > 0) expect(events).toContain(planted)
          diagnoses[sentence.includes(' reflects the transfer') ? 'singled' : calls.length > 0 ? 'fitting' : 'none']++
        }
      }),
      { numRuns: effort(300) },
    )
    expect(diagnoses.singled).toBeGreaterThan(50)
    expect(diagnoses.none).toBeLessThan((diagnoses.singled + diagnoses.fitting) / 4)
  })
})

function hasWrongTotal(history: History): boolean {
  return spans(history).some(({ f, completion, output }) => {
    if (f !== 'read' || completion !== 'ok' || !isRecord(output)) return false
    return Object.values(output).reduce<number>((sum, balance) => sum + (balance as number), 0) !== bankTotal
  })
}

type Steps = readonly (readonly [f: string, key: number, value: number | null])[]

/** Returns whether the history has a long fork or a read of a failed write. */
function hasForkOrAbortedRead(history: History): boolean {
  const all = spans(history)
  const written = new Set(
    all
      .filter(({ completion }) => completion !== 'fail')
      .flatMap(({ input }) => (input as Steps).flatMap(([f, key]) => (f === 'w' ? [key] : []))),
  )
  const reads = all
    .filter(({ completion, output }) => completion === 'ok' && (output as Steps)[0]?.[0] === 'r')
    .map(({ output }) => output as Steps)
  if (reads.some((steps) => steps.some(([, key, value]) => value !== null && !written.has(key)))) return true
  return [2, 4].some((size) => {
    const views = reads.filter(({ length }) => length === size).map((steps) => steps.map(([, , value]) => value !== null))
    return !isExplainedBySomeOrder(views, size)
  })
}

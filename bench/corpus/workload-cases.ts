/** Varies the seeds of workloads, and the order of their final reads. Work is counted in recorded operations, or in walks. */
import { AssertionError } from 'node:assert'
import type { Model } from 'counterpoint'
import { assertConforms, assertConsistency, assertSerializable, type ConsistencyLevel } from 'counterpoint/assert'
import { fuzz, type Target } from 'counterpoint/drivers'
import { type Recorder, recorder, type TransactionRecorder, transactionRecorder } from 'counterpoint/histories'
import type { Spec, Value } from 'counterpoint/properties'
import memoize from 'lodash/memoize.js'
import { type CorpusCase, seeds } from './case.ts'

/** Returns a pseudorandom natural number below the bound. */
export type Draw = (bound: number) => number

/** Records an update. If `apply` throws, its outcome is unknown. */
type Update = (client: number, operation: string, input: Value, apply: () => void, key?: number) => Promise<void>

interface Subject {
  readonly name: string
  /** Matches the report of the intended bug. */
  readonly symptom: RegExp
}

/** An object whose final state should result from its updates. */
export interface HistorySubject extends Subject {
  readonly spec: Spec
  readonly level: ConsistencyLevel
  /** The keys to `get` at the end. An object without keys is `read` as a whole. */
  readonly keys?: readonly number[]
  /** Runs the updates, and resolves to a function that reads the settled state. */
  run(isFixed: boolean, draw: Draw, update: Update): Promise<(client: number, key: number) => Value>
}

/** A store that should be serializable. */
export interface TransactionSubject extends Subject {
  run(isFixed: boolean, draw: Draw, record: TransactionRecorder): void
}

/** An implementation that should follow its model. */
export interface ConformanceSubject extends Subject {
  readonly model: Model
  connect(isFixed: boolean): Target
}

/** Seeds with which every subject triggers its bug. With 3, 4 and 5, one of them ends in a correct state. */
const historySeeds = [1, 2, 6]
/** `fuzz` increments its seed for each of its 100 walks, so closer seeds would share walks. */
const walkSeeds = seeds.map((seed) => 100 * (seed - 1) + 1)

export function listWorkloadCases(subject: HistorySubject | TransactionSubject | ConformanceSubject): CorpusCase[] {
  if ('model' in subject) return listConformanceCases(subject)
  return 'spec' in subject ? listHistoryCases(subject) : listTransactionCases(subject)
}

function listHistoryCases({ name, symptom, spec, level, keys, run }: HistorySubject): CorpusCase[] {
  const variations = [
    ...historySeeds.map((seed) => ({ seed, readers: [0, 1, 2], variation: `seed ${seed}` })),
    { seed: 1, readers: [2, 1, 0], variation: 'another order' },
  ]
  const check = (record: Pick<Recorder, 'history'>): void => assertConsistency(record, level, spec)
  return variations.map(({ seed, readers, variation }) => {
    const recordRun = async (isFixed: boolean): Promise<Recorder> => {
      const record = recorder()
      const clientOf = memoize((client: number) => record.client(`client ${client}`))
      const read = await run(isFixed, createDraw(seed), async (client, operation, input, apply, key) => {
        await Promise.allSettled([clientOf(client).call(operation, input, apply, key === undefined ? {} : { key })])
      })
      for (const key of keys ?? [0]) {
        const options = { final: true, ...(keys && { key }) }
        for (const reader of readers) await clientOf(reader).call(keys ? 'get' : 'read', null, () => read(reader, key), options)
      }
      return record
    }
    return {
      subject: name,
      entryPoint: 'assertConsistency',
      variation,
      isQuick: true,
      findBug: async () => findViolation(await recordRun(false), check, symptom),
      passFix: async () => check(await recordRun(true)),
    }
  })
}

function listTransactionCases({ name, symptom, run }: TransactionSubject): CorpusCase[] {
  return seeds.map((seed) => {
    const recordRun = (isFixed: boolean): TransactionRecorder => {
      const record = transactionRecorder()
      run(isFixed, createDraw(seed), record)
      return record
    }
    return {
      subject: name,
      entryPoint: 'assertSerializable',
      variation: `seed ${seed}`,
      isQuick: true,
      findBug: async () => findViolation(recordRun(false), assertSerializable, symptom),
      passFix: async () => assertSerializable(recordRun(true)),
    }
  })
}

function listConformanceCases({ name, symptom, model, connect }: ConformanceSubject): CorpusCase[] {
  return walkSeeds.map((seed) => ({
    subject: name,
    entryPoint: 'fuzz',
    variation: `seed ${seed}`,
    isQuick: false,
    findBug: async () => {
      const { verdict, reason, runs } = await fuzz(model, connect(false), { seed })
      if (verdict === 'conforms') return null
      if (verdict !== 'diverged' || !symptom.test(reason)) throw new Error(reason)
      return runs.taken
    },
    passFix: () => assertConforms(model, connect(true), { seed }),
  }))
}

/** Returns the number of operations if the check fails with the symptom, and `null` if it passes. */
function findViolation<R extends Pick<Recorder, 'history'>>(record: R, check: (record: R) => void, symptom: RegExp): number | null {
  try {
    check(record)
    return null
  } catch (error) {
    if (!(error instanceof AssertionError && symptom.test(error.message))) throw error
    return record.history.filter(({ type }) => type === 'invoke').length
  }
}

/** A linear congruential generator. */
function createDraw(seed: number): Draw {
  let state = seed
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * bound)
  }
}

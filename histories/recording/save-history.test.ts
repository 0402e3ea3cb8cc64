import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import attempt from 'lodash/attempt.js'
import { afterAll, describe, expect, it } from 'vitest'
import { isHistoryError } from '../../core/history-error.ts'
import { effort } from '../../core/testing/effort.ts'
import { defineSpec, type History, type HistoryEvent, type Spec, type Value, verify } from '../../properties/index.ts'
import { casRegister, keyValue, multiRegister, mutex, register, specs } from '../../properties/specs/index.ts'
import { eventsOf, histories } from '../../properties/testing/histories.ts'
import { planted } from '../../properties/testing/planted.ts'
import { workloads } from '../../properties/testing/workloads.ts'
import type { WrittenFormat } from '../formats/write.ts'
import { historyKind } from '../reading/history-kind.ts'
import { readHistoryFile } from '../reading/read.ts'
import { errorOf, readText } from '../testing/read-text.ts'
import { type ConsistencyOptions, checkRecordedConsistency } from '../verdicts/consistency.ts'
import { checkRecordedIsolation } from '../verdicts/isolation.ts'
import { verifyFile } from '../verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../verdicts/verify-transactions.ts'
import { saveHistory } from './save-history.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-'))
afterAll(() => rmSync(folder, { recursive: true }))

const path = join(folder, 'history')
const formats: readonly WrittenFormat[] = ['jepsen-edn', 'jepsen-json', 'counterpoint']

type Call = readonly [f: string, input: Value, output: Value, more?: Partial<HistoryEvent>]

/** Returns the history of calls that do not overlap. `more` overrides the fields of both events, except that its type is the completion's. */
function sequence(...calls: readonly Call[]): History {
  return calls.flatMap(([f, input, output, more], i): HistoryEvent[] => [
    { index: 2 * i, process: 0, f, value: input, ...more, type: 'invoke' },
    { index: 2 * i + 1, process: 0, f, value: output, type: 'ok', ...more },
  ])
}

/** Returns a history in which other processes repeat the events on a second key. */
function onTwoKeys(history: History): History {
  return history
    .flatMap((event) => ['a', 'b'].map((key) => ({ ...event, key, process: `${key}${event.process}` })))
    .map((event, index) => ({ ...event, index }))
}

describe('a saved history', () => {
  it('is tested for every built-in specification', () => {
    expect([...specs.keys()].filter((name) => !workloads.some(({ spec }) => spec.name === name))).toEqual([])
  })

  it.each(workloads)('of $name keeps its verdict in every format, with and without keys', { tags: 'slow' }, (workload) => {
    const { spec, initial = spec.initial } = workload
    // Only the generator of planted violations has a clock.
    const generated = spec.timed
      ? fc.boolean().chain((isViolated) => planted({ ...workload, operationsMax: 15 }, isViolated).map(({ operations }) => operations))
      : histories(workload, { processes: 3, ticks: 24, changes: 3 })
    fc.assert(
      fc.property(generated, (operations) => {
        fc.pre(operations.length > 0)
        // These times look like milliseconds since 1970.
        const events = eventsOf(operations).map((event) => ({ ...event, time: 1.7e12 + event.index * (spec.timed ? 1e6 : 1) }))
        for (const history of [events, onTwoKeys(events)]) {
          const result = attempt(() => verify(history, spec, { initial }))
          // A changed result can make the history invalid, so that it has no verdict to keep.
          fc.pre(!isHistoryError(result))
          if (result instanceof Error) throw result
          const { verdict } = result
          for (const format of formats) {
            saveHistory(history, path, format)
            const { results, timeUnit } = verifyFile(path, { spec, initial })
            expect([format, results[0]?.verdict, timeUnit]).toEqual([format, verdict, 'ns'])
          }
        }
      }),
      { numRuns: effort(20) },
    )
  })

  describe.each(formats)('in %s', (format) => {
    it.each<[string, History]>([
      ['values that look like tuples', sequence(['write', [1, [2]], [1, [2]]], ['read', [1, null], [1, [2]]])],
      ['a value that looks like an event of Porcupine', sequence(['put', { key: 'a', ClientId: 0, Input: 1, Call: 1, Return: 2 }, null])],
      ['a value that looks like another format', sequence(['write', { counterpoint: 'history' }, null])],
      ['a value that looks like a placeholder', sequence(['get', null, 'NOT_FOUND'], ['get', null, 0])],
      ['a client called nemesis', sequence(['write', 1, null, { process: 'nemesis' }])],
      ['transaction steps', sequence(['txn', [['r', 'x', null]], [['r', 'x', 1]], { key: 'a' }])],
      ['a clock that goes back', sequence(['write', 1, null, { time: 0 }], ['read', null, 1, { process: 1, time: -5 }])],
    ])('keeps %s, without a warning', (_, history) => {
      saveHistory(history, path, format)
      expect(readHistoryFile(path)).toMatchObject({ format, history, warnings: [], reading: { nil: 'value' } })
    })

    it('is not decoded again by its specification', () => {
      const decode = (): never => expect.unreachable()
      const spec = defineSpec<number>({ name: 'zero', initial: 0, operations: { read: (state) => ({ returns: state }) }, decode })
      saveHistory(sequence(['read', null, 1]), path, format)
      expect(verifyFile(path, { spec: spec as unknown as Spec }).results[0]?.verdict).toBe('violated')
    })
  })
})

describe.each(['history.edn', 'history.json'])('the file %s of an assertion', (name) => {
  const save = join(folder, name)

  it.each<[string, unknown, ConsistencyOptions, History, string]>([
    ['its specification', mutex, {}, sequence(['acquire', null, null], ['acquire', null, null, { process: 1 }]), 'violated'],
    ['that its steps are no transactions', multiRegister, {}, sequence(['txn', [['r', 'x', null]], [['r', 'x', 1]]]), 'violated'],
    ['the default initial value', register, {}, sequence(['read', null, 5]), 'violated'],
    ['another initial value', register, { initial: { a: '"\n --nil' } }, sequence(['read', null, { a: '"\n --nil' }]), 'holds'],
    ['the meaning of nil', register, { reading: { nil: 'unknown' } }, sequence(['write', 1, null], ['read', null, null]), 'holds'],
    ['that it is partial', register, { reading: { neverWritten: 'ignored' } }, sequence(['write', 1, null], ['read', null, 2]), 'holds'],
    ...(['observed', { cas: 'observed' }] as const).map((fail): [string, unknown, ConsistencyOptions, History, string] => [
      `that failures are ${JSON.stringify(fail)}`,
      casRegister,
      { reading: { fail } },
      sequence(['write', 1, null], ['cas', [1, 2], [1, 2], { type: 'fail' }]),
      'violated',
    ]),
    [
      'the value of deleted keys',
      keyValue,
      { initial: 7, reading: { deleted: 'initial' } },
      sequence(['delete', null, null, { key: 'a' }], ['get', null, 7, { key: 'a' }]),
      'holds',
    ],
  ])('states %s', (_, spec, options, history, verdict) => {
    const checked = checkRecordedConsistency(history, 'linearizable', spec as Spec, { ...options, save })
    checked.save()
    const accept = ['no-reads', 'unread-updates']
    expect([checked.verdict, historyKind(save), verifyFile(save, { accept }).results[0]?.verdict]).toEqual([verdict, 'operations', verdict])
    if (options.reading?.neverWritten === undefined) expect(verifyFile(save, { stream: true, accept }).results[0]?.verdict).toBe(verdict)
  })

  it.each([{ initial: 5 }, { neverWritten: 'ignored' }] as const)('states %j for transactions', (options) => {
    const write = [['w', 'y', 1]]
    const history = sequence(
      ['txn', [['r', 'x', null]], [['r', 'x', 5]]],
      ['txn', write, write],
      ['txn', [['r', 'y', null]], [['r', 'y', 1]]],
    )
    checkRecordedIsolation(history, 'serializable', { ...options, save }).save()
    const { result, reading } = verifyTransactionsFile(save, { levels: ['serializable'] })
    expect([result.levels[0]?.verdict, reading]).toMatchObject(['holds', options])
  })

  it('yields to options', () => {
    checkRecordedConsistency(sequence(['read', null, 5]), 'linearizable', register, { initial: 4, save }).save()
    expect(verifyFile(save, { initial: 5 }).results[0]?.verdict).toBe('holds')
  })
})

describe('a header', () => {
  const event = '{:process 0, :type :invoke, :f :read, :value nil}\n'

  it('of an earlier version is enough to recognize keys', () => {
    const history = sequence(['acquire', null, null, { key: 'a' }], ['acquire', null, null, { key: 'b', process: 1 }])
    saveHistory(history, path, 'jepsen-edn')
    writeFileSync(path, readFileSync(path, 'utf8').replace(' --independent', ''))
    expect(readHistoryFile(path).history).toEqual(history)
  })

  it('gives a warning for an unknown option, and an error for an invalid value', () => {
    expect(readText(`; counterpoint: --nil value --new 1\n${event}`).warnings).toEqual([expect.stringContaining('--new 1')])
    expect(errorOf(() => readText(`; counterpoint: --nil value --no-independent --initial [1\n${event}`))).toMatch(
      /^history-syntax h:1:17: in the header, the text ends/,
    )
  })
})

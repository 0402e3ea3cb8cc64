import { describe, expect, it } from 'vitest'
import type { Value } from '../core/value.ts'
import type { HistoryEvent } from './history.ts'
import { history as createProcedure } from './in-models/history.ts'
import { LinearizabilityStream } from './linearizability/stream.ts'
import { operationsOf } from './operation.ts'
import { defineSpec, type Spec, type SpecDefinition } from './spec.ts'
import { keyValue, register } from './specs/index.ts'
import { verify, verifyOperations } from './verify.ts'

type Step = readonly [f: string, key: string, input: Value, output: Value]
type Files = Readonly<Record<string, Value>>

function sequence(...steps: readonly Step[]): HistoryEvent[] {
  return steps.flatMap(([f, key, input, output], i): HistoryEvent[] => [
    { index: 2 * i, process: 0, type: 'invoke', f, key, value: input },
    { index: 2 * i + 1, process: 0, type: 'ok', f, key, value: output },
  ])
}

function defineFiles(fields: Pick<SpecDefinition, 'partition'> = {}): Spec {
  return defineSpec<Files>({
    name: 'files',
    initial: {},
    operations: {
      save: (files, text: Value, { key }) => ({ state: { ...files, [String(key)]: text } }),
      move: (files, to: string, { key }) => ({ state: { ...files, [String(key)]: null, [to]: files[String(key)] ?? null } }),
      read: (files, _, { key }) => ({ returns: files[String(key)] ?? null }),
    },
    observers: ['read'],
    ...fields,
  }) as unknown as Spec
}

function streamedVerdict(history: readonly HistoryEvent[], spec: Spec): string {
  const stream = new LinearizabilityStream(spec)
  for (const event of history) stream.push(event)
  return stream.end().verdict
}

function moveThenRead(output: Value): HistoryEvent[] {
  return sequence(['save', 'a/1', 'x', null], ['save', 'b/1', 'x', null], ['move', 'a/1', 'a/2', null], ['read', 'a/2', null, output])
}

describe('partition', () => {
  describe.each<[string, NonNullable<SpecDefinition['partition']>, number]>([
    ['a constant', () => null, 1],
    ['part of the key', ({ key }) => String(key).charAt(0), 2],
  ])('that returns %s', (_, partition, objects) => {
    it.each([
      ['x', 'holds'],
      [null, 'violated'],
    ])('checks keys together: a read of %s %s', (output, verdict) => {
      const spec = defineFiles({ partition })
      for (const level of ['linearizable', 'sequential', 'pram'] as const)
        expect(verify(moveThenRead(output), spec, { level }), level).toMatchObject({ verdict, objects, warnings: [] })
      expect(verify(moveThenRead(output), spec).key).toBeUndefined()
      expect(streamedVerdict(moveThenRead(output), spec)).toBe(verdict)
    })
  })

  it('that returns the key keeps the key in the verdict', () => {
    const spec = defineFiles({ partition: ({ key }) => key ?? null })
    expect(verify(moveThenRead('x'), spec)).toMatchObject({ verdict: 'violated', key: 'a/2', warnings: [] })
  })

  it('is rejected by the monitor for models, which checks one object', () => {
    expect(() => createProcedure(defineFiles({ partition: () => null }))).toThrow('files has a partition')
  })

  it('is rejected if it is no function, or returns undefined', () => {
    expect(() => defineFiles({ partition: false as never })).toThrow('files: partition must be a function')
    expect(() => verify(moveThenRead('x'), defineFiles({ partition: () => undefined }))).toThrow(/partition failed for save \(event 0\)/)
  })
})

describe('a specification without partition', () => {
  it('is refused if it reads the key and the history has several', () => {
    expect(() => verify(moveThenRead(null), defineFiles())).toThrow('partition: () => null')
    expect(verify(sequence(['save', 'a', 1, null], ['read', 'a', null, 1]), defineFiles()).verdict).toBe('holds')
  })

  it('is refused by verifyOperations and by a stream, whatever the verdict', () => {
    for (const output of [null, 'x']) {
      const spec = defineFiles()
      expect(() => verifyOperations(operationsOf(moveThenRead(output), spec), spec)).toThrow('partition: () => null')
      const stream = new LinearizabilityStream(defineFiles())
      expect(() => moveThenRead(output).map((event) => stream.push(event))).toThrow('partition: () => null')
    }
  })

  it('is accepted if it ignores the key', () => {
    const spec = defineSpec({
      name: 'cell',
      initial: 0,
      operations: { read: (value, _, { output }) => ({ returns: output ?? value }) },
      observers: ['read'],
    })
    expect(verify(sequence(['read', 'a', null, 0], ['read', 'b', null, 0]), spec).verdict).toBe('holds')
  })

  it('receives the key of each operation, even if others differ only in it', () => {
    const spec = defineSpec({
      name: 'names',
      initial: 0,
      operations: { name: (_, __, { key = null }) => ({ returns: key }) },
      observers: ['name'],
      partition: ({ key = null }) => key,
    })
    expect(streamedVerdict(sequence(['name', 'a', null, 'a'], ['name', 'b', null, 'a']), spec as unknown as Spec)).toBe('violated')
  })
})

describe('a deleted key', () => {
  const deleteThenGet = (output: Value): HistoryEvent[] =>
    sequence(['put', 'a', 1, 1], ['delete', 'a', null, null], ['get', 'a', null, output])

  it('reads as the initial value only with the option, which is suggested if it explains the history', () => {
    expect(verify(deleteThenGet(0), keyValue, { initial: 0 })).toMatchObject({
      verdict: 'violated',
      warnings: [expect.stringContaining('--deleted initial')],
    })
    expect(verify(deleteThenGet(1), keyValue, { initial: 0 })).toMatchObject({ verdict: 'violated', warnings: [] })
    const verdicts = [0, 1, null].map(
      (output) => verify(deleteThenGet(output), keyValue, { initial: 0, reading: { deleted: 'initial' } }).verdict,
    )
    expect(verdicts).toEqual(['holds', 'violated', 'violated'])
  })

  it('cannot be configured for another specification', () => {
    expect(() => verify(sequence(['read', 'a', null, null]), register, { reading: { deleted: 'initial' } })).toThrow(/only to key-value/)
  })
})

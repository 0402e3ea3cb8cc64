import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Value } from '../../core/value.ts'
import { keyValueWithEmptyAsMissing } from '../empty-as-missing.ts'
import { isObserving } from '../linearizability/machine.ts'
import { operationsOf } from '../operation.ts'
import type { Spec } from '../spec.ts'
import { histories } from '../testing/histories.ts'
import { untimed } from '../testing/workloads.ts'
import { specs } from './index.ts'

/** The updates of the built-in specifications that may be refused, apart from those whose refusal reveals something about the state. */
const refusable: readonly (readonly [model: string, f: string, input: Value])[] = [
  ['cas-register', 'cas', [1, 2]],
  ['key-value', 'cas', [1, 2]],
  ['key-value', 'put-if-absent', 1],
  ['swap-key-value', 'cas', [1, 2]],
  ['versioned-key-value', 'put', [1, 2]],
  ['versioned-key-value', 'delete', 2],
  ['zookeeper', 'create', 1],
  ['set', 'insert', 1],
  ['set', 'remove', 1],
  ['mutex', 'acquire', null],
  ['owned-mutex', 'release', 'a'],
  ['reentrant-mutex', 'acquire', null],
  ['fenced-lock', 'use', 1],
  ['lease', 'renew', 1],
  ['semaphore', 'acquire', 1],
]

function isKnownRefusal(spec: Spec, f: string, input: Value, type: 'ok' | 'fail', value: Value): boolean {
  const events = [
    { index: 0, process: 0, type: 'invoke', f, value: input },
    { index: 1, process: 0, type, f, value },
  ] as const
  return operationsOf(events, spec, { fail: 'observed' }).some((operation) => isObserving(operation, spec))
}

it.each(refusable)('%s knows that a refused %s changes nothing, whether it fails or returns false', (model, f, input) => {
  for (const spec of [specs.get(model) as Spec, ...(model === 'key-value' ? [keyValueWithEmptyAsMissing] : [])]) {
    expect(isKnownRefusal(spec, f, input, 'fail', input)).toBe(true)
    expect(isKnownRefusal(spec, f, input, 'ok', false)).toBe(true)
    expect(isKnownRefusal(spec, f, input, 'ok', true)).toBe(false)
  }
})

it('treats every built-in update that returns false in generated histories as an observer', () => {
  const unknown = new Set<string>()
  // The refusals of the other specifications can reveal a balance or a tag.
  for (const object of untimed.filter(({ spec }) => !spec.failuresChange))
    for (const operation of fc.sample(histories(object, { processes: 2, ticks: 40, changes: 0 }), { seed: 1, numRuns: 20 }).flat())
      if (operation.output === false && !isObserving(operation, object.spec)) unknown.add(`${object.spec.name}: ${operation.f}`)
  expect([...unknown]).toEqual([])
})

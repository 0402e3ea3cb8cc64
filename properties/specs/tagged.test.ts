import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { effort } from '../../core/testing/effort.ts'
import type { Value } from '../../core/value.ts'
import { SpecMachine } from '../linearizability/machine.ts'
import { LinearizationSearch, searchOneTurn } from '../linearizability/search.ts'
import type { Operation } from '../spec.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { verifyOperations } from '../verify.ts'
import { forgetSpentTags, taggedKeyValue } from './tagged.ts'

const { initial } = taggedKeyValue

function operation(id: number, f: string, input: Value, output: Value | undefined, overlap = 0): Operation {
  const outcome =
    output === undefined
      ? ({ completion: 'info', return: Number.POSITIVE_INFINITY } as const)
      : ({ completion: 'ok', return: 100 * (id + overlap) + id + 1 } as const)
  return { id, process: id, key: 'k', f, input, output, call: 100 * id, ...outcome }
}

function puts(count: number): Operation[] {
  return Array.from({ length: count }, (_, i) => ({
    ...operation(i, 'put', [i, i === 0 ? '' : `e${i - 1}`], { etag: `e${i}` }),
    return: 100 * i + 1,
  }))
}

describe('tagged-key-value', () => {
  it('needs memory in proportion to the number of sequential puts', () => {
    const [short = 0, long = 0] = [500, 1000].map((count) => {
      const search = new LinearizationSearch(taggedKeyValue, puts(count), initial, new Budget())
      expect(search.run()?.verdict).toBe('holds')
      return search.machine.bytes
    })
    expect(long / short).toBeLessThan(2.1)
  })

  it('detects a tag that recurs much later with another value', () => {
    const operations = [...puts(300), operation(300, 'put', ['other', null], { etag: 'e3' })]
    expect(verifyOperations(operations, taggedKeyValue, { evidence: 'any' }).decision).toMatchObject({
      verdict: 'violated',
      failing: { id: 300 },
    })
  })

  it('agrees with brute force if it forgets spent tags', { tags: 'slow' }, () => {
    const tag = fc.constantFrom('e1', 'e2', 'e3', 'e4')
    const value = fc.nat({ max: 2 })
    const result = fc.oneof(
      tag.map((etag) => ({ etag })),
      fc.constantFrom(true, true, false, undefined),
    )
    const put = fc.tuple(fc.constant('put'), fc.tuple(value, fc.option(tag, { freq: 2 })), result)
    const get = fc.tuple(fc.constant('get'), fc.constant(null), fc.tuple(value, tag))
    const steps = fc.array(fc.tuple(fc.oneof(put, put, put, get), fc.nat({ max: 2 })), { minLength: 3, maxLength: 6 })
    const verdicts = new Set<string | undefined>()
    for (const sample of fc.sample(steps, effort(1500))) {
      const operations = sample.map(([[f, input, output], overlap], id) => operation(id, f, input, output, overlap))
      const machine = new SpecMachine(forgetSpentTags(operations))
      const verdict = searchOneTurn(taggedKeyValue, operations, initial, new Budget(), machine)?.verdict
      expect(verdict).toBe(isLinearizable(operations, taggedKeyValue, initial) ? 'holds' : 'violated')
      verdicts.add(verdict)
    }
    expect(verdicts.size).toBe(2)
  })
})

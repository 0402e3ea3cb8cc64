import { describe, expect, it } from 'vitest'
import { type Completion, counter, keyValue, type Spec, type Value, type VerifyOptions, verify } from '../index.ts'

type Call = readonly [f: string, input: Value, output: Value, type?: Completion]

function check(calls: readonly Call[], options: VerifyOptions = {}, spec: Spec = keyValue): string {
  const events = calls.flatMap(([f, input, output, type = 'ok'], process) => [
    { process, type: 'invoke' as const, f, value: input },
    { process, type, f, value: output },
  ])
  return verify(events, spec, options).verdict
}

const insert = (value: Value, output: Value, type?: Completion): Call => ['put-if-absent', value, output, type ?? 'ok']
const take = (output: Value, type?: Completion): Call => ['get-and-delete', null, output, type ?? 'ok']
const get = (output: Value): Call => ['get', null, output]

describe.each<[string, VerifyOptions, Value]>([
  ['null', {}, null],
  ['""', { initial: '' }, ''],
  ['the initial value', { initial: 0, reading: { deleted: 'initial' } }, 0],
])('a key that reads as %s while it is missing', (_, options, missing) => {
  it.each<[string, string, Call[]]>([
    ['is inserted once', 'holds', [insert('a', true), insert('b', false), insert('c', null, 'fail'), get('a')]],
    ['is inserted twice', 'violated', [insert('a', true), insert('b', true)]],
    ['is overwritten by a refused insertion', 'violated', [insert('a', true), insert('b', false), get('b')]],
    ['refuses its first insertion with false', 'violated', [insert('a', false), get(missing)]],
    ['refuses its first insertion with a failure', 'violated', [insert('a', null, 'fail'), get(missing)]],
    ['is inserted by a call that timed out', 'holds', [insert('a', null, 'info'), insert('b', false), get('a')]],
    ['is taken once', 'holds', [insert('a', true), take('a'), take(missing), take(false), get(missing), insert('b', true)]],
    ['is taken twice', 'violated', [insert('a', true), take('a'), take('a')]],
    ['cannot be taken', 'violated', [insert('a', true), take(false)]],
    ['is taken by a call that timed out', 'holds', [insert('a', true), take(null, 'info'), get(missing)]],
  ])('and %s: %s', (_, verdict, calls) => {
    expect(check(calls, options)).toBe(verdict)
  })
})

it('checks a failed get-and-delete if failures are observed', () => {
  const options = { reading: { fail: 'observed' } } as const
  expect(check([take(null, 'fail'), insert('a', true), get('a')], options)).toBe('holds')
  expect(check([insert('a', true), take(null, 'fail'), get('a')], options)).toBe('violated')
})

it('refuses null as the result of put-if-absent, which clients use for either outcome', () => {
  expect(() => check([insert('a', null)])).toThrow('put-if-absent returns true or false, found null')
})

it('reads a counter with get', () => {
  const verdicts = [2, 0].map((total) => check([['add', 2, null], get(total)], {}, counter as unknown as Spec))
  expect(verdicts).toEqual(['holds', 'violated'])
})

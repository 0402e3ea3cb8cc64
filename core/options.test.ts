import { describe, expect, it } from 'vitest'
import { badHistoryOption, limitOptionRules, readingRules } from './history-options.ts'
import { booleanRule, countRule, functionRule, type OptionRules, stringRule, validateOptions } from './options.ts'

type Options = Record<string, unknown>

const rules: OptionRules<Options> = {
  anything: true,
  evidence: ['small', 'any'],
  retry: booleanRule,
  runs: countRule,
  title: stringRule,
  setup: functionRule,
  faults: { members: { crash: booleanRule, network: { members: { drops: countRule } } } },
  reading: { members: readingRules },
  ...limitOptionRules,
}

function validate(options: unknown, given: OptionRules<Options> | readonly string[] = rules): void {
  validateOptions('run', options as Options, given)
}

describe('validateOptions with a table of rules', () => {
  it.each<[string, Options]>([
    ['no options', {}],
    ['undefined for every option', Object.fromEntries(Object.keys(rules).map((name) => [name, undefined]))],
    ['any value if the rule is true', { anything: null }],
    ['a listed string', { evidence: 'any' }],
    ['a value that is not a string if the rule is a list', { reading: { fail: { cas: 'observed' } } }],
    ['values that fit their rules', { retry: false, runs: 1, title: '', setup: () => {} }],
    ['null for a boolean', { retry: null }],
    ['nested options', { faults: { crash: true, network: { drops: 2 } }, reading: { nil: 'unknown', initial: 'x' } }],
    ['limits', { timeMs: 0.5, memoryBytes: Number.POSITIVE_INFINITY }],
    ['a limit on reading', { limits: { readSeconds: 1 } }],
    ['an unknown member that is inherited', Object.create({ helper: 1 })],
  ])('accepts %s', (_what, options) => {
    expect(() => validate(options)).not.toThrow()
  })

  it.each<[unknown, string]>([
    [null, 'run: the options must be an object, not null'],
    [undefined, 'run: the options must be an object, not undefined'],
    [{ retri: true }, 'run: unknown option "retri"; did you mean "retry"?'],
    [{ retri: undefined }, 'unknown option "retri"'],
    [{ toString: 1 }, 'unknown option "toString"'],
    [{ evidence: 'smal' }, 'run: evidence cannot be "smal"; did you mean "small"?'],
    [{ retry: 'yes' }, "run: retry must be true or false, not 'yes'"],
    [{ runs: 0 }, 'runs must be a positive integer, not 0'],
    [{ runs: 1.5 }, 'runs must be a positive integer, not 1.5'],
    [{ title: ['a'] }, "title must be a string, not [ 'a' ]"],
    [{ setup: null }, 'setup must be a function, not null'],
    [{ faults: { network: { drops: -1 } } }, 'run: faults.network.drops must be a positive integer, not -1'],
    [{ reading: { nil: 'none' } }, 'run: reading: nil cannot be "none"'],
    [{ limits: { seconds: 1 } }, 'the other limits are the options timeMs and memoryBytes), not { seconds: 1 }'],
    [{ limits: null }, 'run: limits must be an object'],
    [{ timeMs: 0 }, 'timeMs must be a number greater than 0, not 0'],
    [{ memoryBytes: '1' }, 'memoryBytes must be a number greater than 0'],
  ])('rejects %o', (options, message) => {
    expect(() => validate(options)).toThrow(expect.objectContaining({ code: 'bad-option', message: expect.stringContaining(message) }))
  })

  it.each<Options>([{ unknown: 1 }, { evidence: 'all' }, { runs: 0 }, { limits: { unknown: 1 } }])(
    "throws the caller's kind of error for %o",
    (options) => {
      expect(() => validateOptions('run', options, rules, badHistoryOption)).toThrow(
        expect.objectContaining({ name: 'HistoryError', code: 'option' }),
      )
    },
  )
})

describe('validateOptions with a list of names', () => {
  it('accepts any values, even under the name of a member of the list', () => {
    expect(() => validate({ when: null, length: 'x' }, ['when', 'length'])).not.toThrow()
  })

  it('lists all names if an unknown one resembles none', () => {
    const names = Array.from({ length: 12 }, (_, i) => `option${i}`)
    expect(() => validate({ x: 1 }, names)).toThrow(`run: unknown option "x"; expected one of ${names.join(', ')}`)
  })
})

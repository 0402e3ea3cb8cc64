import { Command } from 'commander'
import { describe, expect, it } from 'vitest'
import { searchOptions } from './check-options.ts'
import { historyOptions } from './commands/verify/options.ts'
import { addOptions, formatOptions, type OptionTable } from './options.ts'

type AnyTable = OptionTable<Record<string, unknown>>

function parse(table: AnyTable, words: readonly string[]): Record<string, unknown> {
  return addOptions(new Command().exitOverride(), table).parse(words, { from: 'user' }).opts()
}

describe.each<[string, AnyTable, string]>([
  [
    'check',
    searchOptions,
    '--set a=1 --set b=2 --strategy pct --seed -3 --time 5m --table --no-fairness --probe-bounds --no-symmetry --reduce=infer',
  ],
  ['verify', historyOptions, '--map start=t0 --initial false --fail cas=observed --fail add=observed --time 5ms --memory 2k --no-stream'],
])('the option table of %s', (_, table, line) => {
  it('has the keys under which Commander stores the values', () => {
    const names = addOptions(new Command(), table).options.map((option) => option.attributeName())
    expect([...new Set(names)]).toEqual(Object.keys(table))
  })

  it('prints the options that it parsed', () => {
    const options = formatOptions(table, parse(table, line.split(' ')))
    expect(options.flatMap(([flag, value]) => (value === false ? [] : value === true ? flag : `${flag} ${value}`)).join(' ')).toBe(line)
  })
})

it.each([null, '', 0, false])('parses the JSON value %j unchanged', (initial) => {
  expect(parse(historyOptions, ['--initial', JSON.stringify(initial)])['initial']).toBe(initial)
})

import type { Model } from '../../checker/index.ts'
import { modelOf } from '../model.ts'
import type { TlaSettings } from '../specification.ts'
import { parseConfiguration } from '../syntax/configuration.ts'
import { parseModule } from '../syntax/parser.ts'

/**
 * Builds a model from the body of a module named `Test`, which extends the common standard modules.
 *
 * @param others the bodies of further modules, by name
 * @param extended additional modules that each module extends
 */
export function specification(
  body: string,
  configuration: string,
  others: Readonly<Record<string, string>> = {},
  extended: Readonly<Record<string, readonly string[]>> = {},
  settings: TlaSettings = {},
): Model {
  const module = (name: string, text: string): string =>
    `---- MODULE ${name} ----\nEXTENDS ${['Integers, Sequences, FiniteSets, Bags, TLC', ...(extended[name] ?? [])].join(', ')}\n${text}\n====\n`
  const read = (name: string): { text: string; file: string } | null => {
    const text = others[name]
    return text === undefined ? null : { text: module(name, text), file: `${name}.tla` }
  }
  // A test that only counts states would otherwise check nothing, which is a gap.
  const text = module('Test', configuration.includes('CHECK_DEADLOCK FALSE') ? `${body}\nASSUME TRUE` : body)
  return modelOf(
    { module: parseModule(text, 'Test.tla'), read, text, file: 'Test.tla' },
    parseConfiguration(configuration, 'Test.cfg'),
    settings,
  )
}

import type { Model } from '../../checker/index.ts'
import { modelOf } from '../model.ts'
import { parseConfiguration } from '../syntax/configuration.ts'
import { parseModule } from '../syntax/parser.ts'

/**
 * A model of a module with this body, which extends what it may need. Further modules are given by their names.
 * @param extended by module, those of them that it extends, too; its own name is `Test`
 */
export function specification(
  body: string,
  configuration: string,
  others: Readonly<Record<string, string>> = {},
  extended: Readonly<Record<string, readonly string[]>> = {},
): Model {
  const module = (name: string, text: string): string =>
    `---- MODULE ${name} ----\nEXTENDS ${['Integers, Sequences, FiniteSets, Bags, TLC', ...(extended[name] ?? [])].join(', ')}\n${text}\n====\n`
  const read = (name: string): { text: string; file: string } | null => {
    const text = others[name]
    return text === undefined ? null : { text: module(name, text), file: `${name}.tla` }
  }
  const text = module('Test', body)
  return modelOf(parseModule(text, 'Test.tla'), read, parseConfiguration(configuration, 'Test.cfg'), 'Test.tla')
}

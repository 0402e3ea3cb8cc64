/** Describes a SQL statement for the log of a run. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { collectOperands } from '../../scheduler/step-facts.ts'
import type { StepOperands, StepRequest } from '../../scheduler/types.ts'
import { type ParsedSql, tokenPatterns } from './statement.ts'

const requests = new WeakMap<ParsedSql, StepRequest>()

/**
 * Returns what a statement asks for.
 * @param text returns the statement, with its parameters filled in unless they are given separately
 */
export function describeStatement(sql: ParsedSql, text: () => string, parameters: readonly unknown[] = []): StepRequest {
  return { listOperands: () => listOperands(sql, text(), parameters), ...describeWords(sql) }
}

function listOperands({ tokens, spellings, verbs }: ParsedSql, text: string, parameters: readonly unknown[]): StepOperands {
  const unused = [...collectOperands(parameters).values]
  const [values, keys]: [string[], string[]] = [[], []]
  let isKey = verbs[0] === 'insert' || !tokens.includes('where')
  let previous = ''
  for (const [token, , literal] of text.matchAll(tokenPatterns.postgres)) {
    const value = token === '?' || token.startsWith('$') ? unused.shift() : literal?.replace(/^'|'$/g, '')
    if (value !== undefined && previous !== 'limit') for (const list of isKey ? [values, keys] : [values]) list.push(value)
    previous = token.toLowerCase()
    isKey ||= previous === 'where'
  }
  return { names: spellings, values: [...values, ...unused], keys: [...keys, ...unused] }
}

/** Returns what the words of a statement say about it. Its literals, parameters and comments have no effect. */
function describeWords(sql: ParsedSql): StepRequest {
  return getOrMake(requests, sql, () => {
    const { tokens, spellings, targets, verbs } = sql
    const hasPair = (first: string, second: string): boolean => tokens.some((token, i) => token === first && tokens[i + 1] === second)
    return {
      kind: 'table',
      reads: tokens.flatMap((token, i) =>
        /^(from|join)$/.test(token) && tokens[i - 1] !== 'delete' && tokens[i + 1] !== '('
          ? (spellings[i + (tokens[i + 2] === '.' ? 3 : 1)] ?? [])
          : [],
      ),
      writes: targets.map(({ name }) => name),
      control: findControl(sql),
      isInsert: verbs[0] === 'insert' && !hasPair('or', 'replace') && !tokens.includes('update'),
      skipsLocked: hasPair('skip', 'locked'),
    }
  })
}

function findControl({ verbs, tokens }: ParsedSql): StepRequest['control'] {
  for (const verb of verbs.toReversed()) {
    if (verb === 'begin' || verb === 'start') return 'begin'
    if (verb === 'commit' || verb === 'end') return 'commit'
    if (verb === 'abort' || (verb === 'rollback' && !tokens.includes('to'))) return 'rollback'
  }
  return undefined
}

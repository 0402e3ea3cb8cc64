/** Describes a SQL statement for the log of a run. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { StepRequest } from '../../scheduler/types.ts'
import type { ParsedSql } from './statement.ts'

const requests = new WeakMap<ParsedSql, StepRequest>()

/** Returns what the words of a statement say about it. Its literals, parameters and comments have no effect. */
export function describeStatement(sql: ParsedSql): StepRequest {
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

/** What may be asked of a worker: a search, but no files. */
import { z } from 'zod'
import { UserError } from '../../core/errors.ts'
import type { CheckRequest } from '../output/reproduce.ts'

export type Asked = Omit<CheckRequest, 'model' | 'out' | 'table' | 'signal' | 'journal' | 'walked' | 'workers'>

export function askedOf(request: CheckRequest): Asked {
  const { model: _, out: __, table: ___, signal: ____, journal: _____, walked: ______, workers: _______, ...asked } = request
  return asked
}

const request = z
  .strictObject({
    constants: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
    bugs: z.array(z.string()),
    properties: z.array(z.string()),
    fairness: z.boolean(),
    witness: z.string(),
    strategy: z.enum(['bfs', 'dfs', 'random', 'pct']),
    seed: z.number(),
    walks: z.number(),
    bugDepth: z.number(),
    maxStates: z.number(),
    maxDepth: z.number(),
    time: z.string(),
    timeMs: z.number(),
    memory: z.string(),
    memoryBytes: z.number(),
    maxViolations: z.number(),
    symmetry: z.boolean(),
    checkPurity: z.boolean(),
    memoize: z.boolean(),
    minimize: z.boolean(),
  } satisfies Record<keyof Asked, z.ZodType>)
  .partial()

/** @throws UserError for what this worker does not know, which would be left out of the check */
export function requestIn(data: unknown): Asked {
  const { data: asked, error } = request.safeParse(data)
  if (asked !== undefined) return asked as Asked
  throw new UserError('bad-option', `a worker does not know what is asked of it: ${error.issues.map(({ message }) => message).join('; ')}`)
}

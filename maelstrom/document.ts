/** A schedule as a file: everything that a run needs but the program itself, and what went wrong. */
import { z } from 'zod'
import { UserError } from '../checker/index.ts'
import { plainText } from '../io/text-file.ts'
import type { Value } from '../properties/index.ts'
import type { ScheduleStep } from './schedule.ts'

export interface ScheduleDocument {
  readonly maelstrom: ScheduleVersion
  readonly workload: string
  readonly bin: string
  readonly args: readonly string[]
  readonly nodes: number
  readonly clients: number
  readonly clock: 'virtual' | 'real'
  readonly level?: string | undefined
  readonly seed: number
  /** What went wrong: the kind, such as `consistency` or `ended`, and a sentence. */
  readonly found: { readonly kind: string; readonly reason: string }
  readonly steps: readonly ScheduleStep[]
}

/**
 * What steps lead to. Version 1: the first node is `n1`; since then, `n0`. Version 3: what nodes draw at random depends on the time and not
 * on what they drew before, and a run is over when nodes only repeat themselves.
 */
export type ScheduleVersion = 1 | 2 | 3

export const scheduleVersion = 3

/** The names of the nodes, the first of which is `n0` as in Maelstrom. */
export function nodeNames(count: number, version: ScheduleVersion = scheduleVersion): readonly string[] {
  const first = version === 1 ? 1 : 0
  return Array.from({ length: count }, (_, i) => `n${first + i}`)
}

/** One line per step, so that schedules compare line by line. */
export function writeSchedule({ steps, ...head }: ScheduleDocument): string {
  const fields = Object.entries(head).flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${JSON.stringify(name)}: ${JSON.stringify(value)}`],
  )
  const lines = steps.map((step) => `    ${JSON.stringify(step)}`)
  return `{\n${[...fields, `  "steps": [\n${lines.join(',\n')}\n  ]`].join(',\n')}\n}\n`
}

/**
 * @param where what to call the file in errors
 * @throws UserError `bad-trace`
 */
export function readSchedule(text: string, where: string): ScheduleDocument {
  const remedy = 'give a file saved with counterpoint maelstrom --out'
  let data: unknown
  try {
    data = JSON.parse(plainText(text))
  } catch {
    throw new UserError('bad-trace', `${where}: not valid JSON; ${remedy}`)
  }
  const parsed = schema.safeParse(data)
  if (parsed.success) return parsed.data
  const place = parsed.error.issues[0]?.path.join('.') || 'the document'
  throw new UserError('bad-trace', `${where}: ${place} is not valid in a Maelstrom schedule; ${remedy}`)
}

// What JSON.parse returned are values already.
const value = z.custom<Value>((given) => given !== undefined)

const step: z.ZodType<ScheduleStep> = z.discriminatedUnion('do', [
  z.object({ do: z.literal('invoke'), client: z.string(), f: z.string(), value, key: value.optional() }),
  z.object({ do: z.literal('deliver'), message: z.string(), pick: z.int().nonnegative().optional() }),
  z.object({ do: z.literal('drop'), message: z.string() }),
  z.object({ do: z.literal('duplicate'), message: z.string() }),
  z.object({ do: z.literal('partition'), groups: z.array(z.array(z.string())) }),
  z.object({ do: z.literal('heal') }),
  z.object({ do: z.literal('advance'), ms: z.int().positive() }),
])

const schema: z.ZodType<ScheduleDocument> = z.object({
  maelstrom: z.union([z.literal(1), z.literal(2), z.literal(scheduleVersion)]),
  workload: z.string(),
  bin: z.string(),
  args: z.array(z.string()),
  nodes: z.int().positive(),
  clients: z.int().positive(),
  clock: z.enum(['virtual', 'real']),
  level: z.string().optional(),
  seed: z.int(),
  found: z.object({ kind: z.string(), reason: z.string() }),
  steps: z.array(step),
})

/** The file format of a saved schedule. It holds the violation and everything needed to replay it, except the program itself. */
import { z } from 'zod'
import { UserError } from '../checker/index.ts'
import { deepDocumentMessage, findDeepPath } from '../core/document-depth.ts'
import { launcher } from '../core/launcher.ts'
import { normalizeText } from '../io/text-file.ts'
import type { Value } from '../properties/index.ts'
import type { ScheduleStep } from './schedule.ts'
import { type Topology, topologies } from './topology.ts'

/** A failing schedule of Maelstrom nodes with the settings that repeat it, as JSON data. */
export interface ScheduleDocument {
  readonly maelstrom: ScheduleVersion
  readonly workload: string
  readonly bin: string
  /** The program's arguments. It is empty if they contain a secret. */
  readonly args: readonly string[]
  /** Whether the arguments are left out, so that a replay must give them again. */
  readonly needsArgs?: true | undefined
  readonly nodes: number
  readonly clients: number
  readonly clock: 'virtual' | 'real'
  readonly level?: string | undefined
  /** The topology that broadcast nodes were offered. If it is absent, that was `total`. */
  readonly topology?: Topology | undefined
  readonly seed: number
  /** The violation: its kind, such as `consistency` or `ended`, and a one-sentence explanation. */
  readonly found: { readonly kind: string; readonly reason: string }
  readonly steps: readonly ScheduleStep[]
}

/**
 * The version determines how steps are replayed:
 * - 1: nodes are numbered from `n1`.
 * - 2: nodes are numbered from `n0`.
 * - 3: a node's random numbers are reseeded whenever time advances, and recovery ends early if the nodes only repeat messages.
 */
export type ScheduleVersion = 1 | 2 | 3

export const scheduleVersion = 3

/** Returns the node IDs, which start at `n0` as in Maelstrom (at `n1` in version 1). */
export function nodeNames(count: number, version: ScheduleVersion = scheduleVersion): readonly string[] {
  const first = version === 1 ? 1 : 0
  return Array.from({ length: count }, (_, i) => `n${first + i}`)
}

/** Serializes a schedule as JSON with one step per line, so that schedules can be diffed. */
export function writeSchedule({ steps, ...head }: ScheduleDocument): string {
  const fields = Object.entries(head).flatMap(([name, value]) =>
    value === undefined ? [] : [`  ${JSON.stringify(name)}: ${JSON.stringify(value)}`],
  )
  const lines = steps.map((step) => `    ${JSON.stringify(step)}`)
  return `{\n${[...fields, `  "steps": [\n${lines.join(',\n')}\n  ]`].join(',\n')}\n}\n`
}

/**
 * Parses and validates a saved schedule.
 * @param where the file's name in error messages
 * @throws UserError `bad-trace` if the text is not a valid schedule
 */
export function readSchedule(text: string, where: string): ScheduleDocument {
  const remedy = `pass a file saved with ${launcher()} maelstrom --out`
  let data: unknown
  try {
    data = JSON.parse(normalizeText(text))
  } catch {
    throw new UserError('bad-trace', `${where}: not valid JSON; ${remedy}`)
  }
  const deepPath = findDeepPath(data)
  if (deepPath !== null) throw new UserError('bad-trace', `${where}: ${deepPath.slice(0, 3).join('.')}: ${deepDocumentMessage}; ${remedy}`)
  const parsed = schema.safeParse(data)
  if (parsed.success) return parsed.data
  const path = parsed.error.issues[0]?.path.join('.') || 'the document'
  throw new UserError('bad-trace', `${where}: ${path} is not valid in a Maelstrom schedule; ${remedy}`)
}

// Everything that JSON.parse returns is a valid `Value`.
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
  needsArgs: z.literal(true).optional(),
  nodes: z.int().positive(),
  clients: z.int().positive(),
  clock: z.enum(['virtual', 'real']),
  level: z.string().optional(),
  topology: z.enum(topologies).optional(),
  seed: z.int(),
  found: z.object({ kind: z.string(), reason: z.string() }),
  steps: z.array(step),
})

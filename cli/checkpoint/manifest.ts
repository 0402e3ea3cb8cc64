/** The `search.json` file of a checkpoint: which search it belongs to, how far that search got, and how many bytes of `states` are valid. */

import { readFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { z } from 'zod'
import { type Checkpoint, semanticsVersion } from '../../checker/internal.ts'
import { thrownText } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { decodeText } from '../../io/text-file.ts'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { packageVersion } from '../package.ts'
import type { SearchIdentity } from './identity.ts'

/** The encoding version of `search.json` and `states`. Raise it when either changes, and keep reading the earlier manifests. */
const schema = 3

export interface Manifest {
  /** The `semanticsVersion` under which the states were explored. */
  readonly semantics: number
  /** The version of counterpoint that wrote it. Used only in messages. */
  readonly writtenBy: string
  readonly search: SearchIdentity
  /** The valid length of `states`. Anything after it was written after this manifest, and is discarded. */
  readonly bytes: number
  readonly checkpoint: Checkpoint
}

const count = z.int().min(0)
const counts = z.array(count)
const names = z.array(z.string())
const files = z.record(z.string(), z.string())
const constants = z.record(z.string(), z.union([z.number(), z.boolean(), z.string()]))
const found = z.array(
  z.object({
    property: z.string(),
    kind: z.string(),
    part: z.string().nullable(),
    message: z.string(),
    depth: count,
    place: z.object({ state: count }),
    nth: count.nullable(),
  }),
)
const checkpoint = z.object({
  levels: counts.min(1),
  unexpanded: count.optional(),
  generated: count,
  terminal: count,
  outside: count,
  edge: z.int(),
  startsOutside: z.boolean(),
  enabled: counts,
  taken: counts,
  effective: counts,
  fairSteps: z.array(z.object({ action: count, args: z.array(z.custom<Json>()) })),
  modelRuns: count,
  symmetry: z.enum(['verified', 'trusted']).optional(),
  ignoresSymmetry: z.boolean().optional(),
  splitsRecords: z.boolean().optional(),
  isReduced: z.boolean().optional(),
  messages: z
    .record(
      z.string(),
      z.object({ accepted: z.array(z.record(z.string(), z.union([z.string(), z.number(), z.null()]))), inspected: counts }),
    )
    .optional(),
  registeringSteps: z
    .array(z.object({ state: z.record(z.string(), z.custom<Json>()), action: z.string(), args: z.array(z.custom<Json>()) }))
    .optional(),
  warnings: names.optional(),
  untested: names.optional(),
  gaps: z.array(z.object({ name: z.string(), cause: z.string(), remedy: z.string(), isAccepted: z.boolean() })).optional(),
  operations: z.record(z.string(), z.boolean()).optional(),
  needsRealObjects: z.boolean().optional(),
  findings: z.object({ statesThen: count.nullable(), violations: found, first: found }),
} satisfies Record<keyof Checkpoint, z.ZodType>)

const currentManifest = z.object({
  semantics: count,
  writtenBy: z.string(),
  search: z.object({
    model: z.string(),
    modelDigest: z.string().nullable(),
    files,
    constants,
    bugs: names,
    properties: names,
    fairness: z.boolean(),
    symmetry: z.boolean(),
    ignoresBoundary: z.literal(true).exactOptional(),
    trustSymmetry: z.literal(true).exactOptional(),
    retranslate: z.literal(true).exactOptional(),
    maxViolations: count,
  } satisfies Record<keyof SearchIdentity, z.ZodType>),
  bytes: count,
  checkpoint,
})

/** Schema 1 predates semantics versions and counts as version 1, so its `states` are never read. */
const schema1Manifest = z
  .object({
    of: z.object({
      model: z.string(),
      'version of the model files': files,
      'version of counterpoint': z.string(),
      'set of constants': constants,
      'set of bugs': names,
      'set of properties': names,
      fairness: z.boolean(),
      'use of --symmetry': z.boolean(),
      'number of violations': count,
    }),
    bytes: count,
    checkpoint,
  })
  .transform(({ of, ...progress }) => ({
    ...progress,
    semantics: 1,
    writtenBy: of['version of counterpoint'],
    search: {
      model: of.model,
      modelDigest: null,
      files: of['version of the model files'],
      constants: of['set of constants'],
      bugs: of['set of bugs'].toSorted(),
      properties: of['set of properties'].toSorted(),
      fairness: of.fairness,
      symmetry: of['use of --symmetry'],
      maxViolations: of['number of violations'],
    },
  }))

const envelope = z.object({ schema: z.int().min(1), writtenBy: z.string().optional().catch(undefined) })

export function writeManifest(path: string, content: Omit<Manifest, 'semantics' | 'writtenBy'>): void {
  const document = { schema, semantics: semanticsVersion, writtenBy: packageVersion(), ...content }
  writeFileAtomically(path, JSON.stringify({ ...document, sum: checksumOf(document) }), { flush: true })
}

/** Returns the manifest, or a phrase that completes "search.json ..." with the reason why it cannot be used. */
export function readManifest(path: string): Manifest | { readonly problem: string } {
  let data: unknown
  try {
    data = JSON.parse(decodeText(readFileSync(path)))
  } catch (error) {
    return { problem: `cannot be read (${thrownText(error)})` }
  }
  const header = envelope.safeParse(data)
  if (!header.success) return damaged(header.error)
  const { schema: stored, writtenBy = 'of an unknown version' } = header.data
  if (stored > schema)
    return {
      problem: `has schema ${stored} and needs counterpoint ${writtenBy}; this is ${packageVersion()}, which reads up to schema ${schema}`,
    }
  const manifest = (stored === 1 ? schema1Manifest : currentManifest).safeParse(data)
  if (!manifest.success) return damaged(manifest.error)
  const { sum, ...document } = data as { readonly sum?: unknown }
  return sum === checksumOf(document) ? (manifest.data as Manifest) : { problem: 'is damaged (wrong checksum)' }
}

function damaged({ issues: [issue] }: z.ZodError): { readonly problem: string } {
  return { problem: `is damaged (${[issue?.path.join('.'), issue?.message].filter(Boolean).join(': ')})` }
}

function checksumOf(document: object): number {
  return crc32(JSON.stringify(document))
}

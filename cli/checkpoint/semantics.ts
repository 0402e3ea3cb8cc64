/** Decides whether a checkpoint of an earlier `semanticsVersion` holds the same states and findings as this version would have saved. */
import { readFileSync } from 'node:fs'
import type { Program } from '../../checker/index.ts'
import { semanticsVersion } from '../../checker/internal.ts'
import type { LoadedModel } from '../loading/load-model.ts'
import type { Manifest } from './manifest.ts'

export function hasCurrentSemantics(manifest: Manifest, instance: Program, loaded: LoadedModel): boolean {
  return manifest.semantics === semanticsVersion || (manifest.semantics === 3 && !mayDifferFromVersion3(manifest, instance, loaded))
}

/** Version 3 could miss a violation in four ways, none of which concerns TLA+. The bundled models are affected only by the first. */
function mayDifferFromVersion3({ checkpoint }: Manifest, { tlc, properties, shape }: Program, { file, parts }: LoadedModel): boolean {
  if (tlc !== null) return false
  const selected = [...properties.values()]
  // It checked no property on the steps that leave the boundary.
  if (checkpoint.outside > 0 && selected.some((property) => 'isOfExits' in property)) return true
  if (file === null) return false
  // The message of a failed query counted as true.
  const hasMonitor = shape.slots.some(({ slot }) => slot.kind === 'accumulator' && slot.type.isModelCode !== undefined)
  const importsPredicate = (part: string): boolean =>
    /\b(converged|durable|available|atomic)\b[^;()]*counterpoint\/properties/.test(readFileSync(part, 'utf8'))
  if (hasMonitor || parts.some(importsPredicate)) return true
  // These errors and gaps were only warnings, and the remaining states may not cause them again.
  if (checkpoint.warnings?.some((warning) => /the callback of `|adds to a WeakMap|omit obsolete messages|is fair to each/.test(warning)))
    return true
  // A reduced search did not notice a step property that compares two networks.
  return checkpoint.isReduced === true && selected.some((property) => property.kind === 'step' && property.slot === null)
}

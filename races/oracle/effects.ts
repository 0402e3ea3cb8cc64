/** Represents the outgoing effects of a run in its outcome. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { OutgoingEffect } from '../scheduler/types.ts'
import { elementsOf, type RaceOutcome, unorderedKey } from './outcome.ts'

const prefix = 'effect '

/** Whether a name in the state of an outcome stands for effects. */
export function isEffectName(name: string): boolean {
  return name.startsWith(prefix)
}

/** Returns the name of the effects that a name in the state of an outcome stands for, if any. */
export function findEffect(name: string): string | undefined {
  return isEffectName(name) ? name.slice(prefix.length) : undefined
}

/** Returns the payloads of the effects, by names such as `effect POST /charges`. */
export async function groupEffects(effects: Iterable<OutgoingEffect>, harmless?: RegExp): Promise<Record<string, Set<unknown>>> {
  const counted = new Map<unknown, { readonly name: string; readonly payload: unknown }>()
  for (const { name, text, read } of effects) {
    if (harmless !== undefined && text.search(harmless) >= 0) continue
    const { payload, idempotencyKey, resource } = await read()
    const key = resource ?? (idempotencyKey ? `${name} ${idempotencyKey}` : {})
    if (resource !== undefined || !counted.has(key)) counted.set(key, { name, payload })
  }
  const groups = new Map<string, Set<unknown>>()
  for (const { name, payload } of counted.values()) getOrMake(groups, prefix + name, () => new Set()).add(payload)
  return Object.fromEntries(groups)
}

/** Returns a copy of an outcome without the contents of the named effects or files, so that only their number is compared. */
export function dropPayloads(outcome: RaceOutcome, names: ReadonlySet<string>): RaceOutcome {
  const counted = Object.entries(outcome.state).flatMap(([name, value]) =>
    names.has(name) ? [[name, { [unorderedKey]: elementsOf(value)?.map(() => null) ?? [] }] as const] : [],
  )
  return counted.length === 0 ? outcome : { ...outcome, state: { ...outcome.state, ...Object.fromEntries(counted) } }
}

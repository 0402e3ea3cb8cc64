/** Adds the outgoing effects of a run to its outcome. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { OutgoingEffect } from '../scheduler/types.ts'
import { elementsOf, type RaceOutcome, unorderedKey } from './outcome.ts'

const prefix = 'effect '

/** Whether a name in the state of an outcome stands for effects. */
export function isEffectName(name: string): boolean {
  return name.startsWith(prefix)
}

/** Returns the payloads of the effects, by names such as `effect POST /charges`. Equal idempotency keys count once. */
export async function groupEffects(effects: Iterable<OutgoingEffect>, harmless?: RegExp): Promise<Record<string, Set<unknown>>> {
  const groups = new Map<string, Map<unknown, unknown>>()
  for (const { name, text, read } of effects) {
    if (harmless !== undefined && text.search(harmless) >= 0) continue
    const { payload, idempotencyKey = {} } = await read()
    const group = getOrMake(groups, prefix + name, () => new Map<unknown, unknown>())
    if (!group.has(idempotencyKey)) group.set(idempotencyKey, payload)
  }
  return Object.fromEntries([...groups].map(([name, group]) => [name, new Set(group.values())]))
}

/** Returns an outcome in which these effects or files have only their number. */
export function dropPayloads(outcome: RaceOutcome, names: ReadonlySet<string>): RaceOutcome {
  const counted = Object.entries(outcome.state).flatMap(([name, value]) =>
    names.has(name) ? [[name, { [unorderedKey]: elementsOf(value)?.map(() => null) ?? [] }] as const] : [],
  )
  return counted.length === 0 ? outcome : { ...outcome, state: { ...outcome.state, ...Object.fromEntries(counted) } }
}

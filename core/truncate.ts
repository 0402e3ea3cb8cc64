/** Shortens long strings while keeping them distinguishable. */

import { groupsOf } from './groups.ts'
import { redact } from './redact.ts'

/** Shortens a string to at most `width` code points by replacing its middle, where long values differ least often, with an ellipsis. A long string is redacted first. */
export function truncateMiddle(text: string, width: number): string {
  if (text.length <= width) return text
  const characters = Array.from(redact(text))
  if (characters.length <= width) return characters.join('')
  const keptLength = Math.max(0, width - 1)
  const tail = Math.floor(keptLength / 2)
  return `${characters.slice(0, keptLength - tail).join('')}…${characters.slice(characters.length - tail).join('')}`
}

/** Characters of context shown before the first difference. */
const contextLength = 4

/**
 * Shortens distinct strings so that they stay distinct. Colliding results start near their first difference, and are numbered if they still
 * collide, which can exceed `width`.
 */
export function truncateDistinctly(texts: readonly string[], width: number): string[] {
  const results = texts.map((text) => truncateMiddle(text, width))
  for (const group of findCollisions(results)) {
    const characters = group.map((i) => Array.from(redact(texts[i] as string)))
    const [first = []] = characters
    const difference = first.findIndex((character, at) => characters.some((other) => other[at] !== character))
    const from = Math.max(0, (difference === -1 ? first.length : difference) - contextLength)
    for (const [at, i] of group.entries()) results[i] = `…${truncateMiddle((characters[at] as string[]).slice(from).join(''), width - 1)}`
  }
  for (const group of findCollisions(results)) for (const [at, i] of group.entries()) results[i] = `${results[i]} #${at + 1}`
  return results
}

/** Returns the indexes of each group of equal strings. */
function findCollisions(texts: readonly string[]): number[][] {
  return [...groupsOf(texts.keys(), (i) => texts[i]).values()].filter(({ length }) => length > 1)
}

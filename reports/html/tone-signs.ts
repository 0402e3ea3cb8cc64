/** Signs and words for verdicts: colour never says it alone. */
import type { Tone } from './document.ts'

export const toneSigns: Readonly<Record<Tone, { readonly sign: string; readonly word: string }>> = {
  good: { sign: '✓', word: 'good:' },
  bad: { sign: '✗', word: 'wrong:' },
  unsure: { sign: '?', word: 'not certain:' },
}

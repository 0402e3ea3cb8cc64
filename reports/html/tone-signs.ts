/** A symbol and a word for each tone, so that no verdict relies on colour alone. */
import type { Tone } from './document.ts'

export const toneSigns: Readonly<Record<Tone, { readonly sign: string; readonly word: string }>> = {
  good: { sign: '✓', word: 'good:' },
  bad: { sign: '✗', word: 'wrong:' },
  unsure: { sign: '?', word: 'uncertain:' },
}

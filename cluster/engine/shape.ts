/**
 * Returns the *shape* of a request or an error: its text without the numbers, dates and generated IDs that differ between occurrences.
 * A list of such values has the same shape whatever its length. Names with a few digits, such as `v1` and `table2`, are kept.
 */
export function findShape(text: string): string {
  return text
    .replace(/[\w-]+/g, (word) => (word.length >= 8 && /\d\D*\d/.test(word) ? '?' : word.replace(/(?<![a-z\d])\d+/gi, '?')))
    .replace(/\?(?:[\s"'$(),.:Z-]+\?)+/g, '?')
    .replace(/\s+/g, ' ')
}

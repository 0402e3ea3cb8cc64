/** Formats numbers and durations for display. */

/** Rounds a number and adds thousands separators: `1,745,408`. */
export function formatCount(value: number): string {
  // Avoid `toLocaleString`, whose first call takes longer than many searches.
  return String(Math.round(value)).replace(/\B(?=(?:\d{3})+$)/g, ',')
}

/** Formats a count with its noun: `1 state`, `2 states`. */
export function plural(value: number, noun: string, nouns: string = `${noun}s`): string {
  return `${formatCount(value)} ${value === 1 ? noun : nouns}`
}

/** Formats a short duration: `2.4 ms`, `0.21 s`. */
export function formatShortDuration(seconds: number): string {
  return seconds < 0.1 ? `${(1000 * seconds).toFixed(1)} ms` : `${seconds.toFixed(2)} s`
}

/** Formats the depth of a search, in which initial states have depth 1, as the number of steps from an initial state. */
export function formatSteps(depth: number): string {
  return plural(Math.max(depth - 1, 0), 'step')
}

/** Joins phrases as in `a, b and c`. */
export function joinWithAnd(parts: readonly string[]): string {
  return parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`
}

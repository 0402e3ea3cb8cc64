/** Merges bars that are too small to distinguish into a few shapes. */

export interface CrowdSpan {
  readonly from: number
  readonly to: number
}

/** Merges sorted spans that are less than a pixel apart. Each result is at least one pixel wide. */
export function mergeSpans(spans: readonly CrowdSpan[]): readonly CrowdSpan[] {
  const all: { from: number; to: number }[] = []
  for (const { from, to } of spans) {
    const end = Math.max(to, from + 1)
    const last = all.at(-1)
    if (last !== undefined && from < last.to + 1) last.to = Math.max(last.to, end)
    else all.push({ from, to: end })
  }
  return all
}

/** Summary statistics for benchmark results. */

export function median(numbers: readonly number[]): number {
  const sorted = [...numbers].sort((a, b) => a - b)
  return sorted[sorted.length >> 1] ?? 0
}

/** Returns a confidence interval of about 95% for the median, from order statistics as in the sign test. Needs at least six values. */
export function medianInterval(numbers: readonly number[]): readonly [low: number, high: number] {
  const sorted = [...numbers].sort((a, b) => a - b)
  const outside = Math.max(0, Math.floor((sorted.length - 1 - 1.96 * Math.sqrt(sorted.length)) / 2))
  return [sorted[outside] ?? 0, sorted.at(-1 - outside) ?? 0]
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}

/** Returns the slope of the least-squares line. For points (log size, log time), this is the growth exponent. */
export function slope(points: readonly (readonly [x: number, y: number])[]): number {
  const meanX = sum(points.map(([x]) => x)) / points.length
  const meanY = sum(points.map(([, y]) => y)) / points.length
  return sum(points.map(([x, y]) => (x - meanX) * (y - meanY))) / sum(points.map(([x]) => (x - meanX) ** 2))
}

export function geometricMean(numbers: readonly number[]): number {
  return Math.exp(sum(numbers.map((number) => Math.log(number))) / numbers.length)
}

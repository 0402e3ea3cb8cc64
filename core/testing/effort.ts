/**
 * Scales the number of cases in a generated test by the environment variable `EFFORT`. It is 0.5 in `npm test` and in the gate, and
 * higher in `.ci/run all`.
 */
export function effort(cases: number): number {
  return Math.max(1, Math.ceil(cases * Number(process.env['EFFORT'] ?? 1)))
}

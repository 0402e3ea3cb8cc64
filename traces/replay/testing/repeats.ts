/**
 * The `repeats` option for tests on real systems: the number of extra runs after the first.
 * `REPLAY_RUNS=10 npx vitest run traces/targets/` runs each such test ten times.
 */
export const repeats: number = Math.max(1, Number(process.env['REPLAY_RUNS'] ?? '1')) - 1

/** The `repeats` option for tests on real systems: the number of extra runs after the first, from REPLAY_RUNS. */
export const repeats: number = Math.max(1, Number(process.env['REPLAY_RUNS'] ?? '1')) - 1

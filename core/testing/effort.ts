/** Scales the number of cases in a generative test by the EFFORT environment variable, which defaults to 1. */
export function effort(cases: number): number {
  return Math.max(1, Math.ceil(cases * Number(process.env['EFFORT'] ?? 1)))
}

/** Whether to run the slowest tests, such as those on the largest inputs. `npm run test:nightly` enables them. */
export const isThorough: boolean = effort(1) >= 10

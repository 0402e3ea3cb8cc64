/** The global setup of the tests that run the built CLI. Nothing else may write to dist/ while they run. */
export async function setup(): Promise<void> {
  await import('../../build/update-package.ts')
}

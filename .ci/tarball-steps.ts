/** The steps and assertions of the tarball check. The first step that fails ends the process. */

export function step(claim: string, check: () => unknown): void {
  const started = performance.now()
  try {
    check()
    reportSuccess(claim, started)
  } catch (error) {
    reportFailure(claim, error)
  }
}

/** Waits for all the checks even if one fails, because they write to files that are deleted on exit. */
export async function stepConcurrently(claim: string, checks: readonly Promise<void>[]): Promise<void> {
  const started = performance.now()
  for (const result of await Promise.allSettled(checks)) if (result.status === 'rejected') reportFailure(claim, result.reason)
  reportSuccess(claim, started)
}

function reportSuccess(claim: string, started: number): void {
  console.log(`ok: ${claim} (${Math.round((performance.now() - started) / 1000)} s)`)
}

function reportFailure(claim: string, error: unknown): never {
  console.error(`not ok: ${claim}\n${error instanceof Error ? error.message : error}`)
  process.exit(1)
}

export function expectNone(what: string, found: readonly string[]): void {
  if (found.length > 0) throw new Error(`${what}: ${found.join(', ')}`)
}

export function expectText(printed: string, expected: string): void {
  if (!printed.includes(expected)) throw new Error(`expected "${expected}" in\n${printed}`)
}

export function expectEqual(what: string, actual: unknown, expected: unknown): void {
  if (actual !== expected) throw new Error(`${what}: expected ${String(expected)}, got ${String(actual)}`)
}

/** Guards data that a test server holds beside the data under test, with the same names. No search may change it. */
import { deepStrictEqual } from 'node:assert'

export interface TestServer {
  readonly url: string
  /** @throws AssertionError if the twin has changed */
  stop(): Promise<void>
}

/** Records the twin now, and compares it when the server stops. */
export async function guardTwin(url: string, readTwin: () => Promise<unknown>, close: () => unknown): Promise<TestServer> {
  const before = await readTwin()
  return { url, stop: async () => deepStrictEqual(await readTwin().finally(close), before) }
}

/** Checks published transaction histories with known verdicts. The files are not part of this package. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type IsolationLevel, verifyIsolation } from '../properties/index.ts'
import { readTransactionsFile } from './reading/read-transactions.ts'
import { published, publishedFolder } from './testing/published.ts'

const lists = published.filter(({ model }) => model === 'list-append')
const registers = published.filter(({ levels }) => levels !== undefined)

/** The levels of Biswas and Enea include session order. */
const names: Readonly<Record<string, IsolationLevel>> = {
  rc: 'strong-session-monotonic-atomic-view',
  ra: 'strong-session-read-atomic',
  cc: 'causal',
  pc: 'strong-session-prefix',
  si: 'strong-session-snapshot-isolation',
  ser: 'strong-session-serializable',
}

describe.skipIf(published.length === 0)('published histories of transactions (skipped where ../shared/data is missing)', () => {
  it.each(lists)('$file', ({ file, expected, anomalies }) => {
    const { table } = readTransactionsFile(join(publishedFolder, file))
    const result = verifyIsolation(table, { levels: ['strict-serializable'], anomalies: true })
    expect(result.levels[0]?.verdict).toBe(expected === 'valid' ? 'holds' : 'violated')
    const found = new Set<string>(result.anomalies.map(({ name }) => name))
    // Elle adds -item to cycle names, and lists empty graphs and timeouts among its anomalies.
    const known = (anomalies ?? [])
      .map((name) => name.replace(/^(G-single|G-nonadjacent)-item/, '$1'))
      .filter((name) => !/graph|timeout/.test(name))
    expect(known.filter((name) => !found.has(name))).toEqual([])
  })

  it.each(registers)('$file', ({ file, levels = {} }) => {
    const { table } = readTransactionsFile(join(publishedFolder, file))
    const asked = Object.keys(levels).map((name) => names[name] as IsolationLevel)
    const result = verifyIsolation(table, { levels: asked })
    for (const [name, expected] of Object.entries(levels)) {
      const found = result.levels.find(({ level }) => level === names[name])?.verdict
      // Some files have no verified verdict, but must still be decided.
      if (expected === 'valid-unverified') expect(['holds', 'violated']).toContain(found)
      else expect({ name, found }).toEqual({ name, found: expected === 'valid' ? 'holds' : 'violated' })
    }
  })
})

/** Checks published transaction histories with known verdicts. */
import { describe, expect } from 'vitest'
import { type IsolationLevel, verifyIsolation } from '../properties/index.ts'
import { readTransactionsFile } from './reading/read-transactions.ts'
import { published, withHistory } from './testing/published.ts'
import { testHistories } from './testing/test-histories.ts'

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

describe('published histories of transactions', () => {
  for (const entry of lists)
    testHistories(entry.file, [entry], () => {
      const { expected, anomalies } = entry
      const { table } = withHistory(entry, readTransactionsFile)
      const result = verifyIsolation(table, { levels: ['strict-serializable'], anomalies: true })
      expect(result.levels[0]?.verdict).toBe(expected === 'valid' ? 'holds' : 'violated')
      const found = new Set<string>(result.anomalies.map(({ name }) => name))
      // Elle adds -item to cycle names, and lists empty graphs and timeouts among its anomalies.
      const known = (anomalies ?? [])
        .map((name) => name.replace(/^(G-single|G-nonadjacent)-item/, '$1'))
        .filter((name) => !/graph|timeout/.test(name))
      expect(known.filter((name) => !found.has(name))).toEqual([])
    })

  for (const entry of registers)
    testHistories(entry.file, [entry], () => {
      const { levels = {}, accept = [] } = entry
      const { table } = withHistory(entry, readTransactionsFile)
      const asked = Object.keys(levels).map((name) => names[name] as IsolationLevel)
      const result = verifyIsolation(table, { levels: asked, accept })
      for (const [name, expected] of Object.entries(levels)) {
        const found = result.levels.find(({ level }) => level === names[name])?.verdict
        // Some files have no verified verdict, but must still be decided.
        if (expected === 'valid-unverified') expect(['holds', 'violated']).toContain(found)
        else expect({ name, found }).toEqual({ name, found: expected === 'valid' ? 'holds' : 'violated' })
      }
    })
})

/**
 * Child script: writes a generated list-append history as Jepsen EDN. It runs separately because it needs much memory. The store may use
 * any isolation level except `snapshot`, under which some transactions abort.
 */
import { appendFileSync, statSync, writeFileSync } from 'node:fs'
import type { HistoryEvent, Transaction, Value } from 'counterpoint/histories'
import { writeHistory } from 'counterpoint/histories'
import { generateTransactions } from '../properties/isolation/testing/generate-large.ts'
import type { StoreIsolation } from './transactions-generated.ts'

export interface WrittenFigures {
  readonly bytes: number
}

const [path = '', count = '1000', isolation = 'serializable'] = process.argv.slice(2)
const events: HistoryEvent[] = []
for (const { process: client, began, ended, steps } of generateTransactions({
  kind: 'list',
  count: Number(count),
  isolation: isolation as Exclude<StoreIsolation, 'snapshot'>,
})) {
  if (client === null || began === null || ended === null)
    throw new Error('a generated transaction must have a process, a start and an end')
  const value = (hasResults: boolean): Value =>
    steps.map((step) => [shortName(step), step.key, (hasResults || step.f !== 'read' ? step.value : null) ?? null])
  events[began] = { index: began, process: client, type: 'invoke', f: 'txn', value: value(false) }
  events[ended] = { index: ended, process: client, type: 'ok', f: 'txn', value: value(true) }
}
writeFileSync(path, '')
// Transactions still pending at the end leave holes in the array, which `filter` skips.
const history = events.filter(() => true)
const batchSize = 1 << 14
for (let from = 0; from < history.length; from += batchSize)
  appendFileSync(path, writeHistory(history.slice(from, from + batchSize), 'jepsen-edn'))
const figures: WrittenFigures = { bytes: statSync(path).size }
console.log(JSON.stringify(figures))

function shortName({ f }: Transaction['steps'][number]): string {
  return f === 'read' ? 'r' : f
}

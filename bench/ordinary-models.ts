/** `npm run bench -- ordinary`: compares the engine with the naive search on models with plain state. `--smoke` uses tiny sizes. */
import { runChild } from './child.ts'
import type { Measurement } from './measurement.ts'
import { median } from './statistics.ts'
import { formatCount, formatMegabytes, printTable } from './table.ts'
import { ordinaryWorkloads } from './workloads.ts'

const smoke = process.argv.includes('--smoke')
const rows = Object.entries(ordinaryWorkloads(smoke)).map(([name, { title }]) => {
  process.stderr.write(`${title} ...\n`)
  const runs = Array.from({ length: smoke ? 1 : 3 }, () =>
    ['engine', 'naive'].map((explorer) => runChild<Measurement>('measure.ts', [name, explorer, String(smoke)])),
  )
  const [engine, naive] = [0, 1].map((i) => ({
    distinct: runs[0]?.[i]?.distinct ?? 0,
    seconds: median(runs.map((run) => run[i]?.cpuSeconds ?? 0)),
    bytes: median(runs.map((run) => run[i]?.peakBytes ?? 0)),
  })) as [Figures, Figures]
  if (naive.distinct !== engine.distinct)
    throw new Error(`${title}: the engine found ${engine.distinct} states, but the naive search ${naive.distinct}`)
  const columns = [engine, naive].flatMap(({ distinct, seconds, bytes }) => [
    formatCount(distinct),
    seconds.toFixed(2),
    formatMegabytes(bytes),
  ])
  return [title, ...columns, (engine.seconds / naive.seconds).toFixed(2)]
})
printTable(['model', 'states', 'cpu s', 'peak MB', 'naive states', 'naive cpu s', 'naive MB', 'ratio'], rows)

interface Figures {
  readonly distinct: number
  readonly seconds: number
  readonly bytes: number
}

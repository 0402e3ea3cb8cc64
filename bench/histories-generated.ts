/** Child script: checks one generated history and prints the timings as JSON. Generating the events is not timed. */
import { resourceUsage } from 'node:process'
import type { Decision, HistoryEvent } from 'counterpoint/histories'
import { LinearizabilityStream, operationsOf, verifyOperations } from 'counterpoint/histories'
import { type HistorySize, type HistoryWorkload, historyEvents, historyWorkloads } from './history-workloads.ts'

/** `auto` and `general` hold the history in memory, with and without the polynomial-time monitors. `streamed` checks it online. */
export type HistoryMode = 'auto' | 'general' | 'streamed'

export interface GeneratedFigures {
  readonly verdict: Decision['verdict']
  readonly algorithm: string
  readonly seconds: number
  readonly peakBytes: number
}

const limits = { timeMs: 10_000 }
const [name = '', operations = '1000', processes = '5', mode = 'auto'] = process.argv.slice(2)
const workload = historyWorkloads[name]
if (workload === undefined) throw new Error(`unknown workload ${name}`)
const size = { operations: Number(operations), processes: Number(processes), seed: 1 }
const decided =
  mode === 'streamed' ? measureStreamed(workload, size) : measureInMemory(workload, size, mode === 'general' ? 'general' : 'auto')
const figures: GeneratedFigures = { ...decided, peakBytes: resourceUsage().maxRSS * 1024 }
console.log(JSON.stringify(figures))

type Timed = Omit<GeneratedFigures, 'peakBytes'>

function measureInMemory(object: HistoryWorkload, historySize: HistorySize, algorithm: 'auto' | 'general'): Timed {
  const history = [...historyEvents(object, historySize)]
  const started = performance.now()
  const result = verifyOperations(operationsOf(history, object.spec), object.spec, { algorithm, ...limits })
  return { verdict: result.verdict, algorithm: result.algorithm, seconds: (performance.now() - started) / 1000 }
}

function measureStreamed(object: HistoryWorkload, historySize: HistorySize): Timed {
  const stream = new LinearizabilityStream(object.spec, limits)
  let milliseconds = 0
  let batch: HistoryEvent[] = []
  const flush = (): void => {
    const started = performance.now()
    for (const event of batch) stream.push(event)
    milliseconds += performance.now() - started
    batch = []
  }
  for (const event of historyEvents(object, historySize)) {
    batch.push(event)
    if (batch.length < 1 << 13) continue
    flush()
    if (stream.decision) break
  }
  flush()
  const started = performance.now()
  const { verdict, algorithm } = stream.end()
  return { verdict, algorithm, seconds: (milliseconds + performance.now() - started) / 1000 }
}

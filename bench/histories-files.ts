/**
 * Child script: checks one family of published histories twice and prints the timings as JSON. The first pass is cold, as a user would
 * experience it; the second is warm. Reading and checking are timed separately.
 */
import { resourceUsage } from 'node:process'
import { operationsOf, readHistoryFile, specs, verifyOperations } from 'counterpoint/histories'
import { modelOf, type PublishedHistory, published, readingOf, withHistory } from '../histories/testing/published.ts'

export interface FileFigures {
  readonly file: string
  readonly isRight: boolean
  readonly isUnknown: boolean
  readonly readMs: number
  readonly checkMs: number
}

export interface FamilyFigures {
  readonly cold: readonly FileFigures[]
  readonly warm: readonly FileFigures[]
  readonly peakBytes: number
}

const [family = '', evidence = 'small', filesMax = 'Infinity'] = process.argv.slice(2)
const files = published.filter((file) => file.family === family).slice(0, Number(filesMax))
const measureFiles = (): FileFigures[] => files.map((entry) => withHistory(entry, (path) => measureFile(entry, path)))
const figures: FamilyFigures = { cold: measureFiles(), warm: measureFiles(), peakBytes: resourceUsage().maxRSS * 1024 }
console.log(JSON.stringify(figures))

function measureFile(entry: PublishedHistory, path: string): FileFigures {
  const { file, model, expected } = entry
  const started = performance.now()
  const { history, reading: defaultReading } = readHistoryFile(path)
  const read = performance.now()
  const spec = specs.get(modelOf(entry))
  if (spec === undefined) throw new Error(`unknown model ${model}`)
  const reading = { ...defaultReading, ...readingOf(entry) }
  const { verdict } = verifyOperations(operationsOf(history, spec, reading), spec, {
    timeMs: 10_000,
    evidence: evidence === 'any' ? 'any' : 'small',
    ...(reading.initial === undefined ? {} : { initial: reading.initial }),
  })
  const isRight = verdict === (expected === 'valid' ? 'holds' : 'violated')
  return { file, isRight, isUnknown: verdict === 'unknown', readMs: read - started, checkMs: performance.now() - read }
}

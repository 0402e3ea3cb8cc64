/** Checks a history file that is held in memory, at any number of levels. */
import { mergeCaveats } from '../../core/caveats.ts'
import { withTimeLeft } from '../../core/history-options.ts'
import type { LevelName } from '../../properties/index.ts'
import { operationsOf } from '../../properties/operation.ts'
import { reviewObjects, uncomparedReplicas } from '../../properties/review/objects.ts'
import { listCaveats } from '../../properties/review/rule.ts'
import { requireSameFields } from '../formats/porcupine/porcupine-json.ts'
import { checkWithTimes, withDefaultVersions } from '../reading/time-requirements.ts'
import { type FileCheck, type FileCheckResult, isStartKnown, withInitial } from './pass.ts'

export function checkInMemory(check: FileCheck, levels: readonly LevelName[]): FileCheckResult {
  const { open, survey, statedReading } = check
  const history = [...check.events]
  const start = survey.resolveStart(check.reading.initial, check.isInitialExplicit, check.reading.deleted)
  const { spec, initial } = start
  const reading = withInitial(check.reading, start)
  const options = withDefaultVersions(open, withInitial(check.options, start))
  open.requireFor(spec, reading, true)
  const operations = operationsOf(history, spec, reading)
  survey.updateResults.requireNoFailure()
  const reviews = levels.map((level) => {
    // Open ties are settled around the first failing operation, which only the minimization identifies.
    const needsFirstFailure = level === 'linearizable' && open.ties.hasOpenTies
    const first = checkWithTimes(open, history, operations, spec, { ...options, level, ...(needsFirstFailure && { evidence: 'small' }) })
    return reviewObjects(first, {
      survey,
      spec,
      options,
      statedReading,
      isStartKnown: isStartKnown(spec, options, open.header),
      operations,
      listOperations: () => operations,
      listEvents: () => history,
      recheck: (other, otherLevel = level) =>
        checkWithTimes(open, history, operations, other, withTimeLeft({ ...options, level: otherLevel, evidence: 'any' }, first.seconds)),
    })
  })
  const results = reviews.map(({ result }) => result)
  if (open.format === 'porcupine-json' && results.some(({ verdict }) => verdict !== 'holds')) requireSameFields(operations, spec)
  const isPart = reading.neverWritten === 'ignored'
  const all = isPart ? operationsOf(history, spec, { ...reading, neverWritten: 'violation' }) : operations
  const unwrittenReads = all.length - operations.filter(({ call }) => call >= 0).length
  // The table of several levels has the remark about uncompared reads beside the verdict.
  const caveats = mergeCaveats(reviews.map((review) => listCaveats(review)))
  const untested = caveats.untested.filter((text) => text !== uncomparedReplicas || levels.length === 1)
  return { results, operations, unwrittenReads, initial, caveats: { ...caveats, untested } }
}

/**
 * `npm run bench -- corpus`: runs the cases of the corpus, and prints the work that found each bug. Exits with 1 if a recorded find is lost
 * or a fix fails.
 *
 * `--only PATTERN` selects cases by name, and `--skip-fixes` runs only their bugs. `--write` records the results, but never a loss.
 * `--recorded` prints the record without running anything. On Bun and Deno, it has only the cases of runtime-cases.ts.
 */
import { parseArgs } from 'node:util'
import { groupBy } from '../../core/collections.ts'
import { thrownText } from '../../core/errors.ts'
import { ProgramServers } from '../../races/programs/testing/servers.ts'
import { formatCount, printMarkdownTable } from '../table.ts'
import { type CorpusCase, nameOf } from './case.ts'
import { corpus } from './corpus.ts'
import { type CorpusRecord, readRecord, writeRecord } from './record.ts'

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    'skip-fixes': { type: 'boolean' },
    write: { type: 'boolean' },
    recorded: { type: 'boolean' },
  },
})
const runtime = ['Bun', 'Deno'].find((name) => name in globalThis)
const available = corpus.filter((one) => one.runtime === runtime && !(values.recorded && one.original !== undefined))
const selected = available.filter((one) => new RegExp(values.only).test(nameOf(one)))
if (selected.length === 0) throw new Error(`no case matches "${values.only}"; bench/corpus/found.json lists their names`)
const record = readRecord()
const results = values.recorded ? record : await runCases()

const listFound = (cases: readonly CorpusCase[]): number[] => cases.flatMap((one) => results[nameOf(one)] ?? [])
const formatScore = (cases: readonly CorpusCase[]): string => `${listFound(cases).length} of ${cases.length}`
printMarkdownTable(
  ['subject', 'entry point', 'variations found', 'most work', 'missed'],
  Object.values(groupBy(selected, ({ subject, entryPoint }) => subject + entryPoint)).map((cases) => {
    const [{ subject, entryPoint }] = cases as [CorpusCase]
    const missed = cases.filter((one) => listFound([one]).length === 0).map(({ variation }) => variation)
    return [subject, entryPoint, formatScore(cases), formatCount(Math.max(0, ...listFound(cases))), missed.join(', ')]
  }),
)
console.log()
printMarkdownTable(
  ['entry point', 'variations found'],
  Object.entries({ ...groupBy(selected, 'entryPoint'), all: selected }).map(([entryPoint, cases]) => [entryPoint, formatScore(cases)]),
)

/** Runs the selected cases. One whose fix fails counts as missed. */
async function runCases(): Promise<CorpusRecord> {
  const servers = new ProgramServers()
  const measured: CorpusRecord = {}
  for (const one of selected) {
    const name = nameOf(one)
    try {
      if (one.skipNote) throw new Error(one.skipNote)
      const work = await one.findBug(servers)
      if (work === null && typeof record[one.original ?? name] === 'number') throw new Error('a recorded find is lost')
      if (!values['skip-fixes']) await one.passFix?.(servers)
      measured[name] = work
      if (values.write && one.original === undefined) writeRecord({ ...readRecord(), [name]: work })
      console.error(`${name}: ${work ?? 'missed'}`)
    } catch (error) {
      console.error(`not ok: ${name}: ${thrownText(error)}`)
      process.exitCode = 1
    }
  }
  await servers.stop()
  return measured
}

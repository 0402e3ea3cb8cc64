/** Lists the commands that a reader would type for the negative cells of a model's tables, knowing only the headings. */
import { expect } from 'vitest'
import type { Model } from '../../checker/index.ts'
import { planTable } from '../../checker/table-plan.ts'
import { reproduceCommand } from '../output/reproduce.ts'
import { type CliResult, runCli } from './io.ts'

/** The constants that a table sets for its own purposes. No heading states them, except for those in `statedByHeadings`. */
const incidental: Readonly<Record<string, readonly string[]>> = {
  replication: ['check', 'clients'],
  dynamo: ['check', 'nodes', 'writers', 'writes', 'readers', 'reads', 'context', 'deletes'],
  transactions: ['check', 'workload'],
  chubby: ['clients', 'lease', 'failovers', 'instantDelivery'],
}

/** The constants that a heading does state, by `model/table` or `model/table/column`. */
const statedByHeadings: Readonly<Record<string, readonly string[]>> = {
  'dynamo/timestamps': ['writers'],
  'dynamo/versions': ['writers', 'writes', 'context', 'deletes'],
  'dynamo/siblingSessions/monotonic writes, without contexts': ['context'],
  'dynamo/siblingSessions/monotonic writes, with contexts': ['context'],
  'transactions/costs/serializable': ['check'],
  'transactions/costs/lost increments': ['workload'],
}

/** Returns the command of each cell whose property is violated in at least one variant. */
export function listNegativeCells(model: Model): string[] {
  const cells = Object.entries(model.tables).flatMap(([name, { rows, columns }]) =>
    planTable(model, name)
      .cells.filter(({ expected, labels }) => expected !== labels.holds)
      .map(({ row, column, property }) => {
        const stated = [`${model.name}/${name}`, `${model.name}/${name}/${column}`].flatMap((key) => statedByHeadings[key] ?? [])
        const settings = Object.entries({ ...rows[row]?.constants, ...columns[column]?.variants?.[0]?.constants })
        const isStated = (constant: string): boolean => stated.includes(constant) || !incidental[model.name]?.includes(constant)
        const options = { constants: Object.fromEntries(settings.filter(([constant]) => isStated(constant))), bugs: rows[row]?.bugs ?? [] }
        return reproduceCommand({ model: model.name, ...options, properties: [property] })
      }),
  )
  return [...new Set(cells)]
}

/** Runs a command as the command line prints it, on one thread. */
export function runPrinted(command: string, ...more: readonly string[]): Promise<CliResult> {
  const [, ...words] = (command.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", ''))
  return runCli([...words, '--workers', '1', ...more])
}

/** Asserts that a command reports a violation, or that its first gap has a command that does. */
export async function expectViolation(command: string): Promise<void> {
  const { status, stdout, stderr } = await runPrinted(command)
  const suggested = status === 3 ? /^gap: .*?\n {2}(counterpoint [^\n]*)/ms.exec(stdout)?.[1] : undefined
  expect(suggested === undefined ? status : (await runPrinted(suggested)).status, stdout + stderr).toBe(1)
}

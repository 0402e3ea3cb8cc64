/** Checks each control's isolation level on every small workload. The monitor that decides the level shares no code with the controls. */
import { expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { getSearchVerdict } from '../../checker/testing/search-verdict.ts'
import { controlNames, guaranteedLevels } from './controls/controls.ts'
import { transactions } from './transactions.ts'
import { hasConflict, resolveWorkload } from './workloads.ts'

/** Returns every unordered pair of programs with one or two of the statements each. */
function listPairs(statements: readonly string[], endings: readonly string[]): readonly string[] {
  const bodies = statements.flatMap((first) => [first, ...statements.map((second) => `${first} ${second}`)])
  const programs = endings.flatMap((ending) => bodies.map((body) => `${body} ${ending}`))
  return programs.flatMap((first, i) => programs.slice(i).map((second) => `${first} | ${second}`)).filter((text) => text.includes('c'))
}

/** The statements on x come first, so a pair that starts with one on y is a renaming of another pair. */
const startsWithX = (workload: string): boolean => /^.\[x/.test(workload)

const workloads = [
  ...listPairs(['r[x]', 'w[x]', 'u[x]', 'r[y]', 'w[y]', 'u[y]'], ['c']).filter(startsWithX),
  ...listPairs(['l[x]', 'r[y]', 'w[x]', 'w[y]'], ['c']).filter((text) => text.includes('l')),
  ...listPairs(['r[x]', 'w[x]'], ['c', 'a']).filter((text) => text.includes('a')),
  ...listPairs(['r[P]', 'w[p]', 'u[p]', 'w[q]'], ['c']).filter((text) => text.includes('P') && text.includes('w')),
].filter((text) => hasConflict(resolveWorkload(text).programs))

function findViolation(control: string, bugs: readonly string[] = []): string | undefined {
  return workloads.find(
    (workload) => getSearchVerdict(check(transactions, { constants: { control, workload }, bugs, checkPurity: false })) !== 'holds',
  )
}

it.each(controlNames.filter((name) => guaranteedLevels[name] !== null))(
  `%s provides its level on all ${workloads.length} workloads`,
  (control) => {
    expect(findViolation(control)).toBeUndefined()
  },
)

it.each([
  ['two-phase-locking', 'upgrade-without-conflict-check'],
  ['snapshot-first-updater-wins', 'waiter-overwrites'],
  ['timestamp-ordering', 'late-write-admitted'],
])('%s fails on one of them with the bug %s', (control, bug) => {
  expect(findViolation(control, [bug])).toBeDefined()
})

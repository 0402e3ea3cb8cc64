/** The typical questions about transactions, and the workload that answers each question for each control. */
import type { AnomalySurvey, ExampleQuestion, ModelQuestions, Question } from '../../checker/internal.ts'
import type { DeadlockPolicy } from './controls/conflicts.ts'
import type { ControlName } from './controls/controls.ts'
import type { SnapshotTime } from './controls/snapshots.ts'
import { isWrite, readBy, type Statement, type TransactionProgram, writesFrom } from './programs.ts'
import { hasConflict, resolveWorkload, type WorkloadTextName } from './workloads.ts'

interface Settings {
  readonly control: ControlName
  readonly workload: string
  readonly deadlocks: DeadlockPolicy
  readonly snapshot: SnapshotTime
  readonly check: 'own-level' | 'phenomena' | 'costs' | 'progress' | 'outcomes' | 'serializable' | 'snapshot-isolation' | 'read-committed'
}

const examples: readonly ExampleQuestion[] = [
  {
    question: 'Which anomalies does snapshot isolation allow?',
    answer: 'Write skew, also on a predicate, and the read-only anomaly.',
    command: 'counterpoint check transactions --set control=snapshot-first-updater-wins',
    status: 0,
  },
  {
    question: 'Is snapshot isolation serializable?',
    answer: 'No. Two transactions can each overwrite a key that the other has read (write skew).',
    command: 'counterpoint check transactions --set control=snapshot-first-updater-wins --set check=serializable',
    status: 1,
  },
  {
    question: 'Can read committed lose an update?',
    answer: 'Yes, if a transaction reads a key and writes it in a later statement.',
    command: 'counterpoint check transactions --set control=mvcc-read-committed --property P4',
    status: 1,
  },
  {
    question: "Can MySQL's repeatable read lose an update?",
    answer: 'Yes. A write acts on the latest committed row, even if the transaction has read an older version from its snapshot.',
    command: 'counterpoint check transactions --set control=innodb-repeatable-read --property P4',
    status: 1,
  },
  {
    question: 'Does repeatable read, implemented with locks, prevent phantoms?',
    answer: 'No. It locks the rows that exist, but not the predicate.',
    command: 'counterpoint check transactions --set control=repeatable-read-locking --property P3',
    status: 1,
  },
  {
    question: 'Can my transactions deadlock under two-phase locking?',
    answer: 'Yes, even on one key, if both read it before they write it.',
    command: "counterpoint check transactions --set 'workload=r[a] w[a] c | r[a] w[a] c' --property noWaitCircle",
    status: 1,
  },
  {
    question: 'Which isolation level do my transactions need?',
    answer: 'Write them as a workload. The table compares the controls, and gives the answer for each level of PostgreSQL and MySQL.',
    command: "counterpoint check transactions --table controls --set 'workload=r[a] w[b] c | r[b] w[a] c'",
    status: 0,
  },
]

type Programs = readonly TransactionProgram[]

/** A named workload, and the reason why it suits a question. */
type Choice = readonly [workload: WorkloadTextName, why: string]

/** How to test one property or isolation level. */
interface Test {
  /** The workload that violates it under every control that can, except for those in `byControl`. */
  readonly usual: Choice
  readonly byControl?: Readonly<Partial<Record<ControlName, Choice>>>
  /** Returns false for programs that cannot violate it under any control. Programs without any conflict are always excluded. */
  readonly canViolate?: (programs: Programs) => boolean
}

const crossing: Choice = ['crossing-updates', 'two transactions have to update two keys in opposite orders']
const readOnly: Choice = ['read-only-anomaly', 'a read-only transaction has to observe two updates']
const writeSkew: Choice = ['write-skew', 'two transactions each have to write a key that the other reads']
const lostUpdate: Choice = ['lost-update', 'two transactions have to read a key and then write it']
const dirtyWrite: Choice = ['dirty-write', 'two transactions have to write the same keys']
const fuzzyRead: Choice = ['fuzzy-read', 'a transaction has to read a key twice while another writes it']

/** Selects a workload for an anomaly that InnoDB's repeatable read hides from plain reads. */
function inUpdate(workload: WorkloadTextName): NonNullable<Test['byControl']> {
  return { 'innodb-repeatable-read': [workload, 'only an update or a locking read sees past the snapshot'] }
}

const phenomena: Readonly<Record<string, Test>> = {
  P0: { usual: dirtyWrite, canViolate: (all) => hasConflict(all.map((program) => program.filter(isWrite))) },
  P1: { usual: ['dirty-read', 'a transaction has to read while another writes'], canViolate: (all) => all.some(reads) },
  P2: { usual: fuzzyRead, byControl: inUpdate('fuzzy-read-in-write'), canViolate: (all) => all.some(readsKeyTwice) },
  P3: {
    usual: ['phantom', 'a transaction has to read a predicate twice while another inserts a row'],
    byControl: inUpdate('phantom-in-write'),
    canViolate: (all) => hasStatement(all, 'readRows'),
  },
  P4: { usual: lostUpdate, canViolate: (all) => all.some(updatesKey) },
  P4C: {
    usual: ['lost-update-by-cursor', 'two transactions have to read a key through a cursor and then write it'],
    canViolate: (all) => hasStatement(all, 'fetch'),
  },
  A5A: {
    usual: ['read-skew', 'a transaction has to read two keys that another writes'],
    byControl: inUpdate('read-skew-in-write'),
    canViolate: (all) => all.some(writesTwoKeys),
  },
  A5B: { usual: writeSkew, canViolate: (all) => all.filter((program) => reads(program) && program.some(isWrite)).length > 1 },
  OTV: {
    usual: ['observed-vanishes', 'a transaction has to read two keys that two others write'],
    canViolate: (all) => all.some(writesTwoKeys),
  },
  longFork: { usual: ['long-fork', 'two readers have to observe two writers'], canViolate: (all) => all.filter(reads).length > 1 },
  readOnlyAnomaly: { usual: readOnly, canViolate: (all) => all.some((program) => !program.some(isWrite)) },
}

const costs: Readonly<Record<string, Test>> = {
  noWaitCircle: { usual: crossing },
  readersDoNotWait: { usual: ['read-skew', 'a transaction has to read keys that another writes'], canViolate: (all) => all.some(reads) },
  writersDoNotWaitForReaders: {
    usual: fuzzyRead,
    byControl: { 'cursor-stability': ['fuzzy-read-by-cursor', 'only a cursor keeps a read lock at this level'] },
    canViolate: (all) => all.some(reads),
  },
  noWastedAborts: {
    usual: dirtyWrite,
    byControl: { 'optimistic-validation': readOnly },
  },
}

const serializable: Test = {
  usual: writeSkew,
  byControl: { 'repeatable-read-locking': ['phantom-constraint', 'two transactions can each insert a row after they check a predicate'] },
}
const starvation: Test = { usual: crossing, byControl: { 'serializable-snapshot': writeSkew } }

const tests: Readonly<Record<string, Test>> = {
  ...phenomena,
  ...costs,
  serialOutcome: serializable,
  noForcedAborts: { usual: crossing },
  nobodyStarves: starvation,
}

/** The test for each value of `check`, if the check names no property with a test of its own. */
const testsByCheck: Readonly<Partial<Record<Settings['check'], Test>>> = {
  phenomena: serializable,
  costs: { usual: crossing },
  progress: starvation,
  outcomes: serializable,
  serializable,
  'snapshot-isolation': {
    usual: lostUpdate,
    byControl: { 'repeatable-read-locking': ['read-skew-of-rows', 'a transaction can miss a row and then read a later write'] },
  },
  'read-committed': { usual: ['aborted-read', 'a transaction has to read a write that is rolled back'] },
}

export const questions: ModelQuestions<Settings> = {
  examples,
  enablers: {
    isolated: { check: 'serializable' },
    serialOutcome: { check: 'outcomes' },
    noForcedAborts: { check: 'outcomes' },
    ...Object.fromEntries(Object.keys(phenomena).map((name) => [name, { check: 'phenomena' }])),
    ...Object.fromEntries(Object.keys(costs).map((name) => [name, { check: 'costs' }])),
    nobodyStarves: { check: 'progress' },
  },
  derive: deriveWorkload,
  listAnomalies,
}

/** A control always passes the check of its own level, which therefore says little about what it allows. */
function listAnomalies({ check, control, workload }: Settings): AnomalySurvey | null {
  if (check !== 'own-level') return null
  const design = ['control', 'deadlocks', 'snapshot']
  const heading = {
    subject: `control=${control}`,
    ...(control === 'optimistic-validation' && { qualifier: 'but only in transactions that then abort' }),
  }
  const listCommon = (phantom: string): AnomalySurvey['anomalies'] => [
    { name: 'dirty write', property: 'P0' },
    { name: 'dirty read', property: 'P1' },
    { name: 'fuzzy read', property: 'P2' },
    { name: phantom, property: 'P3' },
    { name: 'lost update', property: 'P4' },
    { name: 'read skew', property: 'A5A' },
    { name: 'write skew', property: 'A5B' },
  ]
  const readOnlyAnomaly = { name: 'read-only anomaly', property: 'readOnlyAnomaly' }
  if (resolveWorkload(workload).isCustom)
    return {
      ...heading,
      isOwnWorkload: true,
      design: [...design, 'workload'],
      // The last entry also finds the cycles that have no name.
      anomalies: [...listCommon('phantom'), readOnlyAnomaly, { name: 'non-serializable execution', property: 'serialOutcome' }],
    }
  return {
    ...heading,
    design,
    anomalies: [
      ...listCommon('phantom read'),
      { name: 'write skew on a predicate', property: 'P3', constants: { workload: 'phantom-constraint' } },
      readOnlyAnomaly,
    ],
    ...(control === 'innodb-repeatable-read' && {
      qualifier: 'but fuzzy reads, phantom reads and read skew only in updates and locking reads',
    }),
  }
}

function deriveWorkload(question: Question<Settings>): void {
  const c = question.constants
  const named = Object.entries(tests).flatMap(([name, test]) => (question.properties.includes(name) ? [test] : []))
  const ofCheck = testsByCheck[c.check]
  // The outcomes are claims about the workload itself, which may well have no conflict.
  const isAboutOutcomes = c.check === 'outcomes' || question.properties.join() === 'serialOutcome'
  for (const { usual, byControl, canViolate } of named.length > 0 || ofCheck === undefined ? named : [ofCheck]) {
    const [workload, why] = byControl?.[c.control] ?? usual
    const { programs } = resolveWorkload(c.workload)
    const isVacuous = !isAboutOutcomes && (!hasConflict(programs) || canViolate?.(programs) === false)
    if (isVacuous || (named.length > 1 && !question.isSet('workload'))) question.require({ workload }, why)
    else question.choose({ workload }, why)
  }
  // PostgreSQL's manual denies phantoms under snapshots, and Table 4 of the paper has them as "sometimes possible". Both are right.
  if (question.properties.includes('P3') && !question.isSet('workload') && c.control.startsWith('snapshot-'))
    question.reportGap({ workload: 'phantom-constraint' }, 'Snapshots prevent phantom reads, but P3 also covers write skew on a predicate.')
}

function hasStatement(programs: Programs, kind: Statement['is']): boolean {
  return programs.flat().some(({ is }) => is === kind)
}

function reads(program: TransactionProgram): boolean {
  return program.flatMap(readBy).length > 0
}

function readsKeyTwice(program: TransactionProgram): boolean {
  const keys = program.flatMap(readBy)
  return new Set(keys).size < keys.length
}

function updatesKey(program: TransactionProgram): boolean {
  return program.some((statement, i) => readBy(statement).some((key) => writesFrom(program, i, key)))
}

function writesTwoKeys(program: TransactionProgram): boolean {
  return new Set(program.filter(isWrite).map(({ key }) => key)).size > 1
}

/** Runs workloads on a database server, and compares the guarantees that they observe with those that the server promises. */
import { randomBytes } from 'node:crypto'
import { acceptGaps, type Caveats, enforceFailOnWarning, mergeCaveats, type SharedCheckResult, summarize } from '../core/caveats.ts'
import { type AcceptOptions, acceptRule, type SharedCheckOptions, sharedOptionRules } from '../core/check-options.ts'
import { clock } from '../core/clock.ts'
import { isUserError, thrownText, UserError } from '../core/errors.ts'
import { createGap } from '../core/gaps.ts'
import { badHistoryOption } from '../core/history-options.ts'
import { type OptionRules, validateOptions } from '../core/options.ts'
import { redact, redactUrl } from '../core/redact.ts'
import { worstVerdict } from '../histories/verdicts/verdict-document.ts'
import type { OracleVerdict } from '../properties/decision.ts'
import type { IsolationLevel, LevelName, Spec } from '../properties/index.ts'
import { counter } from '../properties/specs/counter.ts'
import { register } from '../properties/specs/register.ts'
import type { WorkloadContext } from './clients.ts'
import type { DatabaseSetup, ScratchDatabase } from './database.ts'
import { checkOperations, checkTransactions, type DatabaseWorkload, type ReviewedWorkload } from './findings.ts'
import { openRedis } from './open-redis.ts'
import { openInnodb, openPostgres } from './open-sql.ts'
import { runOperations, runReplicaReads } from './register-workloads.ts'
import { TransactionLog } from './transaction-log.ts'
import { runAppends, runBookings, runCrash, runDisconnections, runTransfers, runUpserts } from './transaction-workloads.ts'

/** The options of `checkDatabase`. */
export interface DatabaseCheckOptions extends SharedCheckOptions, AcceptOptions {
  /** The URL of a replica of the server, from which to read. */
  readonly replica?: string
  /** The number of transactions or operations in each workload, from 20 to 10,000. The default is 200. */
  readonly transactions?: number
}

export interface DatabaseGuarantee {
  /** An isolation level of the server, `registers`, `counters`, `replica reads`, `atomicity` or `durability`. */
  readonly name: string
  /** The level that the histories must satisfy. */
  readonly promised: string
  /**
   * The verdict on the guarantee that the server promises. `holds` means that no violation of the promise was observed, not that none is
   * possible.
   */
  readonly verdict: OracleVerdict
  /** The tested levels that every history satisfies. */
  readonly observed: readonly string[]
  readonly workloads: readonly DatabaseWorkload[]
  /** The largest staleness that was measured, or why the verdict is unknown. */
  readonly note?: string
}

/** The guarantees that `checkDatabase` tested, each with its verdict. */
export interface DatabaseCheckResult extends SharedCheckResult {
  /** The product and version. */
  readonly database: string
  readonly verdict: OracleVerdict
  readonly guarantees: readonly DatabaseGuarantee[]
}

const optionRules: OptionRules<DatabaseCheckOptions> = { replica: true, transactions: true, accept: acceptRule, ...sharedOptionRules }
const transactionCounts = { min: 20, usual: 200, max: 10_000 } as const

const openers: Readonly<Record<string, (setup: DatabaseSetup) => Promise<ScratchDatabase>>> = {
  postgres: openPostgres,
  mariadb: (setup) => openInnodb('mariadb', setup),
  mysql: (setup) => openInnodb('mysql', setup),
  redis: openRedis,
}
const productsByAlias: Readonly<Record<string, string>> = { postgresql: 'postgres', rediss: 'redis', valkey: 'redis', valkeys: 'redis' }

/**
 * Tests the isolation, atomicity and durability of PostgreSQL, MariaDB, MySQL or Redis. It touches only objects that it creates, and kills
 * only a server that it has started. After a time limit or an abort, its objects are still removed, and the remaining guarantees are unknown.
 * It resolves with any verdict; in a test, call `assertDatabase`.
 * @param target the URL of a server, or `postgres`, `mariadb`, `mysql` or `redis` to start a private one
 * @throws UserError `bad-option` if an option is invalid, the server cannot be used, or the objects cannot be removed (which is only
 * a warning if a promise was broken)
 *
 * @example
 * const { verdict, guarantees } = await checkDatabase(process.env.DATABASE_URL)
 */
export async function checkDatabase(target: string, options: DatabaseCheckOptions = {}): Promise<DatabaseCheckResult> {
  validateOptions('checkDatabase', options, optionRules, badHistoryOption)
  const startedMs = clock.now()
  const { replica, transactions = transactionCounts.usual } = options
  const { min, max } = transactionCounts
  if (!Number.isInteger(transactions) || transactions < min || transactions > max)
    throw new UserError('bad-option', `transactions is ${transactions}; expected a whole number from ${min} to ${max}`)
  const [, scheme = '', separator] = /^\s*([a-z]+)(?:\+\w+)?(:\/\/|$)/i.exec(String(target)) ?? []
  const product = productsByAlias[scheme.toLowerCase()] ?? scheme.toLowerCase()
  const open = Object.hasOwn(openers, product) ? openers[product] : undefined
  if (open === undefined)
    throw new UserError(
      'bad-option',
      `unknown database "${redactUrl(String(target))}"; give a URL such as postgres://USER:PASSWORD@HOST/DATABASE, or one of ${Object.keys(openers).join(', ')} for a private server`,
    )
  const url = separator === '' ? undefined : target.trim()
  if (url === undefined && replica !== undefined)
    throw new UserError('bad-option', "a private server has no replica; give the primary's URL")

  // The URL parsers name the option of `replay`.
  const reword = (text: string): string => redact(text.replaceAll('--target', 'the URL'), [target, replica ?? ''])
  const name = `counterpoint_${randomBytes(6).toString('hex')}`
  const cleanUps: (() => Promise<void>)[] = []
  const problems: string[] = []
  options.onProgress?.(url === undefined ? 'starting a private server' : 'connecting')
  const result = await open({ url, replica, name, defer: (cleanUp) => void cleanUps.unshift(cleanUp) })
    .then((database) => testGuarantees(database, transactions, options, startedMs))
    .catch((error: unknown) => void problems.push(isUserError(error) ? error.message : `${redactUrl(target)}: ${thrownText(error)}`))
  for (const cleanUp of cleanUps)
    await cleanUp().catch((error: unknown) =>
      problems.push(`the objects whose names contain ${name} may remain; remove them: ${thrownText(error)}`),
    )
  // A failure to clean up must not hide a broken promise.
  if (result === undefined || (problems.length > 0 && result.verdict !== 'violated'))
    throw new UserError('bad-option', reword(problems.join('; ')))
  const warnings = [...result.warnings, ...problems].map(reword)
  if (result.verdict === 'holds') enforceFailOnWarning('checkDatabase', { warnings }, options)
  const guarantees = result.guarantees.map((one) => (one.note === undefined ? one : { ...one, note: reword(one.note) }))
  return { ...result, guarantees, ...summarize(describeGuarantees(result).map(reword), { ...result, warnings }) }
}

/** The result of the workloads, before the clean-up adds its warnings. */
export type DatabaseOutcome = Omit<DatabaseCheckResult, 'summary'>

function describeGuarantees({ database, verdict, guarantees }: DatabaseOutcome): string[] {
  return [
    `${database}: ${verdict}`,
    ...guarantees.map(({ name, promised, verdict, note }) => `${name} (promises ${promised}): ${verdict}${note ? `; ${note}` : ''}`),
  ]
}

interface GuaranteeTest {
  readonly name: string
  readonly promised: string
  /** Yields each workload once it is checked, so that a later error does not discard it. */
  run(createContext: (workload: string) => WorkloadContext): AsyncIterable<ReviewedWorkload & Pick<DatabaseGuarantee, 'note'>>
}

/**
 * Runs the workloads on a database, and gives each guarantee a verdict. After an error of the server, the remaining tests do not run,
 * since each could wait for its timeout.
 * @param startedMs the time from which `timeMs` counts
 */
export async function testGuarantees(
  database: ScratchDatabase,
  count: number,
  options: DatabaseCheckOptions = {},
  startedMs: number = clock.now(),
): Promise<DatabaseOutcome> {
  const guarantees: DatabaseGuarantee[] = []
  const found: Caveats[] = []
  /** The verdicts that count, which excludes a guarantee that is unknown only because of an accepted gap. */
  const verdicts: OracleVerdict[] = []
  let hasFailed = false
  for (const { name, promised, run } of listTests(database)) {
    const createContext = (workload: string): WorkloadContext => ({
      database,
      count,
      onStart: (started) => {
        if (options.signal?.aborted) throw new Error('interrupted')
        if (options.timeMs !== undefined && clock.now() - startedMs >= options.timeMs) throw new Error('the time limit ended the check')
        options.onProgress?.(`${name}, ${workload}: ${started} of ${count}`)
      },
    })
    const workloads: DatabaseWorkload[] = []
    const causes: string[] = []
    let isUndecided = false
    let note = hasFailed ? 'not run' : undefined
    try {
      for await (const { note: measured, caveats, ...workload } of hasFailed ? [] : run(createContext)) {
        workloads.push(workload)
        const locate = (text: string): string => `${name}, ${workload.name}: ${text}`
        found.push({ untested: caveats.untested.map(locate), warnings: caveats.warnings.map(locate) })
        if (workload.verdicts[promised] === 'unknown') {
          causes.push(...caveats.gaps.map(({ cause }) => locate(cause)))
          isUndecided ||= caveats.gaps.length === 0
        }
        note = measured
      }
    } catch (error) {
      hasFailed = true
      note = options.signal?.aborted ? 'interrupted' : thrownText(error)
    }
    const isIsolationLevel = database.sql?.promises[name] !== undefined
    const lacksOverlap = isIsolationLevel && workloads.every(({ overlapping }) => overlapping === 0)
    if (lacksOverlap) note ??= 'no transactions overlapped, so isolation was not tested; connect directly, or through a larger pool'
    const combine = (level: string): OracleVerdict =>
      worstVerdict([hasFailed || lacksOverlap ? 'unknown' : 'holds', ...workloads.map(({ verdicts }) => verdicts[level] ?? 'unknown')])
    const observed = Object.keys(workloads[0]?.verdicts ?? {}).filter((level) => combine(level) === 'holds')
    const verdict = combine(promised)
    if (verdict === 'unknown') note ??= 'too few writes took effect, or the check of a history reached its time limit'
    guarantees.push({ name, promised, verdict, observed, workloads, ...(note && { note }) })
    const cause = lacksOverlap ? `${name}: No transactions overlapped.` : causes[0]
    const remedy = lacksOverlap ? 'Connect directly, or through a larger pool.' : 'Let the server accept the reads and writes of the test.'
    const gap =
      verdict === 'unknown' && !hasFailed && cause !== undefined && createGap('untested-property', { subject: name, cause, remedy })
    if (gap) found.push({ gaps: [gap] })
    verdicts.push(gap && !isUndecided && options.accept?.includes(gap.name) ? 'holds' : verdict)
  }
  const untested = [
    database.crash === undefined
      ? 'durability, because only a private server is killed'
      : 'power loss, because killing the server spares the cache of the operating system',
    ...(database.connectReplica === undefined ? ['replica reads, because no replica was given'] : []),
  ]
  const verdict = worstVerdict(verdicts)
  const caveats = mergeCaveats([{ untested, warnings: database.warnings }, ...found])
  return { database: database.name, verdict, guarantees, ...acceptGaps(caveats, options.accept, verdict === 'holds') }
}

const isolationLevels: readonly IsolationLevel[] = [
  'read-uncommitted',
  'read-committed',
  'monotonic-atomic-view',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
]
const replicaLevels: readonly LevelName[] = ['monotonic-reads', 'read-your-writes', 'linearizable']
/**
 * The isolation level at which atomicity and durability are checked. With real-time order, the final read must see every acknowledged
 * commit, and all or nothing of the others.
 */
const allOrNothing: IsolationLevel = 'strong-read-atomic'

function listTests({ sql, statements, connectReplica, crash }: ScratchDatabase): GuaranteeTest[] {
  type Workload = (context: WorkloadContext, log: TransactionLog) => Promise<void>
  const testTransactions = (name: string, level: string, promised: IsolationLevel, named: Record<string, Workload>): GuaranteeTest => ({
    name,
    promised,
    async *run(createContext) {
      for (const [workload, run] of Object.entries(named)) {
        const log = new TransactionLog(statements, level)
        const check = (): ReviewedWorkload =>
          checkTransactions(workload, log, promised === allOrNothing ? [promised] : isolationLevels, promised)
        try {
          await run(createContext(workload), log)
        } catch (error) {
          // The transactions before an error may already break the promise.
          if (log.history.length > 0) yield check()
          throw error
        }
        yield check()
      }
    },
  })
  const testOperations = (name: string, spec: Spec, update: 'write' | 'add'): GuaranteeTest => ({
    name,
    promised: 'linearizable',
    async *run(createContext) {
      yield checkOperations(spec.name, await runOperations(createContext(spec.name), update), spec, ['linearizable'], 'linearizable')
    },
  })
  const tests =
    sql === undefined
      ? [testOperations('registers', register, 'write'), testOperations('counters', counter as unknown as Spec, 'add')]
      : Object.entries(sql.promises).map(([level, promised]) =>
          testTransactions(level, level, promised, {
            append: runAppends,
            bank: (context, log) => runTransfers(context, log, sql.tables),
            predicate: (context, log) => runBookings(context, log, sql.tables),
            upsert: (context, log) => runUpserts(context, log, sql.upsert),
          }),
        )
  tests.push(testTransactions('atomicity', 'read committed', allOrNothing, { disconnections: runDisconnections }))
  if (crash !== undefined)
    tests.push(testTransactions('durability', 'read committed', allOrNothing, { crash: (context, log) => runCrash(context, log, crash) }))
  if (connectReplica !== undefined)
    tests.push({
      name: 'replica reads',
      promised: 'convergence',
      async *run(createContext) {
        const { history, stalenessMs, hasConverged } = await runReplicaReads(createContext('register'), connectReplica)
        const staleness = stalenessMs > 0 ? `reads were up to ${stalenessMs.toFixed(1)} ms stale` : 'no stale read was observed'
        const workload = checkOperations('register', history, register, replicaLevels)
        // A finite run cannot refute convergence.
        const verdicts = { convergence: hasConverged ? 'holds' : 'unknown', ...workload.verdicts } as const
        yield {
          ...workload,
          verdicts,
          note: hasConverged ? staleness : 'the replica showed a later write, but not the last value of every key',
        }
      },
    })
  return tests
}

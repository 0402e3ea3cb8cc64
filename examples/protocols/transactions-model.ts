/**
 * Transactions are serializable if they behave as though they ran one at a time. Databases have two classic ways to keep them apart:
 *
 * - Two-phase locking (2PL) locks every key that a transaction uses, until it ends. Conflicting transactions wait, and may deadlock.
 *   The result is serializable, in the order of the commits.
 * - Snapshot isolation keeps old versions (MVCC), so a transaction reads the database as it was when it began, and never waits.
 *   If concurrent transactions write the same key, only the first to commit succeeds.
 *
 * Snapshot isolation is not serializable. Two doctors each read that the other is on call, and each signs off. They write different keys,
 * so both commit, and nobody is on call. To see this write skew, use --set control=snapshot-first-committer-wins --set check=serializable.
 *
 * There is no fixed workload: the checker tries every sequence of reads and writes, in every interleaving.
 *
 * Omitted: range queries and their phantoms, and crashes. `counterpoint list transactions` describes the full model.
 * Source: Berenson et al., A Critique of ANSI SQL Isolation Levels, 1995.
 */
import { defineModel, ids, monitor } from 'counterpoint'
import { transactions } from 'counterpoint/properties'

type Operation = { kind: 'read' | 'write'; key: string }
type Version = { key: string; value: string }
type Transaction = ReturnType<typeof createTransaction>

function createTransaction() {
  return {
    status: 'new' as 'new' | 'running' | 'committed' | 'aborted',
    pending: null as Operation | null, // requested, but not yet executed
    executed: [] as Operation[], // under 2PL, each of these holds a lock
    writes: [] as Version[], // private until the commit, so an abort has nothing to undo
    snapshot: 0, // the number of versions that were committed when it began
  }
}

function formatVersions(versions: readonly Version[]): string {
  return versions.map(({ key, value }) => `${key}=${value}`).join(', ')
}

export default defineModel({
  name: 'my-transactions',
  about: 'Transactions read and write keys under two-phase locking or snapshot isolation',
  constants: {
    control: { default: 'two-phase-locking', oneOf: ['two-phase-locking', 'snapshot-first-committer-wins'] },
    check: {
      default: 'own-level',
      oneOf: ['own-level', 'serializable'],
      about: "the level to check: the control's own, or serializability",
    },
    transactions: { default: 2, min: 2, max: 4, isBound: true },
    operations: { default: 2, min: 2, isBound: true, about: 'reads and writes per transaction' },
    keys: { default: 2, min: 1, max: 3, isBound: true },
    workload: { default: 'any', oneOf: ['any', 'ring'], about: 'in a ring, transaction t writes key t first, and then the next key' },
  },
  scope: (c) =>
    `every ${c.workload === 'ring' ? 'ring' : 'workload'} of ${c.transactions} transactions with up to ${c.operations} operations each, on ${c.keys} key(s)`,
  design: (c) =>
    c.control === 'two-phase-locking'
      ? 'read and write locks are held until the end, and a deadlock aborts a transaction; nothing crashes'
      : 'transactions read a snapshot, and the first to commit a key wins; nothing crashes',
  // The defaults miss some mistakes. After a pass, a check also covers the `constants` of each bug, with the bug switched off.
  bugs: {
    'upgrade-without-conflict-check': {
      about: 'A transaction turns its read lock into a write lock, although others share the read lock',
      violates: 'isolated',
    },
    'last-committer-wins': {
      about: 'A transaction commits although a concurrent one has committed a write of the same key',
      violates: 'isolated',
      constants: { control: 'snapshot-first-committer-wins' },
    },
    'own-rewrite-unseen': {
      about: 'A transaction that has written a key twice reads its first write',
      violates: 'isolated',
      constants: { operations: 3, keys: 1 },
    },
    'long-cycles-missed': {
      about: 'The deadlock detector finds only cycles of two transactions',
      violates: 'noDeadlock',
      constants: { transactions: 3, keys: 3, workload: 'ring' },
    },
  },

  state: (c) => {
    // Both levels also require a transaction to see everything that committed before it began.
    const ownLevel = c.control === 'two-phase-locking' ? 'strict-serializable' : 'strong-snapshot-isolation'
    return {
      versions: [] as Version[], // all committed writes, oldest first
      transactions: ids(c.transactions).map(createTransaction),
      // The monitor sees only what clients see, and knows nothing of locks or snapshots.
      history: monitor(transactions(c.check === 'own-level' ? ownLevel : c.check)),
    }
  },
  roles: (c) => ({ transaction: c.transactions }),
  // `display` and `narrate` only affect how traces are shown. --verbose shows the raw state.
  display: (s, c) => ({
    transaction: s.transactions.map(({ status, executed, pending }) => ({
      status,
      [c.control === 'two-phase-locking' ? 'locks' : 'executed']: executed.map(({ kind, key }) => `${kind} ${key}`),
      'waits to': pending && `${pending.kind} ${pending.key}`,
    })),
    database: { versions: formatVersions(s.versions) },
  }),

  actions: (on, c, bug) => {
    const each = ids(c.transactions)
    const usesLocks = c.control === 'two-phase-locking'
    const keys = ['x', 'y', 'z'].slice(0, c.keys)
    const operations = keys.flatMap((key) => ['read', 'write'].map((kind) => ({ kind, key }))) as Operation[]

    /** Returns the transactions whose locks `t` waits for. Readers share a lock, and a writer excludes everyone else. */
    function findBlockers(all: readonly Transaction[], t: number): number[] {
      const { pending, executed } = all[t] as Transaction
      if (!usesLocks || pending === null) return []
      if (bug('upgrade-without-conflict-check') && executed.some(({ key }) => key === pending.key)) return []
      return each.filter((other) => {
        const locks = all[other]?.executed.filter(({ key }) => key === pending.key) ?? []
        return other !== t && locks.some((lock) => lock.kind === 'write' || pending.kind === 'write')
      })
    }

    /** Returns whether `t` waits for itself, through a cycle in the wait-for graph. */
    function isDeadlocked(all: readonly Transaction[], t: number): boolean {
      const awaited = new Set(findBlockers(all, t))
      for (const other of bug('long-cycles-missed') ? [...awaited] : awaited) for (const next of findBlockers(all, other)) awaited.add(next)
      return awaited.has(t)
    }

    function readValue(s: { versions: readonly Version[] }, transaction: Transaction, key: string): string | null {
      const visible = usesLocks ? s.versions : s.versions.slice(0, transaction.snapshot)
      const own = bug('own-rewrite-unseen') ? transaction.writes.slice(0, 1) : transaction.writes
      const newest = [...visible, ...own].reverse().find((version) => version.key === key)
      return newest?.value ?? null
    }

    return {
      begin: on.action({
        each,
        // Transactions are interchangeable, so starting them in order loses no behaviour.
        when: (s, t) => t === s.transactions.findIndex(({ status }) => status === 'new'),
        then: (s, t) => {
          s.transactions[t] = { ...createTransaction(), status: 'running', snapshot: usesLocks ? 0 : s.versions.length }
          s.history.begin(t)
        },
        narrate: (_, s, t) =>
          `transaction ${t} begins${usesLocks ? '' : ` with snapshot {${formatVersions(s.versions.slice(0, s.transactions[t]?.snapshot))}}`}`,
      }),
      // To check your own workload, return the next operation of transaction t from `over`.
      execute: on.action({
        each,
        over: (s, t) => {
          const { status, pending, executed } = s.transactions[t] as Transaction
          if (pending !== null) return findBlockers(s.transactions, t).length === 0 ? [pending] : []
          if (status !== 'running' || executed.length === c.operations) return []
          const nextInRing = keys[(t + executed.length) % c.keys]
          return c.workload === 'ring' ? operations.filter(({ kind, key }) => kind === 'write' && key === nextInRing) : operations
        },
        then: (s, t, { kind, key }) => {
          const transaction = s.transactions[t] as Transaction
          transaction.pending = { kind, key }
          if (findBlockers(s.transactions, t).length > 0) return
          transaction.pending = null
          transaction.executed.push({ kind, key })
          if (kind === 'write') {
            // Values are unique, so that the monitor can tell which write a read saw.
            const value = `T${t}.${transaction.executed.length}`
            transaction.writes.push({ key, value })
            s.history.write(t, key, value)
          } else {
            s.history.read(t, key, readValue(s, transaction, key))
          }
        },
        narrate: (_, s, t, { kind, key }) => {
          const transaction = s.transactions[t] as Transaction
          const value = kind === 'read' ? readValue(s, transaction, key) : transaction.writes.at(-1)?.value
          const holder = s.transactions.findIndex(({ executed }, other) => other !== t && executed.some((lock) => lock.key === key))
          const lock = usesLocks && holder >= 0 ? `, locked by transaction ${holder}` : ''
          return `transaction ${t} ${transaction.pending ? `waits to ${kind} ${key}` : `${kind}s ${key}=${value ?? 'none'}`}${lock}`
        },
      }),
      commit: on.action({
        each,
        when: (s, t) => s.transactions[t]?.status === 'running' && s.transactions[t]?.pending === null,
        then: (s, t) => {
          const { writes, snapshot } = s.transactions[t] as Transaction
          // First committer wins: overwriting a version that the snapshot does not contain would lose that update.
          const unseen = usesLocks || bug('last-committer-wins') ? [] : s.versions.slice(snapshot)
          const hasConflict = unseen.some((version) => writes.some(({ key }) => key === version.key))
          if (hasConflict) s.history.abort(t)
          else {
            s.versions.push(...writes)
            s.history.commit(t)
          }
          // The second phase of 2PL: all locks are released at once, and none is acquired afterwards.
          s.transactions[t] = { ...createTransaction(), status: hasConflict ? 'aborted' : 'committed' }
        },
        narrate: (old, s, t) => {
          const unseen = usesLocks ? '' : formatVersions(old.versions.slice(old.transactions[t]?.snapshot))
          return `transaction ${t} is ${s.transactions[t]?.status}${unseen && `; its snapshot lacks ${unseen}`}`
        },
      }),
      // Any transaction on the cycle may be the victim. Its client would have to retry it.
      breakDeadlock: on.action({
        each,
        when: (s, t) => isDeadlocked(s.transactions, t),
        then: (s, t) => {
          s.transactions[t] = { ...createTransaction(), status: 'aborted' }
          s.history.abort(t)
        },
        narrate: (_, __, t) => `transaction ${t} is aborted to break a deadlock`,
      }),
    }
  },

  properties: (on, c) => ({
    isolated: on.always('clients see no anomaly that the isolation level forbids', (s) => s.history.isolated),
    someoneCommits: on.always('conflicts never abort every transaction', (s) => s.transactions.some(({ status }) => status !== 'aborted')),
    // Witnesses show that the search reaches the interesting cases. Print one with --witness conflict.
    allWritesCommit: on.sometimes('every transaction commits its writes', (s) => s.versions.length === c.transactions * c.operations),
    conflict: on.sometimes('a conflict aborts a transaction', (s) => s.transactions.some(({ status }) => status === 'aborted')),
  }),
  // Stopping in any other state is an undetected deadlock.
  done: (s) => s.transactions.every(({ status }) => status === 'committed' || status === 'aborted'),
})

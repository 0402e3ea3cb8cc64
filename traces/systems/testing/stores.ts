/** Small transactional stores with planted bugs. They share no code with the models. */
import type { StoreSpec } from '../contract.ts'

export interface TestTransaction {
  get(key: string): Promise<number | undefined>
  put(key: string, value: number | undefined): Promise<void>
  scan(): Promise<readonly (readonly [string, number])[]>
  commit(): Promise<void>
  rollback(): void
}

export type TestStore = () => TestTransaction | Promise<TestTransaction>
type Data = Map<string, number | undefined>

export function connectStore(start: () => TestStore): StoreSpec<TestStore, TestTransaction> {
  return {
    model: 'transactions',
    guarantee: 'strict-serializable',
    start,
    begin: (begin) => begin(),
    read: (tx, key) => tx.get(key),
    write: (tx, key, value) => tx.put(key, value),
    delete: (tx, key) => tx.put(key, undefined),
    scan: (tx) => tx.scan(),
    commit: (tx) => tx.commit(),
    rollback: (tx) => tx.rollback(),
  }
}

function listRows(data: Data): (readonly [string, number])[] {
  return [...data].flatMap(([key, value]) => (key < 'x' && value !== undefined ? [[key, value] as const] : []))
}

/** Snapshots with validation at commit. `pause` runs before each read and write. */
export function createOptimisticStore(bug = '', pause: () => unknown = () => {}): TestStore {
  const data: Data = new Map()
  const commits: Data[] = []
  return () => {
    const snapshot = bug === 'read committed' ? data : new Map(data)
    const since = commits.length
    const reads = new Set<string>()
    const writes: Data = new Map()
    return {
      get: async (key) => {
        await pause()
        if (bug !== 'absent keys untracked' || snapshot.has(key)) reads.add(key)
        return writes.has(key) && bug !== 'own writes unseen' ? writes.get(key) : snapshot.get(key)
      },
      put: async (key, value) => {
        await pause()
        writes.set(key, value)
      },
      scan: async () => {
        for (const key of ['p', 'q']) if (bug !== 'ranges untracked' || snapshot.has(key)) reads.add(key)
        return listRows(new Map([...snapshot, ...writes]))
      },
      commit: async () => {
        const keys = bug === 'read committed' ? [] : [...writes.keys(), ...(bug === 'reads unchecked' ? [] : reads)]
        const rivals = commits.slice(since).slice(bug === 'last commit only' ? -1 : 0)
        const touches = (rival: Data, key: string): boolean => (bug === 'deletes unchecked' ? rival.get(key) !== undefined : rival.has(key))
        if (rivals.some((rival) => keys.some((key) => touches(rival, key)))) throw new Error('conflict')
        if (bug === 'commit not atomic') await pause()
        commits.push(writes)
        for (const [key, value] of bug === 'whole snapshot written' ? [...snapshot, ...writes] : writes) data.set(key, value)
      },
      rollback: () => {},
    }
  }
}

/** An optimistic store in which overlapping transactions share the oldest snapshot, and those that only read are not validated. */
export function createLaggingStore(): TestStore {
  const begin = createOptimisticStore()
  let spares: ReturnType<TestStore>[] = []
  let open = 0
  return async () => {
    if (open++ === 0) spares = [begin(), begin(), begin(), begin()]
    const transaction = await (spares.pop() ?? begin())
    let hasWritten = false
    return {
      ...transaction,
      put: (key, value) => {
        hasWritten = true
        return transaction.put(key, value)
      },
      commit: async () => {
        if (hasWritten) await transaction.commit()
        open--
      },
      rollback: () => void open--,
    }
  }
}

/**
 * A locking store whose lock timeouts roll back the whole transaction.
 * @param laterWrites what happens to the writes that follow
 * @param commit what happens to the commit that follows
 */
export function createAbortingStore(laterWrites: 'refused' | 'autocommitted', commit: 'refused' | 'ignored'): TestStore {
  const begin = createLockingStore('timeout')
  return async () => {
    const transaction = await begin()
    let isAborted = false
    const rollback = (): void => {
      if (!isAborted) transaction.rollback()
      isAborted = true
    }
    const abort = (error: unknown): never => {
      rollback()
      throw error
    }
    return {
      get: (key) => transaction.get(key).catch(abort),
      put: async (key, value) => {
        if (!isAborted) return transaction.put(key, value).catch(abort)
        if (laterWrites === 'refused') throw new Error('aborted')
        const single = await begin()
        await single.put(key, value)
        await single.commit()
      },
      scan: () => transaction.scan().catch(abort),
      commit: async () => {
        if (!isAborted) await transaction.commit()
        else if (commit === 'refused') throw new Error('aborted')
      },
      rollback,
    }
  }
}

/** Two-phase locking with updates in place. A deadlock lasts forever, except with `timeout` and `no wait`. */
export function createLockingStore(variant = ''): TestStore {
  const data: Data = new Map()
  const locks = new Set<{ owner: object; key: string; isWrite: boolean }>()
  const waiters: (() => void)[] = []
  return async () => {
    const undo: Data = new Map()
    const lock = async (key: string, isWrite: boolean): Promise<void> => {
      if (variant === 'no locks' || (variant === 'no read locks' && !isWrite)) return
      const isUnchecked = variant === 'upgrade unchecked' && [...locks].some((held) => held.owner === undo && held.key === key)
      while (!isUnchecked && [...locks].some((held) => held.owner !== undo && held.key === key && (isWrite || held.isWrite))) {
        if (variant === 'no wait') throw new Error('locked')
        await new Promise<void>((resolve, reject) => {
          waiters.push(resolve)
          if (variant === 'timeout ignored' && isWrite) setTimeout(() => reject(new Error('lock timeout')), 3_600_000)
          if (variant === 'timeout') setTimeout(() => reject(new Error('lock timeout')), 50_000)
        })
        if (variant === 'wakes all') break
      }
      locks.add({ owner: undo, key, isWrite })
    }
    const unlock = (): void => {
      for (const held of locks) if (held.owner === undo) locks.delete(held)
      for (const wake of waiters.splice(0)) wake()
    }
    if (variant === 'global mutex') await lock('all', true)
    return {
      get: async (key) => {
        await lock(key, false)
        return data.get(key)
      },
      put: async (key, value) => {
        try {
          await lock(key, true)
        } catch (error) {
          if (variant === 'timeout ignored') return
          throw error
        }
        if (!undo.has(key) || variant === 'undo overwritten') undo.set(key, data.get(key))
        data.set(key, value)
      },
      scan: async () => {
        for (const key of ['p', 'q']) if (variant !== 'no range locks' || data.has(key)) await lock(key, false)
        return listRows(data)
      },
      commit: async () => unlock(),
      rollback: () => {
        for (const [key, value] of undo) data.set(key, value)
        unlock()
      },
    }
  }
}

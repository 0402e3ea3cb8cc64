import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import type { SystemSpec } from './contract.ts'
import { defineSystem } from './define-system.ts'
import { connectLock } from './testing/locks.ts'
import { connectMessagingQuorum } from './testing/messaging-quorum.ts'
import { connectPrimaryBackup, connectQuorum } from './testing/replica-sets.ts'
import { connectStore, type TestStore } from './testing/stores.ts'

const only = 'random-schedules'

/** Snapshot isolation. With the bug, a commit takes its timestamp before its versions become visible. */
function createVersionedStore(hasBug: boolean): TestStore {
  const commits: { readonly writes: Map<string, number | undefined>; isVisible: boolean }[] = []
  return () => {
    const snapshot = commits.filter(({ isVisible }) => isVisible || hasBug)
    const own = { writes: new Map<string, number | undefined>(), isVisible: false }
    const find = (key: string) =>
      [...snapshot.filter(({ isVisible }) => isVisible), own].findLast(({ writes }) => writes.has(key))?.writes.get(key)
    return {
      get: (key) => sleep(1, find(key)),
      put: async (key, value) => void own.writes.set(key, value),
      scan: async () => ['p', 'q'].flatMap((key) => (find(key) === undefined ? [] : [[key, find(key) as number] as const])),
      commit: async () => {
        const rivals = commits.filter((commit) => !snapshot.includes(commit))
        if (rivals.some(({ writes }) => [...writes.keys()].some((key) => own.writes.has(key)))) throw new Error('conflict')
        commits.push(own)
        await sleep(2)
        own.isVisible = true
      },
      rollback: () => {},
    }
  }
}

/** A write waits for a majority. With the bug, it reports success if its node has been deposed meanwhile. */
function connectRetryingPrimary(hasBug: boolean): ReturnType<typeof connectPrimaryBackup> {
  const base = connectPrimaryBackup()
  return {
    ...base,
    write: async (cluster, node, ...request) => {
      for (let retries = 0; cluster.listReachable(node).length < 2; retries++) {
        if (retries === 20) throw new Error('timeout')
        await sleep(1000)
        if (hasBug && !cluster.leaders.has(node)) return
      }
      base.write(cluster, node, ...request)
    },
  }
}

/** With the bug, a replica that lags at a failover skips the entries that it has missed. */
function connectSkippingReplica(hasBug: boolean): ReturnType<typeof connectPrimaryBackup> {
  const base = connectPrimaryBackup('local reads', 'no truncation')
  return {
    ...base,
    guarantee: 'convergence',
    failover: (cluster, candidate) => {
      const { length } = cluster.getLog(candidate)
      for (const log of cluster.logs) while (hasBug && log.length < length) log.push({ key: 'gap', value: null, time: 0 })
      return base.failover?.(cluster, candidate)
    },
  }
}

/** With the bug, a tombstone at the coordinator beats a newer value. */
function connectStickyTombstones(hasBug: boolean): ReturnType<typeof connectQuorum> {
  const base = connectQuorum('no write-back')
  return {
    ...base,
    guarantee: 'regular',
    read: (cluster, node, key, session) => {
      const value = base.read(cluster, node, key, session)
      return hasBug && cluster.getLog(node).findLast((entry) => entry.key === key)?.value === null ? null : value
    },
  }
}

describe('random schedules', () => {
  it.each<readonly [string, (hasBug: boolean) => object]>([
    [
      'a snapshot that is taken during a commit',
      (hasBug) => ({ ...connectStore(() => createVersionedStore(hasBug)), guarantee: 'snapshot-isolation' }),
    ],
    ['a write that is pending when its deposed primary rejoins', connectRetryingPrimary],
    ['a replica that lags during a failover', connectSkippingReplica],
    ['a rewrite that a replica with a tombstone misses', connectStickyTombstones],
    ['a release by an expired holder', (hasBug) => connectLock(hasBug ? 'release unchecked' : '')],
  ])('find and shrink a bug that needs %s, and pass its fix', async (_, connect) => {
    const { verdict, text, anomalies } = await defineSystem(connect(true) as SystemSpec).check({ only })
    expect(verdict, text).toBe('violated')
    const { run, schedules = 0 } = anomalies[0] ?? {}
    expect(run?.steps.filter(({ planned }) => !/^(setup|observer|auditor)/.test(planned.text)).length, text).toBeLessThan(10)
    await defineSystem(connect(false) as SystemSpec).assert({ only, schedules })
  })

  it('let queued writes finish before the replicas are compared', () =>
    defineSystem(connectMessagingQuorum({ isPumped: true, writesBack: false })).assert({ only, guarantee: 'eventual', schedules: 60 }))
})

import { describe, expect, it } from 'vitest'
import { ids } from '../../checker/index.ts'
import { groupsOf } from '../../core/groups.ts'
import { seeded } from '../../core/random.ts'
import { listLockAnomalies } from './lock-schedules.ts'
import { createLockGenerator, createReplicaGenerator, createStoreGenerator } from './random-schedules.ts'
import { listReplicaAnomalies } from './replica-schedules.ts'
import type { KnownAnomaly, ScheduleGenerator, SystemSchedule, SystemStep } from './schedule.ts'
import { completeTransactions, listStoreAnomalies } from './store-schedules.ts'
import { formatSteps, parseSteps } from './testing/calls.ts'

/** Returns the names of the anomalies, by the weakest guarantee that forbids them. */
function listNames(anomalies: readonly KnownAnomaly[]): Record<string, string> {
  const groups = groupsOf(anomalies, ({ violates }) => violates)
  return Object.fromEntries([...groups].map(([guarantee, group]) => [guarantee, group.map(({ name }) => name).join(' ')]))
}

function listSchedules(anomalies: readonly KnownAnomaly[], name?: string): readonly SystemSchedule[] {
  return anomalies.flatMap((anomaly) => (name === undefined || anomaly.name === name ? anomaly.schedules : []))
}

function listTexts(anomalies: readonly KnownAnomaly[], name: string): readonly string[] {
  return listSchedules(anomalies, name).map(({ steps }) => formatSteps(steps))
}

/** Returns the distinct results of a function, as sorted text. */
function collect<T>(items: readonly T[], measure: (item: T) => unknown): string {
  return [...new Set(items.map((item) => String(measure(item))))].sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).join(' ')
}

const listSteps = (schedules: readonly SystemSchedule[]): readonly SystemStep[] => schedules.flatMap(({ steps }) => steps)

/** Returns the distinct forms of the steps: the operation, and the fields that it has. */
function collectForms(schedules: readonly SystemSchedule[]): string {
  const fields = ['client', 'node', 'key', 'value', 'groups'] as const
  return collect(listSteps(schedules), (step) => `${step.operation}(${fields.filter((field) => step[field] !== undefined)})`)
}

function countDistinct({ steps }: SystemSchedule, field: 'client' | 'key'): number {
  return new Set(steps.flatMap((step) => step[field] ?? [])).size
}

/** Tests whether no two writes of a key have the same value, and no key is deleted twice. */
function hasDistinctUpdates({ steps }: SystemSchedule): boolean {
  const updates = steps.filter(({ operation }) => operation === 'write' || operation === 'delete')
  return new Set(updates.map(({ operation, key, value }) => `${key} ${operation === 'write' && value}`)).size === updates.length
}

function hasWholeTransactions({ steps }: SystemSchedule): boolean {
  const transactions = groupsOf(steps, ({ client }) => client)
  transactions.delete(undefined)
  const pattern = /^begin( (read|write|delete|scan))+ (commit|rollback)$/
  return [...transactions.values()].every((own) => pattern.test(own.map(({ operation }) => operation).join(' ')))
}

function draw(generator: ScheduleGenerator, count = generator.count): readonly SystemSchedule[] {
  const drawBelow = seeded(1)
  return ids(count).map(() => generator.draw(drawBelow))
}

/** Returns the fraction of the items that satisfy a condition. */
function measureShare<T>(items: readonly T[], condition: (item: T) => unknown): number {
  return items.filter(condition).length / items.length
}

const hasOverlap = ({ steps }: SystemSchedule): boolean => steps.some(({ overlapsNext }) => overlapsNext)
const storeForms = 'begin(client) commit(client) delete(client,key) read(client,key) rollback(client) scan(client) write(client,key,value)'

describe('the schedules of stores', () => {
  it('cover the anomalies of each isolation level', () => {
    expect(listNames(listStoreAnomalies())).toEqual({
      'read-uncommitted': 'dirty-write',
      'read-committed': 'aborted-read intermediate-read circular-flow write-after-abort dirty-delete',
      'monotonic-atomic-view': 'own-write-missed observed-vanishes',
      'item-cut-isolation': 'fuzzy-read',
      'read-atomic': 'read-skew phantom',
      'parallel-snapshot-isolation': 'lost-update double-insert lost-delete',
      prefix: 'long-fork',
      'repeatable-read': 'write-skew read-only-anomaly',
      serializable: 'phantom-constraint',
      'strong-read-atomic': 'stale-snapshot',
    })
  })

  it('consist of whole transactions with distinct values, in which x, y and z exist at the start', () => {
    const schedules = listSchedules(listStoreAnomalies())
    expect(collectForms(schedules)).toBe(storeForms.replace('write', 'timeOut() write'))
    expect(schedules.filter((schedule) => !hasWholeTransactions(schedule) || !hasDistinctUpdates(schedule))).toEqual([])
    expect(schedules.filter(({ steps }) => steps.at(-1)?.overlapsNext)).toEqual([])
    for (const { steps, existingKeys = [] } of schedules)
      expect(existingKeys).toEqual(['x', 'y', 'z'].filter((key) => steps.some((step) => step.key === key)))
  })

  it('start with the textbook schedule, then overlap its commits and all its steps, and end with other interleavings', () => {
    const anomalies = listStoreAnomalies()
    const texts = listTexts(anomalies, 'intermediate-read')
    expect(texts.slice(0, 3)).toEqual([
      'T1 begin, T1 write x 1, T2 begin, T2 read x, T1 write x 11, T1 commit, T2 commit',
      'T1 begin, T1 write x 1, T2 begin, T2 read x, T1 write x 11, T1 commit &, T2 commit',
      'T1 begin &, T1 write x 1 &, T2 begin &, T2 read x &, T1 write x 11 &, T1 commit &, T2 commit',
    ])
    expect(new Set(texts).size).toBe(texts.length)
    const interleavings = listSchedules(anomalies, 'long-fork').slice(3)
    expect(measureShare(interleavings, hasOverlap)).toBeCloseTo(1 / 3, 0.5)
    expect(collect(listSchedules(anomalies, 'read-skew').slice(6), (schedule) => countDistinct(schedule, 'client'))).toBe('2 4')
  })

  it('get their missing begins and commits, also if a client starts a second transaction', () => {
    const steps = parseSteps('T1 write x 1, T1 rollback, - idle, T2 begin, T2 commit, T1 write y 1, T1 write x 1, T1 write x 1')
    expect(formatSteps(completeTransactions(steps))).toBe(
      'T1 begin, T1 write x 1, T1 rollback, - idle, T2 begin, T2 commit, T1 begin, T1 write y 1, T1 write x 11, T1 write x 21, T1 commit',
    )
  })

  describe('that are random', () => {
    const drawRepaired = (hooks: readonly string[]): readonly SystemSchedule[] => {
      const generator = createStoreGenerator(hooks)
      return draw(generator, 300).map((schedule) => ({ ...schedule, steps: generator.repair(schedule.steps) }))
    }

    it('use the optional operations only if the store has them', () => {
      expect(collectForms(drawRepaired(['scan', 'delete']))).toBe(storeForms.replace('read', 'idle() read'))
      expect(collect(listSteps(drawRepaired([])), ({ operation }) => operation)).toBe('begin commit idle read rollback write')
      expect(collect(listSteps(drawRepaired([])), ({ key = '-' }) => key)).toBe('- x y z')
    })

    it('have three or four whole transactions on at most three keys, and delete only existing keys, once', () => {
      const schedules = drawRepaired(['scan', 'delete'])
      expect(schedules.filter((schedule) => !hasWholeTransactions(schedule) || !hasDistinctUpdates(schedule))).toEqual([])
      expect(collect(listSteps(schedules), ({ client = '-' }) => client)).toBe('- T1 T2 T3 T4')
      expect(collect(listSteps(schedules), ({ key = '-' }) => key)).toBe('- p q x y z')
      expect(Math.max(...schedules.map((schedule) => countDistinct(schedule, 'key')))).toBe(3)
      const deletions = schedules.map(({ steps, existingKeys = [] }) => ({
        existingKeys,
        keys: steps.flatMap((step) => (step.operation === 'delete' ? [step.key] : [])),
      }))
      expect(collect(deletions, ({ keys }) => keys.length)).toMatch(/^0 1 2/)
      for (const { existingKeys, keys } of deletions) expect(existingKeys).toEqual(expect.arrayContaining(keys))
    })

    it('mostly commit, start with existing keys, and overlap at the ends of transactions', () => {
      const schedules = drawRepaired([])
      const steps = listSteps(schedules)
      const ends = steps.filter(({ operation }) => operation === 'commit' || operation === 'rollback')
      const statements = steps.filter(({ key }) => key !== undefined)
      expect(measureShare(ends, ({ operation }) => operation === 'commit')).toBeCloseTo(5 / 6, 1)
      expect(measureShare(statements, ({ operation }) => operation === 'read')).toBeCloseTo(1 / 2, 1)
      expect(measureShare(steps, ({ operation }) => operation === 'idle')).toBeCloseTo(1 / 20, 1)
      expect(measureShare(schedules, ({ existingKeys }) => existingKeys?.includes('x'))).toBeCloseTo(3 / 4, 0.7)
      expect(measureShare(schedules, hasOverlap)).toBeCloseTo(3 / 4, 0.7)
      expect(measureShare(ends, ({ overlapsNext }) => overlapsNext)).toBeCloseTo(1 / 2, 0.8)
      expect(measureShare(statements, ({ overlapsNext }) => overlapsNext)).toBeCloseTo(1 / 8, 1)
      const overlapping = steps.filter(({ overlapsNext }) => overlapsNext)
      expect(measureShare(overlapping, ({ headStart }) => headStart !== undefined)).toBeCloseTo(1 / 3, 1)
    })

    it('range from nearly serial to finely interleaved', () => {
      const countSwitches = ({ steps }: SystemSchedule) => measureShare([...steps.keys()], (i) => steps[i]?.client !== steps[i - 1]?.client)
      const rates = drawRepaired([]).map(countSwitches)
      expect(measureShare(rates, (rate) => rate < 0.4)).toBeGreaterThan(0.2)
      expect(measureShare(rates, (rate) => rate > 0.6)).toBeGreaterThan(0.1)
    })
  })
})

describe('the schedules of replica sets', () => {
  const common = {
    regular: 'replication-lag stale-read',
    'read-your-writes': 'own-write-missed',
    'monotonic-reads': 'backward-read',
    linearizable: 'read-inversion',
    'monotonic-writes': 'writes-reordered',
    'writes-follow-reads': 'effect-before-cause',
    convergence: 'missed-update write-race',
    'no-lost-writes': 'old-value-wins delete-undone lost-in-restart',
  }

  it('cover the anomalies of each guarantee, with those of failover only for replication', () => {
    expect(listNames(listReplicaAnomalies('dynamo', 3))).toEqual({
      ...common,
      convergence: `${common.convergence} conflict-unresolved`,
      'no-lost-writes': `${common['no-lost-writes']} conflict-loser-returns`,
    })
    expect(listNames(listReplicaAnomalies('replication', 3))).toEqual({
      ...common,
      regular: `${common.regular} deposed-read`,
      'read-your-writes': 'own-write-missed session-forgotten',
      'monotonic-reads': 'backward-read read-rolled-back',
      convergence: `${common.convergence} divergent-rejoin`,
      'no-lost-writes': `${common['no-lost-writes']} lost-in-failover laggard-promoted split-brain`,
    })
  })

  it.each([2, 3])('have distinct values, and name only the nodes of a system of %i', (nodes) => {
    const leaderless = listSchedules(listReplicaAnomalies('dynamo', nodes))
    const schedules = [...leaderless, ...listSchedules(listReplicaAnomalies('replication', nodes))]
    expect(collectForms(leaderless)).toBe(
      'cut(groups) delete(client,node,key,value) read(client,node,key) restart(node) settle() settle(key) write(client,node,key,value)',
    )
    expect(collect(listSteps(schedules), ({ operation }) => operation)).toBe('cut delete failover read restart settle write')
    expect(
      collect(
        listSteps(schedules).flatMap(({ node = [], groups = [] }) => [node, groups].flat(2)),
        String,
      ),
    ).toBe(ids(nodes).join(' '))
    expect(schedules.filter((schedule) => !hasDistinctUpdates(schedule) || schedule.nodes !== nodes)).toEqual([])
  })

  it.each([
    [2, ['- cut /, A write x 1 @0, - cut /, - failover @1, B write y 2']],
    [
      3,
      [
        '- cut 01/, A write x 1 @0, - cut 12/, - failover @2, B write y 2',
        '- cut 02/, A write x 1 @0, - cut 21/, - failover @1, B write y 2',
      ],
    ],
    [
      5,
      [
        '- cut 0134/, A write x 1 @0, - cut 1234/, - failover @2, B write y 2',
        '- cut 0234/, A write x 1 @0, - cut 2134/, - failover @1, B write y 2',
      ],
    ],
  ])('keep node 0 as the primary, and a majority of %i nodes in each partition that has one', (nodes, texts) => {
    expect(listTexts(listReplicaAnomalies('replication', nodes), 'laggard-promoted')).toEqual(texts)
  })

  it('heal the link of two nodes, and cut off only the node that a group leaves out of five', () => {
    expect(listTexts(listReplicaAnomalies('replication', 2), 'missed-update')[1]).toContain('- cut 011/')
    expect(listTexts(listReplicaAnomalies('replication', 5), 'writes-reordered')[0]).toContain('- cut 02/')
  })

  it('give each node every role if there is no primary', () => {
    const texts = listTexts(listReplicaAnomalies('dynamo', 3), 'write-race')
    expect(texts.slice(0, 2)).toEqual(['A write x 1 @0 &, B write x 2 @1 &, C write x 3 @2', 'A write x 1 @0 &, B write x 2 @0'])
    expect(texts).toHaveLength(6 + 3)
  })

  describe('that are random', () => {
    const hooks = ['delete', 'cut', 'restart', 'failover']

    it('use the optional operations and faults only if the system has them', () => {
      const requests = 'read(client,node,key) settle(node) write(client,node,key,value)'
      expect(collectForms(draw(createReplicaGenerator([], 3)))).toBe(requests)
      expect(collectForms(draw(createReplicaGenerator(hooks, 3)))).toBe(
        `cut(groups) delete(client,node,key,value) failover(node) ${requests.replace('settle', 'restart(node) settle')}`,
      )
    })

    it('have at most four clients and three keys, positive distinct values, and at most one deletion of a key', () => {
      const schedules = draw(createReplicaGenerator(hooks, 3))
      const steps = listSteps(schedules)
      expect(collect(steps, ({ client = '-' }) => client)).toBe('- A B C D')
      expect(collect(steps, ({ key = '-' }) => key)).toBe('- x y z')
      expect(collect(steps, ({ value = 1 }) => value)).toBe(ids(16).slice(1).join(' '))
      expect(schedules.filter((schedule) => !hasDistinctUpdates(schedule) || schedule.nodes !== 3)).toEqual([])
      expect(collect(schedules, (schedule) => schedule.steps.filter(({ operation }) => operation === 'delete').length)).toMatch(/^0 1 2/)
    })

    it('often concentrate on one client or key, or leave out an operation or all overlaps', () => {
      const schedules = draw(createReplicaGenerator(hooks, 3))
      const lacks = (name: string) => measureShare(schedules, ({ steps }) => steps.every(({ operation }) => operation !== name))
      expect(measureShare(schedules, (schedule) => countDistinct(schedule, 'client') === 1)).toBeGreaterThan(0.2)
      expect(measureShare(schedules, (schedule) => countDistinct(schedule, 'key') === 1)).toBeGreaterThan(0.4)
      expect(lacks('restart')).toBeGreaterThan(0.3)
      expect(lacks('cut')).toBeLessThan(0.2)
      expect(measureShare(schedules, hasOverlap)).toBeCloseTo(2 / 3, 0.8)
      const overlapping = listSteps(schedules).filter(({ overlapsNext }) => overlapsNext)
      expect(measureShare(overlapping, ({ headStart }) => headStart !== undefined)).toBeCloseTo(2 / 3, 1)
    })

    it.each([
      [2, '0/1 01/ 1/0'],
      [3, '0/12 01/20 012/ 1/20 12/01 2/01 20/12'],
    ])('heal %i nodes, cut off a minority, or cut one link', (nodes, expected) => {
      const cuts = listSteps(draw(createReplicaGenerator(['cut'], nodes), 100)).filter(({ groups }) => groups !== undefined)
      expect(
        collect(cuts, (step) => formatSteps([step]).replace('- cut ', ''))
          .split(' ')
          .sort(),
      ).toEqual(expected.split(' '))
    })

    it.each([5, 6])('cut off one or two of %i nodes', (nodes) => {
      const cuts = listSteps(draw(createReplicaGenerator(['cut'], nodes), 100)).flatMap(({ groups }) => groups?.[0]?.length ?? [])
      expect(collect(cuts, String)).toBe(`1 2 ${nodes - 1} ${nodes}`)
    })

    it.each([
      [3, '- failover @1', true],
      [3, '- cut 0/12, A read x, - failover @1', true],
      [3, '- cut 1/02, A read x, - failover @1', false],
      [3, '- cut 1/02, - cut 012/, - failover @1', true],
      [3, '- cut 1/02, - restart @1', true],
      [4, '- cut 01/23, - failover @1', false],
      [2, '- cut 0/1, - failover @1', true],
    ])('fail over only to a node that reaches a majority, if there can be one: %i nodes, %s', (nodes, text, isKept) => {
      const steps = parseSteps(`${text}, - cut /`)
      expect(createReplicaGenerator(hooks, nodes).repair(steps)).toEqual(isKept ? steps : steps.toSpliced(-2, 1))
    })
  })
})

describe('the schedules of locks', () => {
  it('cover the anomalies of each guarantee, with waiters that give up only if there are no leases', () => {
    const exclusion = 'double-grant acquire-race handover-race takeover-race late-release late-renewal waiter-expired grant-forgotten'
    expect(listNames(listLockAnomalies(false))).toEqual({
      'mutual-exclusion': `${exclusion} lock-orphaned`,
      fencing: 'late-write token-reused',
    })
    expect(listNames(listLockAnomalies(true))['mutual-exclusion']).toBe(`${exclusion} waiter-timeout`)
  })

  it('have a client in every operation, and none in a fault', () => {
    expect(collectForms(listSchedules(listLockAnomalies(true)))).toBe(
      'acquire(client) expire() expireWaiter() hold() idle() release(client) renew(client) restart() use(client) wait()',
    )
  })

  describe('that are random', () => {
    const generator = createLockGenerator(['use', 'renew', 'expire'])

    it('use the optional operations and faults only if the lock has them', () => {
      expect(collectForms(draw(createLockGenerator([]), 100))).toBe('acquire(client) hold() idle() release(client)')
      expect(collectForms(draw(generator, 100))).toBe('acquire(client) expire() hold() idle() release(client) renew(client) use(client)')
    })

    it('have two to four clients, of which each uses the resource twice in a row of uses', () => {
      const schedules = draw(generator, 100)
      expect(collect(listSteps(schedules), ({ client = '-' }) => client)).toBe('- A B C D')
      const uses = schedules.map(({ steps }) => steps.flatMap(({ operation, client }) => (operation === 'use' ? [client] : [])).join(''))
      expect(collect(uses, (clients) => /^(ABAB|ABCABC|ABCDABCD)\1*$/.exec(clients)?.[1] ?? (clients || '-'))).toBe(
        '- ABAB ABCABC ABCDABCD',
      )
      expect(Math.min(...schedules.map(({ steps }) => steps.length))).toBeGreaterThanOrEqual(10)
    })

    it('overlap some calls, but never with a fault or a use', () => {
      const schedules = draw(generator, 100)
      const acquires = listSteps(schedules).filter(({ operation }) => operation === 'acquire')
      expect(measureShare(acquires, ({ overlapsNext }) => overlapsNext)).toBeCloseTo(1 / 3, 1)
      expect(
        formatSteps(generator.repair(parseSteps('A acquire &, B renew &, A release &, - expire &, A acquire &, A use &, B acquire &'))),
      ).toBe('A acquire &, B renew &, A release, - expire, A acquire, A use, B acquire')
    })
  })
})

import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { controlled } from '../../races/adapters/controlled.ts'
import type { LockSpec } from './contract.ts'
import { defineSystem } from './define-system.ts'
import { decodeSchedule, encodeSchedule } from './replay-string.ts'

const createServer = () => ({ owner: null as string | null, waiters: [] as (() => void)[] })
type Server = ReturnType<typeof createServer>
type Changes = Partial<LockSpec<Server, unknown>>

const take = (server: Server, client: string) => server.owner === null && Boolean(Object.assign(server, { owner: client }))
const clear = (server: Server) => void Object.assign(server, { owner: null })
const clearIfOwner = (server: Server, client: string) => server.owner === client && clear(server)
const defineLock = (changes: Changes = {}) =>
  defineSystem({
    model: 'chubby',
    guarantee: 'mutual-exclusion',
    start: createServer,
    acquire: take,
    release: clearIfOwner,
    expire: clear,
    restart: null,
    ...changes,
  })

describe.each([
  ['controlled functions', controlled(async () => {}, 'send')],
  ['sleeps', () => sleep(1)],
])('a lock whose round trips are %s', (_, travel) => {
  it('loses its lease within a release', async () => {
    const racy = defineLock({ release: (server, client) => server.owner === client && travel().then(() => clear(server)) })
    const { verdict, text } = await racy.check({ only: 'late-release' })
    expect([verdict, text]).toEqual(['violated', expect.stringMatching(/A: release, paused.*the lease of A expires.*the pause of A ends/s)])
  })

  it('passes if each command is atomic, however late its reply', { tags: 'slow' }, async () => {
    const remote = (command: (server: Server, client: string) => unknown) => (server: Server, client: string) =>
      travel()
        .then(() => command(server, client))
        .finally(travel)
    const lock = defineLock({
      acquire: remote(take),
      release: remote(clearIfOwner),
      renew: remote(({ owner }, client) => owner === client),
    })
    const { verdict, text } = await lock.check()
    expect(verdict, text).toBe('holds')
    expect(text).not.toContain('not interrupted')
  })

  it('violates its claim if a waiter can miss the release', async () => {
    const check = (looksAgain: boolean) =>
      defineLock({
        expire: null,
        acquire: async (server, client) => {
          while (!take(server, client)) {
            await travel()
            if (!looksAgain || server.owner !== null) await new Promise<void>((wake) => server.waiters.push(wake))
          }
        },
        release: (server) => [clear(server), server.waiters.shift()?.()],
        blockedAfterMs: 1,
      }).check({ only: 'handover-race' })
    expect(await check(false)).toMatchObject({ verdict: 'violated', summary: '"B: acquire" never returned, although nobody held the lock' })
    expect((await check(true)).verdict).toBe('holds')
  })
})

it('interrupts the commit of a store between its validation and its writes', { tags: 'slow' }, async () => {
  type Transaction = Record<'reads' | 'writes', Map<string, number | undefined>>
  const send = controlled(async (command: () => boolean) => command())
  const check = (isAtomic: boolean) =>
    defineSystem({
      model: 'transactions',
      guarantee: 'serializable',
      start: () => new Map<string, number | undefined>(),
      begin: (): Transaction => ({ reads: new Map(), writes: new Map() }),
      read: (tx, key, data) => tx.writes.get(key) ?? tx.reads.set(key, tx.reads.get(key) ?? data.get(key)).get(key),
      write: (tx, key, value) => tx.writes.set(key, value),
      commit: async ({ reads, writes }, data) => {
        const validate = () => [...reads].every(([key, value]) => data.get(key) === value)
        const apply = () => [...writes].every(([key, value]) => data.set(key, value))
        return (await send(validate)) && send(() => (!isAtomic || validate()) && apply())
      },
      rollback: () => {},
    }).check({ only: 'lost-update' })
  expect([(await check(false)).verdict, (await check(true)).verdict]).toEqual(['violated', 'holds'])
})

it('reports a free lock that refuses everyone after contention', async () => {
  const acquire = (server: Server, client: string) => take(server, client) || !Object.assign(server, { owner: 'leaked' })
  const { verdict, summary } = await defineLock({ acquire, expire: null }).check({ only: 'handover-race' })
  expect([verdict, summary]).toEqual(['violated', 'no client could acquire the lock any more, although nobody held it'])
})

it('says that operations with only plain awaits were not interrupted', async () => {
  const release = (server: Server, client: string) => server.owner === client && Promise.resolve().then(() => clear(server))
  const result = await defineLock({ release }).check({ only: 'late-release' })
  expect(result).toMatchObject({ warnings: [], text: expect.stringContaining('not tested: Operations were not interrupted') })
})

it('releases the holders before stop', async () => {
  const owners = new Set<string | null>()
  await defineLock({ stop: ({ owner }) => owners.add(owner) }).assert({ schedules: 10 })
  expect([...owners]).toEqual([null])
})

describe('the replay string of a failure', () => {
  const findReplay = async () => (await defineLock({ release: clear }).check({ only: 'late-release' })).anomalies[0]?.replay as string

  it('has only the steps that are needed, and runs only once', async () => {
    let starts = 0
    const lax = defineLock({ acquire: () => true, start: () => ({ ...createServer(), id: ++starts }) })
    const [found] = (await lax.check({ only: 'double-grant' })).anomalies
    starts = 0
    const [again] = (await lax.check({ replay: found?.replay as string })).anomalies
    expect([found?.run?.steps.length, again?.reason, starts]).toEqual([2, found?.reason, 1])
  })

  it('passes after a fix, but not with an adapter that refuses everything', async () => {
    const replay = await findReplay()
    expect((await defineLock().check({ replay })).verdict).toBe('holds')
    expect((await defineLock({ acquire: () => false }).check({ replay })).verdict).toBe('inconclusive')
  })

  it('may be wrapped, and is rejected if it is damaged', async () => {
    const replay = await findReplay()
    expect((await defineLock({ release: clear }).check({ replay: replay.replace(/.{40}/g, '$&\n  ') })).verdict).toBe('violated')
    for (const damaged of ['', 'aabb', replay.slice(0, -8)])
      await expect(defineLock().check({ replay: damaged })).rejects.toThrow('not a replay string')
  })

  it('gives way to the catalogue if its pause no longer causes a failure, or a hook is missing', async () => {
    const saved = decodeSchedule(await findReplay(), 'chubby')
    const steps = [{ operation: 'acquire', client: 'A', pauseAt: 1 }]
    const replay = encodeSchedule({ ...saved, schedule: { steps } })
    const { verdict, text } = await defineLock({ release: clear }).check({ replay, only: 'late-release' })
    expect([verdict, text]).toEqual(['violated', expect.stringContaining('so the whole catalogue ran')])
    const lax = defineLock({ acquire: () => true, expire: null })
    expect(await lax.check({ replay: encodeSchedule(saved), only: 'double-grant' })).toMatchObject({ verdict: 'violated' })
  })
})

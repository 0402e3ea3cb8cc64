import { describe, expect, it } from 'vitest'
import { advanceClock, checkRaces, controlled, fallible, uniqueNumber } from '../../api/races.ts'
import { silenceWarnings } from '../oracle/testing/warnings.ts'
import { expectRace, listFindings } from './testing/objects.ts'

silenceWarnings()
const wait = controlled(async () => {}, 'wait')

describe('calls that share an invocation', () => {
  const shared = 'overlapping calls share one invocation of issue'
  const issue = fallible(async (server: Refresher) => ++server.issued, 'issue')

  class Refresher {
    issued = 0
    token = 0
    pending: Promise<number> | undefined

    refresh(): Promise<number> {
      this.pending ??= issue(this)
        .then((token) => (this.token = token))
        .finally(() => (this.pending = undefined))
      return this.pending
    }
  }

  const refresher = {
    setup: () => new Refresher(),
    operations: { refresh: (one: Refresher) => one.refresh(), renew: async (one: Refresher) => void (await one.refresh()) },
    observe: ({ token }: Refresher) => token,
  }

  it('are one finding, which replays and which one entry accepts', async () => {
    const options = { ...refresher, operations: { refresh: refresher.operations.refresh } }
    const { findings, replay } = await expectRace(options)
    expect(findings.map(({ name }) => name)).toEqual([shared])
    expect(await listFindings({ ...options, replay })).toEqual([shared])
    expect(await checkRaces({ ...options, accept: [shared] })).toMatchObject({ accepted: [shared], warnings: [] })
  })

  it('have a name for each operation that joins another, which is shown first', async () => {
    const joins = [
      'refresh shares the invocation of issue that renew has started',
      'renew shares the invocation of issue that refresh has started',
    ]
    const { findings, message } = await expectRace({ ...refresher, schedules: 1000, accept: joins.slice(0, 1) })
    expect(findings.map(({ name }) => name)).toEqual([joins[1], shared])
    expect(message).toMatch(/^Race: renew shares/)
    expect(await listFindings({ ...refresher, schedules: 1000, accept: [shared] })).toEqual(joins)
    expect(await listFindings({ ...refresher, schedules: 1000, accept: [/shares? .*invocation of issue/] })).toEqual([])
  })

  it('fail if they get the same ID', async () => {
    expect(await listFindings({ setup: refresher.setup, operations: { nextId: (ids) => ids.refresh() } })).toEqual([shared])
  })

  it('do not hide, once accepted, that a call gets a revoked token', async () => {
    const issueToken = controlled(async (one: Refresher) => ++one.issued, 'issue')
    const findings = await listFindings({
      setup: refresher.setup,
      operations: {
        refresh: (one) => (one.pending ??= issueToken(one).finally(() => (one.pending = undefined))),
        revoke: (one) => void one.issued++,
      },
      accept: [shared],
    })
    expect(findings).toEqual(['refresh | revoke: refresh returns too little'])
  })

  it('do not include a call that throws while the other succeeds', async () => {
    const refresh = async (one: Refresher) => void (await one.refresh())
    const renew = async (one: Refresher) => {
      if (one.pending !== undefined) throw new Error('broken')
      await one.refresh()
    }
    const findings = await listFindings({ setup: refresher.setup, operations: { refresh, renew }, accept: [shared], schedules: 600 })
    expect(findings).toContain('refresh | renew: renew throws "broken"')
  })

  it('do not hide a call that joins an outdated invocation', async () => {
    const read = controlled(async (one: Refresher) => one.issued, 'read')
    const findings = await listFindings({
      setup: refresher.setup,
      operations: {
        get: (one) => (one.pending ??= read(one).finally(() => (one.pending = undefined))),
        update: (one) => void one.issued++,
      },
    })
    expect(findings).toEqual(['get | update: get returns too little'])
  })
})

describe('a duplicate load', () => {
  const memoize = (load: (key: string) => Promise<string>) => ({
    setup: () => new Map<string, string>(),
    operations: {
      get: [['a', 'b'], async (values: Map<string, string>, key: string) => values.get(key) ?? values.set(key, await load(key)).get(key)],
    } as const,
    schedules: 100,
  })
  const load = async (key: string) => key

  it('is a finding if the fallible loader is an effect', async () => {
    expect(await listFindings(memoize(fallible(load, 'load', { effect: true })))).toEqual(['get | get: effect load differs at the end'])
    expect(await listFindings(memoize(fallible(load, 'load', { effect: true, idempotencyKey: (key) => key })))).toEqual([])
    expect(() => fallible(load, 'load', { idempotencyKey: (key) => key })).toThrow('fallible: idempotencyKey')
  })

  it('is otherwise named by a pass, unless sequential calls repeat it too', async () => {
    const note = expect.stringContaining('load may run twice at once')
    const loader = fallible(load, 'load')
    expect((await checkRaces(memoize(loader))).untested).toContainEqual(note)
    expect((await checkRaces({ setup: () => {}, operations: { get: () => loader('a') }, schedules: 50 })).untested).not.toContainEqual(note)
  })
})

it.each([1, 2, 3])('finds that the older of two replies is applied last, with seed %i', async (seed) => {
  type Flags = { remote: number; local: number }
  const fetchFlags = controlled(async (flags: Flags) => flags.remote, 'fetchFlags')
  const findings = await listFindings({
    seed,
    setup: (): Flags => ({ remote: 0, local: 0 }),
    operations: {
      get: (flags) => flags.local,
      refresh: async (flags) => void Object.assign(flags, { local: await fetchFlags(flags) }),
      publish: [uniqueNumber, (flags, value) => void Object.assign(flags, { remote: value })],
    },
  })
  expect(findings).toContainEqual(expect.stringMatching(/^publish \| refresh: get returns/))
})

it('searches on after many symptoms of one trigger, and gives each a line', async () => {
  const fields = Array.from({ length: 22 }, (_, index) => `field${String.fromCharCode(65 + index)}`)
  const increment = (names: readonly string[]) => async (counts: Record<string, number>) => {
    const before = { ...counts }
    await wait()
    for (const name of names) counts[name] = (before[name] ?? 0) + 1
  }
  const { findings, message } = await expectRace({
    setup: (): Record<string, number> => ({}),
    operations: { first: increment(fields), second: increment(['other']) },
    observe: (counts) => counts,
    schedules: 1000,
  })
  expect(findings.map(({ name }) => name)).toContain('second | second: observe returns a wrong other')
  expect(message.match(/^Race: /gm)).toHaveLength(1)
  for (const { name, replay } of findings.slice(1)) expect(message).toContain(`\n  '${name}', // replay: '${replay}'\n`)
  expect(message).toContain('There may be more findings that involve first | first.')
})

describe('a report', () => {
  it('shows a wrong result before a difference of the final state that was found earlier', async () => {
    const send = controlled(async () => {}, 'send', { effect: true })
    const { findings } = await expectRace({
      setup: () => ({ isSent: false, count: 0 }),
      operations: {
        announce: async (state) => void (state.isSent || Object.assign(state, { isSent: (await send()) ?? true })),
        async next(state) {
          const next = state.count + 1
          await wait()
          state.count = next
          return next
        },
      },
      schedules: 1000,
    })
    expect(findings.map(({ name }) => name)).toEqual([
      'next | next: next returns too little',
      'announce | announce: effect send differs at the end',
    ])
  })

  it('numbers a request that the prefix has left behind', async () => {
    const { message } = await expectRace({
      setup: () => ({ isBusy: false }),
      operations: {
        start: (state) => void setTimeout(() => Object.assign(state, { isBusy: true }) && wait().then(() => (state.isBusy = false)), 10),
        read: ({ isBusy }) => void expect(isBusy, 'busy').toBe(false),
      },
    })
    expect(message).toMatch(/ 1 {2}before +timer of 10 ms fires.*gets the reply to step 2/s)
  })

  it('gives an interval one line, names an omitted call, and calls no single client a race', async () => {
    const load = fallible(async () => {}, 'load')
    const { message } = await expectRace({
      setup() {
        setInterval(() => {}, 1000)
        return { tries: 0 }
      },
      operations: {
        get: async (state) => {
          state.tries += 2
          await advanceClock(10_500)
          await load()
          state.tries--
        },
      },
      observe: ({ tries }) => tries,
      replay: 'o1;|get()|;load=0;',
    })
    expect(message).toMatch(/^Failure: get, when load fails/)
    expect(message.match(/timer of 1000 ms.*/g)).toEqual([expect.stringContaining('and 9 more times')])
    expect(message).toContain('The closest is: no call at all; get() may have had no effect')
  })
})

describe('state that outlasts setup', () => {
  it.each([
    ['status 429', () => ({ status: 429 })],
    ['the error "limited"', () => Promise.reject(new Error('limited'))],
  ])('is an error if it comes to refuse all calls with %s', async (refusal, refuse) => {
    let requests = 0
    const setup = () => ({ isLimited: ++requests > 6 })
    const get = async ({ isLimited }: { isLimited: boolean }) => (isLimited ? refuse() : wait().then(() => ({ status: 200 })))
    await expect(listFindings({ setup, operations: { get }, schedules: 50 })).rejects.toThrow(`is now refused with ${refusal}`)
  })

  it.each([1, 3, 6, 12])('does not hide a finding if it breaks setup %i runs after the race', async (runs) => {
    let remaining = Number.POSITIVE_INFINITY
    const setup = () => {
      if (--remaining < 0) throw new Error('out of connections')
      return { holders: 0 }
    }
    const hold = async (lock: { holders: number }) => {
      if (++lock.holders > 1) remaining = Math.min(remaining, runs)
      await wait()
      expect(lock.holders--, 'held twice').toBe(1)
    }
    const { message } = await expectRace({ setup, operations: { hold } })
    expect(message).toMatch(/^Race: hold \| hold: hold throws "held twice.*could not finish: out of connections/s)
  })
})

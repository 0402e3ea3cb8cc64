import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled } from '../api/races.ts'
import { raceOf } from './testing/outcomes.ts'

function createShop() {
  const data = { isPaid: false, outbox: [] as string[], lockedUntil: 0 }
  const store = controlled(async (_name: string, change: () => unknown) => change(), 'store')
  const mail = controlled(async (_text: string) => {}, 'mail', { effect: true })
  /** Marks the order as paid, and returns whether it was open. */
  const claim = (...events: string[]) =>
    store('claim', () => !data.isPaid && Object.assign(data, { isPaid: true, outbox: [...data.outbox, ...events] }).isPaid)
  return { data, store, mail, claim, seen: new Set<string>() }
}
type Shop = ReturnType<typeof createShop>
const shop = (pay: (shop: Shop) => unknown) => ({
  setup: createShop,
  calls: { pay },
  observe: ({ data }: Shop) => [data.isPaid, data.outbox],
})
const payAndMail = async ({ claim, mail }: Shop) => (await claim()) && mail('paid')
const payToOutbox = ({ claim }: Shop) => claim('paid')
const relay = async ({ data, mail }: Shop) => {
  for (const text of data.outbox.splice(0)) await mail(text)
}

describe('faults', () => {
  it('finds a mail that a crash loses, and replays it', async () => {
    const options = { ...shop(payAndMail), faults: { crash: true } }
    const { message, replay } = await raceOf(checkRaces(options))
    expect(message).toMatch(
      /^Race: pay called store.*, and crashed at step 2\n {2}after a crash, .*effect mail sent 0 times.*pay +crashes before mail.*pay \(retry\) +store/s,
    )
    expect((await raceOf(checkRaces({ ...options, replay }))).message).toBe(message)
    expect((await checkRaces(shop(payAndMail))).exhausted).toBe(true)
  })

  it('accepts an outbox that recover relays, under all faults', async () => {
    const faults = { crash: true, lostReply: true, duplicate: true }
    expect((await checkRaces({ ...shop(payToOutbox), faults, recover: relay })).exhausted).toBe(true)
  })

  it('compares the effects of recover', async () => {
    const pay = async (app: Shop) => (await app.store('add', () => app.data.outbox.push('paid'))) && app.claim()
    expect((await raceOf(checkRaces({ ...shop(pay), faults: { crash: true }, recover: relay }))).message).toContain('mail sent 2 times')
  })

  it('keeps the cleanup code of a crashed attempt from repairing data', async () => {
    const pay = (app: Shop) =>
      payAndMail(app).catch((error) => app.store('undo', () => (app.data.isPaid = false)).then(() => Promise.reject(error)))
    await raceOf(checkRaces({ ...shop(pay), faults: { crash: true } }))
  })

  it('retries a call whose crashed attempt retries forever', async () => {
    const pay = async (app: Shop) => {
      while ((await payToOutbox(app).catch(() => null)) === null) await new Promise((resolve) => setTimeout(resolve, 5000))
    }
    expect((await checkRaces({ ...shop(pay), faults: { crash: true } })).exhausted).toBe(true)
  })

  it('retries again once the lock of a crashed attempt has expired', async () => {
    const pay = async (app: Shop) => {
      const lock = () => app.data.lockedUntil < Date.now() && Object.assign(app.data, { lockedUntil: Date.now() + 10_000 })
      if (!(await app.store('lock', lock))) throw new Error('locked')
      await payToOutbox(app)
    }
    expect((await checkRaces({ ...shop(pay), faults: { crash: true } })).exhausted).toBe(true)
  })

  const withLease = (minutes: number, work: (app: Shop) => unknown) => ({
    ...shop(async (app) => {
      const lock = () => app.data.lockedUntil < Date.now() && Object.assign(app.data, { lockedUntil: Date.now() + minutes * 60_000 })
      if (!(await app.store('lock', lock))) return { status: 409 }
      await work(app)
      await app.store('unlock', () => (app.data.lockedUntil = 0))
      return { status: 200 }
    }),
    faults: { crash: true },
  })

  it('retries after a lease of minutes, but not after one of a day', { tags: 'slow' }, async () => {
    expect((await checkRaces(withLease(30, payToOutbox))).exhausted).toBe(true)
    expect((await raceOf(checkRaces(withLease(1440, payToOutbox)))).message).toContain('pay still fails after 59 minutes')
  })

  it('finds an effect that the retry after a lease repeats, and replays it', { tags: 'slow' }, async () => {
    const options = withLease(10, ({ mail }) => mail('paid'))
    const { message, replay } = await raceOf(checkRaces(options))
    expect(message).toMatch(/mail sent 2 times.*retry after 15 min/s)
    expect((await raceOf(checkRaces({ ...options, replay }))).message).toContain('mail sent 2 times')
  })

  it('does not retry finished work until its idempotency key expires', async () => {
    const pay = async ({ store, data }: Shop) => {
      const addOnce = () => data.lockedUntil < Date.now() && Object.assign(data, { lockedUntil: Date.now() + 60_000 }).outbox.push('paid')
      return { status: (await store('add once', addOnce)) ? 200 : 409 }
    }
    expect((await checkRaces({ ...shop(pay), faults: { lostReply: true } })).exhausted).toBe(true)
  })

  it('finds work that a crash loses after the call has returned, without an unhandled rejection', async () => {
    const pay = async ({ claim, mail }: Shop) => void ((await claim()) && mail('paid').then(() => {}))
    expect((await raceOf(checkRaces({ ...shop(pay), faults: { crash: /mail/ } }))).message).toContain('mail sent 0 times')
  })

  it('discards memory with restart', async () => {
    const pay = async (app: Shop) => {
      if (app.seen.has('order')) return
      app.seen.add('order')
      await payToOutbox(app)
    }
    await raceOf(checkRaces({ ...shop(pay), faults: { crash: true } }))
    const restart = (app: Shop) => ({ ...app, seen: new Set() })
    expect((await checkRaces({ ...shop(pay), faults: { crash: true }, restart })).exhausted).toBe(true)
  })

  it('injects a lost reply only into the selected operations', async () => {
    const pay = async ({ mail, claim, data }: Shop) => data.isPaid || mail('paid').then(() => claim())
    expect((await raceOf(checkRaces({ ...shop(pay), faults: { lostReply: /^mail/ } }))).message).toContain('mail sent 2 times')
    expect((await checkRaces({ ...shop(pay), faults: { lostReply: /^store/ } })).exhausted).toBe(true)
  })

  it('lets a duplicate overlap the original', { tags: 'slow' }, async () => {
    const pay = async ({ store, mail, claim, data }: Shop) => (await store('read', () => data.isPaid)) || claim().then(() => mail('paid'))
    expect((await raceOf(checkRaces({ ...shop(pay), faults: { duplicate: true } }))).message).toContain('pay (duplicate)')
    expect((await checkRaces({ ...shop(payAndMail), faults: { duplicate: true } })).exhausted).toBe(true)
  })

  it('requires a call that is not retried to happen entirely or not at all', async () => {
    const options = { faults: { crash: true, lostReply: true }, retry: false }
    await raceOf(checkRaces({ ...shop(payAndMail), ...options }))
    expect((await checkRaces({ ...shop(payToOutbox), ...options })).exhausted).toBe(true)
  })

  it('warns of a fault that never had an opportunity', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    expect((await checkRaces({ ...shop(payAndMail), faults: { lostReply: /^charge/ } })).exhausted).toBe(false)
    expect(warn.mock.calls).toEqual([[expect.stringContaining('lostReply was never injected')]])
  })

  const fail = () => Promise.reject(new Error('typo'))
  it.each<[string, object, string]>([
    ['an unknown fault', { faults: { lostreply: true } }, 'did you mean "lostReply"'],
    ['a fault outside a list', { faults: 'crash' }, 'faults must be an object or a list'],
    ['a misspelt fault in a list', { faults: ['crsh'] }, 'did you mean "crash"'],
    ['a pattern in a string', { faults: { crash: 'mail' } }, 'faults.crash must be true, false or a regular expression'],
    ['restart without crashes', { restart: () => {} }, 'add faults: { crash: true }'],
    ['a restart that throws', { faults: { crash: true }, restart: fail }, 'typo'],
    ['a recover that throws', { recover: fail }, 'typo'],
    ['faults without anything to compare', { faults: { crash: true }, observe: undefined }, 'the faults were not checked'],
  ])('rejects %s', async (_, options, expected) => {
    await expect(checkRaces({ ...shop(payToOutbox), ...options })).rejects.toThrow(expected)
  })
})

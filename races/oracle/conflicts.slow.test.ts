import { describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'

const pause = controlled(async () => {}, 'pause')
const mail = controlled(async () => {}, 'mail', { effect: true })
const setup = () => ({ count: 0, waiting: 0 })
type Store = ReturnType<typeof setup>
const observe = ({ count }: Store) => count
const rejectWith = (fields: object) => () => Promise.reject(Object.assign(new Error('refused'), fields))
const twice = (call: (store: Store) => unknown) => ({ setup, observe, calls: { a: call, b: call } })

class BusyError extends Error {}

/** Returns a call that increments the counter with optimistic locking. */
const incrementOr = (refuse: (store: Store) => unknown) => async (store: Store) => {
  const before = store.count
  await pause()
  if (store.count !== before) return refuse(store)
  store.count++
  return undefined
}

/** Evaluates the option that a report suggests. */
function readSuggestion({ message }: Error): object {
  return new Function('BusyError', `return { ${/results: \{.*\}$/m.exec(message)?.[0]} }`)(BusyError)
}

describe('a call that is refused as a conflict', () => {
  it.each<[string, () => unknown]>([
    ['a Response', () => new Response('', { status: 409 })],
    ['a bare status', () => 429],
    ['an object with statusCode', () => ({ statusCode: 423 })],
    ['an HTTP exception', rejectWith({ status: 409 })],
    ["a client's error", rejectWith({ response: { statusCode: 429 } })],
    ['an error of Boom', rejectWith({ output: { statusCode: 423 } })],
  ])('counts as aborted if it ends with %s', async (_, refuse) => {
    const { exhausted, notes } = await checkRaces(twice(incrementOr(refuse)))
    expect([exhausted, notes]).toEqual([true, [expect.stringContaining('counted as aborted')]])
  })

  it.each<[string, () => unknown]>([
    ['an error class', () => Promise.reject(new BusyError('busy'))],
    ['an error code', rejectWith({ code: '55P03' })],
    ['an object', () => ({ ok: false })],
    ['a string', () => 'busy'],
  ])('passes with the mark that the report suggests for %s', async (_, refuse) => {
    const options = twice(incrementOr(refuse))
    const suggestion = readSuggestion(await raceOf(checkRaces(options)))
    expect((await checkRaces({ ...options, ...suggestion })).exhausted).toBe(true)
  })

  const increment = incrementOr(rejectWith({ status: 409 }))
  it('counts as aborted along with another one', async () => {
    const { notes } = await checkRaces({ setup, observe, calls: { a: increment, b: increment, c: increment }, replay: 'abcaabbcc' })
    expect(notes).toContainEqual(expect.stringContaining('refused as a conflict: b, c.'))
  })

  it('is judged by check alone', async () => {
    const options = { setup, calls: { a: increment, b: increment } }
    expect((await checkRaces({ ...options, check: ({ count }) => count > 0 })).exhausted).toBe(true)
    expect((await raceOf(checkRaces({ ...options, check: ({ count }) => count === 2 }))).message).toContain('check failed')
  })

  it.each<[string, (store: Store) => unknown]>([
    ['changes data', (store) => store.count++],
    ['has an effect', () => mail()],
  ])('is a race if it %s, even if results are ignored', async (_, change) => {
    const call = incrementOr((store) => Promise.resolve(change(store)).then(() => ({ status: 409 })))
    const { message } = await raceOf(checkRaces({ ...twice(call), results: { ignore: true } }))
    expect(message).toMatch(/^Race: .*no serial order has this outcome.*must change nothing/s)
  })

  it('is a race if all calls are refused', async () => {
    const call = async (store: Store) => {
      store.waiting++
      await pause()
      if (store.waiting > 1) return { status: 423 }
      store.waiting--
      return ++store.count
    }
    expect((await raceOf(checkRaces(twice(call)))).message).toContain('Every call is refused')
  })
})

describe('the option results', () => {
  it('is not suggested for a server error', async () => {
    expect((await raceOf(checkRaces(twice(incrementOr(rejectWith({ status: 503 })))))).message).not.toContain('results:')
  })

  it('accepts a read after an atomic write as the report suggests, and still finds a lost update', async () => {
    const readBack = (isAtomic: boolean) =>
      twice(async (store) => {
        const before = store.count
        await pause()
        store.count = (isAtomic ? store.count : before) + 1
        await pause()
        return store.count
      })
    const error = await raceOf(checkRaces(readBack(true)))
    expect(error.message).toMatch(/^Race: .*the data and effects are those of a serial order/s)
    expect((await checkRaces({ ...readBack(true), ...readSuggestion(error) })).exhausted).toBe(true)
    expect((await raceOf(checkRaces({ ...readBack(false), ...readSuggestion(error) }))).message).toContain('observed = 1')
  })

  it.each<[object, string]>([
    [{ results: false }, 'results must be an object'],
    [{ results: { conflict: 412 } }, 'must be an error class or a function'],
    [{ results: { conflict: async () => true } }, 'must be synchronous'],
    [{ results: { ignore: true }, observe: undefined }, 'results.ignore is set'],
  ])('rejects %o', async (options, expected) => {
    await expect(checkRaces({ ...twice(incrementOr(() => 409)), ...options })).rejects.toThrow(expected)
  })
})

it('accepts a conflict whose winner is refused for a reason of its own', async () => {
  const withdraw = (amount: number) => async (account: { isLocked: boolean; balance: number }) => {
    if (account.isLocked) return { status: 409 }
    account.isLocked = true
    await pause()
    account.isLocked = false
    if (amount > account.balance) return { status: 400 }
    account.balance -= amount
    return { status: 200 }
  }
  const result = await checkRaces({
    setup: () => ({ isLocked: false, balance: 100 }),
    calls: { small: withdraw(50), large: withdraw(500) },
    observe: ({ balance }) => balance,
  })
  expect(result).toMatchObject({ exhausted: true, warnings: [] })
})

it('suggests the status of a failed request as its mark, and not the general code of its client', async () => {
  const refuse = rejectWith({ code: 'ERR_BAD_REQUEST', response: { status: 412 } })
  const { message } = await raceOf(checkRaces(twice(incrementOr(refuse))))
  expect(message).toContain('result?.response?.status === 412')
})

import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'
import { silenceWarnings } from './testing/warnings.ts'

silenceWarnings()

const register = controlled(async (_name?: string) => ({ greeting: 'hello' }), 'register', { effect: true })
const load = controlled(async () => ({ greeting: 'hello' }), 'load')
const visit = controlled(async (page: { visits: number }) => void page.visits++, 'visit')
const onlyFirst = 'Only the first run in a process fails so'

/** Two calls use something that outlasts `setup`, and return what they get. */
function search(use: (name: string) => Promise<unknown>, options: object = {}) {
  const call = (name: string) => async (page: { visits: number }) => {
    const result = await use(name)
    await visit(page)
    return result
  }
  const judge = 'check' in options ? {} : { observe: (page: object) => page }
  return checkRaces({ setup: () => ({ visits: 0 }), calls: { ann: call('ann'), bob: call('bob') }, ...judge, ...options })
}

it.each([{}, { check: () => true }, { observe: undefined }])(
  'reports an effect that is repeated on first use, with %o',
  async (options) => {
    let client: object | undefined
    const { message } = await raceOf(search(async () => (client ??= await register()), options))
    expect(message).toContain('the calls repeat effect register on first use')
    expect(message).toContain(onlyFirst)
  },
)

it('passes an effect that occurs once, or once for each user, and says how far it was tested', async () => {
  let client: Promise<object> | undefined
  expect((await search(() => (client ??= register()))).untested).toEqual([
    expect.stringContaining('Only the first run had effect register'),
  ])
  const clients: Record<string, object> = {}
  await search(async (name) => (clients[name] ??= await register(name)))
})

it('passes effects that every run has, with other contents each time', async () => {
  let calls = 0
  expect((await search(() => register(`id ${1000 * Math.floor(calls++ / 2)}`))).untested.join()).not.toContain('first run')
})

it.each<[string, (settings?: { greeting: string }) => unknown]>([
  ['throws', (settings) => (settings as { greeting: string }).greeting],
  ['returns nothing', (settings) => settings?.greeting],
  ['is refused', (settings) => settings?.greeting ?? { status: 404 }],
])('reports a call that %s while another is loading', async (_, read) => {
  let isLoading = false
  let settings: { greeting: string } | undefined
  const use = async () => {
    if (!isLoading) {
      isLoading = true
      settings = await load()
    }
    return read(settings)
  }
  expect((await raceOf(search(use))).message).toContain(onlyFirst)
})

it('passes a cold cache, and a read that finds nothing before the first write', async () => {
  const cache = new Map<string, unknown>()
  await search(async () => (cache.has('settings') ? 'from the cache' : cache.set('settings', await load()) && 'from the database'))
  await search(async (name) => (name === 'ann' ? cache.get('row') : cache.set('row', await load()).size))
})

it('reports a first run whose damage also fails the serial orders', async () => {
  let [client, clients] = [undefined as object | undefined, 0]
  const use = async () => (client ??= await load().finally(() => clients++))
  expect((await raceOf(search(use, { check: () => clients === 1 }))).message).toContain(onlyFirst)
  await expect(search(load, { check: () => false })).rejects.toThrow('fails without concurrency')
})

it('reports a deadlock on locks that setup does not reset, but not a call that always hangs', { tags: 'slow' }, async () => {
  const held = new Set<string>()
  const hang = () => new Promise(() => {})
  const lock = (name: string) => (held.has(name) ? hang() : held.add(name) && load())
  async function lockBoth(name: string) {
    for (const one of name === 'ann' ? 'xy' : 'yx') await lock(one)
    held.clear()
  }
  expect((await raceOf(search(lockBoth))).message).toContain('deadlock')
  await expect(search((name) => (name === 'ann' ? load().then(hang) : load()))).rejects.toThrow('fails without concurrency')
})

it('rejects a test whose first run uses up what the calls need', async () => {
  let coupons = 2
  await expect(search(async () => ({ status: coupons-- > 0 ? 200 : 410 }))).rejects.toThrow('succeeded at first, but is now refused')
})

import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../api/races.ts'
import { silenceWarnings } from './oracle/testing/warnings.ts'
import { raceOf } from './testing/outcomes.ts'

silenceWarnings()

type Store = Map<string, unknown>
const get = controlled(async (store: Store, key: string) => store.get(key), 'get')
const set = controlled(async (store: Store, key: string, value: unknown) => void store.set(key, value), 'set')
const claim = controlled(async (store: Store, key: string) => !store.get(key) && Boolean(store.set(key, true)), 'claim')
const racyClaim = async (store: Store, key: string) => !(await get(store, key)) && (await set(store, key, true)) === undefined
const mail = controlled(async () => {}, 'mail', { effect: true })
const base = { setup: (): Store => new Map(), observe: (store: Store) => Object.fromEntries(store) }

it('finds a race that shows only after a long timer, replays it, and exhausts its fix', async () => {
  const createOptions = (take: typeof claim) => {
    const remind = async (store: Store) => void ((await take(store, 'due')) && setTimeout(mail, 60_000))
    return { ...base, calls: { a: remind, b: remind } }
  }
  const { message, replay } = await raceOf(checkRaces(createOptions(racyClaim)))
  expect(message).toContain('effect mail sent 2 times')
  expect((await raceOf(checkRaces({ ...createOptions(racyClaim), replay }))).message).toBe(message)
  expect(await checkRaces(createOptions(claim))).toMatchObject({ exhausted: true })
})

it('still finds a race whose traces a timer erases, and passes its fix', async () => {
  const reserve = (take: typeof claim) => async (store: Store) => {
    if (!(await take(store, 'seat'))) return 'taken'
    store.set('holders', Number(store.get('holders') ?? 0) + 1)
    setTimeout(() => set(store, 'seat', false).then(() => store.set('holders', 0)), 900_000)
    return 'reserved'
  }
  for (const judge of [{ observe: base.observe }, { check: (store: Store) => store.get('holders') === 1 }]) {
    const search = (call: (store: Store) => unknown) => checkRaces({ setup: base.setup, calls: { a: call, b: call }, ...judge })
    await raceOf(search(reserve(racyClaim)))
    await search(reserve(claim))
  }
})

it('has a gap if a deferred write overwrites that of the previous call, but not if it saves the latest data', async () => {
  const search = (isStale: boolean) => {
    const edit = (field: string) => async (store: Store) => {
      const earlier = await get(store, 'draft')
      setTimeout(() => set(store, 'draft', { ...Object(isStale ? earlier : { a: 1, b: 1 }), [field]: 1 }), 2000)
      await set(store, 'isDirty', true)
    }
    return checkRaces({ ...base, calls: { a: edit('a'), b: edit('b') } })
  }
  await expect(search(true)).rejects.toThrow(/the gap deferred-write.*latency: 3000/s)
  await search(false)
})

it('fires a short timer although check fails once a longer one has fired', async () => {
  const search = (take: typeof claim) => {
    const reserve = async (store: Store) => {
      await set(store, 'isReserved', true)
      setTimeout(() => set(store, 'isReserved', false), 900_000)
      if (await take(store, 'seat')) setTimeout(mail, 30_000)
    }
    return checkRaces({ setup: base.setup, calls: { a: reserve, b: reserve }, check: (store) => store.get('isReserved') === true })
  }
  expect((await raceOf(search(racyClaim))).message).toContain('effect mail sent 2 times')
  await search(claim)
})

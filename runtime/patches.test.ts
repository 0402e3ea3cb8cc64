import { expect, it } from 'vitest'
import { Patches, SharedPatches } from './patches.ts'

it('keeps shared patches until the last user has left, even if the first user leaves first', () => {
  const target = { name: () => 'original' }
  const shared: SharedPatches<string> = new SharedPatches((patches) =>
    patches.replace(target, 'name', () => () => shared.ask(String) ?? ''),
  )
  const first = new Patches()
  const second = new Patches()
  shared.addUser(first, 'first')
  shared.addUser(second, 'second')
  first.restore()
  expect(target.name()).toBe('second')
  second.restore()
  expect(target.name()).toBe('original')
})

it('keeps a mock that has wrapped an interposed method, and lets it reach the original', () => {
  const target = { name: () => 'original' }
  const search = new Patches()
  const mock = new Patches()
  search.interpose(target, 'name', (original) => () => `scheduled ${original()}`)
  mock.replace(target, 'name', (original) => () => `mocked ${original()}`)
  expect(target.name()).toBe('mocked scheduled original')
  search.restore()
  expect(target.name()).toBe('mocked original')
  mock.restore()
  expect(target.name()).toBe('original')
})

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

import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'
import { silenceWarnings } from './testing/warnings.ts'

silenceWarnings()

const setup = (): { row: string; reading?: Promise<string> | undefined } => ({ row: 'old' })
type App = ReturnType<typeof setup>
const select = controlled(async (app: App) => app.row, 'select')
const update = controlled(async (app: App, row: string) => void Object.assign(app, { row }), 'update')
const observe = ({ row }: App) => row

it('reports a read that joins an older one after a write has returned, and not its fix', async () => {
  const forget = (app: App) => void Object.assign(app, { reading: undefined })
  const read = (app: App) => (app.reading ??= select(app).finally(() => forget(app)))
  const options = { setup, observe, calls: { early: read, write: (app: App) => update(app, 'new'), late: read } }
  const { message, replay } = await raceOf(checkRaces(options))
  expect(message).toMatch(/contradicts real time.*(early|late) started after write had returned\n/)
  expect((await raceOf(checkRaces({ ...options, replay }))).message).toContain('contradicts real time')
  await checkRaces({ setup, calls: options.calls, check: ({ row }) => row === 'new' })
  const write = (app: App) => update(app, 'new').then(() => forget(app))
  expect((await checkRaces({ ...options, calls: { ...options.calls, write } })).warnings).toEqual([])
})

it('reports a write that is not awaited only if a result shows it', async () => {
  const save = (row: string) => (app: App) => void update(app, row)
  expect((await checkRaces({ setup, observe, calls: { a: save('a'), b: save('b') } })).warnings).toEqual([])
  expect((await raceOf(checkRaces({ setup, observe, calls: { a: save('a'), select } }))).message).toContain(
    'select started after a had returned',
  )
})

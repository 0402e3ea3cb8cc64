import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { silenceWarnings } from './testing/warnings.ts'

silenceWarnings()

const setup = (): { row: string; reading?: Promise<string> | undefined } => ({ row: 'old' })
type App = ReturnType<typeof setup>
const select = controlled(async (app: App) => app.row, 'select')
const update = controlled(async (app: App, row: string) => void Object.assign(app, { row }), 'update')
const observe = ({ row }: App) => row

it('warns of a read that joins an older one after a write has returned, and not of its fix', async () => {
  const forget = (app: App) => void Object.assign(app, { reading: undefined })
  const read = (app: App) => (app.reading ??= select(app).finally(() => forget(app)))
  const options = { setup, observe, calls: { early: read, write: (app: App) => update(app, 'new'), late: read } }
  const { warnings } = await checkRaces(options)
  expect(warnings).toEqual([expect.stringMatching(/contradict real time.*(early|late) started after write had returned \(/)])
  const [, replay = ''] = /replay: '(.*)'/.exec(warnings.join()) ?? []
  expect((await checkRaces({ ...options, replay })).warnings).toEqual(warnings)
  const write = (app: App) => update(app, 'new').then(() => forget(app))
  expect((await checkRaces({ ...options, calls: { ...options.calls, write } })).warnings).toEqual([])
})

it('warns of a write that is not awaited only if a result shows it', async () => {
  const save = (row: string) => (app: App) => void update(app, row)
  expect((await checkRaces({ setup, observe, calls: { a: save('a'), b: save('b') } })).warnings).toEqual([])
  expect((await checkRaces({ setup, observe, calls: { a: save('a'), select } })).warnings).toEqual([
    expect.stringContaining('select started after a had returned'),
  ])
})

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../api/races.ts'
import { raceOf } from './testing/outcomes.ts'

function createApp() {
  let stock = 10
  const read = controlled(async () => stock, 'read')
  const write = controlled(async (quantity: number) => (stock = quantity), 'write')
  return { adjust: async (_sku: string, by: number) => write((await read()) + by), read }
}
type App = ReturnType<typeof createApp>
const inventory = { setup: createApp, calls: { restock: (app: App) => app.adjust('mug', 5), sell: (app: App) => app.adjust('mug', -1) } }

/** Two calls, of which one throws this message if they overlap. */
function failOnOverlap(message: string) {
  const setup = () => {
    let active = 0
    const enter = controlled(async () => active++ === 0 || Promise.reject(new Error(message)), 'enter')
    return async () => (await enter()) && --active
  }
  return checkRaces({ setup, calls: { first: (run) => run(), second: (run) => run() } })
}

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-race-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

describe('the report of a race', () => {
  it('shows the serial outcomes if a call throws', async () => {
    await expect(failOnOverlap('busy')).rejects.toThrow('first = 1, second throws "busy"\n  first, then second: first = 0, second = 0')
  })

  it('shows the results if check fails, whose parameters have inferred types', async () => {
    const search = checkRaces({
      setup: async () => createApp(),
      calls: { restock: (app) => app.adjust('mug', 5), sell: (app) => app.adjust('mug', -1) },
      check: async (app, results) => {
        expectTypeOf(app).toEqualTypeOf<App>()
        expectTypeOf(results).toEqualTypeOf<{ readonly restock: number | Error; readonly sell: number | Error }>()
        return (await app.read()) === 14
      },
    })
    await expect(search).rejects.toThrow('this schedule: restock = 15, sell = 9\n  restock, then sell: restock = 15, sell = 14')
  })

  it.each(['deadlock detected', 'Deadlock found when trying to get lock'])(
    'names a database deadlock from the error "%s"',
    async (text) => {
      await expect(failOnOverlap(text)).rejects.toThrow(/^Race: .*\n {2}a database deadlock aborts (first|second)/)
    },
  )
})

describe('a status of 500 that only a concurrent schedule has', () => {
  const setup = () => {
    let active = 0
    const conflict = new Error('could not serialize access due to read/write dependencies among transactions')
    const commit = controlled(async () => (active > 1 ? Promise.reject(conflict) : 200), 'commit')
    return async () => {
      active++
      const status = await commit().catch(() => 500)
      active--
      return { status }
    }
  }
  const handle = (run: ReturnType<typeof setup>) => run()
  const options = { setup, calls: { phone: handle, laptop: handle } }

  it('is reported with the failed commit, and without the advice to give check', async () => {
    const { message } = await raceOf(checkRaces({ ...options, observe: () => 'unchanged' }))
    expect(message).toMatch(/^Race: \w+ answered with status 500 after its commit failed at step \d with "could not .* transactions"\n/)
    expect(message).toContain('note: Retry the transaction')
    expect(message).not.toContain('give check')
  })

  it('is reported unless check reads the results', async () => {
    const { message } = await raceOf(checkRaces({ ...options, check: () => true }))
    expect(message).toMatch(/answered with status 500, which no call does in a serial order\n/)
    expect((await checkRaces({ ...options, check: (_, { phone, laptop }) => Boolean(phone && laptop) })).warnings).toEqual([])
  })
})

describe('the report of serial data with wrong results', () => {
  it('says so first, and has the remedy before the schedule', async () => {
    const setup = () => {
      const counter = {
        n: 0,
        add: controlled(async () => void counter.n++, 'add'),
        get: controlled(async (): Promise<number> => counter.n, 'get'),
      }
      return counter
    }
    const next = ({ add, get }: ReturnType<typeof setup>) => add().then(get)
    const { message } = await raceOf(checkRaces({ setup, calls: { ann: next, bob: next }, observe: ({ n }) => n }))
    expect(message).toMatch(
      /^Race: (only the results differ:|the data and effects are those of a serial order).*results: \{ ignore: true \}\n\n {3}1 /s,
    )
  })

  it('neither calls the data right nor advises ignoring results if a limiter admits two calls', async () => {
    const read = controlled(async (limiter: { n: number }) => limiter.n, 'get')
    const admit = async (limiter: { n: number }) => {
      const isAdmitted = (await read(limiter)) < 1
      limiter.n++
      return isAdmitted
    }
    const { message } = await raceOf(checkRaces({ setup: () => ({ n: 0 }), calls: { ann: admit, bob: admit }, observe: ({ n }) => n }))
    expect(message).toContain('the data and effects are those of a serial order')
    expect(message).not.toMatch(/\bright\b|ignore/)
  })
})

describe('the progress of a search', () => {
  it('counts the serial runs, and no more schedules than the result', async () => {
    const lines: string[] = []
    const read = (app: App) => app.read().then(app.read)
    const { schedules } = await checkRaces({ setup: createApp, calls: { a: read, b: read }, onProgress: (text) => lines.push(text) })
    expect(lines[0]).toBe('0 schedules, 1 serial run to learn the correct outcomes')
    expect(Math.max(...lines.map((line) => Number.parseInt(line, 10)))).toBe(schedules)
  })
})

describe('the report of a large application', () => {
  it('starts with the cause, and keeps its steps in a shortened schedule', { tags: 'slow' }, async () => {
    const audit = controlled(async (_line: number) => {}, 'audit')
    const sell = async (app: App): Promise<void> => {
      await app.adjust('mug', -1)
      for (let i = 0; i < 12; i++) await audit(i)
    }
    const { message } = await raceOf(checkRaces({ setup: createApp, calls: { ann: sell, bob: sell }, observe: (app) => app.read() }))
    expect(message).toMatch(
      /^Race: ann called read\(\) at step 1, and bob called write\(9\) at step 3, .*\n {2}no serial order has this outcome\n/,
    )
    expect(message).toMatch(/ 1 {2}ann {2}read.* 3 {2}bob {2}write.*other steps/s)
  })

  it('keeps the number of rows if it clips a table', async () => {
    const pause = controlled(async () => {}, 'pause')
    const fill = (owner: string) => async (rows: object[]) => {
      if (rows.length > 0) return
      await pause()
      rows.push(...Array.from({ length: 10 }, (_, id) => ({ id, owner: owner.repeat(40) })))
    }
    const search = checkRaces({ setup: (): object[] => [], calls: { ann: fill('ann'), bob: fill('bob') }, observe: (rows) => rows })
    await expect(search).rejects.toThrow(/this schedule:\n.*\(20 rows instead of 10\)\n/)
  })

  it('fits on a screen, with the differing column and the steps on its table', { tags: 'slow' }, async () => {
    const columns = Array.from({ length: 40 }, (_, i) => `column_${i}`)
    const setup = () => new Set([1, 2].map((id) => ({ id, ...Object.fromEntries(columns.map((name) => [name, name])), stock: 10 })))
    const query = controlled(async (_sql: string) => {}, 'query')
    const sell = async ([row]: ReturnType<typeof setup>) => {
      for (let i = 0; i < 15; i++) await query(`select ${columns.slice(0, 15)} from settings_${i}`)
      const { stock } = row as { stock: number }
      await query('update observed')
      Object.assign(row as object, { stock: stock - 1 })
    }
    const { message } = await raceOf(checkRaces({ setup, calls: { first: sell, second: sell }, observe: (rows) => rows }))
    expect(message).toContain('this schedule: observed = [ { id: 1, stock: 9, … }, … ] (2 rows)')
    expect(message.match(/update observed/g)).toHaveLength(2)
    expect(message).toMatch(/select … from settings.*other steps; the option html/s)
    expect(message.length).toBeLessThan(4000)
  })
})

describe('the option html', () => {
  it('saves the cause, the difference from the closest order and the steps', async () => {
    const html = join(createFolder(), 'reports', 'race.html')
    await expect(checkRaces({ ...inventory, html })).rejects.toThrow(`The timeline is in ${html}.`)
    const { header, views } = JSON.parse(/data-kind="report">(.*?)<\/script>/.exec(readFileSync(html, 'utf8'))?.[1] ?? '')
    expect(header.opening.headline).toMatch(/^restock called read\(\) at step 1, and sell called write/)
    const [{ difference, steps }] = views[0].runs
    expect(difference).toEqual([
      { title: 'this schedule', parts: ['sell = 9'] },
      { title: 'restock, then sell', parts: ['sell = 14'] },
    ])
    expect(steps).toMatchObject([
      { call: 'restock', text: 'read()', result: '10', role: 'cause' },
      { call: 'sell', text: 'read()', result: '10', role: 'context' },
      { call: 'sell', text: 'write(9)', role: 'cause' },
      { call: 'restock', text: 'write(15)', result: '15', location: expect.stringContaining('report.test.ts') },
    ])
  })

  it('writes nothing if there is no race', async () => {
    const html = join(createFolder(), 'race.html')
    await checkRaces({ setup: createApp, calls: { first: (app) => app.read(), second: (app) => app.read() }, html })
    expect(existsSync(html)).toBe(false)
  })

  it('still reports the race if the file cannot be written', async () => {
    await expect(checkRaces({ ...inventory, html: createFolder() })).rejects.toThrow(/^Race: .*could not be saved/s)
  })

  it('must be a path', async () => {
    await expect(checkRaces({ ...inventory, html: true as never })).rejects.toThrow('html must be the path of a file')
  })
})

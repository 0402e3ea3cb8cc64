import { randomUUID } from 'node:crypto'
import fs, { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { appendFile, chown, mkdir, readFile, rename, rmdir, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'

/** Each run gets a new directory with the file `count.json`. */
const inDirectory = (first: (file: string) => unknown, second = first) => ({
  setup: () => {
    const file = join(mkdtempSync(join(tmpdir(), 'counterpoint-files-')), 'count.json')
    writeFileSync(file, '{"count":0}')
    return file
  },
  teardown: (file: string) => rmSync(join(file, '..'), { recursive: true }),
  calls: { first, second },
})
const increment = (text: unknown) => JSON.stringify({ count: JSON.parse(String(text)).count + 1 })
const replace = async (file: string, text: string, temporary = `${file}.${randomUUID()}`) => {
  await writeFile(temporary, text)
  await rename(temporary, file)
}
const update = async (file: string) => replace(file, increment(await readFile(file)))
const exhaustive = { serverOrders: { exhausted: true }, uncontrolled: [] }

describe('files', () => {
  it('shows a lost update in the content, with source lines, and replays it', async () => {
    const { message, replay } = await raceOf(checkRaces(inDirectory(update)))
    expect(message).toContain('this schedule: file count.json = { count: 1 }')
    expect(message).toMatch(/second +read count\.json → '\{"count":0\}' +at races\/adapters\/files/)
    expect((await raceOf(checkRaces({ ...inDirectory(update), replay }))).replay).toBe(replay)
  })

  it('ignores an empty directory of a recursive mkdir, but not that of a plain one', async () => {
    const claim = (worker: string, recursive: boolean) => async (file: string) => {
      if (!(await stat(file).catch(() => false))) return
      await mkdir(`${file}-${worker}`, { recursive })
      await rename(file, join(`${file}-${worker}`, 'job')).catch(() => {})
    }
    expect(await checkRaces(inDirectory(claim('north', true), claim('south', true)))).toMatchObject(exhaustive)
    await raceOf(checkRaces(inDirectory(claim('north', false), claim('south', false))))
  })

  it('accepts an update under a lock directory', async () => {
    const locked = async (file: string) => {
      while (await mkdir(`${file}.lock`).catch(() => true)) await sleep(5000)
      await update(file).finally(() => rmdir(`${file}.lock`))
    }
    expect(await checkRaces({ ...inDirectory(locked), separate: true })).toMatchObject({ exhausted: true })
  })

  it('dates changes by the virtual clock', async () => {
    const measureAges = async (file: string) => {
      await sleep(60_000)
      await replace(file, 'new')
      const fresh = Date.now() - (await stat(file)).mtime.getTime()
      await sleep(5000)
      return [fresh, Date.now() - Number(fs.statSync(file, { bigint: true }).birthtimeMs)]
    }
    const check = (_: string, { ages }: { ages: unknown }) => void expect(ages).toEqual([1, 5001])
    expect(await checkRaces({ ...inDirectory(update), calls: { ages: measureAges }, check })).toMatchObject({ exhausted: true })
  })

  it('schedules a change of owner', async () => {
    const { uid, gid } = fs.statSync(tmpdir())
    const options = inDirectory((file) =>
      chown(file, uid, gid)
        .catch(() => {})
        .then(() => 'done'),
    )
    expect(await checkRaces({ ...options, accept: ['nothing-ran'] })).toMatchObject(exhaustive)
  })

  it('lets a reader see a truncated file through saved callback functions, unless the file is replaced', async () => {
    const [read, write] = [promisify(fs.readFile), promisify(fs.writeFile)]
    const load = (file: string) => read(file, 'utf8')
    expect((await raceOf(checkRaces(inDirectory((file) => write(file, 'new'), load)))).message).toContain("second = ''")
    expect(await checkRaces(inDirectory((file) => replace(file, 'new'), load))).toMatchObject(exhaustive)
  })

  it('finds two saves that share a temporary file', async () => {
    const { message } = await raceOf(checkRaces(inDirectory((file) => replace(file, 'new', `${file}.new`))))
    expect(message).toMatch(/throws "ENOENT/)
  })

  it('compares what synchronous calls write', async () => {
    const pause = controlled(async (text: unknown) => text)
    const options = inDirectory(async (file) => writeFileSync(file, increment(await pause(fs.readFileSync(file)))))
    const { message, replay } = await raceOf(checkRaces(options))
    expect(message).toContain('file count.json = { count: 1 }')
    await raceOf(checkRaces({ ...options, replay }))
  })

  it('compares what a marked function writes', async () => {
    const [load, save] = [controlled((file: string) => readFile(file, 'utf8')), controlled(replace)]
    const { message } = await raceOf(checkRaces(inDirectory(async (file) => save(file, increment(await load(file))))))
    expect(message).toContain('file count.json = { count: 1 }')
  })

  it('compares the files of a renamed directory', async () => {
    const publish = (name: string) => async (file: string) => {
      const draft = `${file}-draft-${name}`
      fs.mkdirSync(draft)
      writeFileSync(join(draft, name), await readFile(file))
      await replace(file, 'new')
      fs.renameSync(draft, `${file}-${name}`)
    }
    expect((await raceOf(checkRaces(inDirectory(publish('a'), publish('b'))))).message).toContain('file b = { count: 0 }')
  })

  it('tells files of one name apart by their directories', async () => {
    const at = (file: string, ...names: string[]) => join(file, '..', ...names)
    const upload = async (file: string) => writeFile(at(file, (await readFile(file, 'utf8')) === 'new' ? 'new' : 'old', 'post'), 'text')
    const move = async (file: string) => {
      await replace(file, 'new')
      for (const name of fs.readdirSync(at(file, 'old'))) await rename(at(file, 'old', name), at(file, 'new', name))
    }
    const options = inDirectory(upload, move)
    const setup = () => {
      const file = options.setup()
      for (const name of ['old', 'new']) fs.mkdirSync(at(file, name))
      return file
    }
    expect((await raceOf(checkRaces({ ...options, setup }))).message).toContain('this schedule: file old/post')
  })

  it('keeps a crashed call from removing its lock synchronously', async () => {
    const save = async (file: string) => {
      if (await mkdir(`${file}.lock`).catch(() => true)) return { ok: false }
      return replace(file, 'new').finally(() => fs.rmdirSync(`${file}.lock`))
    }
    await raceOf(checkRaces({ ...inDirectory(save), calls: { save }, faults: { crash: true } }))
  })

  it('ignores the order of appended lines, and follows streams', async () => {
    const work = (name: string) => async (file: string) => {
      await appendFile(`${file}.lines`, `${name} starts\n`)
      await pipeline(fs.createReadStream(file), fs.createWriteStream(`${file}.${name}`))
      await appendFile(`${file}.lines`, `${name} ends\n`)
    }
    const { uncontrolled, notes } = await checkRaces({ ...inDirectory(work('a'), work('b')), schedules: 40 })
    expect([uncontrolled, notes]).toEqual([[], [expect.stringContaining('stopped after 40')]])
  })

  it('says that it cannot compare a file whose content varies', async () => {
    let length = 0
    const { untested } = await checkRaces({ ...inDirectory((file) => writeFile(file, 'x'.repeat(++length))), schedules: 4 })
    expect(untested).toContainEqual(expect.stringContaining('file count.json'))
  })

  it('finds that a crash can leave an empty file', async () => {
    const search = (save: typeof replace) => {
      const { setup, teardown } = inDirectory(update)
      const observe = (file: string) => readFile(file, 'utf8')
      return checkRaces({ setup, teardown, observe, calls: { save: (file) => save(file, 'new') }, faults: { crash: true }, retry: false })
    }
    expect((await raceOf(search((file, text) => writeFile(file, text)))).message).toContain('crashes before write count.json')
    expect(await search(replace)).toMatchObject({ exhausted: true })
  })

  it('accepts a temporary file that a crash leaves behind, but not a second output file', async () => {
    const search = (save: (file: string) => unknown) => checkRaces({ ...inDirectory(save), calls: { save }, faults: { crash: true } })
    expect(await search((file) => replace(file, 'new'))).toMatchObject({
      exhausted: true,
      notes: [expect.stringContaining('temporary file')],
    })
    await raceOf(search((file) => writeFile(`${file}.${randomUUID()}`, 'new')))
  })
})

describe('the steps of a file function, on every version of Node', () => {
  const saved = { read: promisify(fs.readFile), write: promisify(fs.writeFile), append: promisify(fs.appendFile) }
  const recursive = { recursive: true }
  const withTree = (first: (file: string) => unknown, second = first) => {
    const options = inDirectory(first, second)
    const setup = () => {
      const file = options.setup()
      fs.mkdirSync(`${file}-tree/inner`, recursive)
      for (const path of [`${file}-tree/inner/leaf`, `${file}-other`]) writeFileSync(path, 'old')
      return file
    }
    return { ...options, setup }
  }

  it.each<[string, (file: string) => Promise<unknown>, (file: string, text: string) => Promise<void>, string]>([
    ['promises', readFile, writeFile, 'aaaaaaabbbbbbbbbaa'],
    ['saved callback functions', saved.read, saved.write, 'aaaaabbbbbbbaa'],
    ['appends', saved.read, saved.append, 'aaaaabbbbbbbaa'],
    [
      'flags and a signal',
      (file) => saved.read(`${file}-new`, { flag: 'a+' }),
      (file, text) => saved.write(`${file}-new`, text, { flag: 'r+', signal: new AbortController().signal }),
      'aaaaabbbbbbbaa',
    ],
  ])('give one replay string for a lost update with %s', async (_, read, write, replay) => {
    const grow = async (file: string) => write(file, `${await read(file)}x`)
    expect((await raceOf(checkRaces(inDirectory(grow)))).replay).toBe(replay)
  })

  it.each([
    ['a promise', writeFile, 12],
    ['a callback', saved.write, 34],
  ])('let only one call create an empty lock file with %s', async (_, write, schedules) => {
    const lock = (file: string) => write(`${file}.lock`, '', { flag: 'wx' }).catch((error) => error.code)
    expect(await checkRaces(inDirectory(lock))).toMatchObject({ ...exhaustive, schedules })
    const check = (_: string, results: object) => void expect(Object.values(results).sort()).toEqual(['EEXIST', undefined])
    await checkRaces({ ...inDirectory(lock), check })
  })

  it.each<[string, (file: string) => unknown, string]>([
    ['rm', (file) => fs.promises.rm(`${file}-tree`, recursive), `aaaaab${'a'.repeat(22)}`],
    ['cp', (file) => fs.promises.cp(`${file}-tree`, `${file}-copy`, recursive), `aaaaab${'a'.repeat(32)}`],
    ['rmSync', (file) => rmSync(`${file}-tree`, recursive), 'aaaaba'],
    ['cpSync of a directory', (file) => fs.cpSync(`${file}-tree`, `${file}-copy`, recursive), 'aaaaba'],
    ['cpSync over a file', (file) => fs.cpSync(`${file}-tree/inner/leaf`, `${file}-other`), 'aaaaba'],
  ])('show what %s changes after an outdated check', async (_, act, replay) => {
    const actIfOld = async (file: string) => {
      if ((await readFile(file, 'utf8')) !== 'new') await act(file)
    }
    const renew = (file: string) => {
      fs.mkdirSync(`${file}-tree/inner`, recursive)
      for (const path of [file, `${file}-tree/inner/leaf`]) writeFileSync(path, 'new')
    }
    await raceOf(checkRaces(withTree(actIfOld, renew)))
    expect((await raceOf(checkRaces({ ...withTree(actIfOld, renew), replay }))).replay).toBe(replay)
  })

  it('let a recursive listing miss a file that moves', async () => {
    const list = (file: string) => fs.promises.readdir(`${file}-tree`, recursive)
    const move = (file: string) => rename(`${file}-tree/inner/leaf`, `${file}-tree/leaf`)
    expect((await raceOf(checkRaces(withTree(list, move)))).replay).toBe('aaabbbaa')
  })

  it('keep the links, modes and times of a copied directory', async () => {
    const copy = async (file: string) => {
      fs.symlinkSync('inner/leaf', `${file}-tree/link`)
      fs.chmodSync(`${file}-tree/link`, 0o600)
      fs.utimesSync(`${file}-tree/link`, 5, 5)
      await fs.promises.cp(`${file}-tree`, `${file}-copy`, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true })
      const { mode, mtimeMs } = await stat(`${file}-copy/link`)
      return [fs.readlinkSync(`${file}-copy/link`), mode & 0o777, mtimeMs]
    }
    const check = (_: string, results: object) => void expect(results).toEqual({ copy: ['inner/leaf', 0o600, 5000] })
    await checkRaces({ ...withTree(copy), calls: { copy }, check, schedules: 1, accept: ['not-reordered'] })
  })
})

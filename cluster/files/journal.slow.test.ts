import fs from 'node:fs'
import { describe, expect, it } from 'vitest'
import { RandomStream } from '../../core/random-stream.ts'
import { Journal } from './journal.ts'
import { StoredFile } from './stored-file.ts'
import { listResults, runLives } from './testing/lives.ts'

const read = (path = 'store/file'): string => (fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : 'missing')
const sync = (path: string): void => fs.fsyncSync(fs.openSync(path, 'r'))

/** Makes four effects. */
function createFile(): void {
  fs.mkdirSync('store')
  fs.writeFileSync('store/file', 'old', { flush: true })
}

function replaceFile(flush: boolean): void {
  fs.writeFileSync('store/temp', 'NEW', { flush })
  fs.renameSync('store/temp', 'store/file')
}

describe('a killed process', () => {
  it.each([
    [5, 'old'],
    [6, ''],
    [7, 'NEW'],
  ])('keeps exactly the changes before effect %i, while its handler still reads its own writes', async (crashesAtEffect, expected) => {
    let seen = ''
    const write = (): void => {
      createFile()
      fs.writeFileSync('store/file', 'NEW')
      fs.appendFileSync('store/file', '!')
      seen = read()
    }
    expect(await listResults([write, read], { crashesAtEffect })).toEqual([expected])
    expect(seen).toBe('NEW!')
  })
})

describe('a power failure', () => {
  const options = { losesUnsyncedWrites: true, runs: 100 }
  const append = (data: string, flag: string | number = 'a'): void => void fs.writeSync(fs.openSync('store/file', flag), data)
  const { O_WRONLY, O_APPEND, O_DSYNC } = fs.constants

  it.each<[string, () => unknown, string[]]>([
    ['keeps a synced file in a new folder', () => {}, ['old']],
    ['loses or tears an append', () => append('AB'), ['old', 'oldA', 'oldAB']],
    ['leaves a hole for a lost append before a kept one', () => [append('A'), append('B')], ['old', 'old\0B', 'oldA', 'oldAB']],
    ['keeps writes with O_SYNC or O_DSYNC', () => [append('A', 'as'), append('B', O_WRONLY | O_APPEND | O_DSYNC)], ['oldAB']],
    ['does not tear an overwrite within a sector', () => append('NEW', 'r+'), ['NEW', 'old']],
    ['loses a truncation independently of a write', () => fs.writeFileSync('store/file', 'N'), ['', 'N', 'Nld', 'old']],
    ['can keep a rename without its data', () => replaceFile(false), ['', 'N', 'NE', 'NEW', 'old']],
    ['keeps or loses the rename of a synced file', () => replaceFile(true), ['NEW', 'old']],
    ['keeps a rename after a sync of its folder', () => [replaceFile(true), sync('store')], ['NEW']],
    ['can lose a rename after a sync of another folder', () => [replaceFile(true), sync('.')], ['NEW', 'old']],
    ['can undo a removal', () => fs.rmSync('store', { recursive: true }), ['missing', 'old']],
  ])('%s', async (_, change, expected) => {
    expect(await listResults([() => [createFile(), change()], read], options)).toEqual(expected)
  })

  it('leaves a file that moves between folders in exactly one of them', async () => {
    const move = (): void => {
      createFile()
      fs.mkdirSync('archive/2024', { recursive: true })
      fs.renameSync('store/file', 'archive/2024/file')
      fs.rmdirSync('store')
    }
    expect(await listResults([move, () => `${read()} ${read('archive/2024/file')}`], options)).toEqual(['missing old', 'old missing'])
  })

  it('is logged with the changes that it lost', async () => {
    const outcomes = await runLives([() => [createFile(), replaceFile(false)], read], options)
    expect(outcomes.find(({ result }) => result === 'NE')?.outputs).toEqual([
      'create store/',
      'create store/file',
      'write store/file: old',
      'sync store/file',
      'create store/temp',
      'write store/temp: NEW',
      'rename store/temp to store/file',
      'torn after 2 bytes: write store/temp: NEW',
    ])
    expect(outcomes.find(({ result }) => result === 'old')?.outputs).toContain('lost: rename store/temp to store/file')
  })
})

describe('the journal', () => {
  const createInode = (ino: number): StoredFile => new StoredFile(ino, 0, 0)

  /** Returns the distinct lists of losses that a crash causes after `record`, each joined with commas. */
  function listLosses(record: (journal: Journal) => void): string[] {
    const outcomes = Array.from({ length: 300 }, (_, seed) => {
      const journal = new Journal(true)
      record(journal)
      return journal.crash(new RandomStream(seed)).join()
    })
    return [...new Set(outcomes)].sort()
  }

  const atomic = ['', 'lost: write']
  const torn = [...atomic, 'torn after 1 byte: write', 'torn after 2 bytes: write']

  it.each([
    ['tears an overwrite that crosses a sector', 510, 3, torn],
    ['tears an overwrite that crosses a later sector', 1023, 3, torn],
    ['tears an overwrite that extends the file', 1998, 3, torn],
    ['does not tear an overwrite that ends with its sector', 509, 3, atomic],
    ['does not tear an overwrite of a whole sector', 512, 512, atomic],
    ['does not tear an overwrite that ends with the file', 1997, 3, atomic],
    ['does not tear an append of one byte', 2000, 1, atomic],
  ])('%s', (_, position, length, expected) => {
    expect(listLosses((journal) => journal.addEdit('write', createInode(2), { position, bytes: Buffer.alloc(length) }, 2000))).toEqual(
      expected,
    )
  })

  it('makes only the synced file durable, and applies its edit once', () => {
    const record = (journal: Journal): void => {
      const [synced, other] = [createInode(2), createInode(3)]
      journal.addEdit('synced', synced, { size: 1 }, 0)
      journal.addEdit('other', other, { size: 1 }, 0)
      journal.sync(synced)
      journal.sync(synced)
      expect([synced.edits.length, other.edits.length]).toEqual([1, 0])
    }
    expect(listLosses(record)).toEqual(['', 'lost: other'])
  })

  it.each([
    ['in order for one name', 'a', ['', 'lost: first,lost: second', 'lost: second']],
    ['independently for two names', 'b', ['', 'lost: first', 'lost: first,lost: second', 'lost: second']],
  ])('keeps a removal and a creation %s', (_, name, expected) => {
    const record = (journal: Journal): void => {
      const folder = createInode(2)
      journal.addMove('first', createInode(3), { folder, name: 'a' }, null)
      journal.addMove('second', createInode(4), null, { folder, name })
    }
    expect(listLosses(record)).toEqual(expected)
  })

  it('forgets the changes that a crash has decided', () => {
    const record = (journal: Journal): void => {
      journal.addEdit('write', createInode(2), { size: 1 }, 0)
      journal.crash(new RandomStream(0))
    }
    expect(listLosses(record)).toEqual([''])
  })
})

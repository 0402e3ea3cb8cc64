/** Checks that the gallery is up to date and that its commands produce the described reports. Pixels are not compared. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { targetNamed } from '../../api/drivers.ts'
import type { ReportDocument } from '../../api/traces.ts'
import { runCli } from '../../cli/testing/io.ts'
import type { TableDocument } from '../../reports/html/document.ts'
import { galleryFolder, galleryPage, type Picture, pictures, width } from './gallery-page.ts'

const docs = resolve(import.meta.dirname, '..')
const folder = join(docs, galleryFolder)
const missingFor = ({ target }: Picture): string | null => (target === null ? null : targetNamed(target).missing())

describe('the gallery', () => {
  it('matches the generated page', () => {
    expect(readFileSync(join(docs, 'gallery.md'), 'utf8'), 'npm run docs -- gallery regenerates it').toBe(galleryPage())
  })

  it('contains exactly the listed pictures, with the right dimensions and within the size limits', () => {
    expect(readdirSync(folder).sort()).toEqual(pictures.map(({ name }) => `${name}.png`).sort())
    for (const { name, height } of pictures) {
      const png = readFileSync(join(folder, `${name}.png`))
      expect(png.length, name).toBeLessThan(120_000)
      expect([png.readUInt32BE(16), png.readUInt32BE(20)], name).toEqual([width, height])
    }
    // The pictures ship in the npm package, so their total size matters.
    expect(readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)).toBeLessThan(55_000 * pictures.length)
  })

  it('gives each picture distinct alternative text that needs no Markdown escaping', () => {
    for (const { alt } of pictures) expect(alt).toMatch(/^[^[\]\n]+$/)
    expect(new Set(pictures.map(({ alt }) => alt)).size).toBe(pictures.length)
  })

  it('is linked from README.md, which also shows one of its pictures', () => {
    const readme = readFileSync(join(docs, '../README.md'), 'utf8')
    const [, shown = ''] = /!\[[^[\]]+\]\((docs\/gallery\/[\w-]+\.png)\)/.exec(readme) ?? []
    expect(existsSync(join(docs, '..', shown)) && shown !== '').toBe(true)
    expect(readme).toContain('](docs/gallery.md)')
  })
})

describe('the commands of the gallery', () => {
  let work = ''
  beforeAll(() => {
    work = mkdtempSync(join(tmpdir(), 'counterpoint-gallery-'))
  })
  afterAll(() => rmSync(work, { recursive: true }))

  for (const picture of pictures) {
    const { name, commands, report, hash, sentence } = picture
    const missing = missingFor(picture)
    // Skipped only if the required database is not installed.
    it.skipIf(missing !== null)(`write the report of ${name}${missing === null ? '' : ` (skipped: ${missing})`}`, async () => {
      for (const argv of commands) {
        const { status, stderr } = await runCli(argv, { cwd: work })
        expect([argv, [0, 1].includes(status), stderr]).toEqual([argv, true, ''])
      }
      const [, data = '{}'] = /<script type="application\/json"[^>]*>(.*?)<\/script>/s.exec(readFileSync(join(work, report), 'utf8')) ?? []
      const shown = JSON.parse(data) as ReportDocument | TableDocument
      if ('about' in shown) return expect([shown.about, hash]).toEqual([sentence, ''])
      const { header, views } = shown
      expect(header.sentence.slice(0, sentence.length)).toBe(sentence)
      const place = new URLSearchParams(hash.slice(1))
      const view = views[Number(place.get('view'))]
      expect(view).toBeDefined()
      expect(view?.kind === 'trace' ? view.steps.length : 0).toBeGreaterThanOrEqual(Number(place.get('step')))
    })
  }
})

/**
 * `npm run docs -- gallery`: runs the commands of the named pictures (all by default), takes screenshots of the reports in a browser, and
 * writes docs/gallery.md. Requires the Debian packages chromium and pngquant.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser } from 'playwright-core'
import { targetNamed } from '../../api/drivers.ts'
import { runCli } from '../../cli/testing/io.ts'
import { writeFileAtomically } from '../../io/whole-file.ts'
import { startBrowser } from '../../reports/html/testing/browser.ts'
import { galleryFolder, galleryPage, type Picture, pictures, width } from './gallery-page.ts'

const docs = resolve(import.meta.dirname, '..')
const named = process.argv.slice(2)
const unknown = named.filter((name) => !pictures.some((picture) => picture.name === name))
if (unknown.length > 0)
  throw new Error(`unknown picture ${unknown.join(', ')}; the pictures are ${pictures.map(({ name }) => name).join(', ')}`)

const work = mkdtempSync(join(tmpdir(), 'counterpoint-gallery-'))
const browser = await startBrowser()
try {
  mkdirSync(join(docs, galleryFolder), { recursive: true })
  for (const picture of pictures) {
    if (named.length > 0 && !named.includes(picture.name)) continue
    const missing = picture.target === null ? null : targetNamed(picture.target).missing()
    if (missing !== null) {
      process.stderr.write(`skipped ${picture.name}: ${missing}\n`)
      continue
    }
    await write(picture, browser)
  }
  writeFileAtomically(join(docs, 'gallery.md'), galleryPage())
} finally {
  await browser.close()
  rmSync(work, { recursive: true })
}

async function write({ name, commands, report, hash, height }: Picture, browser: Browser): Promise<void> {
  for (const argv of commands) {
    const { status, stderr } = await runCli(argv, { cwd: work })
    if (status > 1) throw new Error(`${argv.join(' ')}: ${stderr}`)
  }
  const page = await browser.newPage({ viewport: { width, height }, colorScheme: 'light', reducedMotion: 'reduce' })
  await page.goto(`${pathToFileURL(join(work, report)).href}${hash}`)
  // Hide timings, which differ between runs.
  for (const fact of await page
    .locator('.facts div')
    .filter({ hasText: /^(time|states per second)/ })
    .all())
    await fact.evaluate((element) => element.setAttribute('hidden', ''))
  // A palette is enough for text and lines, and reduces the file to a third of its size.
  const png = execFileSync('pngquant', ['-'], { input: await page.screenshot() })
  writeFileSync(join(docs, galleryFolder, `${name}.png`), png)
  process.stderr.write(`${name}: ${Math.round(png.length / 1000)} kB\n`)
  await page.close()
}

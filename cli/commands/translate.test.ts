import { chmodSync, lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { shop, shopConfiguration } from '../../tla/pluscal/testing/algorithms.ts'
import { runCli } from '../testing/io.ts'

/** Returns the path of a new Shop.tla, which has a configuration beside it. */
function writeShop(contents: string | Buffer): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-translate-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'Shop.cfg'), shopConfiguration)
  writeFileSync(join(folder, 'Shop.tla'), contents)
  return join(folder, 'Shop.tla')
}

const removeBlock = (text: string): string => text.replace(/\\\* BEGIN TRANSLATION[\s\S]*END TRANSLATION.*\r?\n?/, '')
const broken = shop.replace('2 - 1);', '0);')

it('check offers --retranslate and translate for an edited algorithm, and both find its bug', { tags: 'slow' }, async () => {
  const path = writeShop(broken)
  const trace = join(dirname(path), 'trace.json')
  const stale = await runCli(['check', path])
  expect([stale.status, stale.stdout]).toEqual([3, expect.stringMatching(/--retranslate,.*counterpoint\s+translate/s)])
  expect((await runCli(['check', path, '--retranslate', '--out', trace])).status).toBe(1)
  expect((await runCli(['show', trace])).stdout).toMatch(/Take .*\[Shop\.tla:10\]/)
  expect(readFileSync(path, 'utf8')).toBe(broken)

  expect(await runCli(['translate', path])).toMatchObject({ status: 0, stdout: expect.stringContaining('wrote the translation') })
  const fresh = await runCli(['check', path])
  expect([fresh.status, fresh.stdout]).toEqual([1, expect.stringContaining('Take [Shop.tla:10]')])
  expect(readFileSync(path, 'utf8')).not.toContain('chksum')
  expect((await runCli(['translate', path])).stdout).toContain('up to date')
})

it.each([
  ['an old block', broken, 'utf8'],
  ['no block', removeBlock(broken), 'utf8'],
  ['a malformed block', broken.replace('vars ==', '<<<<<<< HEAD\n"'), 'utf8'],
  ['CRLF and a byte-order mark', `\ufeff${broken.replaceAll('\n', '\r\n')}`, 'utf8'],
  ['mixed line endings', removeBlock(broken).replace('\n', '\r\n'), 'utf8'],
  ['UTF-16', `\ufeff${broken}`, 'utf16le'],
] as const)('translate changes only the block of a file with %s', async (_, text, encoding) => {
  const path = writeShop(Buffer.from(text, encoding))
  expect((await runCli(['translate', path])).status).toBe(0)
  const written = readFileSync(path, encoding)
  expect(removeBlock(written)).toBe(removeBlock(text))
  expect(written).toContain(`sold' = sold + 0${text.endsWith('\r\n') ? '\r\n' : '\n'}`)
  expect(readdirSync(dirname(path))).toEqual(['Shop.cfg', ...(removeBlock(text) === text ? [] : ['Shop.old']), 'Shop.tla'])
})

it('translate keeps the edits of a block in a copy, which a second run does not replace', async () => {
  const edited = shop.replace('vars ==', 'Mine == TRUE\nvars ==')
  const path = writeShop(edited)
  expect((await runCli(['translate', path])).stdout).toContain('wrote the translation; the previous file is Shop.old')
  await runCli(['translate', path])
  expect(readFileSync(path, 'utf8')).not.toContain('Mine')
  expect(readFileSync(join(dirname(path), 'Shop.old'), 'utf8')).toBe(edited)
})

it('translate replaces no earlier copy when the algorithm changes again', async () => {
  const edited = shop.replace('vars ==', 'Mine == TRUE\nvars ==')
  const path = writeShop(edited)
  await runCli(['translate', path])
  writeFileSync(path, broken)
  expect((await runCli(['translate', path])).stdout).toContain('the previous file is Shop.2.old')
  expect(['Shop.old', 'Shop.2.old'].map((name) => readFileSync(join(dirname(path), name), 'utf8'))).toEqual([edited, broken])
})

it('translate keeps a symbolic link and the permissions', async () => {
  const path = writeShop(broken)
  const link = join(dirname(path), 'Link.tla')
  chmodSync(path, 0o660)
  symlinkSync(path, link)
  await runCli(['translate', link])
  expect([lstatSync(link).isSymbolicLink(), statSync(path).mode & 0o777]).toEqual([true, 0o660])
  expect(readFileSync(path, 'utf8')).toContain("sold' = sold + 0")
})

it.each([
  ['an invalid algorithm', shop.replace('Check:', ''), 'Shop.tla:9:6: this statement needs a label'],
  ['no algorithm', '---- MODULE Shop ----\n====', 'no PlusCal algorithm found'],
  ['no END TRANSLATION', shop.replace('END TRANSLATION', ''), 'is also defined'],
  [
    'the algorithm inside its block',
    removeBlock(shop).replace(/\(\* --[\s\S]*\} \*\)/, '\\* BEGIN TRANSLATION\n$&\n\\* END TRANSLATION'),
    'move',
  ],
  ['code after the comment', removeBlock(shop).replace('} *)\n', '} *) '), 'end the line after its *)'],
  ['an algorithm outside the module', `${removeBlock(shop).replace(/(.*?)(\(\* --.*\} \*\)).*/s, '$1====\n$2')}`, 'outside the module'],
])('translate leaves a file with %s unchanged', async (_, text, message) => {
  const path = writeShop(text)
  expect(await runCli(['translate', path])).toMatchObject({ status: 2, stderr: expect.stringContaining(message) })
  expect(readFileSync(path, 'utf8')).toBe(text)
})

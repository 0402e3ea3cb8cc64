import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { rolldown } from 'rolldown'
import { afterAll, expect, it } from 'vitest'
import { addNotices, formatNotices, packageListFile } from './notices.ts'

const work = mkdtempSync(join(tmpdir(), 'counterpoint-notices-'))
afterAll(() => rmSync(work, { recursive: true }))

function createPackage(folder: string, code: string, texts: Readonly<Record<string, string>>): Record<string, string> {
  const manifest = JSON.stringify({ name: folder.split('node_modules/').at(-1), version: '1.2.3', type: 'module' })
  const files = Object.entries({ 'package.json': manifest, 'index.js': code, ...texts })
  return Object.fromEntries(files.map(([name, text]) => [`${folder}/${name}`, text]))
}

/** Bundles and minifies a program that prints the export of the package `outer`. */
async function bundle(packages: Readonly<Record<string, string>>): Promise<{ code: string; folders: string[] }> {
  const root = mkdtempSync(join(work, 'project-'))
  for (const [name, text] of Object.entries({ ...packages, 'main.js': "import { value } from 'outer'\nprint(value)" })) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  const build = await rolldown({ input: join(root, 'main.js'), plugins: [addNotices()] })
  const { output } = await build.generate({ minify: true }).finally(() => build.close())
  const list = output.find((file) => file.fileName === packageListFile)
  return { code: output[0].code, folders: JSON.parse(list?.type === 'asset' ? String(list.source) : '') }
}

it('a minified bundle runs, and starts with the notices of exactly the packages in it', async () => {
  const { code, folders } = await bundle({
    ...createPackage('node_modules/outer', "import { twice } from '@scope/inner'\nexport const value = twice(21)", {
      'LICENSE.md': 'Outer licence\r\nwith */ in it',
      NOTICE: 'Outer notice',
    }),
    ...createPackage('node_modules/outer/node_modules/@scope/inner', 'export const twice = (n) => 2 * n', { licence: 'Inner licence' }),
    ...createPackage('node_modules/unused', '', { LICENSE: 'Unused licence' }),
  })
  const printed: unknown[] = []
  runInNewContext(code, { print: (value: unknown) => printed.push(value) })
  expect(printed).toEqual([42])
  for (const text of [code, formatNotices(folders)]) {
    expect(text).toMatch(/@scope\/inner 1\.2\.3\n\nInner licence\n.*outer 1\.2\.3\n\nOuter licence\nwith .* in it\n\nOuter notice\n/s)
    expect(text).not.toContain('Unused')
  }
})

it.each([{}, { LICENSE: '\n' }, { NOTICE: 'Not a licence' }])(
  'the build fails if a bundled package has only the files %j',
  async (texts) => {
    await expect(bundle(createPackage('node_modules/outer', 'export const value = Math.random()', texts))).rejects.toThrow(
      'the bundled package outer has no licence text',
    )
  },
)

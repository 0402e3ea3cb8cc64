/**
 * Compiles each `NAME.program.ts` to a CommonJS script, which `NAME.embedded.ts` exports as the string `script`.
 *
 * These programs run in a thread or process of their own. Started from a string, they need no module loader and no file, so they behave the
 * same from source, under any test runner, and after a user has bundled the package. Other files may import only types from a program.
 *
 * Usage: npm run generate
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { build } from 'rolldown'

const root = resolve(import.meta.dirname, '..')
const { include: folders } = JSON.parse(readFileSync(join(root, 'tsconfig.build.json'), 'utf8')) as { readonly include: readonly string[] }
const programs = folders
  .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(root, folder, file)))
  .filter((file) => file.endsWith('.program.ts'))

for (const input of programs) {
  const { output } = await build({
    input,
    cwd: root,
    platform: 'node',
    write: false,
    output: { format: 'cjs', strict: true, comments: false },
  })
  const text = `/** Generated from ${basename(input)} by npm run generate. */\nexport const script: string = ${JSON.stringify(output[0].code)}\n`
  const file = input.replace(/program\.ts$/, 'embedded.ts')
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text)
}

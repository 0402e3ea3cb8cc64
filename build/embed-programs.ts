/**
 * Compiles each `NAME.program.ts` to a CommonJS script, which `NAME.embedded.ts` exports as the string `script`.
 *
 * These programs run in a thread or process of their own. Started from a string, they need no module loader and no file, so they behave the
 * same from source, under any test runner, and after a user has bundled the package. Other files may import only types from a program.
 *
 * It also bundles the preload of Maelstrom nodes, which must be a file because Node loads it with `--require`.
 *
 * Usage: npm run generate
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { build } from 'rolldown'

const root = resolve(import.meta.dirname, '..')
const { include: folders } = JSON.parse(readFileSync(join(root, 'tsconfig.build.json'), 'utf8')) as { readonly include: readonly string[] }
const programs = folders
  .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(root, folder, file)))
  .filter((file) => file.endsWith('.program.ts'))

for (const input of programs) {
  const script = JSON.stringify(await bundle(input))
  writeGenerated(input.replace(/program\.ts$/, 'embedded.ts'), input, `export const script: string = ${script}\n`)
}

const preload = join(root, 'maelstrom/preload/main.ts')
writeGenerated(join(root, 'maelstrom/virtual-clock.cjs'), preload, await bundle(preload))

async function bundle(input: string): Promise<string> {
  const { output } = await build({
    input,
    cwd: root,
    platform: 'node',
    write: false,
    output: { format: 'cjs', strict: true, comments: false },
  })
  return output[0].code
}

function writeGenerated(file: string, input: string, code: string): void {
  const text = `/** Generated from ${relative(dirname(file), input)} by npm run generate. */\n${code}`
  if (!existsSync(file) || readFileSync(file, 'utf8') !== text) writeFileSync(file, text)
}

/** Runs the recipes of how-to/recipes.md. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { applyDiffs, readCodeBlocks, saveFiles } from './code-blocks.ts'

/** Maps each recipe's heading to the other sections that it uses, and the file that its fix changes. */
const recipes = {
  Jest: { uses: ['Test runners'], faultyFile: 'seat.cjs' },
  Vitest: { uses: ['Test runners'], faultyFile: 'seat.cjs' },
  pnpm: { uses: ['Test runners', 'Vitest'], faultyFile: 'seat.cjs' },
  Drizzle: { uses: [], faultyFile: 'drizzle.test.mjs' },
} as const

/** Runs a recipe's test in a project that has its packages. Throws unless the test reports the race, and passes after the fix. */
export function assertRecipe(name: keyof typeof recipes, folder: string, env: Readonly<Record<string, string>> = {}): void {
  const { uses, faultyFile } = recipes[name]
  const headings: readonly string[] = [name, ...uses]
  const blocks = readCodeBlocks('how-to/recipes.md').filter(({ heading }) => headings.includes(heading))
  const script = blocks.findLast(({ language }) => language === 'sh')?.text ?? ''
  const command = script.trim().split('\n').at(-1)
  const assertOutcome = (expectedStatus: number, expectedText: string): void => {
    const { status, stdout } = spawnSync('sh', ['-c', `${command} 2>&1`], {
      cwd: folder,
      env: { ...process.env, ...env },
      encoding: 'utf8',
    })
    if (status !== expectedStatus || !stdout.includes(expectedText))
      throw new Error(`${command}: expected status ${expectedStatus} and "${expectedText}", got ${status} and\n${stdout}`)
  }
  // The recipes' timeout may be too short for a loaded machine.
  const files = blocks.map((block) => ({ ...block, text: block.text.replace('60_000', '600_000') }))
  saveFiles(files, folder)
  assertOutcome(1, "ann = 'booked', bob = 'booked'")
  applyDiffs(blocks, join(folder, faultyFile))
  assertOutcome(0, '1 passed')
}

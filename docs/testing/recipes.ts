/** Runs the recipes of how-to/recipes.md. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { applyDiffs, readCodeBlocks, saveFiles } from './code-blocks.ts'

/** By its heading, the other sections that a recipe uses, and the file that its fix changes. */
const recipes = {
  Jest: { uses: ['Test runners'], faultyFile: 'seat.cjs' },
  Vitest: { uses: ['Test runners'], faultyFile: 'seat.cjs' },
  pnpm: { uses: ['Test runners', 'Vitest'], faultyFile: 'seat.cjs' },
  Drizzle: { uses: [], faultyFile: 'drizzle.test.mjs' },
}

/** Runs a recipe's test in a project that has its packages. Throws unless the test reports the race, and passes after the fix. */
export function assertRecipe(name: keyof typeof recipes, folder: string, env: Readonly<Record<string, string>> = {}): void {
  const { uses, faultyFile } = recipes[name]
  const blocks = readCodeBlocks('how-to/recipes.md').filter(({ heading }) => [name, ...uses].includes(heading))
  const script = blocks.findLast(({ language }) => language === 'sh')?.text ?? ''
  const command = script.trim().split('\n').at(-1)
  const assertOutcome = (expectedStatus: number, expectedText: string): void => {
    const { status, stdout } = spawnSync('sh', ['-c', `${command} 2>&1`], { cwd: folder, env: { ...process.env, ...env }, encoding: 'utf8' })
    if (status !== expectedStatus || !stdout.includes(expectedText))
      throw new Error(`${command}: expected status ${expectedStatus} and "${expectedText}", got ${status} and\n${stdout}`)
  }
  saveFiles(blocks, folder)
  assertOutcome(1, "ann = 'booked', bob = 'booked'")
  applyDiffs(blocks, join(folder, faultyFile))
  assertOutcome(0, '1 passed')
}

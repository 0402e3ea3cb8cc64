/** The global setup of the tests that run the built CLI. Nothing else may write to dist/ while they run. */
import { spawnSync } from 'node:child_process'
import { root } from './process.ts'

/** Compiles the sources to dist/, as `npm run build` does; type errors are another test's concern. */
export function setup(): void {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json', '--noCheck'],
    {
      cwd: root,
      encoding: 'utf8',
    },
  )
  if (status !== 0) throw new Error(`the build failed: ${stdout}${stderr}`)
}

import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { launcherVariable } from '../core/launcher.ts'
import { binary, shell } from './testing/process.ts'

it.each(['npx --no counterpoint check', 'npm start -- check', 'npm run check --'])(
  'prints a command that finds the saved trace, after %s in a subdirectory',
  (start) => {
    const project = mkdtempSync(join(tmpdir(), 'my project-'))
    onTestFinished(() => rmSync(project, { recursive: true }))
    for (const folder of ['src', 'node_modules/.bin']) mkdirSync(join(project, folder), { recursive: true })
    symlinkSync(binary, join(project, 'node_modules/.bin/counterpoint'))
    writeFileSync(join(project, 'package.json'), JSON.stringify({ scripts: { start: 'counterpoint', check: 'counterpoint check' } }))
    const run = (command: string) => shell(`unset ${launcherVariable}; export npm_config_offline=true; ${command}`, join(project, 'src'))

    const { stdout } = run(`${start} peterson --bug after-you --out trace.json --html '${project}/report.html'`)
    const [, command = ''] = /^replay: +(.*)/m.exec(stdout) ?? []
    expect(run(command)).toMatchObject({ status: 1, stdout: expect.stringContaining('show trace.json') })
    expect(readFileSync(join(project, 'report.html'), 'utf8')).toContain(JSON.stringify(command))
  },
)

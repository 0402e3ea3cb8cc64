import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { detectLauncher } from './detect-launcher.ts'

const root = realpathSync(mkdtempSync(join(tmpdir(), 'launcher-')))
afterAll(() => rmSync(root, { recursive: true }))

function locate(path: string): string {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  return join(root, path)
}

const built = 'clone/dist/cli/main.js'
const source = 'clone/cli/main.ts'
const local = 'app/node_modules/.bin/counterpoint'
const shimmed = 'pnpm/node_modules/counterpoint/main.js'
for (const file of [built, source, shimmed, 'clone/package.json', 'app/package.json', 'app/main.js', 'my copy/main.js'])
  writeFileSync(locate(file), '')
symlinkSync(locate('app/main.js'), locate(local))
symlinkSync(locate(built), locate('bin/counterpoint'))
writeFileSync(locate('pnpm/node_modules/.bin/counterpoint'), 'exec node "$basedir/../counterpoint/main.js" "$@"')

function createNpmEnv(project: string, name: string, script: string, shell = project): Record<string, string> {
  return {
    npm_config_user_agent: 'npm/11.0.0',
    npm_lifecycle_event: name,
    npm_lifecycle_script: script,
    npm_package_json: locate(`${project}/package.json`),
    INIT_CWD: locate(shell),
    PATH: locate(`${project}/node_modules/.bin`),
  }
}

describe('detectLauncher', () => {
  const start = 'node dist/cli/main.js'
  it.each([
    ['the PATH', 'bin/counterpoint', 'app', { PATH: locate('bin') }, 'counterpoint'],
    ['npx', local, 'app', createNpmEnv('app', 'npx', 'counterpoint'), 'npx counterpoint'],
    ['a local copy that differs from the one on the PATH', local, 'app/src', { PATH: locate('bin') }, 'npx counterpoint'],
    ['pnpm', shimmed, 'pnpm', { npm_config_user_agent: 'pnpm/10.0.0' }, 'pnpm exec counterpoint'],
    ['a pnpm script that enters a subdirectory', shimmed, 'pnpm/src', { npm_config_user_agent: 'pnpm/10.0.0' }, 'npx counterpoint'],
    ['npm start in a subdirectory', built, 'clone', createNpmEnv('clone', 'start', start, 'clone/docs'), 'npm start -s --'],
    ['npm start with --prefix', built, 'clone', createNpmEnv('clone', 'start', start, 'app'), `cd ${root}/clone && npm start -s --`],
    ['a script without arguments', local, 'app', createNpmEnv('app', 'cp', 'counterpoint'), 'npm run cp -s --'],
    [
      'a script with arguments',
      local,
      'app',
      createNpmEnv('app', 'cp', 'counterpoint list', 'app/src'),
      `cd ${root}/app && npx counterpoint`,
    ],
    ['a child of an unrelated script', built, 'clone', createNpmEnv('clone', 'test', 'node test.js'), start],
    ['a path with a space', 'my copy/main.js', 'app', {}, `node '${root}/my copy/main.js'`],
    ['the source', source, 'clone', {}, 'npx tsx cli/main.ts'],
    ['the source outside its clone', source, 'app', {}, `${root}/clone/node_modules/.bin/tsx ${root}/${source}`],
  ])('recognizes %s', (_, entry, cwd, env, expected) => {
    expect(detectLauncher(locate(entry), { cwd: locate(cwd), env })).toBe(expected)
  })
})

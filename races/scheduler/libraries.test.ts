import { resolve } from 'node:path'
import { runInThisContext } from 'node:vm'
import { expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { hasRole } from './libraries.ts'

it.each<[string, Parameters<typeof hasRole>[1], boolean]>([
  ['/app/node_modules/pg/lib/client.js', 'realTimers', true],
  ['/app/node_modules/.pnpm/pg@8.0.0/node_modules/pg/lib/client.js', 'realTimers', true],
  ['C:\\app\\node_modules\\ioredis\\built\\Redis.js', 'timeouts', true],
  ['/app/node_modules/ioredis/built/redis/event_handler.js', 'timeouts', false],
  ['file:///app/node_modules/@redis/client/dist/index.js', 'wireClient', true],
  ['/app/node_modules/pg-boss/src/index.js', 'realTimers', false],
  ['/app/node_modules/knex/node_modules/p-retry/index.js', 'realTimers', false],
  ['/app/pg/index.js', 'realTimers', false],
  ['node:internal/console/constructor', 'logger', true],
  ['node:internal/timers', 'logger', false],
])('says whether %s has the role %s', (file, role, expected) => {
  expect(hasRole(file, role)).toBe(expected)
})

it('names the libraries whose timers stayed real in the notes of a pass', async () => {
  const startTimeout = (name: string) =>
    runInThisContext('() => clearTimeout(setTimeout(() => {}, 5000))', resolve(`node_modules/${name}/a.js`))
  const [pool, other] = [startTimeout('pg-pool'), startTimeout('p-timeout')]
  const call = controlled(async () => [pool(), other()])
  const { notes } = await checkRaces({ setup: () => {}, calls: { a: () => [pool(), other()], b: call }, check: () => true })
  expect(notes.filter((note) => note.includes('stayed real'))).toEqual([
    'The timers of pg-pool stayed real, so no schedule reordered them.',
  ])
})

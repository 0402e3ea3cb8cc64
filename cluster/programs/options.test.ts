import { symlinkSync } from 'node:fs'
import { relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { createProject } from '../testing/project.ts'
import { listRoles, validatePrograms } from './options.ts'
import { observeStarts } from './testing/starts.ts'

const entry = 'a.js'

it.each([
  [{ programs: { a: { entry: './absent.js' } } }, /programs.a.entry is not a file; there is no .*programs.absent.js or /],
  [{ programs: { a: { entry: '/absent/main.js' } } }, /there is no \/absent\/main.js$/],
  [{ programs: { a: 'a.js' } }, 'checkCluster: programs.a must be an object; write { entry: "a.js" }'],
  [{ programs: { a: { entri: entry } } }, 'entry'],
  [{ programs: { keys: { entry } } }, 'cannot be named keys'],
  [{ programs: { localhost: { entry } } }, '"localhost" cannot be its host name'],
  [{ programs: { '1a': { entry } } }, '"1a" cannot be its host name'],
  [{ programs: { 'a b': { entry } } }, '"a b" cannot be its host name'],
  [{ programs: { a: { entry, count: 2 }, 'a-1': {} } }, 'two programs have the host name a-1'],
  [{ programs: { a: { entry }, A: {} } }, 'two programs have the host name a;'],
  [{ programs: { a: { entry, count: 1e9 } } }, 'at most 64'],
  [{ programs: { a: { entry, count: 64 }, b: {} } }, 'the programs have 65 nodes'],
  [{ programs: { a: { entry, count: 0 } } }, 'checkCluster: programs.a.count must be a positive integer'],
  [{ programs: { a: { entry: 1 } } }, 'programs.a.entry must be a path or a file URL'],
  [{ programs: { a: { entry: new URL('data:,') } } }, 'programs.a.entry must be a path or a file URL'],
  [{ programs: { a: { entry, env: ['A=1'] } } }, 'programs.a.env must be an object of strings'],
  [{ programs: { a: { entry, env: { A: '1', B: {} } } } }, 'programs.a.env must be an object of strings'],
  [{ programs: { a: { entry, env: () => 'A=1' } } }, 'programs.a.env must return an object of strings'],
  [{ programs: { a: { entry, args: '-v' } } }, 'programs.a.args must be a list of strings'],
  [{ programs: { a: { entry, args: ['-p', 1] } } }, 'programs.a.args must be a list of strings'],
  [{ programs: { a: { entry, isolate: 'cache' } } }, 'programs.a.isolate must be a list of package names'],
  [{ programs: { a: { entry, spare: ['crash', 'fire'] } } }, /programs.a.spare must be a list of faults \(drop, .*, skew\)/],
  [{ programs: { a: { entry, spare: 'crash' } } }, 'programs.a.spare must be a list of faults'],
  [{ programs: { a: { entry }, b: { env: {} } } }, 'programs.b has no entry'],
  [{ programs: { a: { entry }, b: { args: [] } } }, 'programs.b has no entry'],
  [{ programs: { a: { entry }, b: { isolate: [] } } }, 'programs.b has no entry'],
  [{ programs: { a: {} } }, 'no program has an entry'],
  [{ programs: { a: { entry } }, nodes: 2 }, 'give each program a count'],
  [{ programs: { a: { entry } }, calls: { get: { nodes: 'b', run() {} } } }, 'calls.get.nodes must name programs (a)'],
])('rejects %j', async (options, message) => {
  const check = checkCluster(options as never)
  await expect(check).rejects.toThrow(message)
  await expect(check).rejects.toMatchObject({ code: 'bad-option' })
})

it('accepts every setting, and as many nodes as the limit allows', () => {
  const app = { entry: pathToFileURL(entry), count: 2, env: { A: 1, B: undefined }, args: ['-v'], spare: ['skew'], isolate: ['b'] } as const
  expect(() => validatePrograms({ 'My-app.v2': app, client: {} }, 3)).not.toThrow()
})

it('numbers the hosts of a program only if it has several, and spares a program without an entry from crashes', () => {
  expect(listRoles({ app: { entry, count: 2 }, client: { spare: ['pause'] } })).toEqual([
    { program: 'app', host: 'app-0', isClient: false, isServer: false, spared: [] },
    { program: 'app', host: 'app-1', isClient: false, isServer: false, spared: [] },
    { program: 'client', host: 'client', isClient: true, isServer: false, spared: ['pause', 'crash', 'stop'] },
  ])
})

describe('an entry', () => {
  it.each<[string, (locate: (path: string) => string) => string | URL, string]>([
    ['a URL', (locate) => pathToFileURL(locate('main.js')), 'main.js'],
    ['the text of a URL', (locate) => pathToFileURL(locate('main.js')).href, 'main.js'],
    ['relative to the working directory', (locate) => relative('.', locate('main.js')), 'main.js'],
    ['a path without its extension', (locate) => locate('main'), 'main.ts'],
    ['a symbolic link', (locate) => locate('link.js'), 'main.js'],
  ])('may be %s', async (_, createEntry, expected) => {
    const main = 'exports.observe = () => __filename'
    const locate = createProject({ 'main.js': main, 'main.ts': main })
    symlinkSync('main.js', locate('link.js'))
    expect((await observeStarts({ app: { entry: createEntry(locate) } })).results).toEqual([locate(expected)])
  })
})

it.each([
  [{ server: 'mysql://root:secret@localhost/app' }, "programs.db.server: mysql is not supported; give 'postgres' or 'redis'"],
  [{ server: undefined }, 'programs.db.server is not set'],
  [{ server: 'postgres', count: 2 }, 'programs.db is a server, which takes no count'],
  [{ server: 'postgres', observe: () => 1 }, 'programs.db.observe must be a query'],
  [{ server: 'redis', prepare: 'set a 1' }, 'programs.db.prepare must be a function'],
])('refuses the database %o', (db, message) => {
  expect(() => validatePrograms({ app: { entry: 'app.js' }, db: db as object }, 10)).toThrow(message)
})

it('spares a database from halfOpen unless the faults list it', () => {
  expect([[], ['halfOpen'] as const].map((faults) => listRoles({ db: { server: 'redis' } }, faults)[0]?.spared)).toEqual([
    ['stop', 'halfOpen'],
    ['stop'],
  ])
})

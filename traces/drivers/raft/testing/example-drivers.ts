/** Builds the drivers in examples/drivers/ from Debian's packages, with the commands of their READMEs. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { shellQuote } from '../../../../core/text/shell-quote.ts'
import type { ExampleDriver } from '../../testing/driver-case.ts'
import { plantBugs } from './planted-bugs.ts'

const examples = fileURLToPath(new URL('../../../../examples/drivers/', import.meta.url))
const goPath = '/usr/share/gocode'
const etcdSource = 'src/go.etcd.io/etcd/raft'

export const etcdRaft: ExampleDriver = {
  name: 'etcd/raft 3.4',
  missing: () => findMissing({ 'golang-go': '/usr/bin/go', 'golang-etcd-server-dev': join(goPath, etcdSource) }),
  build: (folder) => buildOnce(join(folder, 'etcd-raft'), (program) => buildGo(join(examples, 'etcd-raft'), program, goPath)),
}

/** The same driver, with the additional option `-bug NAME`. */
export const plantedEtcdRaft: ExampleDriver = {
  ...etcdRaft,
  build: (folder) =>
    buildOnce(join(folder, 'etcd-raft-planted'), (program) => {
      const root = join(folder, 'planted')
      const copies = { library: join(root, etcdSource), driver: join(root, 'src/driver') }
      plantBugs({ library: join(goPath, etcdSource), driver: join(examples, 'etcd-raft') }, copies)
      buildGo(copies.driver, program, `${root}:${goPath}`)
    }),
}

export const pySyncObj: ExampleDriver = {
  name: 'PySyncObj 0.3.11',
  missing: () => findMissing({ 'python3-pysyncobj': '/usr/lib/python3/dist-packages/pysyncobj' }),
  build: () => `/usr/bin/python3 ${shellQuote(join(examples, 'pysyncobj/driver.py'))}`,
}

export const libraft: ExampleDriver = {
  name: 'libraft 0.15',
  missing: () => findMissing({ gcc: '/usr/bin/cc', 'libraft-dev': '/usr/include/raft.h', 'libjansson-dev': '/usr/include/jansson.h' }),
  build: (folder) =>
    buildOnce(join(folder, 'libraft'), (program) => {
      execFileSync('/usr/bin/cc', ['-O2', '-rdynamic', '-o', program, join(examples, 'libraft/driver.c'), '-lraft', '-ljansson'])
    }),
}

/** @param paths by package, a path that exists once it is installed */
function findMissing(paths: Readonly<Record<string, string>>): string | null {
  const packages = Object.entries(paths).flatMap(([name, path]) => (existsSync(path) ? [] : [name]))
  return packages.length === 0 ? null : `apt install ${packages.join(' ')}`
}

function buildOnce(program: string, build: (program: string) => void): string {
  if (!existsSync(program)) build(program)
  return shellQuote(program)
}

function buildGo(source: string, program: string, path: string): void {
  const env = { ...process.env, GO111MODULE: 'off', CGO_ENABLED: '0', GOPATH: path }
  execFileSync('/usr/bin/go', ['build', '-o', program, '.'], { cwd: source, env })
}

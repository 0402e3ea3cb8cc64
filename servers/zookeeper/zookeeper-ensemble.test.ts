import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeEach, expect, it, vi } from 'vitest'
import { zookeeperPrograms } from './zookeeper-ensemble.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-zookeeper-'))
afterAll(() => rmSync(folder, { recursive: true }))

const java = join(folder, 'java/bin/java')
const make = (file: string, mode = 0o644): void => {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, '', { mode })
}
beforeEach(() => {
  make(java, 0o755)
  vi.stubEnv('PATH', '')
  vi.stubEnv('JAVA_HOME', join(folder, 'java'))
  return () => vi.unstubAllEnvs()
})

it.each([
  ['new', 'lib/zookeeper-3.9.3.jar'],
  ['old', 'zookeeper-3.4.14.jar'],
])('finds an unpacked release in ZOOKEEPER_HOME with the %s layout', (name, jar) => {
  const home = join(folder, name)
  make(join(home, jar))
  vi.stubEnv('ZOOKEEPER_HOME', home)
  expect(zookeeperPrograms()).toEqual({ java, classPath: `${home}/conf:${home}/*:${home}/lib/*` })
})

it('returns null if the home directory has no release, without falling back to the system package', () => {
  make(join(folder, 'client/zookeeper-client.jar'))
  expect(zookeeperPrograms(join(folder, 'client'))).toBeNull()
  expect(zookeeperPrograms(join(folder, 'none'))).toBeNull()
})

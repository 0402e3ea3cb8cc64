import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { hasProcessList } from '../testing/processes.ts'
import { DirectoryLock, hasLockFile, heartbeatTimeoutMs } from './directory-lock.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'counterpoint-lock-'))
  return () => rmSync(directory, { recursive: true })
})

it.runIf(hasProcessList)('a killed process loses the lock even before it is reaped', () => {
  const child = spawn('cat')
  writeFileSync(join(directory, 'process'), String(child.pid))
  expect(DirectoryLock.acquire(directory)).toEqual({ pid: child.pid, remoteHost: null })
  child.kill('SIGKILL')
  // Node reaps its children only between tasks, so this one stays a zombie until the test returns.
  let stat = ''
  while (!stat.includes(') Z ')) stat = readFileSync(`/proc/${child.pid}/stat`, 'utf8')
  expect(DirectoryLock.acquire(directory)).toBeInstanceOf(DirectoryLock)
})

it('a process on another host holds the lock until its heartbeat stops', () => {
  const token = '0123456789abcdef'
  const heartbeat = join(directory, `process.${token}`)
  writeFileSync(join(directory, 'process'), `\n4194305 7 ${token} node-2/boot/pid:[1]`)
  writeFileSync(heartbeat, '.')
  expect(hasLockFile(directory)).toBe(true)
  expect(DirectoryLock.acquire(directory)).toEqual({ pid: 4194305, remoteHost: 'node-2' })
  expect(readdirSync(directory).sort()).toEqual(['process', `process.${token}`])

  const stopped = new Date(Date.now() - heartbeatTimeoutMs - 1000)
  utimesSync(heartbeat, stopped, stopped)
  expect(DirectoryLock.acquire(directory)).toBeInstanceOf(DirectoryLock)
  expect(existsSync(heartbeat)).toBe(false)
})

it('the heartbeat continues while the main thread is blocked, and a takeover is noticed', () => {
  const lock = DirectoryLock.acquire(directory) as DirectoryLock
  const heartbeat = join(directory, readdirSync(directory).find((name) => name.startsWith('process.')) as string)
  utimesSync(heartbeat, 0, 0)
  lock.startHeartbeat()
  for (let tries = 0; tries < 6000 && statSync(heartbeat).mtimeMs === 0; tries++)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
  expect([statSync(heartbeat).mtimeMs > 0, lock.isHeld]).toEqual([true, true])
  rmSync(heartbeat)
  expect(lock.isHeld).toBe(false)
})

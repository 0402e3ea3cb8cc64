import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { takeFolder } from './searcher.ts'
import { hasProcessList } from './testing/processes.ts'

it.runIf(hasProcessList)('a killed process searches no more, even before its parent has heard of it', () => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-searcher-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const child = spawn('cat')
  writeFileSync(join(folder, 'process'), String(child.pid))
  const before = takeFolder(folder)
  child.kill('SIGKILL')
  // Node reaps its children only between tasks, so this one stays a zombie until the test returns.
  let stat = ''
  while (!stat.includes(') Z ')) stat = readFileSync(`/proc/${child.pid}/stat`, 'utf8')
  expect([before, takeFolder(folder)]).toEqual([child.pid, null])
})

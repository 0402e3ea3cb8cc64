import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { electionDriver } from '../../traces/drivers/testing/election-command.ts'
import { start } from '../testing/process.ts'
import { hasProcessList, processesOf } from '../testing/processes.ts'

const endless = ['--set', 'servers=5', '--set', 'elections=9', '--time', '5m']

describe.skipIf(!hasProcessList)('a command with a driver that has a child process', () => {
  it.each([
    ['check', 'SIGINT', 130],
    ['check', 'SIGKILL', null],
    ['explore', 'SIGINT', 0],
    ['explore', 'SIGKILL', null],
  ] as const)('leaves no process behind when %s gets %s', async (command, signal, status) => {
    const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-driver-signal-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const argv = [command, 'raft', '--driver', electionDriver('spawns-child'), ...(command === 'check' ? endless : [])]
    let running: readonly string[] | undefined
    // The progress line of a search and the explorer's URL appear once the command handles Ctrl-C.
    const ended = await start(argv, cwd, (text, kill) => {
      if (running !== undefined || !/\d states|http:/.test(text)) return
      running = processesOf(cwd).map((process) => process.command)
      kill(signal)
    })
    expect(running).toContain('sleep 1000')
    expect(ended.status).toBe(status)
    await expect.poll(() => processesOf(cwd), { timeout: 20_000 }).toEqual([])
  })
})

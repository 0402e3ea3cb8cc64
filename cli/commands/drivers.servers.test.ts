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
    const ended = await start(argv, cwd, (_, kill) => {
      if (running !== undefined) return
      running = processesOf(cwd).map((process) => process.command)
      kill(signal)
    })
    expect(running).toContain('sleep 1000')
    // The first output precedes the Ctrl-C handler by an instant, so the signal itself may end the command.
    expect([status, signal]).toContain(ended.status ?? ended.signal)
    await expect.poll(() => processesOf(cwd)).toEqual([])
  })
})

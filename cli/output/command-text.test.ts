import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { launcherVariable } from '../../core/launcher.ts'
import { renderLines, span, wrap } from '../../core/text/text.ts'
import { commands } from '../commands.ts'
import { runCli } from '../testing/io.ts'
import { commandText, toPortableCommand, toRunnableCommand } from './command-text.ts'

// `$&` has a meaning in the replacement of `String.replace`.
const start = "node '$&.js'"
const bareCommand = new RegExp(`counterpoint\\s+(${commands.map(({ name }) => name).join('|')})\\b`)
const withJsonCommands = ['list raft', 'check etcd', 'compare redis', 'check transactions --set control=snapshot-first-updater-wins']

beforeEach(() => void vi.stubEnv(launcherVariable, start))
afterEach(() => void vi.unstubAllEnvs())

describe('printed commands', () => {
  it.for([
    ...withJsonCommands,
    '--help',
    ...commands.map(({ name }) => `${name} --help`),
    'list',
    'list redis',
    'show absent.json',
    'check peterson --bug after-you',
  ])('begin with the launcher after %s', { tags: 'slow' }, async (line) => {
    const { stdout, stderr } = await runCli(line.split(' '))
    expect(stdout + stderr).toContain(start)
    expect(stdout + stderr).not.toMatch(bareCommand)
  })

  it.for(withJsonCommands)('begin with counterpoint in the JSON of %s', { tags: 'slow' }, async (line) => {
    const { stdout } = await runCli([...line.split(' '), '--json'])
    expect(stdout).toContain('"command": "counterpoint check ')
    expect(stdout).not.toContain(start)
  })

  it('keep user text that looks like a command', async () => {
    const command = commandText('show', ['run counterpoint check'], [])
    expect(toPortableCommand(command)).toBe("counterpoint show 'run counterpoint check'")
    expect(toRunnableCommand(toPortableCommand(command))).toBe(`${start} show 'run counterpoint check'`)
    expect((await runCli(['show', 'run counterpoint check'])).stderr).toContain('error: run counterpoint check: ')
  })

  it.each([`"${start} list raft"`, `${start} check raft --set diskLoss=1`])('stay on one line in wrapped text: %s', (command) => {
    expect(renderLines(wrap([span(`to see it, run ${command}`)], { width: 20 }), false)).toBe(`to see it, run\n${command}\n`)
  })
})

import { expect, it } from 'vitest'
import { runCli } from '../testing/io.ts'

/** Returns the commands that a check suggests, by their labels. */
async function listSuggestions(flags: string): Promise<Record<string, string>> {
  const { stdout } = await runCli(['check', ...flags.split(' ')], { outputTerminal: 500 })
  const lines = stdout.matchAll(/^(fewer states|lower bounds|deep bugs|sample in CI): +counterpoint (.*)$/gm)
  return Object.fromEntries([...lines].map(([, label, command]) => [label, command]))
}

it('an unfinished search suggests commands that start, and that drop its limit', async () => {
  const suggestions = await listSuggestions('raft --max-states 200')
  expect(Object.keys(suggestions)).toEqual(['fewer states', 'deep bugs', 'sample in CI', 'lower bounds'])
  expect(suggestions['deep bugs']).toBe('check raft --strategy swarm --seed 1 --time 10m')
  for (const command of Object.values(suggestions)) {
    expect(command).not.toContain('--max-states')
    expect((await runCli([...command.split(' '), '--max-states', '20'])).status, command).toBe(3)
  }
})

it.each([
  ['is complete', 'peterson'],
  ['has found a violation', 'peterson --bug after-you'],
  ['has stopped at the requested depth', 'raft --max-depth 2'],
  ['has only walked', 'raft --strategy swarm --walks 2 --max-depth 5'],
])('a search that %s suggests none', async (_, flags) => {
  expect(await listSuggestions(flags)).toEqual({})
})

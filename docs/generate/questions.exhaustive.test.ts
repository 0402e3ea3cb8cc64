import { expect, it } from 'vitest'
import { runCli } from '../../cli/testing/io.ts'
import { questions } from './questions.ts'

it.each(Object.values(questions).flat())('$command exits with $status', async ({ command, status }) => {
  const [, ...words] = (command.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", ''))
  // The catalogue's tests check every table that keeps its constants, so here such a command only has to start its searches.
  const isInCatalogue = words.includes('--table') && !words.includes('--set')
  const result = await runCli([...words, '--workers', '1', ...(isInCatalogue ? ['--max-states', '2'] : [])])
  expect(result.status, result.stderr).toBe(isInCatalogue ? 3 : status)
})

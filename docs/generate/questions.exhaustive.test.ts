import { expect, it } from 'vitest'
import { runCli } from '../../cli/testing/io.ts'
import { questions } from './questions.ts'

it.each(Object.values(questions).flat())('$command exits with $status', async ({ command, status }) => {
  const [, ...words] = (command.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", ''))
  const result = await runCli([...words, '--workers', '1'])
  expect(result.status, result.stderr).toBe(status)
})

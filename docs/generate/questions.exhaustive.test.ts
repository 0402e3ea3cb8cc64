import { expect, it } from 'vitest'
import { runCli } from '../../cli/testing/io.ts'
import { isThorough } from '../../core/testing/effort.ts'
import { questions } from './questions.ts'

it.each(Object.values(questions).flat())('$command exits with $status', async ({ command, status }) => {
  const [, ...words] = (command.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", ''))
  // Presets and tables take up to a minute, so only the nightly run completes them.
  const isLimited = !isThorough && status === 0
  const result = await runCli([...words, '--workers', '1', ...(isLimited ? ['--max-states', '2'] : [])])
  expect(result.status, result.stderr).toBe(isLimited ? 3 : status)
})

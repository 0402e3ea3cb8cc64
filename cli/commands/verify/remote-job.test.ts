import { expect, it } from 'vitest'
import { parseHistoryJobOptions } from './remote-job.ts'

it('a worker accepts known history options, and rejects file paths and unknown options', () => {
  const flags = { model: 'register', fail: { cas: 'observed' }, initial: { x: [1, null] }, algorithm: 'auto', time: 60_000 }
  expect(parseHistoryJobOptions(flags)).toEqual(flags)
  const refusal = "a worker rejected the job's options: "
  expect(() => parseHistoryJobOptions({ ...flags, model: './spec.ts' })).toThrow(
    `${refusal}a specification file must be given on the worker's command line`,
  )
  expect(() => parseHistoryJobOptions({ ...flags, html: 'report.html' })).toThrow(`${refusal}Unrecognized key: "html"`)
})

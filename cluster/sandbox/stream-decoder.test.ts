import { expect, it, onTestFinished, vi } from 'vitest'
import type { LoggedSegment } from '../engine/log.ts'
import { StreamDecoder } from './stream-decoder.ts'

const secret = 'sk-4f9a1c7e2b8d6053a1b2c3d4e5f60718'

it.each([
  ['text', `${'x'.repeat(4080)}${secret}${'y'.repeat(100)}`],
  ['binary data', `\0${'x'.repeat(4080)}${secret}${'y'.repeat(100)}`],
  ['a list of secrets', `${secret},`.repeat(1000)],
])('shows no part of a secret where it cuts a body of %s', (_, body) => {
  vi.stubEnv('API_KEY', secret)
  onTestFinished(() => void vi.unstubAllEnvs())
  const bytes = Buffer.from(`POST / HTTP/1.1\r\ncontent-length: ${body.length}\r\n\r\n${body}`)
  const segment: LoggedSegment = { label: '', messages: [], isDiscarded: false }
  const decoder = new StreamDecoder(() => {})
  for (let start = 0; start < bytes.length; start += 1037) decoder.push(bytes.subarray(start, start + 1037), segment, 0)
  expect(segment.messages).toMatchObject([{ text: expect.stringMatching(/<API_KEY>.*…$/) }])
  expect(JSON.stringify(segment.messages)).not.toContain('sk-')
})

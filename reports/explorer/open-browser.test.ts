import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { openBrowser } from './open-browser.ts'

describe('openBrowser', () => {
  afterEach(() => vi.unstubAllEnvs())

  it.each([
    ['linux', 'xdg-open'],
    ['darwin', 'open'],
  ] as const)('passes the URL to the launcher on %s, or resolves to false if it is missing', async (platform, name) => {
    const place = mkdtempSync(join(tmpdir(), 'counterpoint-open-'))
    const seen = join(place, 'seen')
    vi.stubEnv('PATH', place)
    expect(await openBrowser('http://127.0.0.1:1/?token=a&b', platform)).toBe(false)
    writeFileSync(join(place, name), `#!/bin/sh\necho "$1" > '${seen}.part'\n/bin/mv '${seen}.part' '${seen}'\n`)
    chmodSync(join(place, name), 0o755)
    expect(await openBrowser('http://127.0.0.1:1/?token=a&b', platform)).toBe(true)
    await expect.poll(() => existsSync(seen)).toBe(true)
    expect(readFileSync(seen, 'utf8')).toBe('http://127.0.0.1:1/?token=a&b\n')
    rmSync(place, { recursive: true })
  })
})

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import type { ReportDocument } from '../../reports/html/document.ts'
import { runCli } from '../testing/io.ts'

it('the follow-up commands in HTML reports run successfully on their trace', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-next-'))
  const nextOf = (file: string): readonly string[] => {
    const [, data = ''] = /id="data"[^>]*>(.*?)<\/script>/s.exec(readFileSync(join(folder, file), 'utf8')) ?? []
    return (JSON.parse(data) as ReportDocument).header.opening?.next.map(({ command }) => command) ?? []
  }
  const run = async (command: string): Promise<number> =>
    (await runCli(command.replace(/^counterpoint /, '').split(' '), { cwd: folder })).status
  try {
    await run('counterpoint check peterson --bug after-you --html found.html')
    expect(nextOf('found.html')).toEqual([
      'counterpoint check peterson --bug after-you',
      'counterpoint check peterson --bug after-you --out trace.json; counterpoint replay trace.json',
      'counterpoint check peterson --bug after-you --html found.html',
    ])
    for (const command of nextOf('found.html').flatMap((text) => text.split('; '))) expect(await run(command)).toBe(1)
    await run('counterpoint show trace.json --html shown.html')
    expect(nextOf('shown.html')).toEqual([
      'counterpoint show trace.json',
      'counterpoint replay trace.json',
      'counterpoint check peterson --bug after-you --property process0GetsIn',
      'counterpoint show trace.json --html shown.html',
    ])
    for (const command of nextOf('shown.html')) expect(await run(command)).toBe(command.includes(' show ') ? 0 : 1)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

/** Pastes printed commands and options into real shells. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { runCli } from '../testing/io.ts'

const cwd = mkdtempSync(join(tmpdir(), 'counterpoint-quoting-'))
afterAll(() => rmSync(cwd, { recursive: true }))

/** Returns the arguments that a shell reads from `text`. */
function parseWords(shell: 'sh' | 'bash', text: string): string[] {
  return execFileSync(shell, ['-c', `printf '%s\\0' ${text}`], { cwd, encoding: 'utf8' })
    .split('\0')
    .slice(0, -1)
}

function sampleWords(characters: string): string[] {
  return fc.sample(fc.string({ unit: fc.constantFrom(...characters) }), 500)
}

describe('shellQuote', () => {
  const printable = ' \'"\\$`!*?~#&;|<>(){}[]=%,-a7é😀'
  const invisible = '\n\t\r\x1b\u200d\u202e'

  it('quotes only arguments with metacharacters', () => {
    expect(['./a/b-c_1.ts', 'a=b', '=a', 'a b', '', '$x', 'é'].map(shellQuote).join(' ')).toBe("./a/b-c_1.ts a=b '=a' 'a b' '' '$x' 'é'")
  })

  it.each(['sh', 'bash'] as const)('preserves printable arguments in %s', (shell) => {
    const words = sampleWords(printable)
    expect(parseWords(shell, words.map(shellQuote).join(' '))).toEqual(words)
  })

  it('escapes invisible characters so that bash restores them, and sh still reads one word each', () => {
    const words = sampleWords(printable + invisible)
    const text = words.map(shellQuote).join(' ')
    expect(text).not.toMatch(/[\p{Cc}\p{Cf}]/u)
    expect(parseWords('bash', text)).toEqual(words)
    expect(parseWords('sh', text)).toHaveLength(words.length)
  })
})

describe.each(["it's new", "'$(echo a)' `echo b` *", 'a  "b"\\', "a\u200d'; echo b", 'longer than a line '.repeat(6).trim()])(
  'the text %j',
  (text) => {
    const verify = (row: object, ...options: string[]): ReturnType<typeof runCli> => {
      writeFileSync(
        join(cwd, 'rows.jsonl'),
        `${JSON.stringify({ client: 1, op: 'read', start: 1, end: 2, ...row })}\n${JSON.stringify({ client: 1, op: 'write', start: 3, end: 4, ...row, value: 'b' })}\n`,
      )
      return runCli(['verify', 'rows.jsonl', ...options], { cwd })
    }
    const paste = (output: string, pattern: RegExp): string[] => parseWords('bash', pattern.exec(output)?.[0] ?? '')

    it('survives in a suggested --initial, and in the list of options used', async () => {
      const option = paste((await verify({ value: text })).stdout, /--initial .*/)
      expect(option).toEqual(['--initial', JSON.stringify(text)])
      const { status, stdout } = await verify({ value: text }, ...option, '--accept', 'unread-updates')
      expect([status, paste(stdout, /--initial .*'/)]).toEqual([0, option])
    })

    it('survives in a suggested --map', async () => {
      const { stderr } = await verify({ value: null, status: text })
      expect(paste(stderr, /--map .*=ok'/)).toEqual(['--map', `status.${text}=ok`])
    })

    it('survives as a file name in a suggested command', async () => {
      const file = `${text}.json`
      await runCli(['check', 'peterson', '--bug', 'turn-before-flag', '--out', file], { cwd })
      const { stdout } = await runCli(['replay', file], { cwd })
      expect(paste(stdout, /counterpoint show .*/)).toEqual(['counterpoint', 'show', file])
    })
  },
)
